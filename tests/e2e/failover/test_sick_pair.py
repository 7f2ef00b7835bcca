"""A primary and a backup, of which one is partly broken."""

from harness.cluster import wait_for
from harness.hosts.case import SiteTest, main
from harness.hosts.site import hosts, hosts_of


class HungDisk(SiteTest):
    def continues_without(self, name):
        for host in hosts_of("ctl"):
            wait_for(lambda: "cluster.tie_breaker" in host.log().rpartition("cluster.alone")[2], 60, "a tie-breaker")
        self.lead("ctl1")
        hosts[name].turn(delay_ms=10**7)
        self.addCleanup(hosts[name].turn)
        self.wait_state(self.submit(), "RUNNING")
        self.wait_health("the disk of the Raft log is not responding")

    def test_of_the_backup(self):
        self.continues_without("ctl2")

    def test_of_the_primary(self):
        self.continues_without("ctl1")


if __name__ == "__main__":
    main(controllers=2, nodes=1)
