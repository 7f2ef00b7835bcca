"""Faults of a single controller, which has no peer to compare with."""

import signal
import time

from harness.cluster import wait_for
from harness.hosts.case import SiteTest, main
from harness.hosts.common import now
from harness.hosts.faults import cut
from harness.hosts.site import hosts, hosts_of, login


class Single(SiteTest):
    def test_a_time_that_is_ahead_can_be_reset(self):
        controller = hosts["ctl1"]
        self.assertIn("not ahead", self.run_client("flurm", "cluster", "reset-time"))
        running = self.submit("-t10")
        self.wait_state(running, "RUNNING")
        controller.turn(clock_s=86400)
        wait_for(lambda: "ctld.clock_leapt" in controller.log(), 20, "the notice of the leap")
        controller.run("env", f"LD_PRELOAD={controller.dir}/../../shim.so", "sbatch", "-H", "-D/tmp", "--wrap=true")
        controller.turn()
        self.wait_health("run 'flurm cluster reset-time'")
        self.assertGreater(int(self.field(running, "e")), now() + 86400, "the leap has used up its time limit")
        self.run_client("scancel", running)
        job = self.submit("-t10")
        self.wait_state(job, "RUNNING")
        self.assertGreater(int(self.field(job, "e")), now() + 80000)

        self.assertIn("moved back", self.run_client("flurm", "cluster", "reset-time"))
        self.wait_health("healthy: 2 of 2")
        self.assertAlmostEqual(int(self.field(job, "e")), now() + 600, delta=300)
        self.assertAlmostEqual(int(self.field(self.submit(), "V")), now(), delta=300)
        self.run_client("scancel", job)
        self.wait_state(job, "CANCELLED")
        record = ("sacct", "-nXP", "-j", job, "-Enow+2days")
        wait_for(lambda: self.run_client(*record, "-ostate").startswith("CANCELLED"), 60, "the job's record")
        self.assertAlmostEqual(int(self.run_client(*record, "-ostart")), now(), delta=300)

    def test_shutdown_reaches_a_node_that_is_slow_to_connect(self):
        daemons = hosts_of("ctl") + hosts_of("node")
        try:
            with cut(hosts_of("ctl"), [hosts["n2"]]):
                self.run_client("scontrol", "shutdown")
                hosts["n1"].process.wait(30)
                time.sleep(0.3)  # long enough to lose the first packet
            for host in daemons:
                host.process.wait(30)
        finally:
            for host in daemons:
                host.stop(signal.SIGTERM)
                host.start()
            wait_for(lambda: login().run("sinfo", "-ho%t").out == "idle", 60, "idle nodes")

    def test_it_has_no_watchdog(self):
        self.assertEqual(hosts["ctl1"].below(), [])


if __name__ == "__main__":
    main(controllers=1, nodes=2)
