"""Node timeouts and time limits while the leader keeps changing, and while it has a fault of its own."""

import signal
import time

from harness.cluster import wait_for
from harness.hosts.case import SiteTest, main
from harness.hosts.common import SLURMD_TIMEOUT, children, send
from harness.hosts.faults import cut
from harness.hosts.site import hosts, hosts_of, leader, login


class Timeouts(SiteTest):
    def test_they_expire_although_the_leader_changes(self):
        limited, lost = self.submit("-t1", "-wn1"), self.submit("--no-requeue", "-wn2")
        self.wait_state(lost, "RUNNING")

        def both_ended():
            self.run_client("flurm", "cluster", "transfer-leadership")
            time.sleep(5)
            return (self.field(limited, "T"), self.field(lost, "T")) == ("TIMEOUT", "NODE_FAIL")

        with cut([hosts["n2"]], hosts_of("ctl")):
            wait_for(both_ended, 150, "the end of both jobs")
        wait_for(lambda: self.run_client("sinfo", "-ho%t") == "idle", 90, "idle nodes")

    def test_frequent_elections_are_reported(self):
        def is_reported():
            frozen = leader()
            frozen.kill(signal.SIGSTOP)
            time.sleep(4)  # longer than any election timeout
            frozen.kill(signal.SIGCONT)
            wait_for(leader, 30, "a leader")
            time.sleep(1)
            return "the leader changes often" in login().run("flurm", "health").out

        wait_for(is_reported, 120, "the health report of frequent elections")

    def outlasts(self, job):
        time.sleep(SLURMD_TIMEOUT + 10)
        self.assertEqual(self.field(job, "T"), "RUNNING")
        self.assertEqual(self.run_client("sinfo", "-h", "-tdown", "-o%N"), "")

    def test_an_idle_leader_that_is_cut_from_the_nodes_ends_no_job(self):
        self.wait_state(job := self.submit("--no-requeue"), "RUNNING")
        with cut([leader()], hosts_of("node")):
            self.outlasts(job)

    def test_a_leader_without_munged_ends_no_job(self):
        self.wait_state(job := self.submit("--no-requeue"), "RUNNING")
        host = self.lead("ctl2")
        send(children(host.munged.pid), signal.SIGTERM)
        host.munged.wait(30)
        self.addCleanup(host.start_munged)
        self.outlasts(job)


if __name__ == "__main__":
    main(nodes=2)
