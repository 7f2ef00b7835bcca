"""A node that cannot launch jobs drains itself, and its jobs run elsewhere. FLURM_DAEMONS=slurmctld: also there."""

import os
import resource
import subprocess
import time
import unittest

from harness.cluster import wait_for
from harness.faulty_node import UNDER_SLURMCTLD, FaultyNode
from harness.outages import wait_health
from harness.slurm_site import main

only_flurmctld = unittest.skipIf(UNDER_SLURMCTLD, "slurmctld waits for SlurmdTimeout")


class FaultTest(unittest.TestCase):
    def site(self, *lines, **options):
        self.c = self.enterContext(FaultyNode(*lines, **options))
        return self.c

    def assert_drained(self, reason):
        self.assertRegex(wait_for(self.c.reason, 60, "a drained node"), "^Cannot launch jobs: .*" + reason)
        self.assertEqual(self.c.reason("n2"), "")

    def assert_jobs_move(self, reason):
        """Both jobs are placed on n1 at the same time."""
        c = self.c
        c.run("scontrol", "update", "partition=debug", "state=down")
        jobs = [c.submit(option, script="echo $SLURMD_NODENAME >>ran.$SLURM_JOB_ID")
                for option in ("--requeue", "--no-requeue")]
        c.run("scontrol", "update", "partition=debug", "state=up")
        self.assert_drained(reason)
        for job, requeue in zip(jobs, "10"):
            if UNDER_SLURMCTLD:
                c.wait_reason(job, "BeginTime", 60)
                c.start_now(job)
            record = c.wait_end(job, 60)
            self.assertEqual((record["JobState"], record["Restarts"], record["Requeue"]), ("COMPLETED", "1", requeue))
            self.assertEqual(c.words("ran." + job), ["n2"])
        wait_for(lambda: not self.leftovers(), 20, "a clean spool")

    def leftovers(self):
        return [name for name in self.c.run("ls", self.c.spool).split() if name.startswith(("job", "launch", "saved"))]

    def assert_step_drains(self, reason):
        self.assertRegex(self.c.refused("srun", "-wn1", "true", user="daemon"), "Cannot launch jobs: .*" + reason)
        self.assert_drained(reason)
        self.assertEqual(self.c.run("srun", "printenv", "SLURMD_NODENAME"), "n2\n")
        wait_for(lambda: not self.leftovers(), 20, "a clean spool")

    def assert_takes_itself_out(self, reason, damage, repair):
        damage()
        self.assert_jobs_move(reason)
        repair()
        wait_for(lambda: not self.c.reason(), 90, "a node in service")
        self.c.run("srun", "-wn1", "touch", "repaired")
        wait_for(lambda: not self.c.squeue("%i") and not self.leftovers(), 60, "a clean spool")
        damage()
        self.assert_step_drains(reason)

    def fill_spool(self):
        self.c.try_run("sh", "-c", f"cat /dev/zero >{self.c.spool}/filler")


class Spool(FaultTest):
    def test_full(self):
        c = self.site()
        self.assert_takes_itself_out("SlurmdSpoolDir .* is full", self.fill_spool,
                                     lambda: c.run("rm", c.spool + "/filler"))

    @only_flurmctld
    def test_health_reports_it_until_the_administrator_acts(self):
        c = self.site()
        self.fill_spool()
        c.submit(script="true")
        wait_health(c, "1 node cannot launch jobs")
        c.run("scontrol", "update", "nodename=n1", "state=drain", "reason=disk ordered")
        wait_for(lambda: "cannot launch" not in c.try_run(c.bin + "/flurm", "health").stdout, 30, "no such problem")

    def test_room_for_the_job_directory_and_one_file(self):
        c = self.site()
        free = int(c.run("stat", "-fc%d", c.spool))
        c.run("touch", *(f"{c.spool}/filler{number}" for number in range(free - 2)))
        c.run("truncate", "-s", "0", c.spool + "/filler0")
        c.run("fallocate", "-l", "900k", c.spool + "/filler0")
        self.assert_jobs_move("is full")

    def test_full_only_until_it_is_checked(self):
        c = self.site()
        (c.own / "full_once").touch()
        job = c.submit("--no-requeue", script="echo $SLURMD_NODENAME >>ran")
        self.assertEqual(c.wait_end(job, 60)["JobState"], "COMPLETED")
        self.assertEqual((c.words("ran"), (c.own / "full_once").exists()), (["n1"], False))

    def test_read_only(self):
        c = self.site()
        self.assert_takes_itself_out("Read-only file system",
                                     lambda: c.run("mount", "--bind", "-o", "ro", c.spool, c.spool),
                                     lambda: c.run("umount", "-l", c.spool))

    def test_noexec(self):
        c = self.site()
        c.run("mount", "-o", "remount,noexec", c.spool)
        self.assert_jobs_move("noexec")

    def test_full_with_an_extern_step(self):
        self.site("PrologFlags=Contain")
        self.fill_spool()
        self.assert_jobs_move("is full")

    def test_full_on_the_second_node_of_a_deferred_job(self):
        c = self.site("PrologFlags=Contain,DeferBatch", nodes=3)
        c.run("scontrol", "update", "nodename=n1,n3", "availablefeatures=other", "activefeatures=other")
        c.run("scontrol", "update", "nodename=n2", "availablefeatures=head", "activefeatures=head", "weight=1")
        self.fill_spool()
        job = c.submit("-N2", "--no-requeue", "-wn2", "-Chead|other", "--batch=head",
                       script="echo $SLURM_NODELIST >>ran")
        self.assert_drained("is full")
        if UNDER_SLURMCTLD:
            c.wait_reason(job, "BeginTime", 60)
            c.start_now(job)
        self.assertEqual(c.wait_end(job, 60)["JobState"], "COMPLETED")
        self.assertEqual(c.words("ran"), ["n[2-3]"])

    def test_full_under_a_heterogeneous_job(self):
        c = self.site(nodes=3)
        self.fill_spool()
        job = c.submit("--no-requeue", "-n1", ":", "--no-requeue", "-wn3", script="echo $SLURMD_NODENAME >>ran")
        self.assert_drained("is full")
        if UNDER_SLURMCTLD:
            c.wait_reason(job, "BeginTime", 60)
            c.start_now(job)
        self.assertEqual(c.wait_end(job, 90)["JobState"], "COMPLETED")
        self.assertEqual(len(c.words("ran")), 1)


