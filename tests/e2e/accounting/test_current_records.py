"""Fields that current Slurm records for jobs, steps, nodes and reservations. FLURM_DAEMONS=slurm checks them there."""

import time
import unittest

from harness.cluster import wait_for
from harness.side_by_side import only_flurm, site_of_variant
from harness.slurm_site import main


class Records(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(site_of_variant(accounting=True, extra="AccountingStoreFlags=job_extra\n"))

    def sacct(self, job, fields, *options):
        return self.site.run("sacct", "-nPj", job, "-o", fields, *options).split()

    def test_paths_of_a_step(self):
        out = self.site.work + "/step"
        job = self.site.submit("--wrap", "srun -i/dev/null -ostep -estep.err --container-id=box "
                               "--container-type=oci scontrol show step $SLURM_JOB_ID.0")
        self.site.wait_state(job, "COMPLETED")
        for text in "StdIn=/dev/null", f"StdOut={out}", f"StdErr={out}.err", "ContainerID=box", "ContainerType=oci":
            self.assertIn(text, self.site.read("step").split())
        record = wait_for(lambda: self.sacct(job + ".0", "stdin,stdout,stderr", "--expand-patterns"), 30, "the record")
        self.assertEqual(record, [f"/dev/null|{out}|{out}.err"])

    def test_job_extra(self):
        job = self.site.submit("--extra=note", "--wrap=true")
        wait_for(lambda: self.sacct(job, "extra", "-X") == ["note"], 30, "the record")
        self.site.sacctmgr("modify", "job", "where", "jobid=" + job, "set", "extra=")
        self.assertEqual(self.sacct(job, "extra", "-X"), [])

    def test_a_resized_job_has_a_new_sluid(self):
        job = self.site.submit("-N2", "--wrap=sleep 900")
        self.site.wait_state(job, "RUNNING")
        first = wait_for(lambda: self.sacct(job, "sluid", "-X"), 30, "the record")[0]
        submitted = time.time()
        wait_for(lambda: int(time.time()) > submitted, 10, "another second, for slurmdbd's key")
        self.site.run("scontrol", "update", "job", job, "numnodes=1")
        self.site.run("scontrol", "update", "job", job, "timelimit=20")
        self.site.run("scancel", job)
        wait_for(lambda: "CANCELLED" in self.sacct(job, "state", "-X"), 30, "the record")
        self.assertEqual(self.sacct(first, "originalsluid", "-XD"), [first] * 2)
        self.assertEqual([self.sacct(each, "nnodes", "-X") for each in self.sacct(job, "sluid", "-XD")], [["2"], ["1"]])

    @only_flurm
    def test_instance_of_a_node(self):
        """Slurm lists only nodes that have been powered down."""
        self.site.run("scontrol", "update", "node=n3", "instanceid=i-1", "instancetype=large", "extra=spot")
        listing = ("-nP", "show", "instance", "format=nodename,instanceid,instancetype,extra")
        wait_for(lambda: self.site.sacctmgr(*listing).split() == ["n3|i-1|large|spot"], 30, "the record")

    @only_flurm
    def test_a_forced_start_is_not_charged(self):
        self.site.run("scontrol", "create", "reservation=forced", "nodes=n3", "user=root", "start=now-3hours",
                      "duration=300", "flags=daily,force_start")
        listing = ("-nP", "show", "reservation", "format=unusedwall")
        wait_for(lambda: self.site.sacctmgr(*listing), 30, "the record")
        self.site.sacctmgr("rollup", "now-4hours", "now-1hours")
        self.assertEqual(float(self.site.sacctmgr(*listing)), 0)


if __name__ == "__main__":
    main()
