"""Small requests and options of current clients."""

import unittest

from harness.cluster import wait_for
from harness.side_by_side import only_flurm, since, site_of_variant
from harness.slurm_site import main

CONF = """MailDomain=example.org
ScronParameters=enable,explicit_scancel
JobAcctGatherType=jobacct_gather/linux
JobAcctGatherFrequency=task=20"""


class CurrentRequests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(site_of_variant(nodes=2, extra=CONF))

    def submit(self, *options):
        job = self.site.submit(*options, script="sleep 600")
        self.addCleanup(self.site.try_run, "scancel", job)
        return job

    def test_mail_domain_after_an_update(self):
        job = self.submit("-H", "--mail-type=end", "--mail-user=other@example.com")
        self.site.run("scontrol", "update", "job", job, "mailuser=")
        self.assertEqual(self.site.job(job)["MailUser"], "root@example.org")

    def test_a_job_cannot_slow_down_sampling(self):
        self.submit("-H", "--acctg-freq=energy=99,task=20")
        for frequency in ("0", "task=21"):
            self.assertIn("accounting frequency", self.site.refused("sbatch", "--acctg-freq", frequency, "--wrap=true"))

    def test_sdiag_counts_cancellations(self):
        self.site.run("sdiag", "-r")
        self.site.run("scancel", self.submit("-H"))
        self.assertRegex(self.site.run("sdiag"), r"Jobs canceled: +1\n")

    def test_explicit_scancel(self):
        self.site.run("scrontab", "-", stdin="#SCRON -J cron\n0 0 1 1 * true\n")
        job = self.site.run("squeue", "-hncron", "-o%i").strip()
        for options in ([], ["--ctld"]):
            self.site.try_run("scancel", *options, job)
            self.assertEqual(self.site.state(job), "PENDING")
        self.site.run("scancel", "--cron", job)
        self.site.wait_state(job, "CANCELLED")

    def test_states_of_a_heterogeneous_job(self):
        job = self.submit("-H", ":", "-H")
        self.assertEqual(self.site.run("squeue", "--only-job-state", "-hj", job, "-o%T").split(), ["PENDING"] * 2)

    def test_sstat_with_a_pending_step(self):
        job = self.site.submit("-n1", script="for i in 1 2; do srun sh -c 'echo up; sleep 600' & done; wait")
        self.addCleanup(self.site.run, "scancel", job)
        self.site.wait_text(f"slurm-{job}.out", "up")
        wait_for(lambda: "PENDING" in self.site.run("scontrol", "show", "step", job), 30, "the pending step")
        self.assertEqual(self.site.try_run("sstat", "-aj", job).stderr, "")

    @since("26.05")
    def test_gpus_per_task_that_sbatch_did_not_export(self):
        """As in a job from slurmrestd."""
        job = self.site.submit("-H", "-N1", "-n2", script="srun printenv CUDA_VISIBLE_DEVICES | sort | xargs")
        self.site.run("scontrol", "update", "job", job, "TresPerTask=gres/gpu=1")
        self.site.run("scontrol", "release", job)
        self.site.wait_text(f"slurm-{job}.out", "0 1\n")

    def test_sbcast_without_an_allocation(self):
        words = ("sbcast", "--no-allocation", "--nodelist=n2", "/etc/passwd", self.site.work + "/copy")
        self.site.refused(*words, user="nobody")
        self.site.run(*words)
        self.site.run("cmp", "/etc/passwd", "copy")

    def test_draining_and_resume_triggers(self):
        self.site.wait_state(self.submit("-wn1"), "RUNNING")
        for event, change in (("draining", ["state=drain", "reason=test"]), ("resume", ["state=resume"])):
            program = f"{self.site.work}/{event}"
            self.site.run("install", "/dev/stdin", program, stdin='#!/bin/sh\necho "$1" >"$0.out"\n')
            self.site.run("strigger", "--set", "--node", "--" + event, "--program=" + program, user="slurm")
            self.addCleanup(self.site.try_run, "scontrol", "update", "node=n1", "state=resume")
            self.site.run("scontrol", "update", "node=n1", *change)
            self.site.wait_text(event + ".out", "n1")

    def test_a_task_is_bound_to_the_cpus_of_its_gpus(self):
        with site_of_variant(nodes=1, cpus=2, extra="TaskPlugin=task/affinity") as site:
            for option in ("-c1", "-c2", "--cpus-per-gpu=2"):
                self.assertEqual(site.run("srun", "-n1", "-G1", option, "--cpu-bind=threads", "nproc").strip(),
                                 option[-1], option)

    def test_an_update_as_another_user(self):
        job = self.site.submit("-H", "-t5", "--wrap=true", user="daemon")
        self.site.refused("scontrol", "--uid=daemon", "update", "job", job, "admincomment=x")
        self.site.refused("scontrol", "--uid=root", "update", "job", job, "admincomment=x", user="daemon")
        self.site.run("scontrol", "--uid=daemon", "update", "job", job, "timelimit=3")
        self.assertEqual(self.site.job(job)["TimeLimit"], "00:03:00")

    def test_sbcast_to_a_component(self):
        job = self.submit("-wn1", ":", "-wn2")
        wait_for(lambda: self.site.run("squeue", "-hj", job, "-o%t").split() == ["R", "R"], 90, "the components")
        done = self.site.try_run("sbcast", "-vj", job + "+1", "/etc/passwd", self.site.work + "/component")
        self.assertRegex(done.stderr, r"node_list += n2")

    @only_flurm
    def test_an_update_that_is_not_implemented(self):
        job = self.submit("-H")
        self.assertIn("not supported", self.site.refused("scontrol", "update", "job", job, "numnodes=1,2"))

    @since("25.11")
    def test_show_resources(self):
        job = self.submit("-wn2", "-c8", "--mem=300", "--gpus=2")
        self.site.wait_state(job, "RUNNING")
        self.assertRegex(self.site.run("scontrol", "show", "resources", job),
                         r"Node=n2 AbstractCores=0xFF Memory=300\n.*gpu.*0-1")
        self.site.refused("scontrol", "show", "resources", job, user="nobody")

    @since("26.05")
    def test_trigger_by_sluid(self):
        job = "--jobid=" + self.site.run("squeue", "-hOsluid", "-j", self.submit("-H")).strip()
        self.site.run("strigger", "--set", "--fini", job, "--program=/bin/true", user="slurm")
        self.assertIn("/bin/true", self.site.run("strigger", "--get", job))

    @only_flurm
    def test_options_that_are_not_implemented(self):
        recent = self.site.release >= "26.05"
        done = self.site.try_run("sbatch", "--network=x", "--wrap=true")
        self.assertIn("not implemented, and ignored: --network", done.stderr)
        self.assertEqual(done.returncode, 0)
        self.assertIn("--cpu-freq is ignored", self.site.try_run("salloc", "srun", "--cpu-freq=low", "true").stderr)
        if recent:
            self.assertIn("--external is not implemented", self.site.refused("sbatch", "--external"))


if __name__ == "__main__":
    main()
