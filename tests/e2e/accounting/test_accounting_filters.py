"""Which associations a condition selects, what PrivateData hides, and which deletions and moves are refused.

FLURM_SLURM selects the clients, and FLURM_DAEMONS=slurm checks the expected results against Slurm's daemons.
"""

import time
import unittest
from pathlib import Path

from harness.cluster import wait_for
from harness.side_by_side import since, site_of_variant
from harness.slurm_site import main


class Filters(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(
            site_of_variant(accounting=True, nodes=1, extra="AccountingStorageEnforce=qos\nTrackWCKey=yes\n"))
        wait_for(lambda: any(row["ControlHost"] for row in cls.site.table("cluster")), 60, "the registration")
        cls.dbd_conf = Path(cls.site.dir, "etc/slurmdbd.conf").read_text()
        cls.sacctmgr("add qos fast,busy", "add account lab qos=normal,fast", "add account team parent=lab",
                     "add user daemon account=team", "add user bin account=team qos=normal,busy wckey=usual,rare")

    @classmethod
    def sacctmgr(cls, *lines, **options):
        return sorted("".join(cls.site.sacctmgr("-nP", *line.split(), **options) for line in lines).split())

    def attempt(self, line):
        done = self.site.try_run("sacctmgr", "-i", *line.split())
        return done.stdout + done.stderr

    def restart_dbd(self, setting):
        self.site.stop("slurmdbd")
        self.site.write("slurmdbd.conf", f"{self.dbd_conf}{setting}\n", secret=True)
        self.site.start("slurmdbd")

    def submit(self, *options, user):
        sbatch = "sbatch", "--parsable", "--output=/dev/null", *options
        return wait_for(lambda: self.site.try_run(*sbatch, user=user).stdout.strip(), 60, "the accounting update")

    def wait_for_record(self, job, state):
        wait_for(lambda: state in self.site.run("sacct", "-nXP", "-ostate", "-j", job), 90, "the job's record")

    def test_a_qos_selects_the_associations_that_can_use_it(self):
        self.assertEqual(self.sacctmgr("show assoc where qos=fast format=account,user"),
                         ["lab|", "team|", "team|daemon"])
        self.assertEqual(self.sacctmgr("show assoc where qos=fast user=daemon format=account"), ["team"])

    def test_a_qos_selects_what_is_modified(self):
        self.sacctmgr("modify user where account=team qos=fast set maxjobs=7")
        self.assertEqual(self.sacctmgr("show assoc user=daemon,bin format=user,maxjobs"), ["bin|", "daemon|7"])

    def test_a_user_is_found_in_subaccounts(self):
        self.assertEqual(self.sacctmgr("show assoc account=lab user=bin withsubaccounts format=account,user"),
                         ["team|bin"])

    @since("25.05")
    def test_an_account_cannot_move_below_itself(self):
        self.sacctmgr("add account upper", "add account lower parent=upper")
        self.assertIn("is a child of upper", self.attempt("modify account upper set parent=lower"))
        self.assertEqual(self.sacctmgr("show assoc account=upper,lower format=account,parentname"),
                         ["lower|upper", "upper|root"])

    @since("25.05")
    def test_jobs_prevent_the_deletion_of_their_qos_and_wckey(self):
        self.restart_dbd("TrackWCKey=yes")
        job = self.submit("--qos=busy", "--wckey=rare", "--wrap=sleep 600", user="bin")
        self.wait_for_record(job, "RUNNING")
        answers = {line: self.attempt(line) for line in ("delete qos busy", "delete user bin wckey=rare")}
        self.site.run("scancel", job)
        for line, answer in answers.items():
            with self.subTest(line):
                self.assertIn(f"JobID = {job} ", answer)
        self.assertEqual(self.sacctmgr("show qos busy format=name"), ["busy"])
        self.wait_for_record(job, "CANCELLED")
        self.sacctmgr(*answers)
        self.assertEqual(self.sacctmgr("show qos busy format=name"), [])

    @since("25.05")
    def test_private_usage_is_not_reported(self):
        for job in [self.submit("--wrap=sleep 2", user=user) for user in ("bin", "daemon")]:
            self.wait_for_record(job, "COMPLETED")
        self.restart_dbd("PrivateData=usage")
        start, end = (time.strftime("%Y-%m-%dT%H:00:00", time.localtime(time.time() + s)) for s in (-3600, 3600))
        self.sacctmgr(f"roll {start} {end}")
        for report in "cluster AccountUtilizationByUser", "cluster UserUtilizationByAccount", "user top":
            with self.subTest(report):
                sreport = "sreport", "-nP", *report.split(), "start=" + start, "end=" + end, "format=login"
                self.assertCountEqual(self.site.run(*sreport).split(), ["bin", "daemon"])
                self.assertEqual(self.site.run(*sreport, user="bin").split(), ["bin"])

    def test_other_spellings_of_private_data(self):
        job = self.submit("--wrap=true", user="daemon")
        self.wait_for_record(job, "COMPLETED")
        for value, shown in ("events", [job]), ("job", []), ("all", []):
            with self.subTest(value):
                self.restart_dbd("PrivateData=" + value)
                self.assertEqual(self.site.run("sacct", "-anXP", "-ojobid", "-j", job, user="bin").split(), shown)

    def test_private_users_do_not_see_parent_accounts(self):
        self.restart_dbd("PrivateData=users")
        self.assertEqual(self.sacctmgr("show assoc format=account,user", user="bin"), ["team|bin"])
        self.sacctmgr("add coordinator account=team names=daemon")
        self.assertEqual(self.sacctmgr("show assoc format=account,user", user="daemon"),
                         ["team|", "team|bin", "team|daemon"])


if __name__ == "__main__":
    main()
