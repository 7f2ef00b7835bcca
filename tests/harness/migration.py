"""A base for tests that migrate a SlurmSite while a job runs."""

import os
import pathlib
import unittest

from harness.cluster import wait_for
from harness.slurm_site import SlurmSite

PARTITIONS = "PartitionName=batch Nodes=n1 Default=YES\nPartitionName=debug Nodes=n2\n"
SENT_ON = "AccountingStoragePass={dir}/munge/socket\n"


class MigrationCase(unittest.TestCase):
    def begin(self, extra="", kind=SlurmSite, **more):
        self.site = self.enterContext(kind(extra=PARTITIONS + extra, flurm_extra="SyncInterval=1", **more))
        self.job = self.running()
        wait_for(lambda: os.path.exists(self.site.state_dir + "/job_state"), 30, "Slurm's state")
        return self.site

    def queue(self, user=None):
        return dict(line.split() for line in self.site.run("squeue", "-h", "-tall", "-o%i %t", user=user).splitlines())

    def wait(self, job, state):
        wait_for(lambda: self.queue().get(str(job)) == state, 90, f"job {job} in state {state}")

    def running(self, *options, **how):
        job = self.site.submit(*options, "--wrap", self.site.gate("end"), **how)
        self.wait(job, "R")
        return job

    def finish(self, *jobs):
        self.site.open_gate("end")
        for job in (self.job, *jobs):
            self.wait(job, "CD")

    def refused(self, words, *command):
        done = self.site.try_migrate(*command)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertRegex(done.stdout + done.stderr, words)

    def lead_traffic(self, old, new):
        conf = pathlib.Path(self.site.conf)
        conf.write_text(conf.read_text().replace(f"SlurmctldPort={old}", f"SlurmctldPort={new}"))
        for node in self.site.names:
            self.site.exchange(node, "slurmd")
