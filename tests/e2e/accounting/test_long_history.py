"""More jobs and steps than flurmdbd reads or purges at a time, and more than sacct would take."""

import contextlib
import glob
import sqlite3
import unittest

from harness import past
from harness.accounted import Accounted
from harness.cluster import main

JOBS = 10_300
RUN_TWICE = range(9_900, 10_100)  # wherever the first part ends
ALL_TIME = ("-M", "past", "-a", "-S", "2001-01-01", "-E", "now")


class LongSacct(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Accounted(1, ours=True))
        assoc = past.accounts(cls.c)["physics", "daemon"]
        runs = [(number, "first", "n1", past.BEGIN + number) for number in range(JOBS, 0, -1)]
        runs += [(number, "Second", "n2", past.BEGIN + 2 * JOBS) for number in RUN_TWICE]
        past.feed(cls.c, "".join(
            f"job id={number} name={name} account=physics assoc={assoc} uid=1 gid=1 submit={at} start={at} "
            f"end={at + 9} cpus=1 tres=1=1 nodes={node} step=1\n" for number, name, node, at in runs))

    def lines(self, *words):
        return self.c.run("sacct", "-P", "-n", *ALL_TIME, *words, timeout=120).splitlines()

    @contextlib.contextmanager
    def changed(self, change, back):
        if self.c.database:
            self.skipTest("writes into an SQLite file")
        with contextlib.closing(sqlite3.connect(self.c.dir + "/state/accounting.sqlite", timeout=30)) as database:
            database.executescript(change)
            try:
                yield
            finally:
                database.executescript(back)

    def test_each_job_is_shown_once_with_its_step(self):
        by_submission = sorted(range(1, JOBS + 1), key=lambda number: number in RUN_TWICE)
        expected = [line for number in by_submission
                    for line in (f"{number}|{'Second' if number in RUN_TWICE else 'first'}", f"{number}.batch|batch")]
        self.assertEqual(self.lines("-o", "jobid,jobname"), expected)
        self.assertEqual(len(self.lines("-D", "-X", "-o", "jobid")), JOBS + len(RUN_TWICE))

    def test_few_are_found_among_many(self):
        for asked in ("--name=second", "--name=SECOND,third", "--name=second,zwölf", "--nodelist=n2"):
            with self.subTest(asked):
                self.assertEqual(self.lines("-X", asked, "-o", "jobid"), [str(number) for number in RUN_TWICE])

    def test_all_are_found_by_what_they_share(self):
        for asked in ("--gid=1", "--state=CD,F", "--state=F,R"):
            with self.subTest(asked):
                self.assertEqual(len(self.lines("-X", asked, "-o", "jobid")), JOBS)

    def test_jobs_of_very_many_steps(self):
        more = """create temporary table more as
                    with recursive numbers(n) as (select 0 union all select n + 1 from numbers where n < 17999)
                    select steps.* from numbers, steps join jobs using (db_index) where job_id <= 3 order by db_index;
                  update more set step_id = (rowid - 1) % 18000;
                  insert into steps select * from more;"""
        with self.changed(more, "delete from steps where step_id between 0 and 17999"):
            shown = self.lines("-j", "1,2,3,4", "-o", "jobid")
        expected = [f"{job}{step}" for job in (1, 2, 3) for step in ("", ".batch", *(f".{n}" for n in range(18000)))]
        self.assertEqual(shown, expected + ["4", "4.batch"])

    def test_an_answer_above_a_gibibyte_is_refused(self):
        scripts = """insert into texts values ('long', 1, hex(zeroblob(2000000)));
                     update jobs set script_hash = 'long' where job_id <= 300"""
        with self.changed(scripts, "update jobs set script_hash = ''; delete from texts"):
            done = self.c.try_run("sacct", *ALL_TIME, "-B", "-j", ",".join(map(str, range(1, 301))), timeout=120)
        self.assertIn("Query result exceeds size limit", done.stderr)
        self.assertIn("dbd.answer_too_large uid=0 type=DBD_GET_JOBS_COND", self.c.log("flurmdbd"))


class LongPurge(unittest.TestCase):
    def test_more_than_one_batch_goes_and_comes_back(self):
        c = self.enterContext(Accounted(1, ours=True))
        assoc = past.accounts(c)["physics", "daemon"]
        jobs = 20_500  # all submitted in one second, as the tasks of an array are
        past.feed(c, "".join(
            f"job id={number} account=physics assoc={assoc} uid=1 gid=1 submit={past.BEGIN} "
            f"start={past.BEGIN + number % 3} end={past.BEGIN + 9} cpus=1 tres=1=1 nodes=n1 step=1\n"
            for number in range(1, jobs + 1)))

        def shown():
            return sorted(c.run("sacct", "-P", "-n", *ALL_TIME, "-o", "jobid,start", timeout=120).splitlines())

        before = shown()
        self.assertEqual(len(before), 2 * jobs)
        for kind, left in (("step", [line for line in before if ".batch" not in line]), ("job", [])):
            c.sacctmgr("archive", "dump", "cluster=past", f"directory={c.folder}", f"{kind}s",
                       f"purge{kind}after=1hours", timeout=120)
            self.assertEqual(shown(), left)
            self.assertRegex(c.log("flurmdbd"), f"dbd.purged cluster=past records={jobs} of={kind}_table")
        archives = glob.glob(c.folder + "/past_*_archive_*")
        self.assertEqual(len(archives), 4)
        if c.database:  # loading takes a minute there
            return
        for path in archives:
            c.sacctmgr("archive", "load", f"file={path}", timeout=120)
        self.assertEqual(shown(), before)


if __name__ == "__main__":
    main()
