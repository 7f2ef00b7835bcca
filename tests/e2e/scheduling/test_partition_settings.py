"""What slurm.conf says of partitions beside what operators changed, and of jobs that are cleaned up while others wait: compared with Debian's slurmctld."""

import os
import tempfile

from harness.cluster import ClusterTest, main, wait_for
from harness.compared import Compared, settled

SOON = "SchedulerParameters=sched_interval=1,bf_interval=1,sched_min_interval=1\n"


class Kept(Compared):
    """After scontrol reconfigure partitions are as the file says."""

    extra = "PartitionName=other Nodes=n2 MaxTime=60\n"

    def test_reconfigure(self):
        shown = []
        for c in self.both:
            c.run("scontrol", "update", "partition=other", "state=drain", "maxtime=5", "priorityjobfactor=7")
            c.run("scontrol", "create", "partition=new", "nodes=n1,n3", "default=yes")
            c.run("scontrol", "reconfigure")
            shown.append(settled(c.run("scontrol", "show", "partition")))
            c.run("scontrol", "update", "partition=other", "state=up")
        self.same(type(self).__name__, *shown)


class KeptState(Kept):
    extra = Kept.extra + "ReconfigFlags=KeepPartState\n"


class KeptAll(Kept):
    extra = Kept.extra + "ReconfigFlags=KeepPartInfo\n"


class Units(Compared):
    """SelectTypeParameters of a partition."""

    extra = SOON + "SelectTypeParameters=CR_Core_Memory\n" + "".join(
        f"PartitionName={name} Nodes=ALL SelectTypeParameters={unit}\n"
        for name, unit in (("cores", "CR_Core"), ("sockets", "CR_Socket"), ("sockets_memory", "CR_Socket_Memory")))

    def test_jobs_get_what_the_partition_gives(self):
        for partition in ("debug", "cores", "sockets", "sockets_memory"):
            for asked in (("-n1",), ("-n3", "--mem=100"), ("-n2", "-N2"), ("-n2", "-c2", "--mem-per-cpu=10")):
                given = []
                for c in self.both:
                    job = c.submit("-p", partition, *asked, "-o", "/dev/null", "--wrap", "sleep 100")
                    c.wait_state(job, "RUNNING")
                    fields = c.job(job)
                    given.append({key: fields.get(key) for key in ("NumNodes", "NumCPUs", "NodeList", "TRES", "MinMemoryNode", "MinMemoryCPU")}
                                 | {"taken": [c.node(node)["AllocMem"] for node in ("n1", "n2", "n3")]})
                    c.run("scancel", job)
                    wait_for(lambda: c.state(job) == "CANCELLED", 30, "its end")
                self.same((partition, *asked), *given)


class Completing(ClusterTest):
    """CompleteWait. Runs with FLURM_REAL=1 too."""

    nodes = 2

    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.mkdtemp(prefix="flurm-")
        epilog = os.path.join(cls.folder, "epilog")
        with open(epilog, "w") as file:
            file.write(f"#!/bin/sh\nsleep 4\nuntil [ -e {cls.folder}/go ]; do sleep 0.1; done\n")
        os.chmod(cls.folder, 0o755)
        os.chmod(epilog, 0o755)
        cls.extra = SOON + f"Epilog={epilog}\nCompleteWait=20\n"
        super().setUpClass()

    def test_nothing_starts_while_a_job_is_cleaned_up(self):
        first = self.c.submit("-w", "n1", "--wrap", "true")
        wait_for(lambda: self.c.state(first) == "COMPLETING", 30, "its epilog")
        second = self.c.submit("-w", "n2", "--wrap", "sleep 100")
        states = set()

        def started():
            # In this order: otherwise the first job could end, and the second start, between the two queries.
            of_second = self.c.state(second)
            states.add((self.c.state(first), of_second))
            return of_second == "RUNNING"

        started()
        self.c.run("touch", self.folder + "/go")
        wait_for(started, 60, "its start")
        self.assertIn(("COMPLETING", "PENDING"), states)
        self.assertNotIn(("COMPLETING", "RUNNING"), states)


if __name__ == "__main__":
    main()
