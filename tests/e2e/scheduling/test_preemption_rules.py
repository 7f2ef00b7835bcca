"""Preemption that depends on job priorities, and suspension of exclusive jobs."""

import unittest

from harness.cluster import wait_for
from harness.side_by_side import since, site_of_variant
from harness.slurm_site import main

CONF = """PreemptType=preempt/partition_prio
PartitionName=low Nodes=ALL Default=YES PriorityTier=1
PartitionName=high Nodes=ALL PriorityTier=2
"""


class PreemptionRules(unittest.TestCase):
    def up(self, extra):
        self.site = self.enterContext(site_of_variant(nodes=1, gpus=0, extra=CONF + extra))

    def running(self, *options):
        job = self.site.submit(*options, "--wrap=sleep 600")
        self.site.wait_state(job, "RUNNING")
        return job

    def preempts_only_at_priority_100(self):
        low = self.running("-c8", "--priority=101")
        high = self.site.submit("-phigh", "--priority=100", "--wrap=true")
        self.site.wait_reason(high, "Resources")
        self.assertEqual(self.site.state(low), "RUNNING")
        self.site.run("scontrol", "update", "job", low, "priority=100")
        self.site.wait_state(high, "COMPLETED")
        self.site.wait_state(low, "PREEMPTED")

    def test_min_exempt_priority(self):
        self.up("PreemptMode=CANCEL\nPreemptParameters=min_exempt_priority=100")
        self.preempts_only_at_priority_100()

    @since("25.05")
    def test_mode_priority(self):
        self.up("PreemptMode=CANCEL,PRIORITY")
        self.preempts_only_at_priority_100()

    def test_exclusive_jobs_suspend_and_are_suspended(self):
        self.up("PreemptMode=SUSPEND,GANG")
        for low_option, high_option in (("--exclusive", "--exclusive"), ("-n1", "--exclusive"), ("--exclusive", "-n1")):
            low, high = self.running(low_option), self.running("-phigh", high_option)
            self.site.wait_state(low, "SUSPENDED")
            self.site.run("scancel", high)
            self.site.wait_state(low, "RUNNING", seconds=60)
            self.site.run("scancel", low)
            wait_for(lambda: not self.site.run("squeue", "-h"), 30, "an empty queue")


if __name__ == "__main__":
    main()
