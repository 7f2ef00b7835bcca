"""A restore neither repeats nor overwrites what happened after the backup; scheduled backups."""

import contextlib
import pathlib
import re
import shutil
import sqlite3
import tarfile
import time
import unittest

from harness.accounted import Accounted
from harness.administered import Administered
from harness.cluster import REAL, kill, main, wait_for

MANUAL = pathlib.Path(__file__).parents[3] / "docs/operate/backup.md"
MAY_HAVE_RUN = "restored from backup, may have run"


class Restorable(Administered):
    def gated(self, name, *options):
        """A job that notes each of its runs, and ends when the file `name` exists."""
        return self.submit("--mem=1", "-o/dev/null", *options,
                           script=f"echo $SLURM_JOB_ID >> runs; until [ -e {name} ]; do sleep 0.2; done")

    def runs(self):
        return self.read("runs").split()

    def started(self, job):
        wait_for(lambda: pathlib.Path(self.work, "runs").exists() and job in self.runs(), 60, f"the start of job {job}")
        return job

    def lose_controller(self):
        kill(self.pid("flurmctld"))
        shutil.rmtree(self.dir + "/state/ra")

    def queue(self):
        return dict(line.split(" ", 1) for line in self.run("squeue", "-hr", "-tall", "-o%i %t %r").splitlines())


class WithAccounting(Restorable, Accounted):
    def history(self, *jobs):
        return self.run("sacct", "-nPD", "-j", ",".join(jobs), "-ojobid,state,exitcode,submit,start,end")

    def wait_recorded(self, job, *states):
        wait_for(lambda: self.run("sacct", "-nPXD", "-j", job, "-ostate").split() == list(states), 60,
                 f"job {job} recorded as {states}")


