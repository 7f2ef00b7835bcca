"""Processes that SIGKILL does not end: UnkillableStepTimeout, UnkillableStepProgram, and a node that gets no more work."""

import ctypes
import os
import shutil
import struct
import tempfile
import threading
import unittest

from harness import cluster
from harness.cluster import ClusterTest, main, wait_for

LIBC = ctypes.CDLL(None, use_errno=True)
MNT_FORCE = 1
FUSE_INIT = 26


class DeadFileSystem:
    """A mounted file system that never answers: who asks it for a file hangs in the kernel until it goes away."""

    def __init__(self):
        self.folder = tempfile.mkdtemp(prefix="flurm-dead-")
        self.device = os.open("/dev/fuse", os.O_RDWR | os.O_CLOEXEC)
        options = f"fd={self.device},rootmode=40000,user_id=0,group_id=0,allow_other".encode()
        if LIBC.mount(b"flurm-test", self.folder.encode(), b"fuse", 0, options) != 0:
            os.close(self.device)
            os.rmdir(self.folder)
            raise unittest.SkipTest(f"cannot mount: {os.strerror(ctypes.get_errno())}")
        self.thread = threading.Thread(target=self.serve)
        self.thread.start()

    def serve(self):
        while True:
            try:
                request = os.read(self.device, 1 << 20)
            except OSError:  # unmounted
                return
            _, operation, number = struct.unpack_from("=IIQ", request)
            if operation == FUSE_INIT:
                os.write(self.device, struct.pack("=IiQ", 80, 0, number) + struct.pack("=II56x", 7, 31))

    def end(self):
        wait_for(lambda: LIBC.umount2(self.folder.encode(), MNT_FORCE) == 0, 20, "the end of what hangs")
        self.thread.join()
        os.close(self.device)
        os.rmdir(self.folder)


@unittest.skipUnless(cluster.is_root() and os.path.exists("/dev/fuse"), "needs root and FUSE")
class Unkillable(ClusterTest):
    nodes = 3

    @classmethod
    def setUpClass(cls):
        cls.said = tempfile.mkdtemp(prefix="flurm-unkillable-")
        program = cls.said + "/program"
        with open(program, "w") as file:
            file.write(f"#!/bin/sh\ncd {cls.said}\nenv | grep SLURM | sort > new$SLURM_JOB_ID\n"
                       "mv new$SLURM_JOB_ID $SLURM_JOB_ID\n")
        os.chmod(program, 0o755)
        cls.extra = f"KillWait=1\nUnkillableStepTimeout=1\nUnkillableStepProgram={program}\n"
        super().setUpClass()

    @classmethod
    def tearDownClass(cls):
        super().tearDownClass()
        shutil.rmtree(cls.said)

    def setUp(self):
        super().setUp()
        self.disk = DeadFileSystem()
        self.addCleanup(self.disk.end)

    def start(self, node, script):
        job = self.c.submit("-w", node, "-o", node, script="echo begun >&2\n" + script)
        self.c.wait_text(node, "begun")
        return job

    def check(self, job, node, step):
        """The node gets no more work, and the program was told why."""
        wait_for(lambda: "DRAIN" in self.c.node(node)["State"], 60, "a drained node")
        self.assertIn("Kill task failed", self.c.node(node)["Reason"])
        with open(f"{self.said}/{job}") as file:
            self.assertEqual(file.read().split(), [f"SLURM_JOBID={job}", f"SLURM_JOB_ID={job}", f"SLURM_STEPID={step}",
                                                   f"SLURM_STEP_ID={step}"])

    def test_cancelled_jobs_end_without_them(self):
        batch = self.start("n1", f"exec stat {self.disk.folder}/x")
        step = self.start("n2", f"srun sh -c 'touch step; exec stat {self.disk.folder}/x'")
        wait_for(lambda: os.path.exists(self.c.work + "/step"), 30, "the step")
        self.c.run("scancel", batch, step)
        self.check(batch, "n1", 0xfffffffb)
        self.check(step, "n2", 0)
        for job, node in (batch, "n1"), (step, "n2"):
            self.c.wait_state(job, "CANCELLED", seconds=60)
            self.assertEqual(self.c.node(node)["State"], "IDLE+DRAIN")
        self.assertRegex(self.c.read("n1"), rf"JOB {batch} STEPD TERMINATED ON n1 AT \S+ DUE TO JOB NOT ENDING WITH SIGNALS")

    @unittest.skipIf(cluster.REAL or cluster.REAL_NODES, "slurmd waits for such only with cgroups of its own")
    def test_a_job_that_leaves_some_behind_has_its_exit_code(self):
        job = self.start("n3", f"stat {self.disk.folder}/x &\nsleep 0.5\nexit 3")
        self.check(job, "n3", 0xfffffffb)
        self.assertEqual(self.c.wait_end(job)["ExitCode"], "3:0")


if __name__ == "__main__":
    main()
