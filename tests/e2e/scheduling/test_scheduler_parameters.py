"""Options of SchedulerParameters that change where and when jobs start; places beside those of Debian's daemons."""

import unittest

from harness.cluster import Cluster, main
from harness.compared import Placed, QUICK, SHAPE

SERIAL = """
-n1; -n1; -n4
-n2; -n1
-w n1 -n6
-w n1 -S2 -n1
"""


class FromTheOtherEnd(Placed):
    extra = (SHAPE + " CoreSpecCount=1\nAllowSpecResourcesUsage=YES\n"
             + QUICK.replace("\n", ",pack_serial_at_end,spec_cores_first,delay_boot=1:30\n"))

    def test_places(self):
        self.nodes()
        self.compare(SERIAL)
        self.same("delay", *(cluster.job(1)["DelayBoot"] for cluster in self.both))


class Times(unittest.TestCase):
    def test_a_completing_job_closes_the_partitions_that_share_its_nodes(self):
        extra = ("CompleteWait=600\nKillWait=600\nSchedulerParameters=reduce_completing_frag\n"
                 "PartitionName=own Nodes=n[1-2]\nPartitionName=beside Nodes=n2\nPartitionName=apart Nodes=n3\n")
        with Cluster(3, extra) as c:
            job = c.submit("-p", "own", "-w", "n1", "-o", "out",
                           script="trap '' TERM; echo here; while [ ! -e go ]; do sleep 0.1; done")
            c.wait_text("out", "here")
            c.run("scancel", job)
            beside = c.submit("-p", "beside")
            c.wait_end(c.submit("-p", "apart"))
            self.assertEqual(("COMPLETING", "PENDING"), (c.state(job), c.state(beside)))
            open(c.work + "/go", "w").close()
            c.wait_end(beside)

    def test_a_job_that_is_backfilled_by_its_soft_limit_keeps_the_hard_one(self):
        with Cluster(2, "SchedulerParameters=time_min_as_soft_limit\n") as c:
            c.wait_state(c.submit("--exclusive", "-t60", "--wrap", "sleep 600"), "RUNNING")
            c.wait_reason(c.submit("--exclusive", "-N2", "-t60"), "Resources")
            self.assertEqual("05:00:00", c.wait_end(c.submit("-t300", "--time-min=5"))["TimeLimit"])
            c.run("scancel", "--me")


if __name__ == "__main__":
    main()
