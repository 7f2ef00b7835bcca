"""A primary and a backup as Slurm's sites have them: two SlurmctldHost lines and one StateSaveLocation."""

import concurrent.futures
import contextlib
import glob
import json
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import threading
import time
import unittest

from harness.cluster import Cluster, REAL, REAL_CONTROLLER, kill, main, wait_for
from harness.namespaces import private_mounts
from harness.outages import hung_file_system, wait_health

NAMES = ("ctl1", "ctl2")


def other(name):
    return NAMES[1 - NAMES.index(name)]


@unittest.skipIf(REAL or REAL_CONTROLLER, "of FLURM's controllers")
class TwoControllers(unittest.TestCase):
    def setUp(self):
        self.c = self.enterContext(Cluster(nodes=1, controllers=2, extra="MessageTimeout=3\n"))
        self.shared = self.c.dir + "/state"
        self.jobs = []
        self.paired()

    def flurm(self, *words):
        return subprocess.run([self.c.bin + "/flurm", "cluster", *words, "--dir", self.c.dir],
                              capture_output=True, text=True, timeout=60)

    def status(self):
        return json.loads(self.flurm("status", "--json").stdout or "{}")

    def tickets(self):
        return glob.glob(self.shared + "/flurm-tie-" + "?" * 16)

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

    def test_no_job_is_lost_whenever_they_fail(self):
        """FLURM_ROUNDS: how many faults (6). They do not wait for the one before to be mended."""
        chance, ended = random.Random(int(os.environ.get("FLURM_SEED", 1))), threading.Event()

        def keep_submitting(name):
            while not ended.wait(0.02):
                self.jobs.extend(self.at(name, "sbatch", "--parsable", "--hold", "--wrap=true").stdout.split())

        with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as end:
            end.callback(ended.set)
            clients = [pool.submit(keep_submitting, name) for name in NAMES]
            for _ in range(int(os.environ.get("FLURM_ROUNDS", 6))):
                hangs = chance.random() < 0.5
                pids = [self.c.pid(name) for name in chance.sample(NAMES, chance.choice((1, 1, 2)))]
                for pid in pids:
                    os.kill(pid, signal.SIGSTOP) if hangs else kill(pid)
                    time.sleep(chance.uniform(0, 1.5))
                for pid in pids if hangs else ():
                    os.kill(pid, signal.SIGCONT)
                self.c.up()
                time.sleep(chance.uniform(0, 0.7))
        for client in clients:
            client.result()
        self.paired()
        self.assertEqual(len(set(self.jobs)), len(self.jobs), "a number was given twice")
        self.check_jobs()
        print(len(self.jobs), "jobs;", "".join(map(self.c.log, NAMES)).count("cluster.alone"), "times alone")

    def kill_to_start_by_hand(self, name):
        """Returns what starts that controller again, with another slurm.conf if one is given."""
        pid = self.c.pid(name)
        command, environment = (pathlib.Path(f"/proc/{pid}/{each}").read_text() for each in ("cmdline", "environ"))
        kill(pid)

        def start(conf=self.c.conf):
            argv, variables = (each.replace(self.c.conf, conf).split("\0")[:-1] for each in (command, environment))
            with open(f"{self.c.dir}/log/{name}.log", "a") as out:
                process = subprocess.Popen(argv, executable=self.c.bin + "/flurmctld", stderr=out,
                                           env=dict(each.split("=", 1) for each in variables))
            self.addCleanup(process.wait)
            self.addCleanup(process.kill)
            return process.pid

        return start

    def check_refuses(self, name):
        self.assertEqual(self.at(name, "timeout", "3", "sbatch", "--wrap=true").stdout, "")

    def test_without_a_shared_folder_neither_goes_on_alone(self):
        start = self.kill_to_start_by_hand("ctl1")
        self.submit("ctl2")
        conf = pathlib.Path(self.c.dir, "etc/apart.conf")
        conf.write_text(re.sub("StateSaveLocation=.*", r"\g<0>/apart", pathlib.Path(self.c.conf).read_text()))
        pid = start(str(conf))
        wait_for(lambda: "cluster.no_tie_breaker" in "".join(map(self.c.log, NAMES)), 60, "the warning")
        wait_for(lambda: [row["votes"] for row in self.status().get("details", [])] == [True, True], 60, "both votes")
        for stopped, name in ((pid, "ctl2"), (self.c.pid("ctl2"), "ctl1")):
            self.submit(name)
            os.kill(stopped, signal.SIGSTOP)
            self.check_refuses(name)
            os.kill(stopped, signal.SIGCONT)

    def test_a_lost_tie_breaker_is_replaced(self):
        os.remove(*self.tickets())
        leader = self.paired()
        kill(self.c.pid(leader))
        self.submit(other(leader))

    def test_a_tie_breaker_that_cannot_be_replaced_is_reported(self):
        state = pathlib.Path(self.shared)
        mode = state.stat().st_mode
        self.addCleanup(state.chmod, mode)
        (ticket,) = self.tickets()
        if os.geteuid() != 0 or state.owner() == "root":
            self.skipTest("only root can remove a file that SlurmUser cannot replace")
        state.chmod(0o555)
        os.remove(ticket)
        wait_health(self.c, "failover would not work: the tie-breaker file")
        self.assertIn("cluster.no_tie_breaker", "".join(map(self.c.log, NAMES)))
        state.chmod(mode)
        self.paired()
        wait_health(self.c, "^healthy")

    def test_a_hung_shared_folder_is_reported(self):
        self.c.down()
        private_mounts()
        self.shared = self.c.work  # the usual one also holds the controllers' logs
        self.c = self.enterContext(Cluster(nodes=1, controllers=2, extra=f"StateSaveLocation={self.shared}\n"))
        leader = self.paired()
        with hung_file_system(self.shared):
            wait_health(self.c, "failover would not work: the tie-breaker file")
            self.submit(leader)
            # Both share one kernel here, so it may not end while the other holds the hung directory's lock.
            os.kill(self.c.pid(leader), signal.SIGKILL)
            wait_for(lambda: self.shared + " is not responding" in self.c.log(other(leader)), 60, "the cause")
        self.submit(other(leader))

    def test_one_that_has_missed_jobs_takes_them_from_the_others_copy(self):
        start = self.kill_to_start_by_hand("ctl1")
        self.submit("ctl2")
        frozen = self.c.pid("ctl2")
        os.kill(frozen, signal.SIGSTOP)
        pid = start()
        self.submit("ctl1")
        self.assertIn("cluster.took_over", self.c.log("ctl1"))
        self.assertCountEqual(self.at("ctl1", "squeue", "-ho%i").stdout.split(), self.jobs)
        # The other one does not go on from its own log, which now lacks a job.
        kill(pid)
        os.kill(frozen, signal.SIGCONT)
        self.submit("ctl2")
        start()
        self.paired()
        self.check_jobs()

    def test_both_lose_their_disks(self):
        self.submit("ctl1")
        self.c.down()
        for note in glob.glob(self.c.dir + "/**/tie-breaker", recursive=True):
            shutil.rmtree(os.path.dirname(note))
        self.c.up()
        self.submit("ctl2")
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
        self.c.run(self.c.bin + "/flurm", "cluster", "recover", data, "--yes")

    def test_one_that_is_removed_cannot_go_on_alone(self):
        leader = self.paired()
        done = self.flurm("remove", other(leader))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.tickets(), [])
        self.submit(leader)


if __name__ == "__main__":
    main()