@unittest.skipIf(REAL, "FLURM's own backups")
class Restore(unittest.TestCase):
    maxDiff = None

    def check_history_is_kept(self, slurmdbd):
        c = self.enterContext(WithAccounting(4, "BatchStartTimeout=1\n", ours=True, slurmdbd=slurmdbd))
        first, lasting = c.started(c.gated("first")), c.started(c.gated("last"))
        second = c.gated("first", f"-dafterok:{first}")
        interrupted = c.gated("last", f"-dafterok:{second}")
        array = c.gated("first", "-H", "--array=1-3")
        waiting = c.gated("last", f"-dafterok:{second}:{lasting}")
        c.flurm("backup", "create", "backup")

        c.run("touch", "first")
        c.run("scontrol", "release", array + "_2")
        c.run("srun", "--jobid", lasting, "--overlap", "true")
        later = c.started(c.gated("never"))
        c.started(interrupted)
        for job, state in {first: "COMPLETED", second: "COMPLETED", array + "_2": "COMPLETED", interrupted: "RUNNING",
                           later: "RUNNING"}.items():
            c.wait_recorded(job, state)
        history, runs = c.history(first, second, array + "_2"), c.runs()
        c.lose_controller()
        c.flurm("backup", "restore", "backup")
        c.local_up()

        new = c.submit("-H")
        self.assertGreater(int(new), int(later))
        c.wait_recorded(later, "CANCELLED")
        c.wait_recorded(interrupted, "CANCELLED", "PENDING")
        self.assertNotIn("RUNNING", c.history(later, interrupted))
        queue = c.queue()
        self.assertEqual([queue[job] for job in (first, second, array + "_2", interrupted, waiting)],
                         ["CD None"] * 3 + ["PD " + MAY_HAVE_RUN] * 2)
        self.assertEqual(c.run("srun", "--jobid", lasting, "--overlap", "printenv", "SLURM_STEP_ID"), "1\n")
        c.run("touch", "last")
        c.run("scontrol", "release", waiting, f"{array}_[1,3]")
        for job in (lasting, waiting, array + "_1", array + "_3"):
            c.wait_recorded(job, "COMPLETED")
        self.assertEqual(c.history(first, second, array + "_2"), history)
        self.assertEqual(len(c.runs()), len(runs) + 3)

        c.wait_recorded(new, "PENDING")
        c.lose_controller()
        c.flurm("backup", "restore", "backup")
        c.local_up()
        c.wait_recorded(new, "CANCELLED")
        self.assertGreater(int(c.submit("-H")), max(map(int, c.runs())), "the same backup was restored twice")

    def test_history_is_kept_in_flurmdbd(self):
        self.check_history_is_kept(slurmdbd=False)

    def test_history_is_kept_in_slurmdbd(self):
        self.check_history_is_kept(slurmdbd=True)

    def test_without_accounting_jobs_that_may_have_run_are_held(self):
        c = self.enterContext(Restorable(2, "BatchStartTimeout=1\n"))
        first = c.started(c.gated("go"))
        second = c.gated("go", f"-dafterany:{first}")
        lasting = c.started(c.gated("never"))
        c.flurm("backup", "create", "backup")
        c.run("srun", "--jobid", lasting, "--overlap", "true")
        c.run("touch", "go")
        c.wait_end(second)
        c.lose_controller()
        self.assertIn("1 pending job may have run", c.flurm("backup", "restore", "--dry-run", "backup"))
        for invalid in ("0", "2", "12x", "99999999"):
            self.assertIn("--next-job-id", c.flurm_refused("backup", "restore", "--next-job-id", invalid, "backup"))
        self.assertIn("Job IDs continue at 500", c.flurm("backup", "restore", "--next-job-id=500", "backup"))
        c.up()
        expected = {first: "PD " + MAY_HAVE_RUN, second: "PD " + MAY_HAVE_RUN, lasting: "R None"}
        wait_for(lambda: c.queue() == expected, 60, "two held jobs")
        self.assertEqual(c.runs(), [first, lasting, second])
        c.run("srun", "--jobid", lasting, "--overlap", "true")
        c.run("sh", "-c", re.search(r"squeue .*scontrol release", MANUAL.read_text())[0])
        self.assertNotIn(MAY_HAVE_RUN, str(c.queue()))
        self.assertEqual(c.submit(), "500")

    def test_rotation_deletes_old_backups_only_after_a_new_one(self):
        c = self.enterContext(WithAccounting(1, ours=True))
        job = c.submit("--wrap", "true")
        c.wait_recorded(job, "COMPLETED")
        directory = pathlib.Path(c.work, "backups")
        directory.mkdir()

        def aged(name, days):
            path = directory / time.strftime(name.replace("*", "%Y%m%dT%H%M%SZ"),
                                             time.gmtime(time.time() - days * 86400))
            path.touch()
            return path

        kept = {aged("state-*.flurm", 6), aged("accounting-*.sqlite", 6), aged("state-*.flurm.mine", 8)}
        aged("state-*.flurm", 8)
        aged("accounting-*.sqlite", 8)
        key = pathlib.Path(c.work, "jwt.key")
        key.write_text("secret")
        pathlib.Path(c.dir, "state/local_job_table_archive_1_2").touch()
        with open(c.dir + "/etc/slurmdbd.conf", "a") as file:
            file.write(f"AuthAltParameters=jwt_key={key}\n")
        for name, text in ("plugstack.conf", "optional none.so"), ("mpi.conf", "PMIxDebug=0"):
            pathlib.Path(c.work, name + ".part").write_text(text + "\n")
            pathlib.Path(c.dir, "etc", name).write_text(f"include {c.work}/{name}.part\n")
        c.flurm("backup", "rotate", "backups")
        self.assertTrue(all(path.exists() for path in kept))
        database, archives, configuration, state = made = sorted(set(directory.iterdir()) - kept)
        self.assertEqual({path.stat().st_mode & 0o777 for path in made}, {0o600})
        for path, names in ((archives, {"local_job_table_archive_1_2"}),
                            (configuration, {"slurm.conf", "slurmdbd.conf", "flurm.conf", "jwt.key",
                                             "plugstack.conf.part", "mpi.conf.part"})):
            with tarfile.open(path) as tar:
                self.assertLessEqual(names, {name.rpartition("/")[2] for name in tar.getnames()})
        self.assertIn("intact", c.run(c.bin + "/flurm", "backup", "verify", str(state)))
        with contextlib.closing(sqlite3.connect(database)) as copy:
            self.assertEqual(copy.execute("select job_id from jobs").fetchall(), [(int(job),)])

        kill(c.pid("flurmctld"))
        old = [aged("state-*.flurm", 8), aged("accounting-*.sqlite", 8)]
        c.flurm_refused("backup", "rotate", "backups")
        self.assertEqual([path.exists() for path in old], [True, False])

    def test_a_backup_without_the_database_fails(self):
        c = self.enterContext(WithAccounting(1, ours=True))
        conf = pathlib.Path(c.dir, "etc/slurmdbd.conf")
        text = conf.read_text()
        for line in "StorageLoc=/nonexistent/accounting.sqlite", "StorageType=accounting_storage/mysql":
            conf.write_text(re.sub(rf"(?m)^{line.partition('=')[0]}=.*", line, text))
            self.assertIn("incomplete", c.flurm_refused("backup", "rotate", "backups"))
        c.flurm("backup", "rotate", "--no-database", "backups")

    def test_a_restore_refunds_no_usage_and_blames_no_node(self):
        c = self.enterContext(WithAccounting(2, "BatchStartTimeout=1\nPriorityType=priority/multifactor\n"
                                             "PriorityDecayHalfLife=0\nPriorityUsageResetPeriod=NONE\n", ours=True))

        def usage():
            return int(c.run("sshare", "-nP", "-Uu", "root", "-orawusage"))

        retried = c.submit("--mem=1", "-o/dev/null", script="#FLURM --retry=2 --retry-on=error\n"
                           "echo $SLURM_JOB_ID >> runs; until [ -e go ]; do sleep 0.2; done; [ $SLURM_RESTART_COUNT ]")
        c.started(retried)
        c.flurm("backup", "create", "backup")
        c.wait_recorded(c.submit("--mem=1", "-o/dev/null", script="sleep 2"), "COMPLETED")
        c.run("touch", "go")
        c.wait_recorded(retried, "REQUEUED", "COMPLETED")
        used, history = usage(), c.history(retried)
        c.lose_controller()
        c.flurm("backup", "restore", "backup")
        c.local_up()
        wait_for(lambda: "restore.reconciled" in c.log("flurmctld"), 60, "the comparison with accounting")
        self.assertEqual((usage(), c.history(retried), c.queue()[retried]), (used, history, "CD None"))
        self.assertNotIn("failed", c.flurm("explain", retried))
        self.assertIn("older than the retained log", c.flurm_refused("state", "--at", "2020-01-01"))

    def test_a_job_that_ends_during_an_outage_keeps_its_end_time(self):
        c = self.enterContext(WithAccounting(2, ours=True))
        job = c.started(c.submit("-N2", "-o/dev/null", script="srun sh -c 'echo $SLURM_JOB_ID >> runs; "
                                 "until [ -e go ]; do sleep 0.1; done' & until [ -e go ]; do sleep 0.1; done; wait"))
        kill(c.pid("flurmctld"))
        c.run("touch", "go")
        end = time.time()
        time.sleep(7)
        c.local_up()
        c.wait_recorded(job, "COMPLETED")
        ends = c.run("env", "SLURM_TIME_FORMAT=%s", "sacct", "-nP", "-j", job, "-oend").split()
        self.assertEqual([int(each) - end < 4 for each in ends], [True] * 3, (end, ends))


if __name__ == "__main__":
    main()
