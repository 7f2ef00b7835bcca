"""Retries with more memory, under cgroups and across a failover, and with more time."""

import functools
import pathlib
import unittest

from harness.attempts import kill_leader, last_text, outcomes
from harness.cgroups import PRODUCTION, CgroupTest, allocate
from harness.cluster import Cluster, main, wait_for
from harness.configured import Configured

GROWS = "#FLURM --retry=3 --retry-on=oom --retry-mem=2x\n"


class Memory(CgroupTest):
    cluster_type = functools.partial(Cluster, controllers=3)

    def test_the_second_attempt_finishes(self):
        c = self.c
        self.configure(PRODUCTION)
        for launcher, option in ("", "--mem=50"), ("srun", "--mem-per-cpu=50"):
            self.assertEqual(self.batch(f"{GROWS}{launcher} {allocate(70)}", option)[0], "COMPLETED")
            self.assertEqual(outcomes(c, self.job), ["oom", "success"])

        job = c.submit("--mem=50", script=f"{GROWS}echo up >up; until [ -e go ]; do sleep 0.02; done; {allocate(70)}")
        c.wait_text("up", "up")
        kill_leader(c)
        pathlib.Path(c.work, "go").touch()
        wait_for(lambda: c.state(job) == "COMPLETED", 90, "the second attempt")
        self.assertEqual((outcomes(c, job), c.job(job)["MinMemoryNode"]), (["oom", "success"], "100M"))


class Time(unittest.TestCase):
    def test_the_limit_grows_within_that_of_the_partition(self):
        with Configured("PartitionName=short Nodes=ALL MaxTime=1") as c:
            script = '#FLURM --retry=1 --retry-time=1.5x\n[ -n "$SLURM_RESTART_COUNT" ] || sleep 300'
            grows, rejected = (c.submit("-t1", "--mem=10", *more, script=script) for more in ((), ("-pshort",)))
            record = c.wait_end(grows, 120)
            self.assertEqual((record["JobState"], record["TimeLimit"]), ("COMPLETED", "00:02:00"))
            self.assertEqual(outcomes(c, grows), ["timeout", "success"])
            self.assertEqual(c.wait_end(rejected, 60)["JobState"], "TIMEOUT")
            self.assertIn("Not retried: --time=2 was rejected", last_text(c, rejected))


if __name__ == "__main__":
    main()
