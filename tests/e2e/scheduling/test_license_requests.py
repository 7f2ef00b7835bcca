"""License alternatives and short names, and --tres-per-task. FLURM_DAEMONS=slurm checks them against Slurm."""

import re
import unittest

from harness.cluster import wait_for
from harness.side_by_side import only_flurm, site_of_variant
from harness.slurm_site import main

SETTINGS = """LicenseParameters=RemoteFuzzyMatch
SchedulerParameters=allow_zero_lic
AccountingStorageTRES=license/a,license/b
"""


class Requests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(site_of_variant(accounting=True, licenses="a:2,b:2", extra=SETTINGS))

    def tearDown(self):
        self.site.run("scancel", "--user=root")
        wait_for(lambda: not self.site.run("squeue", "-h"), 60, "an empty queue")

    def submit(self, licenses):
        return self.site.submit("-L", licenses, "--wrap=echo $SLURM_JOB_LICENSES; sleep 900")

    def held_by(self, job):
        self.site.wait_state(job, "RUNNING")
        return self.site.job(job)["LicensesAlloc"]

    def used(self):
        return re.findall(r"Used=(\d+)", self.site.run("scontrol", "show", "licenses"))[:2]

    def test_a_job_holds_the_first_free_alternative(self):
        first, second, third = (self.submit("b:2|a:2") for _ in range(3))
        self.assertEqual([self.held_by(first), self.held_by(second)], ["b:2", "a:2"])
        self.site.wait_reason(third, "Licenses")
        self.site.run("scancel", second)
        self.assertEqual((self.held_by(third), self.site.job(third)["Licenses"]), ("a:2", "b:2|a:2"))
        self.assertEqual(self.used(), ["2", "2"])
        record = wait_for(lambda: self.site.run("sacct", "-nXPj", first, "-oalloctres").strip(), 30, "the record")
        self.assertEqual(re.findall(r"license/\w+", record), ["license/b"])

    @only_flurm
    def test_the_choice_is_exported_and_can_be_replaced(self):
        job = self.submit("a|b")
        self.site.wait_text(f"slurm-{job}.out", "a:1\n")  # RemoteFuzzyMatch adds the count
        self.site.refused("scontrol", "update", "job", job, "licenses=b|a")
        self.site.run("scontrol", "update", "job", job, "licenses=b:2")
        self.assertEqual(self.used(), ["0", "2"])

    def test_invalid_requests(self):
        for licenses in "a|b,a", "a|unknown":
            self.assertIn("Invalid license", self.site.refused("sbatch", "-L", licenses, "--wrap=true"))
        self.site.refused("scontrol", "create", "reservation", "start=now", "duration=1", "user=root", "licenses=a|b")

    def test_malformed_tres_per_task(self):
        self.site.refused("sbatch", "-n1", "--tres-per-task=cpu:3cpu:3", "--wrap=true")
        for entry in "license/a:1license/a:1", "license//a":
            self.site.refused("salloc", "-La", "srun", "-n1", "--tres-per-task=" + entry, "true")

    def test_tres_per_task_is_exported_as_written(self):
        for entry in "gres/gpu:1", "gres/gpu=1":
            options, show = ("-n1", "--tres-per-task=" + entry), "printenv SLURM_TRES_PER_TASK"
            self.site.run("sbatch", "-W", "-otres", *options, "--wrap", show)
            seen = [self.site.run(client, *options, *show.split()) for client in ("salloc", "srun")]
            self.assertEqual([self.site.read("tres"), *seen], [entry + "\n"] * 3)

    @only_flurm
    def test_tasks_with_gres_of_their_own_are_not_overcommitted(self):
        """Slurm rejects this job, although it fits the idle node."""
        self.site.wait_state(self.site.submit("-wn1", "-c7", "--wrap=sleep 900"), "RUNNING")
        job = self.site.submit("-wn1", "-N1", "-n2", "-O", "--gpus-per-task=1", "--wrap=true")
        self.site.wait_reason(job, "Resources")

    def test_allow_zero_lic(self):
        self.site.wait_reason(self.submit("a:3"), "Licenses")

    def test_remote_fuzzy_match(self):
        for name, server in ("b", "x"), ("twice", "x"), ("twice", "y"), ("cad", "x"):
            self.site.sacctmgr("add", "resource", name, "server=" + server, "count=4", "cluster=site", "allowed=100")
        wait_for(lambda: "cad@x" in self.site.run("scontrol", "show", "licenses"), 30, "the update")
        self.assertEqual(re.split("[,;]", self.held_by(self.submit("cad:2,b:1"))), ["b:1", "cad@x:2"])
        for asked, shown in ("cad", "cad@x:1"), ("b", "b:1"), ("cad@x", "cad@x"), ("cad@x,b", "cad@x:1;b:1"):
            job = self.site.submit("-H", "-L", asked, "--wrap=true")
            self.assertEqual(self.site.run("squeue", "-h", "-o%W", "-j", job).strip(), shown)
        self.site.refused("sbatch", "-Ltwice", "--wrap=true")


if __name__ == "__main__":
    main()
