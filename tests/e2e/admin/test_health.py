"""The cluster is not healthy while clients cannot submit, or while a failover would not work."""

import os
import pathlib
import re
import subprocess
import unittest

from harness.cluster import kill, main, wait_for
from harness.observed import Observed


class Health(unittest.TestCase):
    def expect(self, pattern, *options):
        wait_for(lambda: re.match(pattern, self.c.tool("health", *options).stdout), 30, pattern)

    def restart(self, name):
        """It inherits that SIGXFSZ is ignored."""
        kill(self.c.pid(name))
        env = os.environ | {"FLURM_NODE_NAME": name, "FLURM_RA_DATA_DIR": f"{self.c.dir}/state/{name}"}
        daemon = self.enterContext(subprocess.Popen([self.c.bin + "/flurmctld", "-D", "-f", self.c.conf], env=env,
                                                    stderr=subprocess.DEVNULL, restore_signals=False))
        self.addCleanup(daemon.kill)
        return daemon.pid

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
        for _ in range(3):
            c.submit()
        self.expect("degraded: .*MaxJobCount")

    def test_follower_cannot_write(self):
        c = self.c = self.enterContext(Observed(1, controllers=3))
        follower = "ctl2" if c.page("cluster", "status")["leader"] == "ctl3" else "ctl3"
        pid = self.restart(follower)
        self.expect("healthy", "--controller", follower)
        owner = pathlib.Path(f"/proc/{pid}").owner()
        c.run("prlimit", f"--pid={pid}", "--fsize=0:", user=owner)
        c.submit()
        self.expect("unhealthy: cannot write the Raft log", "--controller", follower)
        self.expect(f"degraded: controller {follower}: cannot write the Raft log", "--controller=ctl1")
        self.assertFalse(c.ask("/api/cluster/status")["healthy"])
        c.run("prlimit", f"--pid={pid}", "--fsize=unlimited:", user=owner)
        self.expect("healthy")

    def test_controllers_have_different_configurations(self):
        c = self.c = self.enterContext(Observed(1, controllers=3))
        c.run("tee", "-a", c.conf, stdin="KillWait=7\n")
        self.restart("ctl3")
        self.expect("degraded: .*controller ctl3 has a different slurm.conf", "--controller=ctl1")
        c.run("scontrol", "reconfigure")
        self.expect("healthy", "--controller=ctl1")


if __name__ == "__main__":
    main()
