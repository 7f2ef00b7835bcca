"""A primary and a backup as Slurm's sites have them: two SlurmctldHost lines and one StateSaveLocation."""

import glob
import json
import os
import pathlib
import re
import signal
import subprocess
import unittest

from cluster import Cluster, REAL, REAL_CONTROLLER, kill, main, wait_for

NAMES = ("ctl1", "ctl2")


def other(name):
    return NAMES[1 - NAMES.index(name)]


@unittest.skipIf(REAL or REAL_CONTROLLER, "of FLURM's controllers")
class TwoControllers(unittest.TestCase):
    def setUp(self):
        self.c = self.enterContext(Cluster(nodes=1, controllers=2, extra="MessageTimeout=3\n"))
        self.jobs = []
        self.paired()

    def flurm(self, *words):
        return subprocess.run([self.c.bin + "/flurm", "cluster", *words, "--dir", self.c.dir],
                              capture_output=True, text=True, timeout=60)

    def status(self):
        return json.loads(self.flurm("status", "--json").stdout or "{}")

    def tickets(self):
        return glob.glob(self.c.dir + "/state/flurm-tie-" + "?" * 16)

    def paired(self):
        """Waits until both vote and have noted one ticket; returns who leads."""
        def leader():
            status = self.status()
            noted = [each for each in self.tickets()
                     if all("cluster.tie_breaker file=" + os.path.basename(each) in self.c.log(name) for name in NAMES)]
            return noted and [row["votes"] for row in status.get("details", [])] == [True, True] and status["leader"]

        return wait_for(leader, 60, "two controllers with a ticket")

    def at(self, name, *command):
        """Runs a client that knows this one controller."""
        conf = pathlib.Path(self.c.folder, name + ".conf")
        conf.write_text(re.sub(f"SlurmctldHost={other(name)}.*\n", "", pathlib.Path(self.c.conf).read_text()))
        return self.c.try_run(*command, env={"SLURM_CONF": str(conf)})

    def submit(self, name):
        job = wait_for(lambda: self.at(name, "sbatch", "--parsable", "--hold", "--wrap=true").stdout.strip(), 60, name)
        self.assertNotIn(job, self.jobs)
        self.jobs.append(job)

    def check_jobs(self):
        for name in NAMES:
            self.assertLessEqual(set(self.jobs), set(self.at(name, "squeue", "-ho%i").stdout.split()))

    def test_either_may_be_killed_or_hang(self):
        for leads, hangs in ((True, False), (False, False), (True, True), (False, True)):
            leader = self.paired()
            victim = leader if leads else other(leader)
            self.submit(victim)
            pid = self.c.pid(victim)
            os.kill(pid, signal.SIGSTOP) if hangs else kill(pid)
            self.submit(other(victim))
            os.kill(pid, signal.SIGCONT) if hangs else self.c.up()
            self.submit(victim)
            self.paired()
            self.check_jobs()
        self.assertEqual(self.c.run("srun", "echo", "ran"), "ran\n")

    def test_one_that_has_missed_jobs_waits_for_the_other(self):
        pid = self.c.pid("ctl1")
        command, environment = (pathlib.Path(f"/proc/{pid}/{name}").read_text().split("\0")[:-1]
                                for name in ("cmdline", "environ"))
        kill(pid)
        self.submit("ctl2")
        kill(self.c.pid("ctl2"))
        said = pathlib.Path(self.c.folder, "stale.log")
        with said.open("w") as out:
            stale = subprocess.Popen(command, executable=self.c.bin + "/flurmctld", stderr=out,
                                     env=dict(each.split("=", 1) for each in environment))
        try:
            wait_for(lambda: "cluster.tie_lost" in said.read_text() + self.c.log("ctl1"), 60, "the word that it waits")
            self.assertEqual(self.at("ctl1", "timeout", "2", "sbatch", "--wrap=true").stdout, "")
        finally:
            stale.kill()
            stale.wait()
        self.c.up()
        self.submit("ctl1")
        self.check_jobs()

    def test_one_that_has_lost_its_vote_can_be_recovered(self):
        self.submit("ctl1")
        behind = self.c.pid("ctl1")
        os.kill(behind, signal.SIGSTOP)
        self.submit("ctl2")
        kill(self.c.pid("ctl2"))
        os.kill(behind, signal.SIGCONT)  # and it reads what ctl2 has sent meanwhile
        wait_for(lambda: self.status().get("asked"), 60, "its status")
        kill(behind)
        data = os.path.dirname(next(each for each in glob.glob(self.c.dir + "/**/tie-breaker", recursive=True)
                                    if "ctl1" in each))
        done = subprocess.run([self.c.bin + "/flurm", "cluster", "recover", data, "--yes"], capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_one_that_is_removed_cannot_go_on_alone(self):
        leader = self.paired()
        done = self.flurm("remove", other(leader))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.tickets(), [])
        self.submit(leader)


if __name__ == "__main__":
    main()
