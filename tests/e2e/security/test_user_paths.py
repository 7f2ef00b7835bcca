"""Root touches no path that a user has named, nor a descriptor of it.

Each option that takes a path gets a link, a FIFO, a terminal and a link in /proc, while the node daemon and all that it
starts are traced. Names and targets have a mark, which no system call of a privileged process may show."""

import contextlib
import os
import re
import shlex
import shutil
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.cluster import main, wait_for
from harness.local_users import WithUsers, needs_local_users
from harness.system_calls import traced

MARK = "marked"
KINDS = ("link", "fifo", "terminal", "proc")
# The node opens a step's file only if its name has a pattern. {path} ends in 0, and {pattern} in %t.
STEPS = {
    "input": "-i {pattern} true",
    "output": "-o {pattern} echo text",
    "error": "-e {pattern} --task-epilog=/bin/false sh -c 'echo text >&2'",
    "labelled_output": "-l -o {pattern} echo text",
    "labelled_error": "-l -e {pattern} --task-epilog=/bin/false sh -c 'echo text >&2'",
    "chdir": "--chdir={path} true",
    "program": "{path}",
    "task_prolog": "--task-prolog={path} true",
    "task_epilog": "--task-epilog={path} true",
    "pmix_tmpdir": "--mpi=pmix --export=ALL,SLURM_PMIX_TMPDIR={path} true",
    "bcast": "--bcast={path} /bin/true",
    "bundle": "--container={path} true",
}
BATCH = {"batch_input": "-i", "batch_output": "-o", "batch_error": "-e", "batch_chdir": "--chdir",
         "batch_bundle": "--container"}
OPTIONS = (*STEPS, *BATCH, "sbcast", "tmpdir", "bundle_config", "profile")
FILES = {
    "oci.conf": 'RunTimeRun="%@"\nRunTimeQuery="true"\nRunTimeKill="true"\nRunTimeDelete="true"\n'
                'ContainerPath="{folder}/work/' + MARK + '-place-%j.%s"\n',
    "prolog": '#!/bin/sh\n[ ! -e {folder}/plant ] || [ -e "$SLURM_JOB_WORK_DIR" ]\n',
}


