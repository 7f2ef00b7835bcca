"""A detection that fails, is slow or finds other GPUs changes nothing for running jobs, and the node recovers."""

import os
import pathlib
import signal
import unittest

from harness.cluster import wait_for
from harness.devices import FILES, Driver, GpuSite, private_dev
from harness.slurm_site import main

# Harmless devices that a cgroup can tell apart: zero, full, random and urandom.
MINORS = {"nvidia240": 5, "nvidia241": 7, "nvidia242": 8, "nvidia243": 9}
LOOK = "for n in 0 1 2 3; do (: </dev/nvidia24$n) 2>/dev/null && echo $n; done; echo ${CUDA_VISIBLE_DEVICES-unset}"


class ConfinedSite(GpuSite):
    def configure(self):
        super().configure()
        self.write("cgroup.conf", "ConstrainDevices=yes\n")


class GpuList(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        private_dev()
        for name in FILES:
            os.unlink("/dev/" + name)
            os.mknod("/dev/" + name, 0o20666, os.makedev(1, MINORS.get(name, 5)))

    def setUp(self):
        self.gpus = self.enterContext(Driver("h100"))
        self.site = self.enterContext(ConfinedSite(extra="TaskPlugin=task/cgroup\nMessageTimeout=3"))
        self.addCleanup(self.site.end_jobs)

    def hold(self, *options):
        return self.site.start_step(*options)[0]

    def seen(self, job):
        """The GPUs that a new step can open, and its variable."""
        return self.site.run("srun", "--overlap", "--jobid=" + job, "sh", "-c", LOOK).split()

    def reason(self):
        return self.site.run("sinfo", "-hR", "-o%E").strip()

    def reconfigure(self):
        before = self.site.log("n1").count("noded.reconfigured")
        os.kill(self.site.pid("n1"), signal.SIGHUP)
        wait_for(lambda: self.site.log("n1").count("noded.reconfigured") > before, 60, "the reconfiguration")

    def restart_without_a_list(self):
        """As after a reboot, or after another daemon."""
        self.site.stop("n1")
        pathlib.Path(self.site.dir, "spool/n1/detected_gpus").unlink(missing_ok=True)
        self.site.start("n1")

    def test_a_failure_keeps_the_list(self):
        jobs = self.hold("-G1"), self.hold("-G1"), self.hold()
        expected = [["0", "0"], ["1", "0"], ["unset"]]
        self.gpus.set("mismatch", 0, 1)
        for event in (self.reconfigure, lambda: self.site.exchange("n1", "flurmnd")):
            event()
            self.assertEqual([self.seen(job) for job in jobs], expected)
        self.assertRegex(wait_for(self.reason, 90, "a drain"), "^Cannot launch jobs: .*version mismatch")
        self.assertEqual([self.seen(job) for job in jobs], expected)
        self.gpus.set("mismatch", 0, 0)
        wait_for(lambda: not self.reason(), 90, "a node in service")

    def test_a_lost_gpu_shifts_no_index(self):
        jobs = self.hold("-G1"), self.hold("-G1")
        self.gpus.set("lost", 0, 1)
        self.reconfigure()
        self.assertIn("the GPUs have changed under running jobs", wait_for(self.reason, 60, "a drain"))
        self.assertEqual([self.seen(job) for job in jobs], [["0", "0"], ["1", "0"]])
        self.site.end_jobs()
        wait_for(lambda: "INVALID_REG" in self.site.node("n1")["State"], 90, "a registration with three GPUs")
        self.gpus.set("lost", 0, 0)
        wait_for(lambda: not self.reason(), 90, "a node in service")

    def test_without_a_list_no_step_gets_a_gpu(self):
        with_gpu, without = self.hold("-G1"), self.hold()
        self.gpus.set("mismatch", 0, 1)
        self.restart_without_a_list()
        self.assertEqual(self.seen(without), ["unset"])
        self.assertRegex(self.site.refused("srun", "--overlap", "--jobid=" + with_gpu, "true"),
                         "cannot identify the job's GPUs: .*version mismatch")
        self.assertIn("count reported lower", wait_for(self.reason, 60, "a drain"))
        self.gpus.set("mismatch", 0, 0)
        wait_for(lambda: not self.reason(), 90, "a node in service")
        self.assertEqual(self.seen(with_gpu), ["0", "0"])

    def test_a_driver_that_is_always_slow(self):
        self.gpus.set("slow", 0, 10)  # more than three times MessageTimeout
        self.restart_without_a_list()
        self.assertIn("count reported lower", wait_for(self.reason, 60, "a drain"))
        wait_for(lambda: not self.reason(), 90, "a node in service")
        self.assertEqual(self.seen(self.hold("-G4")), ["0", "1", "2", "3", "0,1,2,3"])


class OtherNodes(unittest.TestCase):
    def test_a_node_without_gpus_needs_no_driver(self):
        with Driver("h100") as gpus:
            gpus.set("mismatch", 0, 1)
            with GpuSite(gpus=0, extra="GresTypes=gpu") as site:
                self.assertEqual(site.run("srun", "echo", "ran"), "ran\n")
                self.assertNotRegex(site.log("n1"), "noded.fault|gres.detection_failed")

    def test_a_dynamic_node_keeps_its_gpus(self):
        with Driver("h100") as gpus, GpuSite(gpus=0, extra="GresTypes=gpu\nMaxNodeCount=4") as site:
            site.start("d1", "-Z", "-Nd1", "--conf", f"{site.hardware()} NodeAddr=127.0.0.1 Port={site.port + 20}",
                       program="flurmnd")
            wait_for(lambda: "idle" in site.run("sinfo", "-hn", "d1", "-o%t"), 60, "the node")
            gpus.set("mismatch", 0, 1)
            os.kill(site.pid("d1"), signal.SIGHUP)
            wait_for(lambda: "noded.reconfigured" in site.log("d1"), 60, "the reconfiguration")
            site.submit("-G4", "-oout", script="printenv CUDA_VISIBLE_DEVICES")
            site.wait_text("out", "0,1,2,3\n", 30)


if __name__ == "__main__":
    main()
