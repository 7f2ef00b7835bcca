"""An empty, foreign or older accounting database costs no association, usage or record."""

import glob
import os
import pathlib
import re
import shutil
import unittest

from harness.accounted import Accounted
from harness.administered import Administered
from harness.cluster import REAL, kill, main, wait_for

USER = "daemon"


class Site(Administered, Accounted):
    def __init__(self, slurmdbd=False, controllers=1):
        super().__init__(1, "PriorityType=priority/multifactor\nPriorityDecayHalfLife=0\n"
                         "PriorityUsageResetPeriod=NONE\n", enforce="associations", ours=True, slurmdbd=slurmdbd,
                         controllers=controllers)
        self.file = self.dir + "/state/accounting.sqlite"

    def add_user(self, user=USER):
        self.sacctmgr("add", "user", user, "account=root")
        wait_for(lambda: self.usage(user) is not None, 60, "the association")

    def usage(self, user=USER):
        rows = dict(line.split("|") for line in self.run("sshare", "-anP", "-ouser,rawusage").splitlines())
        return int(rows[user]) if user in rows else None

    def run_job(self, script="true"):
        return self.run("sbatch", "--parsable", "--wait", "-o/dev/null", "-D/tmp", "--wrap", script, user=USER).strip()

    def wait_recorded(self, job):
        wait_for(lambda: self.run("sacct", "-anP", "-j", job, "-ouser,state").split() ==
                 [USER + "|COMPLETED", "|COMPLETED"], 60, f"the records of job {job}")

    def move_database(self, name):
        kill(self.pid("flurmdbd"))
        os.mkdir(f"{self.work}/{name}")
        for path in glob.glob(self.file + "*"):
            shutil.move(path, f"{self.work}/{name}")

    def put_back(self, name):
        for path in glob.glob(f"{self.work}/{name}/*"):
            shutil.copy(path, os.path.dirname(self.file))

    def start_daemon(self):
        return self.local("up")

    def wait_health(self, text):
        wait_for(lambda: text in self.try_run(self.bin + "/flurm", "health", "--dir", self.dir).stdout, 60, text)


@unittest.skipIf(REAL, "Slurm follows any database")
class WrongDatabase(unittest.TestCase):
    def used_site(self, **options):
        c = self.enterContext(Site(**options))
        if c.store != "sqlite" and not c.slurmdbd:
            self.skipTest("moves SQLite files")
        c.add_user()
        c.wait_recorded(c.run_job("sleep 1"))
        self.assertGreater(c.usage(), 0)
        return c

    def test_an_empty_database_is_refused_until_it_is_accepted(self):
        c = self.used_site()
        self.assertIn("no accounting database", c.flurm_refused("cluster", "accept-database"))
        c.move_database("right")
        self.assertNotEqual(c.start_daemon().returncode, 0)
        self.assertFalse(os.path.exists(c.file))
        for marker in re.findall(r"/\S+\.used", c.log("flurmdbd")):
            pathlib.Path(marker).unlink(missing_ok=True)
        c.start_daemon()
        c.wait_health("is empty or another one")
        job = c.run_job()
        used = c.usage()
        self.assertEqual(c.table("cluster"), [])

        c.move_database("empty")
        c.put_back("right")
        c.local_up()
        c.wait_recorded(job)
        c.wait_health("healthy")
        self.assertEqual(c.usage(), used)

        c.move_database("lost")
        c.put_back("empty")
        c.start_daemon()
        c.wait_health("accept-database")
        job = c.run_job()
        used = c.usage()
        self.assertIn(f"lacks user {USER} in account root", c.flurm_refused("cluster", "accept-database"))
        c.sacctmgr("add", "cluster", re.search(r"ClusterName=(\S+)", pathlib.Path(c.conf).read_text())[1])
        for user in "bin", USER:  # so that the IDs differ
            c.sacctmgr("add", "user", user, "account=root")
        c.flurm("cluster", "accept-database")
        c.wait_recorded(job)
        self.assertEqual((c.usage(), c.usage("bin")), (used, 0))

    def test_an_older_copy_is_refused(self):
        c = self.used_site(controllers=3)
        c.lead("ctl2")  # the registered address is a follower's
        c.wait_recorded(c.run_job())
        for name, change in ("user", lambda: c.add_user("bin")), ("job", lambda: c.wait_recorded(c.run_job())):
            os.mkdir(f"{c.work}/before-{name}")
            c.run(c.bin + "/flurmdbd", "backup", "--to", f"{c.work}/before-{name}/accounting.sqlite")
            change()
            wait_for(lambda: c.page("status")["accounting"]["waiting"] == 0, 60, "an empty queue")
            c.move_database(name)
            c.put_back("before-" + name)
            c.start_daemon()
            c.wait_health("is an older copy")
            refusals = c.log("flurmdbd").count("dbd.not_told")
            c.sacctmgr("add", "user", "sys", "account=root")
            wait_for(lambda: c.log("flurmdbd").count("dbd.not_told") > refusals, 60, "a refused update")
            self.assertEqual((c.usage("bin"), c.usage("sys")), (0, None))
            c.move_database("older-" + name)
            c.put_back(name)
            c.local_up()
            c.wait_health("healthy")


@unittest.skipIf(REAL, "Slurm follows any database")
class WithSlurmdbd(unittest.TestCase):
    used_site = WrongDatabase.used_site

    def test_an_empty_database_is_refused(self):
        c = self.used_site(slurmdbd=True)
        used = c.usage()
        conf = pathlib.Path(c.dir, "etc/slurmdbd.conf")
        right = conf.read_text()
        kill(c.pid("flurmdbd"))
        c.database.sql("create database other; grant all on other.* to slurm")
        conf.write_text(right.replace("StorageLoc=acct", "StorageLoc=other"))
        c.start_daemon()
        c.wait_health("lacks 3 of 3 associations")
        job = c.run_job()
        kill(c.pid("flurmdbd"))
        conf.write_text(right)
        c.local_up()
        c.wait_recorded(job)
        self.assertGreaterEqual(c.usage(), used)


if __name__ == "__main__":
    main()
