"""flurm wait: results, purged jobs, privacy, many waits at once, and the loss of controllers."""

import json
import os
import pathlib
import subprocess
import unittest

from harness.attempts import IS_FIRST, kill_leader
from harness.cluster import Cluster, wait_for
from harness.configured import Configured, WithAccounting
from harness.slurm_site import main
from harness.sweeps import wait_purged, waited

USER, STRANGER = "games", "daemon"


class Results(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Configured("MinJobAge=2", "PrivateData=jobs"))

    def test_each_job_has_a_line_and_the_highest_code_counts(self):
        c = self.c
        jobs = [c.submit(script=each) for each in ("true", "exit 7", "kill -9 $$", f"#FLURM --retry=1\n! {IS_FIRST}")]
        expected = [f"{job}: {text}" for job, text in zip(jobs, (
            "COMPLETED", "FAILED (error, exit code 7)", "FAILED (error, signal 9)", "COMPLETED"))]
        for is_purged in False, True:
            for job in jobs if is_purged else ():
                wait_purged(c, job)
            status, output = waited(c, *jobs)
            self.assertEqual((status, sorted(output.splitlines())), (7, sorted(expected)))
        status, output = waited(c, "--json", jobs[2])
        self.assertEqual((status, json.loads(output)["cause"]), (1, "error"))

    def test_its_own_errors_have_their_own_codes(self):
        c = self.c
        held = c.submit("-H")
        self.assertEqual(waited(c, held, "--timeout=0:01"), (124, f"flurm: timed out waiting for {held}"))
        for words, text in (((), "JOB is required"), (("999999",), "is not in the queue"), (("1_",), "invalid job ID"),
                            ((held + "_1",), "not found"), ((held, "--timeout=30"), "has no unit")):
            status, output = waited(c, *words)
            self.assertEqual((status, text in output), (125, True), output)
        self.assertEqual(waited(c, c.submit(script="exit 125"))[0], 123)

    def test_a_job_that_can_never_start(self):
        c = self.c
        first = c.submit("-H", script="false")
        blocked = c.submit(f"-dafterok:{first}")
        behind = c.submit("-a1-3", f"-dafterany:{blocked}")
        waiter = c.spawn("flurm", "wait", behind, stdout=subprocess.PIPE, text=True)
        self.assertEqual(waited(c, behind, "--timeout=0:01")[0], 124)
        c.run("scontrol", "release", first)
        self.assertEqual((waiter.communicate(timeout=30)[0], waiter.returncode),
                         (f"{behind}: PENDING (the dependency of 3 tasks can never be satisfied)\n", 1))
        self.assertEqual(waited(c, blocked), (1, f"{blocked}: PENDING (its dependency can never be satisfied)"))

    def test_a_success_does_not_count_after_a_requeue(self):
        c = self.c
        job = c.submit()
        waited(c, job)
        c.run("scontrol", "requeuehold", job)
        c.run("scancel", job)
        wait_purged(c, job)
        self.assertEqual(waited(c, job)[0], 125)

    def test_private_data(self):
        c = self.c
        job = c.submit(user=USER, script=c.gate("private") + "; exit 3")
        unknown = waited(c, "999999", user=STRANGER)[1].replace("999999", job)
        self.assertEqual(waited(c, job, user=STRANGER), (125, unknown))
        c.open_gate("private")
        self.assertEqual(waited(c, job, user=USER)[0], 3)
        wait_purged(c, job)
        self.assertEqual([waited(c, job, user=each)[0] for each in (USER, STRANGER)], [3, 125])

    def test_many_waits_of_one_user(self):
        c = self.c
        job = c.submit(user=USER, script=c.gate("many") + "; exit 5")
        waiters = [c.spawn("flurm", "wait", job, user=USER, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
                   for _ in range(40)]
        sockets = pathlib.Path(f"/proc/{c.pid('slurmctld')}/net/tcp")
        wait_for(lambda: sum(line.split()[1].endswith(f":{c.http_port:04X}") and line.split()[3] == "01"
                             for line in sockets.read_text().splitlines()) >= 40, 60, "40 streams")
        c.open_gate("many")
        self.assertEqual({(each.communicate(timeout=60)[0].decode(), each.returncode) for each in waiters},
                         {(f"{job}: FAILED (error, exit code 5)\n", 5)})

    def test_a_purged_array_needs_accounting_to_count_as_a_success(self):
        for c, status in (self.c, 125), (self.enterContext(WithAccounting("MinJobAge=2")), 0):
            good, bad = (c.submit("-a1-3", script=each) for each in ("true", "exit $(( SLURM_ARRAY_TASK_ID - 1 ))"))
            for array in good, bad:
                wait_purged(c, array)
            self.assertEqual([waited(c, each)[0] for each in (good, good + "_[2-3]", bad)], [status, 0, 2])


class Outages(unittest.TestCase):
    def test_a_killed_leader_and_a_restart_of_all_controllers(self):
        c = self.enterContext(Cluster(nodes=1, controllers=3))
        first, second = (c.submit("-H", script=f"exit {code}") for code in (0, 6))
        waiter = self.enterContext(subprocess.Popen(
            [c.bin + "/flurm", "wait", first, second, "--timeout=5:00"], stdout=subprocess.PIPE, text=True,
            env={**os.environ, "SLURM_CONF": c.conf}))
        self.addCleanup(waiter.kill)
        # The client is connected to the first controller.
        wait_for(lambda: "leader" in c.try_run(c.bin + "/flurm", "cluster", "transfer-leadership", "ctl1").stdout, 30,
                 "ctl1 as the leader")
        kill_leader(c)
        wait_for(lambda: not c.try_run("scontrol", "release", first).returncode, 60, "a new leader")
        self.assertEqual(waiter.stdout.readline(), f"{first}: COMPLETED\n")
        c.down()
        c.up()
        c.run("scontrol", "release", second)
        self.assertEqual((waiter.stdout.read(), waiter.wait()), (f"{second}: FAILED (error, exit code 6)\n", 6))


if __name__ == "__main__":
    main()
