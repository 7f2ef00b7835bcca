"""Every process that a node starts for a user is in the job's cgroup, has only the job's devices, and ends with it.

One job uses all that makes the node start one, and waits at each stage while /proc is searched for the user's UID."""

import glob
import os
import re
import signal
import subprocess
import unittest
from pathlib import Path

from harness import cgroups
from harness.cluster import kill, main, wait_for
from harness.local_users import WithUsers, is_alive, needs_local_users

CONF = """\
NodeName=DEFAULT CPUs=4 Gres=gpu:1
GresTypes=gpu
MessageTimeout=60
Prolog={folder}/c/etc/prolog
"""
FILES = {
    "gres.conf": "Name=gpu File=/dev/full\n",
    "oci.conf": 'RunTimeRun="%@"\nRunTimeQuery="true"\nRunTimeKill="true"\n'
                'RunTimeDelete="{folder}/c/etc/stage cleanup"\n',
    # What a user who wants to stay does: it leaves a daemon behind.
    "stage": '#!/bin/sh\nsetsid sleep 300 </dev/null >/dev/null 2>&1 &\necho reached > {folder}/work/$1\n'
             'while [ -e {folder}/work/$1 ]; do sleep 0.05; done\n',
    "task_prolog": "#!/bin/sh\nexec {folder}/c/etc/stage task_prolog\n",
    "task_epilog": "#!/bin/sh\nexec {folder}/c/etc/stage task_epilog\n",
    "prolog": '#!/bin/sh\n[ ! -e {folder}/plant ] || /usr/bin/setsid -f /usr/bin/setpriv --reuid=$SLURM_JOB_UID '
              '/bin/sleep 301 </dev/null >/dev/null 2>&1\n',
}


@needs_local_users
class WithoutCgroups(unittest.TestCase):
    """Only the end of the processes can be checked."""

    conf, cgroup_conf = "ProctrackType=proctrack/linuxproc\n", ""

    def setUp(self):
        self.c = self.enterContext(WithUsers(CONF + self.conf, {**FILES, "cgroup.conf": self.cgroup_conf}))
        self.etc = self.c.dir + "/etc"
        self.addCleanup(lambda: [kill(pid) for pid in self.c.processes("bob")])
        self.addCleanup(self.c.try_run, "scancel", "-ubob")

    def unconfined(self):
        return []

    def check(self, *programs):
        """All of the user's processes, once these are among them."""
        wait_for(lambda: all(re.search(each, "\n".join(self.c.processes("bob").values())) for each in programs), 60,
                 f"the processes {programs}")
        self.assertEqual(self.unconfined(), [])

    def at_stage(self, name, *programs):
        self.c.wait_text(name, "reached", 120)
        self.check("sleep 300", *programs)
        Path(self.c.work, name).unlink()

    def left_behind(self):
        wait_for(lambda: not self.c.squeue("%i"), 60, "the end of the job")
        return list(self.c.processes("bob").values())

    def broadcast(self):
        source, target = Path(self.c.work, "large"), self.c.home("bob") / "large"
        with source.open("w") as file:
            file.truncate(1 << 30)
        with subprocess.Popen(["sbcast", "-j", self.job, "--size=1k", source, target], user=self.c.uids["bob"],
                              group=self.c.gid, env={**os.environ, "SLURM_CONF": self.c.conf}) as sender:
            try:
                wait_for(target.exists, 60, "the broadcast file")
                sender.send_signal(signal.SIGSTOP)
                self.check(r"helper\]")
            finally:
                sender.kill()

    def test_all_stages_of_a_job(self):
        c = self.c
        c.write(c.home("bob") / ".profile", f"{self.etc}/stage profile\n", "bob")
        c.write(Path(c.work, "config.json"), '{"root": {"path": "files"}}')
        self.job = c.submit("--export=NONE", "-o", "out", user="bob", script=f"""
            export SLURM_CONF={c.conf} SLURM_EXPORT_ENV=ALL
            {self.etc}/stage script
            srun --mpi=pmix -l -o labelled.%t --task-prolog={self.etc}/task_prolog \\
                 --task-epilog={self.etc}/task_epilog {self.etc}/stage task
            srun --container={c.work} true
            {self.etc}/stage last""")
        self.at_stage("profile")
        c.wait_text("script", "reached", 120)
        c.run("scontrol", "notify", self.job, "text")
        self.broadcast()
        self.at_stage("script", r"flurmstepd: \[\d+\.batch\]")
        self.at_stage("task_prolog")
        self.at_stage("task", "flurmpmix", r"flurmstepd: \[\d+\.0\]")
        self.at_stage("task_epilog")
        self.at_stage("cleanup")
        self.at_stage("last")
        self.assertEqual(self.left_behind(), [])
        self.assertEqual(glob.glob(f"{cgroups.ROOT}/*/*/uid_{c.uids['bob']}"), [])

    def test_the_profile_ends_with_a_cancelled_job(self):
        self.c.write(self.c.home("bob") / ".profile", f"{self.etc}/stage profile\n", "bob")
        self.job = self.c.submit("--export=NONE", user="bob")
        self.c.wait_text("profile", "reached", 120)
        self.c.run("scancel", self.job)
        self.assertEqual(self.left_behind(), [])

    def test_the_profile_ends_with_the_node_daemon(self):
        self.c.write(self.c.home("bob") / ".profile", f"{self.etc}/stage profile\n", "bob")
        self.job = self.c.submit("--export=NONE", user="bob")
        self.c.wait_text("profile", "reached", 120)
        kill(self.c.pid("n1"))
        wait_for(lambda: not self.c.processes("bob"), 30, "the end of the profile")

    def test_a_planted_violation_is_found(self):
        Path(self.c.folder, "plant").touch()
        self.job = self.c.submit(script=f"{self.etc}/stage script", user="bob")
        self.c.wait_text("script", "reached", 120)
        wait_for(lambda: "/bin/sleep 301" in self.c.processes("bob").values(), 30, "the planted process")
        self.assertEqual(self.unconfined(), ["/bin/sleep 301"] if self.cgroup_conf else [])
        Path(self.c.work, "script").unlink()
        self.assertEqual(self.left_behind(), ["/bin/sleep 301"])


