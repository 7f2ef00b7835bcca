"""What the database does not take costs that record, and never those behind it. FLURM_STORE names the database."""

import contextlib
import glob
import os
import sqlite3
import unittest

from harness import frames
from harness.accounted import STORE, Accounted
from harness.cluster import kill, main, wait_for


def execute(c, sql):
    if STORE == "mysql":
        c.database.sql("use acct; " + sql).check_returncode()
    elif STORE == "pgsql":
        c.database.as_postgres("psql", "-h", "127.0.0.1", "-p", str(c.database.port), "-U", "slurm", "-c", sql, "acct")
    else:
        with contextlib.closing(sqlite3.connect(frames.setting(c, "StorageLoc", "slurmdbd.conf"), 30)) as database:
            database.execute(sql)


class RefusedRecords(unittest.TestCase):
    def setUp(self):
        self.c = self.enterContext(Accounted(1, "TrackWCKey=yes\n", dbd="TrackWCKey=yes\n", ours=True))

    def wait_recorded(self, job):
        wait_for(lambda: self.c.sacct("-X", "-j", job, form="State") == [{"State": "COMPLETED"}], 40, "job " + job)

    def test_only_a_lasting_refusal_costs_the_record(self):
        c = self.c
        execute(c, "ALTER TABLE steps RENAME TO away")
        delayed = c.submit()
        wait_for(lambda: "dbd.not_recorded" in c.log("flurmdbd"), 40, "the failure")
        execute(c, "ALTER TABLE away RENAME TO steps")
        self.wait_recorded(delayed)
        self.wait_recorded(c.submit("--wckey", "k" * 300))
        self.assertNotIn("dbd.put_aside", c.log("flurmdbd"))

        execute(c, "ALTER TABLE jobs ADD COLUMN picky INT CHECK (name <> 'unwelcome')")
        before, refused, after = (c.submit("-J", name) for name in ("before", "unwelcome", "after"))
        self.wait_recorded(before)
        self.wait_recorded(after)
        self.assertRegex(c.log("flurmdbd"), rf"dbd.put_aside .*job_id={refused} error=.*(?i:constraint).*unwelcome")
        wait_for(lambda: "last error" in c.run(c.bin + "/flurm", "status"), 20, "the refusal in the status")

    @unittest.skipUnless(STORE == "mysql", "only MariaDB limits a statement")
    def test_a_record_longer_than_a_statement_may_be(self):
        c = self.c
        execute(c, "SET GLOBAL max_allowed_packet = 65536")
        kill(c.pid("flurmdbd"))
        c.local_up()
        c.submit("--wrap", "true " + "x" * 100000)
        self.wait_recorded(c.submit())
        self.assertRegex(c.log("flurmdbd"), "dbd.put_aside .*max_allowed_packet")


@unittest.skipUnless(STORE == "sqlite", "is about its file")
class PathWithBlanks(unittest.TestCase):
    def test_the_whole_path_counts_but_an_earlier_database_is_kept(self):
        c = Accounted(1, ours=True)
        whole, cut = c.folder + "/our own books", c.folder + "/our"
        c.dbd_extra = f'StorageLoc="{whole}"\n'
        with c:
            c.sacctmgr("add", "account", "science")
            self.assertEqual((os.path.exists(whole), os.path.exists(cut)), (True, False))
            c.down()
            for path in glob.glob(whole + "*"):  # with its write-ahead log
                os.rename(path, path.replace(whole, cut))
            c.local_up()
            self.assertIn("science", [row["Account"] for row in c.table("account")])
            self.assertIn("store.earlier_path", c.log("flurmdbd"))


if __name__ == "__main__":
    main()
