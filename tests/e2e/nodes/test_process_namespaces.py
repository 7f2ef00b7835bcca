"""PID and user namespaces of namespace.yaml, and what its scripts get."""

import os
import pathlib
import socket
import struct
import subprocess
import unittest

from harness.configured import ConfiguredVariant
from harness.side_by_side import only_flurm
from harness.slurm_site import main, wait_for

YAML = """defaults:
  auto_base_path: true
  base_path: "{dir}/base"
  disable_bpf_token: true
  clone_ns_flags: [CLONE_NEWPID, CLONE_NEWUSER]
"""
SHOW = "readlink /proc/self/ns/pid /proc/self/ns/user"


def site(*lines, yaml="", files=None, **options):
    return ConfiguredVariant("NamespaceType=namespace/linux", "PrologFlags=Contain", *lines,
                             files={"namespace.yaml": YAML + yaml, **(files or {})}, **options)


def programs_in(namespace):
    rows = map(str.split, subprocess.check_output(["ps", "-eo", "pidns,state,comm"], text=True).splitlines())
    return [row[2] for row in rows if f"pid:[{row[0]}]" == namespace and row[1] != "Z"]


class Namespaces(unittest.TestCase):
    lines, files, detach = (), {}, ""

    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(site(*cls.lines, files=cls.files, scripts={"epilog": SHOW + " >epilog"}))

    def start(self, script=""):
        """A running job, and its namespaces."""
        job = self.c.submit("-n2", "-o%j", user="daemon", script=f"{SHOW}\n{script}\necho up; sleep 1000 & wait")
        self.addCleanup(self.c.try_run, "scancel", job)
        self.c.wait_text(job, "up\n", 60)
        return job, self.c.words(job)[:2]

    def step(self, job, script, *options):
        return self.c.run("srun", "--jobid", job, *options, "sh", "-c", script, user="daemon").split()

    def test_steps_share_them(self):
        c = self.c
        job, own = self.start()
        self.assertEqual(len({*own, *c.run(*SHOW.split()).split(), *c.run("srun", *SHOW.split()).split()}), 6)
        c.exchange("n1", c.programs["n1"])
        self.assertEqual(self.step(job, SHOW, "-n1", f"--task-epilog={c.dir}/etc/epilog"), own)
        self.assertEqual(wait_for(lambda: c.words("epilog"), 60, "the task epilog"), own)
        seen = self.step(job, "ps -eo comm=")
        self.assertIn("slurm_script", seen)
        self.assertNotIn("munged", seen)
        c.run("scancel", job)
        wait_for(lambda: not programs_in(own[0]) and not os.path.exists(f"{c.dir}/base/{job}"), 60, "the cleanup")

    def test_tasks_are_one_process_group(self):
        job, _ = self.start()
        first, second = self.step(job, "[ $$ = $SLURM_TASK_PID ] && ps -o pgid= $$", "-n2")
        self.assertEqual(first, second)
        self.assertNotEqual(first, "0")

    def test_signals_and_exit_code(self):
        job, _ = self.start("trap 'exit 7' USR1")
        self.c.run("scancel", "--batch", "--signal=USR1", job)
        self.assertEqual(self.c.wait_state(job, "FAILED", seconds=60)["ExitCode"], "7:0")

    @only_flurm
    def test_orphans_end_with_their_step(self):
        job, own = self.start()
        self.step(job, self.detach + "tail -f /dev/null & until pgrep -x tail; do sleep 0.1; done", "-n1")
        wait_for(lambda: "tail" not in programs_in(own[0]), 60, "the end of the orphan")
        self.assertIn("slurm_script", programs_in(own[0]))

    def test_what_pam_slurm_adopt_gets(self):
        job, own = self.start()
        with socket.socket(socket.AF_UNIX) as step:
            def number():
                return struct.unpack("i", step.recv(4, socket.MSG_WAITALL))[0]

            step.connect(str(next(pathlib.Path(self.c.dir, "spool/n1").glob(f"n1_{job}.4294967292*"))))
            step.sendall(struct.pack("i", 45 << 8))
            number()
            step.sendall(struct.pack("i", 28))  # REQUEST_GET_NS_FDS
            kinds = {0x20000000: "pid", 0x10000000: "user", 0x20000: "mnt"}
            passed = [f"{kinds[number()]}:[{os.fstat(socket.recv_fds(step, 1, 1)[1][0]).st_ino}]"
                      for _ in range(number())]
        self.assertCountEqual(passed, own + self.step(job, "readlink /proc/self/ns/mnt", "-n1"))


@only_flurm
class WithCgroups(Namespaces):
    lines, files, detach = ("ProctrackType=proctrack/cgroup",), {"cgroup.conf": "IgnoreSystemd=yes\n"}, "setsid "

    def test_wait_for_children(self):
        job, _ = self.start()
        child = "(while kill -0 $$; do sleep 0.1; done; sleep 0.5; echo late) &"
        self.assertEqual(self.step(job, child, "-n1", "--wait-for-children"), ["late"])


class Scripts(unittest.TestCase):
    def test_scripts(self):
        """Only the first entry of a node applies."""
        yaml = ("node_confs:\n- {nodes: [n1], options: {user_ns_script: '{etc}/maps', clone_ns_script: '{etc}/env'}}\n"
                "- {nodes: [n1], options: {init_script: /bin/false}}\n")
        scripts = {"maps": "for id in uid gid; do echo 0 0 70000 >/proc/$SLURM_NS_PID/${id}_map; done",
                   "env": "nsenter --mount=$SLURM_NS env >env"}
        with site(yaml=yaml, scripts=scripts, gpus=2) as c:
            said = c.run("srun", "-G2", "-c2", "--mem=300", "cat", "/proc/self/uid_map", user="daemon")
            self.assertEqual(said.split(), ["0", "0", "70000"])
            for each in "USER=daemon", "MEM=300", "GRES=gpu:2", "NUM_NODES=1", "WORK_DIR=" + c.work:
                self.assertIn("SLURM_JOB_" + each, c.words("env"))

    @only_flurm
    def test_maps_without_root(self):
        maps = "for id in uid gid; do echo 1 1 1 >/proc/$SLURM_NS_PID/${id}_map; done"
        with site(yaml="  user_ns_script: '{etc}/maps'\n", scripts={"maps": maps}) as c:
            c.run("srun", "touch", "own", user="daemon")
            self.assertEqual(pathlib.Path(c.work, "own").owner(), "daemon")
            c.submit(user="nobody")
            c.wait_log("n1", "cannot become uid 65534")


if __name__ == "__main__":
    main()
