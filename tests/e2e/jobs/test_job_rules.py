"""Permissions, validation and defaults when jobs are submitted, updated and released.

FLURM_SLURM selects the clients, and FLURM_DAEMONS=slurm checks the expected results against Slurm's daemons.
"""

import unittest

from harness.cluster import wait_for
from harness.side_by_side import site_of_variant
from harness.slurm_site import main

USER, OPERATOR = "bin", "daemon"
SETTINGS = """AccountingStorageEnforce=limits,qos
PriorityType=priority/multifactor
PartitionName=debug Nodes=ALL Default=YES DefaultTime=10
PartitionName=root Nodes=ALL RootOnly=YES
PartitionName=booked Nodes=ALL ReqResv=YES
"""


class Rules(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        site = cls.site = cls.enterClassContext(site_of_variant(accounting=True, nodes=2, extra=SETTINGS))
        wait_for(lambda: any(row["ControlHost"] for row in site.table("cluster")), 60, "the registration")
        for line in ("add qos booked flags=RequiresReservation", "add qos fast,other",
                     "add account lab qos=normal,fast,booked",
                     f"add user {USER},{OPERATOR} account=lab", f"modify user {OPERATOR} set adminlevel=operator"):
            site.sacctmgr(*line.split())
        wait_for(lambda: site.try_run("sbatch", "-H", "--nice=-1", "--wrap=true", user=OPERATOR).returncode == 0,
                 60, "the accounting update")

    def rejection(self, *options, user=USER):
        return self.site.refused("sbatch", "--hold", "--wrap=true", *options, user=user)

    def test_root_only_excludes_operators(self):
        self.assertIn("denied", self.rejection("-proot", user=OPERATOR))
        job = self.site.submit("--hold", user=OPERATOR)
        self.site.refused("scontrol", "update", "job=" + job, "partition=root", user=OPERATOR)
        self.site.submit("--hold", "-proot")

    def test_a_running_job_keeps_a_required_reservation(self):
        self.site.run(*f"scontrol create reservation=slot start=now duration=60 nodes=n2 users={USER}".split(),
                      "flags=ignore_jobs")
        for option, message in ("-pbooked", "denied"), ("-qbooked", "Invalid qos"), ("-pdebug", "^$"):
            with self.subTest(option):
                job = self.site.submit(option, "--reservation=slot", "-o/dev/null", "--wrap=sleep 300", user=USER)
                self.addCleanup(self.site.run, "scancel", job)
                self.site.wait_state(job, "RUNNING", seconds=60)
                done = self.site.try_run("scontrol", "update", "job=" + job, "reservation=", user=USER)
                self.assertRegex(done.stderr, message)

    def test_a_job_must_fit_before_its_deadline(self):
        for options in "-t90", "--begin=now+55minutes", "--begin=now+55minutes --time-min=8":
            with self.subTest(options):
                self.assertRegex(self.rejection("--deadline=now+1hours", *options.split()), "(?i)time")
        self.site.submit("--hold", "--deadline=now+1hours", "-t90", "--time-min=8")

    def test_release_resets_an_explicit_priority(self):
        job = self.site.submit("--begin=now+1hours", user=USER)
        self.site.run("scontrol", "update", "job=" + job, "priority=777")
        self.site.run("scontrol", "release", job, user=USER)
        self.assertEqual(self.site.job(job)["Priority"], "777")
        self.site.run("scontrol", "release", job)
        self.assertNotEqual(self.site.job(job)["Priority"], "777")

    def test_wckeys_are_lowercase(self):
        job = self.site.submit("--hold", "--wckey=Genome")
        self.assertEqual(self.site.run("squeue", "-ho%w", "-j", job).strip(), "genome")

    def test_every_listed_qos_must_be_usable(self):
        for qos in "normal,typo", "normal,other":
            with self.subTest(qos):
                self.assertIn("Invalid qos", self.rejection("--qos=" + qos))
        self.site.submit("--hold", "--qos=normal,fast", user=USER)


if __name__ == "__main__":
    main()