@needs_local_users
@unittest.skipUnless(shutil.which("strace"), "needs strace")
class UserPaths(unittest.TestCase):
    extra, files = "", {}

    def setUp(self):
        conf = "NodeName=DEFAULT CPUs=8\nMessageTimeout=60\nProlog={folder}/c/etc/prolog\n" + self.extra
        self.c = c = self.enterContext(WithUsers(conf, {**FILES, **self.files}))
        self.targets = Path(c.work, MARK + "-targets")
        self.targets.mkdir()
        self.targets.chmod(0o777)
        # /proc/PID/cwd leads there, but only for root and alice.
        self.process = self.enterContext(subprocess.Popen(["cat"], stdin=subprocess.PIPE, cwd=self.targets,
                                                          user=c.uids["alice"]))
        self.fifos, self.terminals, self.names = [], {}, []
        self.descriptors = self.enterContext(contextlib.ExitStack())
        self.is_over = threading.Event()
        peer = threading.Thread(target=self.serve_fifos_and_terminals)
        peer.start()
        self.addCleanup(peer.join)
        self.addCleanup(self.is_over.set)

    def serve_fifos_and_terminals(self):
        """Whoever opens one finds a peer, and whoever reads finds the end."""
        while not self.is_over.wait(0.05):
            fifos = [os.open(path, os.O_RDWR | os.O_NONBLOCK) for path in list(self.fifos)]
            for master in list(self.terminals.values()):
                with contextlib.suppress(BlockingIOError):
                    os.write(master, b"\x04")
            self.is_over.wait(0.2)
            for fifo in fifos:
                os.close(fifo)

    def make(self, option, kind, name=None):
        """A marked path of that kind. With `name`, it is that entry of a marked directory."""
        path = Path(self.c.work, f"{MARK}-{option}-{kind}-0")
        self.names.append(path.name)
        if name:
            path.mkdir()
            path /= name
        target = self.c.write(self.targets / self.names[-1], "{}", mode=0o666)
        if kind == "fifo":
            os.mkfifo(path)
            path.chmod(0o666)
            self.fifos.append(path)
        elif kind == "terminal":
            master, slave = os.openpty()
            self.descriptors.callback(os.close, master)
            self.descriptors.callback(os.close, slave)
            os.set_blocking(master, False)
            os.fchmod(slave, 0o666)
            self.terminals[os.ttyname(slave)] = master
            path.symlink_to(os.ttyname(slave))
        else:
            path.symlink_to(target if kind == "link" else f"/proc/{self.process.pid}/cwd/{target.name}")
        return path

    def client(self, command):
        """Most fail, because of their paths."""
        self.c.try_run(*shlex.split(command), user="bob", timeout=120)

    def use(self, option, kind):
        c = self.c
        if option == "bundle_config":
            return self.client(f"srun --container={self.make(option, kind, 'config.json').parent} true")
        path = self.make(option, kind)
        if option in STEPS:
            self.client("srun " + STEPS[option].format(path=path, pattern=str(path)[:-1] + "%t"))
        elif option == "sbcast":
            self.client(f"salloc sbcast -f -p /bin/true {path}")
        elif option == "tmpdir":  # with --export, it would load the profile that another thread breaks
            c.wait_end(c.submit("-o/dev/null", env={"TMPDIR": str(path)}, user="bob"), 120)
        elif option == "profile":
            c.write(c.home("bob") / ".profile", f". {path}", "bob")
            job = c.submit("-o/dev/null", "--export=NONE", user="bob")  # it is held if the profile fails
            wait_for(lambda: c.state(job) not in ("PENDING", "RUNNING") or c.job(job)["Restarts"] != "0", 120, option)
            c.try_run("scancel", job)
        else:
            # The step daemon has lines of its own for the standard error, and the web UI reads the output.
            job = c.submit("-o/dev/null", BATCH[option], path, script="scontrol notify $SLURM_JOB_ID text", user="bob")
            wait_for(lambda: c.state(job) not in ("PENDING", "RUNNING") or c.job(job)["Restarts"] != "0", 120, option)
            with c.open(f"/api/jobs/{job}/output", c.token("bob")):
                c.try_run("scancel", job)

    def violations(self, calls):
        marks = re.compile("|".join([MARK, *(re.escape(name) + r"\b" for name in self.terminals)]))
        # Root remembers ContainerPath as the text of a link in its spool, which it never follows.
        return [call for call in calls if marks.search(call) and not re.match(r"(sym|read)linkat\(.*oci-job", call)]

    def test_no_privileged_process_touches_them(self):
        c = self.c
        bundle = Path(c.work, MARK + "-bundle")
        bundle.mkdir()
        (bundle / "config.json").write_text('{"root": {"path": "files"}}')
        with traced(c.pid("n1")) as (privileged, unprivileged), ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda option: [self.use(option, kind) for kind in KINDS], OPTIONS))
            c.run("srun", f"--container={bundle}", "true", user="bob")
            wait_for(lambda: not c.squeue("%i"), 60, "an empty queue")
        self.assertEqual(self.violations(privileged), [])
        used = "\n".join(self.violations(unprivileged))
        self.assertEqual([name for name in (*self.names, MARK + "-place") if name not in used], [], "never used")

    def test_a_planted_violation_is_found(self):
        Path(self.c.folder, "plant").touch()
        with traced(self.c.pid("n1")) as (privileged, _):
            self.use("batch_chdir", "link")
        self.assertIn(self.names[0], "\n".join(self.violations(privileged)))


class InMountNamespace(UserPaths):
    extra = "PrologFlags=contain\nJobContainerType=job_container/tmpfs\n"
    files = {"job_container.conf": "AutoBasePath=true\nBasePath={folder}/private\n"}
    test_a_planted_violation_is_found = None


if __name__ == "__main__":
    main()
