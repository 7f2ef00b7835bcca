"""A member of a federation changes its leader while flurmdbd, which has the leaders' addresses, is cut off."""

from harness.cluster import wait_for
from harness.hosts.case import SiteTest, main
from harness.hosts.faults import cut, others
from harness.hosts.site import hosts, hosts_of, leader


class FormerLeader(SiteTest):
    def test_clients_still_see_the_local_jobs(self):
        old = self.lead("ctl3")
        job = self.submit("-H", "-Jvictim")
        wait_for(lambda: old.ip in self.run_client("sacctmgr", "-nP", "show", "cluster", "north"), 60, "the address")
        with cut(hosts_of("dbd"), hosts_of("ctl")), cut([old], others(old)):
            wait_for(lambda: leader() in (hosts["ctl1"], hosts["ctl2"]), 60, "a new leader")
            self.run_client("scancel", "-n", "victim")
            self.assertEqual(self.field(job, "T"), "CANCELLED")


if __name__ == "__main__":
    main(federation=True, nodes=2)
