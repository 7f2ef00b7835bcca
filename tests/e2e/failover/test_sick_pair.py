"""A primary and a backup, of which one is partly broken."""

from harness.cluster import wait_for
from harness.hosts.case import SiteTest, main
from harness.hosts.faults import cut, others
from harness.hosts.site import healthy, hosts, hosts_of, leader


def wait_for_tie_breaker():
    for host in hosts_of("ctl"):
        wait_for(lambda: "cluster.tie_breaker" in host.log().rpartition("cluster.alone")[2], 60, "a tie-breaker")


class Partition(SiteTest):
    def test_the_controller_that_reaches_the_nodes_continues(self):
        """Both still reach StateSaveLocation."""
        for lost in hosts_of("ctl"):
            wait_for(lambda: healthy("north"), 120, "a healthy cluster")
            wait_for_tie_breaker()
            self.lead("ctl1")
            with cut([lost], others(lost, role="ctl") + hosts_of("node")):
                wait_for(lambda: leader() not in (None, lost), 30, "the other controller as the leader")
                self.wait_state(self.submit(seconds=0), "COMPLETED")


class HungDisk(SiteTest):
    def continues_without(self, name):
        wait_for_tie_breaker()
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