@unittest.skipUnless(cgroups.has("freezer", "devices", "memory"), "needs root and writable cgroups")
class InCgroups(WithoutCgroups):
    """Of the version that the host uses."""

    conf = "ProctrackType=proctrack/cgroup\nTaskPlugin=task/cgroup\n"
    cgroup_conf = "ConstrainDevices=yes\nConstrainRAMSpace=yes\n"

    def cgroups_of(self, pid):
        """The one with the device filter is first."""
        return [cgroups.of_process(pid, controller) for controller in ("devices", "freezer", "memory")]

    def is_confined(self, pid):
        directories = self.cgroups_of(pid)
        if not all(re.search(rf"/(job_{self.job}|s[0-9A-Z]{{13}})/", str(each)) for each in directories):
            return False
        probe = subprocess.run(["sh", "-c", 'echo $$ > "$0/cgroup.procs" && head -c1 /dev/full', directories[0]],
                               capture_output=True, text=True)
        return "/dev/full" in probe.stderr and "not permitted" in probe.stderr

    def unconfined(self):
        found = []
        for pid, command in self.c.processes("bob").items():
            try:
                if not self.is_confined(pid) and is_alive(pid):
                    found.append(command)
            except (FileNotFoundError, ProcessLookupError):
                pass
        return found


@unittest.skipUnless(not cgroups.V2 and cgroups.is_root() and os.path.exists(cgroups.UNIFIED + "/cgroup.procs"),
                     "needs the kernel's hybrid cgroup hierarchy")
class InUnifiedHierarchy(InCgroups):
    """Version 2 beside version 1. test_booted_cgroups.py repeats InCgroups on pure version 2."""

    cgroup_conf = f"ConstrainDevices=yes\nCgroupMountpoint={cgroups.UNIFIED}\n"

    def cgroups_of(self, pid):
        return [Path(cgroups.UNIFIED + re.search(r"^0::(.*)", Path(f"/proc/{pid}/cgroup").read_text(), re.M)[1])]


if __name__ == "__main__":
    main()
