"""JobCompType: the lines and the variables are those of Debian's slurmctld, and none is lost."""

import os
import re
import unittest
from pathlib import Path
from unittest import mock

from harness.cluster import Cluster, kill, main, wait_for

SCRIPT = '#!/bin/sh\necho $(env -u PWD | sort) >> "$WORK_DIR/records"\n'


def logging(kind, place, real=False, more=""):
    cluster = Cluster(2, more, real=real)
    with open(cluster.extra, "a") as file:
        file.write(f"JobCompType=jobcomp/{kind}\nJobCompLoc={cluster.work}/{place}\n")
    write_script(cluster, SCRIPT)
    return cluster


def write_script(cluster, text):
    Path(cluster.work, "script").write_text(text)
    Path(cluster.work, "script").chmod(0o755)


def records(c, count, name="records"):
    file = Path(c.work, name)
    wait_for(lambda: file.exists() and file.read_text().count("\n") >= count, 30, f"{count} records")
    return file.read_text().splitlines()


class AsSlurm(unittest.TestCase):
    maxDiff = None

    def fates(self, cluster):
        with cluster as c:
            c.wait_end(c.submit("-wn1", "-t90", "-Alab", "-oout", "-Jtwo words"))
            # Slurm misses the exit code of a step whose end reaches it after the script's.
            c.wait_end(c.submit("-N2", "-n3", "--mem=100", "--wrap", "srun false; sleep 2; exit 3"))
            c.wait_end(c.submit("-wn1", "--wrap", "kill -9 $$"))
            c.wait_end(c.submit("-wn1", "--array=7"))
            c.run("srun", "-wn1", "true")
            c.run("scancel", c.submit("--hold"))
            for words in (("scancel",), ("scontrol", "requeuehold"), ("scontrol", "update", "numnodes=1", "jobid")):
                job = c.submit("-N2", "--wrap", "echo runs; exec sleep 100")
                c.wait_text(f"slurm-{job}.out", "runs")
                c.run(*words, job)
            # It is chance which of Slurm's schedulers comes first, and whether one has seen the held job.
            lines = [line.replace(c.work, "WORK").replace("JobHeldUser", "None") for line in records(c, 9)]
            lines = [re.sub(r"(ELIGIBLE|SLUID)=\w+ ", "", line) for line in lines]  # 22.05 lacks them
            return [re.sub(r"\d{4}-\d\d-\d\dT[\d:]{8}|\b[12]\d{9}\b|Sched(Main|Backfill)", "*", x) for x in lines]

    def compare(self, kind, place):
        theirs, ours = (self.fates(logging(kind, place, real)) for real in (True, False))
        self.assertEqual(len(theirs), len(ours))
        for their, our in zip(theirs, ours):
            with self.subTest(their):
                self.assertEqual(their.split(" "), our.split(" "))

    def test_file(self):
        self.compare("filetxt", "records")

    def test_script(self):
        self.compare("script", "script")


class NothingIsLost(unittest.TestCase):
    @mock.patch.dict(os.environ, FLURM_RAFT_SNAPSHOT_INTERVAL="16")
    def test_records_outlive_their_jobs_and_the_controller(self):
        with logging("filetxt", "later/records", more="MinJobAge=2\n") as c:
            jobs = [c.submit("--wait", "-J", name) for name in ("plain", "x\nJobId=99")]
            wait_for(lambda: not c.job(jobs[-1]), 20, "the job to be forgotten")
            self.assertEqual(c.log("flurmctld").count("jobcomp.failed"), 1)
            for weight in range(40):
                c.run("scontrol", "update", "nodename=n1", f"weight={weight}")
            kill(c.pid("flurmctld"))
            c.up()
            self.assertRegex(c.log("flurmctld"), r"replog.open .* snapshot=[1-9]")
            os.mkdir(c.work + "/later")
            os.chmod(c.work + "/later", 0o777)
            self.assertEqual([line.split()[0] for line in records(c, 2, "later/records")], ["JobId=" + x for x in jobs])
            os.remove(c.work + "/later/records")
            job = c.submit()
            self.assertEqual(len(records(c, 1, "later/records")), 1)
            self.assertEqual(c.run("sacct", "-c", "-nP", "-o", "jobid,state"), f"{job}|COMPLETED\n")

    def test_a_script_that_waits_or_fails_holds_up_no_job(self):
        with logging("script", "script") as c:
            write_script(c, SCRIPT + 'while [ -e "$WORK_DIR/wait" ]; do sleep 0.1; done; exit 1\n')
            Path(c.work, "wait").touch()
            for _ in range(3):
                c.wait_state(c.submit("--exclusive", "-N2"), "COMPLETED")
            self.assertEqual(len(records(c, 1)), 1)
            Path(c.work, "wait").unlink()
            self.assertEqual(re.findall(r" JOBID=(\d+)", " ".join(records(c, 3))), ["1", "2", "3"])


if __name__ == "__main__":
    main()
