"""The cluster is not healthy while clients cannot submit, or while a failover would not work."""

import pathlib
import re
import unittest

from harness.cluster import kill, main, wait_for
from harness.observed import Observed


class Health(unittest.TestCase):
    def expect(self, pattern, *options):
        wait_for(lambda: re.match(pattern, self.c.tool("health", *options).stdout), 30, pattern)

    def test_submissions_are_refused(self):
        c = self.c = self.enterContext(Observed(1, "MaxJobCount=3\n"))
        self.expect("healthy")
        c.flurm("drain")
        self.expect("degraded: no job can be submitted: 'flurm drain'")
        self.assertEqual(c.metrics()["flurm_health_problems"], 1)
        c.flurm("resume")
        c.run("scontrol", "update", "partition=debug", "state=drain")
        self.expect("degraded: .*no partition accepts jobs")
        c.run("scontrol", "update", "partition=debug", "state=down")
        self.expect("healthy")
        c.submit("-a1-3")
        self.expect("degraded: .*MaxJobCount")

    def test_follower_cannot_write(self):
        c = self.c = self.enterContext(Observed(1, controllers=3))
        follower = "ctl2" if c.page("cluster", "status")["leader"] == "ctl3" else "ctl3"
        owner = pathlib.Path(f"/proc/{c.pid(follower)}").owner()
        c.run("prlimit", f"--pid={c.pid(follower)}", "--fsize=0:", user=owner)
        c.submit()
        self.expect("unhealthy: cannot write the Raft log", "--controller", follower)
        self.expect(f"degraded: controller {follower}: cannot write the Raft log", "--controller=ctl1")
        self.assertFalse(c.ask("/api/cluster/status")["healthy"])
        c.run("prlimit", f"--pid={c.pid(follower)}", "--fsize=unlimited:", user=owner)
        self.expect("healthy")

    def test_controllers_have_different_configurations(self):
        c = self.c = self.enterContext(Observed(1, controllers=3))
        c.run("tee", "-a", c.extra, stdin="KillWait=7\n")
        kill(c.pid("ctl3"))
        c.up()
        self.expect("degraded: controller ctl3 has a different slurm.conf", "--controller=ctl1")
        c.run("scontrol", "reconfigure")
        self.expect("healthy", "--controller=ctl1")


if __name__ == "__main__":
    main()