class Host(FaultTest):
    def test_missing_step_daemon(self):
        c = self.site()
        away = c.stepd.with_name("away")
        self.assert_takes_itself_out("flurmstepd: No such file", lambda: c.stepd.rename(away),
                                     lambda: away.rename(c.stepd))

    def test_no_processes_for_the_prolog(self):
        c = self.site("Prolog=/bin/true")
        (c.own / "no_processes").touch()
        self.assert_jobs_move("Resource temporarily unavailable")

    def test_no_descriptors(self):
        pid = self.site().pid("n1")
        limit = max(map(int, os.listdir(f"/proc/{pid}/fd"))) + 1
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (limit, limit))
        self.assert_drained("out of file descriptors")

    def test_clock_beyond_cred_expire(self):
        self.site().set_clock_ahead(200)
        self.assert_jobs_move(r"the clock is \d+ s ahead")
        self.c.run("scontrol", "update", "nodename=n1", "state=resume")
        self.assert_step_drains(r"the clock is \d+ s ahead")


class Authentication(FaultTest):
    def use_connections(self):
        """The daemons then have connections on which they need no munged."""
        self.c.wait_end(self.c.submit())

    @only_flurmctld
    def test_munged_is_down_and_comes_back(self):
        c = self.site("SlurmdTimeout=90")
        self.use_connections()
        c.stop_munged()
        time.sleep(1.1)  # flurmnd asks it once a second at most
        self.assert_jobs_move("check its munged")
        c.start_munged()
        wait_for(lambda: not c.reason(), 90, "a node in service")

    @only_flurmctld
    def test_clock_beyond_munge(self):
        self.site().set_clock_ahead(400)
        self.assert_jobs_move("check its munged, key and clock")

    @only_flurmctld
    def test_the_same_on_a_persistent_connection(self):
        self.site()
        self.use_connections()
        self.c.set_clock_ahead(400)
        self.assert_jobs_move("check its munged, key and clock")

    @only_flurmctld
    def test_the_controller_may_be_at_fault_if_no_node_accepts_it(self):
        c = self.site(nodes=1)
        c.stop_munged()
        job = c.submit("--no-requeue")
        c.wait_log("slurmctld", "attempt=7")
        self.assertEqual(c.reason(), "")
        c.start_munged()
        self.assertEqual(c.wait_end(job, 60)["JobState"], "COMPLETED")

    def test_srun_learns_of_tasks_that_exit_while_munged_is_down(self):
        c = self.site()
        srun = c.spawn("srun", "sh", "-c", f"echo up >up; {c.gate('end')}; exit 3", stderr=subprocess.DEVNULL)
        c.wait_text("up", "up", 60)
        c.stop_munged()
        (c.own / "socket").unlink()  # so that attempts fail at once
        c.open_gate("end")
        time.sleep(3)  # longer than three attempts
        c.start_munged()
        self.assertEqual(srun.wait(60), 3)


class Users(FaultTest):
    def test_cannot_drain_a_node(self):
        c = self.site("PropagateResourceLimits=ALL")
        user = {"user": "daemon"}
        c.wait_end(c.submit("-o", "/nonexistent/out", **user))
        c.try_run("srun", "-l", "-o", "/nonexistent/%t", "true", **user)
        c.try_run("srun", "--task-prolog=/nonexistent", "/nonexistent", **user)
        c.try_run("env", "SLURM_RLIMIT_NPROC=U0", "srun", "-n4", "sh", "-c", "true & wait", **user)
        # As with a quota, there is room for the node's files but not for this user's.
        job = c.submit("--no-requeue", script="#" * 2_000_000, **user)
        self.assertEqual(c.wait_end(job)["JobState"], "FAILED")
        self.assertEqual(c.run("srun", "printenv", "SLURMD_NODENAME"), "n1\n")
        self.assertEqual((c.reason(), c.reason("n2")), ("", ""))


class SlowLaunch(FaultTest):
    def test_kill_on_bad_exit_overtakes_it(self):
        c = self.site("DebugFlags=Protocol")
        c.stepd.write_text(f"#!/bin/sh\n{c.gate('stepd')}\nexec {c.bin}/flurmstepd\n")
        srun = c.spawn("srun", "-N2", "-K", "sh", "-c", "test $SLURMD_NODENAME = n2 && exit 5; exec sleep 600",
                       stderr=subprocess.DEVNULL)
        wait_for(lambda: "rpc.handled type=REQUEST_SIGNAL_TASKS" in c.log("n1"), 25, "the signal")
        c.open_gate("stepd")
        wait_for(lambda: "noded.step_complete" in c.log("n1") or srun.poll() is not None, 25, "the end of the task")
        self.assertNotEqual(srun.wait(60), 0)


if __name__ == "__main__":
    main()
