"""IdleGpus, with a mock driver."""

import os
import pathlib
import re
import unittest

from harness.attempts import explained, outcomes, report
from harness.cluster import wait_for
from harness.devices import Driver, GpuSite
from harness.slurm_site import main

RULES = """IdleGpus="partition=exempt mode=off"
IdleGpus="partition=reported warn=0:02 end=0:03"
IdleGpus="partition=each mode=act warn=0:02 end=0:03 gpus=any action=requeue"
IdleGpus="mode=act warn=0:03 end=0:08"
"""
CONF = """JobAcctGatherType=jobacct_gather/linux
JobAcctGatherFrequency=1
AccountingStorageTRES=gres/gpu
MailProg={dir}/etc/mail
""" + "".join(f"PartitionName={name} Nodes=ALL\n" for name in ("exempt", "reported", "each"))


class IdleGpus(unittest.TestCase):
    def setUp(self):
        self.gpus = self.enterContext(Driver("nvml"))
        site = GpuSite(extra=CONF, flurm_extra=RULES)
        site.write("mail", '#!/bin/sh\necho "$*" >>{work}/mails\n')
        pathlib.Path(site.dir, "etc/mail").chmod(0o755)
        self.site = self.enterContext(site)

    def running(self, *options):
        job = self.site.submit("--mem=10", "-o%j.out", *options, script="sleep 600")
        self.site.wait_state(job, "RUNNING")
        return job

    def gpu_of(self, job):
        return int(re.search(r"IDX:(\d)", self.site.run("scontrol", "-d", "show", "job", job))[1])

    def test_warning_and_cancellation(self):
        site = self.site
        busy = self.running("--gpus=1")
        self.gpus.use(self.gpu_of(busy), os.getpid(), 40, 100)
        exempt, reported, idle = (self.running("--gpus=1", "-p" + name) for name in ("exempt", "reported", "debug"))
        without = self.running()
        site.wait_text(f"{idle}.out", "If that continues, the job will be cancelled in 00:00:0", 30)
        site.wait_text("mails", f"Job_id={idle} ")
        wait_for(lambda: '"effects_waiting":0' in site.run("flurm", "inspect", "--json"), 30, "the mail's confirmation")
        site.kill("slurmctld")
        site.start("slurmctld")
        self.assertEqual(site.wait_end(idle, 60)["JobState"], "CANCELLED")
        self.assertRegex(explained(site, idle)["failure"]["text"], "Its GPU was idle for 00:00:(08|09|[1-5].)")
        self.assertEqual([site.state(job) for job in (busy, exempt, reported, without)], ["RUNNING"] * 4)
        self.assertEqual([job for job in (busy, exempt, reported) if "idle_gpus" in explained(site, job)], [reported])
        self.assertEqual((site.read("mails").count("\n"), site.read(f"{reported}.out")), (1, ""))
        wait_for(lambda: outcomes(site, idle) == ["idle_gpus"], 30, "the record")
        self.assertGreaterEqual(report(site, "goodput")["idle_in_jobs"]["gpu_hours"], 0.003)

    def test_use_and_missing_measurements_withdraw_the_warning(self):
        site = self.site
        jobs = [self.running("--gpus=1") for _ in range(2)]
        wait_for(lambda: all("idle_gpus" in explained(site, job) for job in jobs), 30, "the warnings")
        self.gpus.use(self.gpu_of(jobs[0]), os.getpid(), 40, 100)
        self.gpus.set("no_utilization", self.gpu_of(jobs[1]), 1)
        self.assertEqual(site.wait_end(self.running("--gpus=1"), 60)["JobState"], "CANCELLED")
        for job in jobs:
            self.assertEqual((site.state(job), "idle_gpus" in explained(site, job)), ("RUNNING", False))

    def test_one_idle_gpu_of_two(self):
        site = self.site
        for gpu in (0, 2):
            self.gpus.use(gpu, os.getpid(), 40, 100)
        kept, requeued = self.running("--gpus=2"), self.running("--gpus=2", "-peach")
        wait_for(lambda: outcomes(site, requeued) == ["idle_gpus"], 60, "the requeue")
        self.assertIn("1 of its 2 GPUs was idle", explained(site, requeued)["attempts"][0]["text"])
        self.assertEqual([site.state(kept), site.state(requeued)], ["RUNNING", "PENDING"])


if __name__ == "__main__":
    main()
