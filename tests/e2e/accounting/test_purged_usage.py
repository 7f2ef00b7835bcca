"""What sreport shows of purged jobs after later records, and the repairs that the manual describes.

FLURM_STORE selects the database. On a server, the seeded histories of dbd_test run too.
"""

import glob
import os
import time
import unittest

from harness.accounted import STORE, Accounted, MariaDb, PostgreSql, store_test
from harness.cluster import main
from harness.past import HOUR, feed

BEGIN = int(time.time()) // HOUR * HOUR - 8 * HOUR
USED = "8"  # CPU seconds of the job that is purged


def stamp(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.localtime(seconds))


class Purged(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Accounted(1))

    def setUp(self):
        """A cluster for each case, whose short job is rolled up and purged while other records go on."""
        c, self.cluster = self.c, self.id().rpartition("_")[2]
        c.sacctmgr("add", "cluster", self.cluster)
        c.sacctmgr("add", "user", "daemon", "account=root", "cluster=" + self.cluster)
        assoc = {row["User"]: row["ID"] for row in c.table("assoc", "cluster=" + self.cluster, "format=id,user")}
        submitted = f"assoc={assoc['root']} submit={BEGIN} eligible={BEGIN} cpus=1"
        self.long_job = f"job id=1 {submitted} start={BEGIN} tres=1=1"
        self.array = f"job id=2 {submitted} array=2 tasks=1-5"
        self.reservation = f"reserve id=1 name=year start={BEGIN} tres=1=8 nodes=n2 assocs={assoc['root']}"
        self.report(f"tres time={BEGIN} tres=1=64 nodes=n[1-8]", self.long_job, self.array + " pending=5",
                    f"{self.reservation} end={BEGIN + 9000 * HOUR}",
                    f"job id=3 assoc={assoc['daemon']} submit={BEGIN} eligible={BEGIN} start={BEGIN} end={BEGIN + 4} "
                    "cpus=2 tres=1=2 state=3")
        self.assertEqual(self.used(), USED)
        self.archives = f"{c.work}/{self.cluster}"
        os.mkdir(self.archives)
        os.chmod(self.archives, 0o777)
        self.archive("Jobs", "PurgeJobAfter=2hours")
        self.assertEqual(c.run("sacct", "-anX", "-M", self.cluster, "-j3", "-S", stamp(BEGIN)), "")

    def report(self, *lines):
        feed(self.c, "\n".join(lines) + "\n", self.cluster)
        self.c.sacctmgr("roll")

    def used(self):
        return self.c.run("sreport", "-nP", "-M", self.cluster, "-t", "seconds", "cluster", "AccountUtilizationByUser",
                          "users=daemon", "start=" + stamp(BEGIN - HOUR), "end=" + stamp(BEGIN + 2 * HOUR),
                          "format=used").strip()

    def archive(self, *words):
        self.c.sacctmgr("archive", "dump", "Clusters=" + self.cluster, "Directory=" + self.archives, *words)

    def load(self, kind):
        for path in glob.glob(f"{self.archives}/*_{kind}_table_*"):
            self.c.sacctmgr("archive", "load", "file=" + path)

    def roll_again(self):
        self.c.sacctmgr("roll", stamp(BEGIN), stamp(BEGIN + 8 * HOUR))

    def test_usage_survives_a_job_update(self):
        self.report(self.long_job + " limit=15840")
        self.assertEqual(self.used(), USED)

    def test_usage_survives_the_next_task_of_an_array(self):
        self.report(self.array + " pending=4")
        self.assertEqual(self.used(), USED)

    def test_usage_survives_the_end_of_a_reservation(self):
        self.report(f"{self.reservation} end={int(time.time())}")
        self.assertEqual(self.used(), USED)

    def test_a_late_record_of_a_closed_hour_is_logged(self):
        self.report(f"down node=n1 time={BEGIN + 60} tres=1=8 reason=broken")
        self.assertEqual(self.used(), USED)
        self.assertRegex(self.c.log("flurmdbd"), rf"dbd.closed_usage_kept .*{self.cluster}")

    def test_closed_hours_are_rolled_up_again_only_with_their_archives(self):
        self.roll_again()
        self.assertRegex(self.c.log("flurmdbd"), rf"dbd.not_rolled_up cluster={self.cluster} .*load their archives")
        self.assertEqual(self.used(), USED)
        self.load("job")
        self.roll_again()
        self.assertEqual(self.used(), USED)
        self.assertRegex(self.c.log("flurmdbd"), rf"dbd.closed_usage_replaced .*{self.cluster}")

    def test_lost_usage_is_replaced_by_archived_totals(self):
        self.archive("Usage", "PurgeUsageAfter=2hours")
        self.roll_again()
        self.assertEqual(self.used(), "")
        self.load("usage")
        self.report(self.long_job)
        self.assertEqual(self.used(), USED)


@unittest.skipIf(STORE == "sqlite", "dbd_test runs these on SQLite")
class OnAServer(unittest.TestCase):
    def test_histories(self):
        for suite in "PurgedUsage", "RunawayJob":
            store_test(suite, PostgreSql if STORE == "pgsql" else MariaDb, "dbd_test")


if __name__ == "__main__":
    main()
