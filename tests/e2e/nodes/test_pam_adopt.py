"""Debian's pam_slurm_adopt: a login to a node goes into the user's job there, and ends with it."""

import glob
import os
import signal
import subprocess
import unittest

from harness import cgroups
from harness.cluster import main, wait_for
from harness.namespaces import private_directory

MODULE = next(iter(glob.glob("/usr/lib/security/pam_slurm_adopt.so") + glob.glob("/usr/lib/*/security/pam_slurm_adopt.so")), "")
USER = "nobody"


def setUpModule():
    private_directory("/etc/pam.d")


class OutsideTmp(cgroups.WithAccounting):
    parent = "/var/tmp"


@unittest.skipUnless(MODULE and os.path.exists("/usr/bin/pamtester"), "needs libpam-slurm-adopt and pamtester")
class Login(cgroups.CgroupTest):
    cluster_type = OutsideTmp
    extra = cgroups.CgroupTest.extra + "PrologFlags=contain\nProctrackType=proctrack/cgroup\n"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.service = f"flurm-test-{os.getpid()}"
        cls.login = cls.cluster.folder + "/login"
        with open("/etc/pam.d/" + cls.service, "w") as file:
            file.write(f"account requisite {MODULE} service=* nodename=n1 action_adopt_failure=deny "
                       "action_generic_failure=deny action_unknown=newest\n"
                       f"account required pam_exec.so {cls.login} {cls.cluster.work}/pid\n")

    def log_in(self, script='echo $$ > "$1"; exec sleep 300'):
        with open(self.login, "w") as file:
            file.write(f"#!/bin/sh\n{script}\n")
        os.chmod(self.login, 0o755)
        process = subprocess.Popen(["pamtester", self.service, USER, "acct_mgmt"], stdin=subprocess.DEVNULL,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                   env={"SLURM_CONF": self.c.conf, "PATH": "/usr/bin:/bin"}, start_new_session=True)
        self.addCleanup(self.end, process)
        return process

    @staticmethod
    def end(process):
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
        process.communicate()

    def test_nobody_without_a_job_gets_in(self):
        process = self.log_in()
        said = process.communicate(timeout=30)[0]
        self.assertNotEqual(process.returncode, 0)
        self.assertIn("Permission denied", said)

    def test_a_login_is_part_of_the_job(self):
        self.configure("")
        job = self.c.submit("--wrap", "echo ready; sleep 300", user=USER)
        self.c.wait_text(f"slurm-{job}.out", "ready", 60)  # RUNNING does not mean that the extern step exists
        process = self.log_in()

        def inside():
            try:
                return self.c.read("pid").strip()
            except FileNotFoundError:
                return process.poll() is not None

        login = wait_for(inside, 30, "a login")
        self.assertIsNone(process.poll(), process.stdout.read() if process.poll() is not None else "")
        directories = cgroups.all_of_job(login)
        self.c.run("scancel", job)
        self.c.wait_end(job)
        wait_for(lambda: process.poll() is not None, 30, "the end of the login with its job")
        wait_for(lambda: not os.path.exists(f"/proc/{login}"), 30, "the end of what the login runs")
        self.assertEqual([each for each in directories if os.path.exists(each)], [])

    def output_of_login(self, script):
        self.log_in(f"exec >{self.c.work}/login.out; {script}").wait(120)
        return self.c.read("login.out").split()

    def test_a_login_is_confined_with_any_proctrack_type(self):
        for proctrack in ("cgroup", "linuxproc"):
            with self.subTest(proctrack):
                self.configure(cgroups.PRODUCTION, "ProctrackType=proctrack/" + proctrack)
                self.start("-c1", "--mem=50", user=USER)
                script = f"taskset -c 0-{os.cpu_count() - 1} nproc; {cgroups.allocate(70)}; echo $?"
                self.assertEqual(self.output_of_login(script), ["1", "137"])
                self.cancel()

    def test_the_cpu_time_of_a_login_is_accounted(self):
        for plugin in ("cgroup", "linux"):
            with self.subTest(plugin):
                self.configure("", "JobAcctGatherType=jobacct_gather/" + plugin)
                self.start(user=USER)
                self.output_of_login("ulimit -t 2; while :; do :; done")
                self.cancel()
                query = ("sacct", "-nP", "-j", self.job + ".extern", "-o", "TotalCPU")
                self.assertGreater(wait_for(lambda: cgroups.seconds(self.c.run(*query) or "0")), 1.5)

    def test_a_login_sees_the_private_tmp_of_its_job(self):
        with open(self.c.dir + "/etc/job_container.conf", "w") as file:
            file.write(f"AutoBasePath=true\nBasePath={self.c.folder}/private\n")
        self.configure("", "JobContainerType=job_container/tmpfs")
        job = self.c.submit("-o", "%j.out", script="touch /tmp/mine; echo ready; sleep 300", user=USER)
        self.c.wait_text(job + ".out", "ready", 60)
        self.assertEqual(self.output_of_login("ls /tmp"), ["mine"])


if __name__ == "__main__":
    main()
