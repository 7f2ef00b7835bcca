"""Repeats the tests of cgroups in a booted guest: pure cgroup v2, systemd, swap, and the clients of 24.11."""

import os
import shutil
import unittest

from harness.cluster import main
from harness.guest import BIN, SOURCE, Guest


class PureV2(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.guest = cls.enterClassContext(Guest())
        cls.guest.install()
        for part in ("/tests/harness", "/tests/e2e", "/src/controller/http_api/page"):
            shutil.copytree(SOURCE + part, cls.guest.share + part)
        cls.guest.run("umask 077; fallocate -l 300M /swap; mkswap -q /swap")

    def passes(self, tests):
        report = self.guest.run(f"cd /share/tests; PYTHONPATH=$PWD FLURM_BIN=/usr/bin python3 -B e2e/*/{tests} 2>&1",
                                timeout=1500)
        self.assertTrue(report.endswith("\nOK\n"), report)  # and none was skipped

    def test_confinement(self):
        self.guest.run("swapon /swap")
        self.addCleanup(self.guest.run, "swapoff /swap")
        self.passes("test_confinement.py Cores Memory Tracking Failures")

    def test_devices(self):
        self.passes("test_gres.py Constrained")

    def test_logins(self):
        self.passes("test_pam_adopt.py")

    def test_oom_kill_step(self):
        self.passes("test_oom_kill_step.py")

    def test_step_memory(self):
        self.passes("test_srun_nodes.py Memory")

    def test_usage(self):
        self.passes("test_usage_measures.py")

    def test_user_processes(self):
        self.passes("test_user_processes.py InCgroups")

    def test_unit_tests(self):
        os.mkdir(programs := self.guest.directory + "/unit")
        shutil.copy(BIN + "/../tests/exec_test", programs + "/flurm-exec-test")
        self.guest.install_host_build(programs)
        report = self.guest.run("flurm-exec-test --gtest_filter=CgroupTracker.*")
        self.assertIn("OK ] CgroupTracker.memory_limit_is_noticed", report)


if __name__ == "__main__":
    main()
