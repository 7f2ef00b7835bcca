"""The controller logs node reboots, requeues and NODE_FAIL, once each."""

import os
import re
import subprocess
import time
import unittest

from harness.cluster import Cluster, kill, main, wait_for

EXTRA = """RequeueExitHold=7
PreemptType=preempt/partition_prio
PreemptMode=REQUEUE
PartitionName=urgent Nodes=ALL PriorityTier=9
"""


class FailureLog(unittest.TestCase):
    def setUp(self):
        self.c = self.enterContext(Cluster(1, EXTRA))

    def running(self, *options):
        job = self.c.submit("--mem=1", *options, "--wrap", "echo started; sleep 600")
        self.c.wait_text(f"slurm-{job}.out", "started")
        return job

    def events(self, count):
        def found():
            return sorted(re.findall(r"(?:job\.requeued|job\.node_failed|node\.rebooted) .*", self.c.log("flurmctld")))

        wait_for(lambda: len(found()) >= count, 60, f"{count} events")
        return found()

    def test_reboot_under_jobs(self):
        requeued, failed = self.running(), self.running("--no-requeue")
        kill(self.c.pid("n1"))
        time.sleep(2)  # boot times are in whole seconds
        daemon = self.enterContext(subprocess.Popen(
            [self.c.bin + "/flurmnd", "-D", "-b", "-f", self.c.conf, "-N", "n1"], stderr=subprocess.DEVNULL))
        self.addCleanup(daemon.terminate)
        *jobs, reboot = self.events(3)
        cause = 'cause="the node rebooted"'
        self.assertEqual(jobs, [f"job.node_failed job_id={failed} state=NODE_FAIL node=n1 {cause}",
                                f"job.requeued job_id={requeued} restarts=1 failed_node=n1 {cause}"])
        self.assertRegex(reboot, r"node.rebooted node=n1 boot_time=\d+ .*cause=unexpected")

    def test_other_causes(self):
        self.c.submit(script="exit 7")
        self.assertIn('cause="its exit code"', self.events(1)[0])
        self.running("--exclusive")
        urgent = self.running("-purgent")
        self.assertIn(f'cause="preempted by job {urgent}"', self.events(2)[1])
        self.c.run("scontrol", "update", "node=n1", "state=down", "reason=fan")
        self.assertIn('cause="the node is down: fan"', self.events(3)[2])

    def test_restarting_the_daemons_logs_nothing_again(self):
        expected = []
        for _ in range(2):
            job = self.running()
            self.c.run("scontrol", "requeuehold", job)
            wait_for(lambda: self.c.state(job) not in ("RUNNING", "COMPLETING"), 30, "the requeue")
            expected.append(
                f'job.requeued job_id={job} restarts=1 failed_node="" cause="requested by uid {os.getuid()}"')
            self.assertEqual(self.events(len(expected)), expected)
            for name in ("flurmctld", "n1"):
                kill(self.c.pid(name))
            self.c.up()


if __name__ == "__main__":
    main()
