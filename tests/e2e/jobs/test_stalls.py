"""#FLURM --stall-timeout."""

import os
import unittest

from harness.attempts import IS_FIRST, explained, kill_leader, last_text, outcomes
from harness.cluster import Cluster, wait_for
from harness.configured import Configured, WithAccounting
from harness.outages import hung_file_system
from harness.slurm_site import main

# Each rank waits for the other in every round. In the first run, rank 1 stops itself.
RANK = f"""for round in 1 2 3; do
  if [ $SLURM_PROCID$round = 12 ] && {IS_FIRST}; then echo stopping; kill -STOP $$; fi
  touch round.$SLURM_RESTART_COUNT.$round.$SLURM_PROCID
  until [ -e round.$SLURM_RESTART_COUNT.$round.$((1 - SLURM_PROCID)) ]; do sleep 0.1; done
  echo round $round
done"""


class Stalls(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Configured("KillWait=2", cpus=8, flurm_extra=(
            'RetryDefault="partition=reported mode=report --stall-timeout=0:01"\n'
            "WaivedSettings=RetryDefault:reported\n")))  # a partition that scontrol creates
        cls.c.run("scontrol", "create", "PartitionName=reported", "Nodes=ALL")

    def outlast_a_stall(self):
        """Waits until a job that has started now has stalled, with twice the timeout of the others."""
        job = self.c.submit("--mem=10", script="#FLURM --stall-timeout=0:04\nsleep 300")
        self.assertEqual(self.c.wait_end(job, 60)["JobState"], "FAILED")
        return job

    def test_progress_suspension_and_a_hung_file_system_are_no_stalls(self):
        c = self.c
        os.mkdir(c.work + "/hung")
        gate = c.gate("end")

        def running(options, script):
            job = c.submit("--mem=10", "-e%j.err", script=f"#FLURM {options}\n{script}")
            c.wait_state(job, "RUNNING")
            return job

        def repeated(command):
            return f"while :; do {command}; sleep 0.05; done & {gate}; kill $!"

        with hung_file_system(c.work + "/hung", c.inside()):
            jobs = [running("--stall-timeout=0:02", repeated("echo . >&2")),
                    running("--stall-timeout=0:02 --stall-file=%j.beat", repeated("date +%N >$SLURM_JOB_ID.beat")),
                    running("--stall-timeout=0:02 --stall-file=hung/beat", gate),
                    running("--stall-timeout=0:02", repeated("echo ."))]
            c.run("scontrol", "suspend", jobs[-1])
            stalled = self.outlast_a_stall()
            c.wait_log("slurmctld", f"job.progress_unknown job_id={jobs[2]}")
            c.run("scontrol", "resume", jobs[-1])
            c.open_gate("end")
            self.assertEqual([c.wait_end(job)["JobState"] for job in jobs], ["COMPLETED"] * 4)
        self.assertRegex(last_text(c, stalled), rf"^Stalled\. \S+/slurm-{stalled}.out did not change for 00:00:0")
        self.assertEqual(explained(c, stalled)["failure"]["kind"], "stall")

    def test_the_job_gets_its_signal_first(self):
        c = self.c
        job = c.submit("--mem=10", "-t60", "--signal=B:USR1@120", script=(
            "#FLURM --retry=1 --retry-on=stall --stall-timeout=0:02 --stall-file=never\n"
            "[ ! -e checkpoint ] || exit 0\ntrap 'touch checkpoint; exit 0' USR1\nsleep 300 & wait"))
        self.assertEqual(c.wait_end(job, 60)["JobState"], "COMPLETED")
        self.assertEqual(outcomes(c, job), ["stall", "success"])

    def test_mode_report_ends_nothing(self):
        c = self.c
        job = c.submit("--mem=10", "-preported", script=c.gate("reported"))
        c.wait_log("slurmctld", f"job.stalled job_id={job} ")
        self.assertIn("The job has stalled.", explained(c, job)["retry"]["text"])
        c.open_gate("reported")
        self.assertEqual(c.wait_end(job)["JobState"], "COMPLETED")

    def test_output_that_cannot_be_watched_is_rejected(self):
        self.assertIn("needs an output file", self.c.refused("sbatch", "-o/dev/null", "--wrap=true",
                                                             env={"FLURM_STALL_TIMEOUT": "5"}))


class UninterruptibleSleep(unittest.TestCase):
    def test_a_task_on_any_node_restarts_the_timeout(self):
        """The parent of posix_spawn() sleeps so until its child has opened the FIFO."""
        with Configured("KillWait=2", nodes=2, release="24.11", files={"wait.py": (
                'import os\nos.posix_spawn("/bin/true", ["true"], {}, '
                'file_actions=[(os.POSIX_SPAWN_OPEN, 0, "fifo", os.O_RDONLY, 0)])\n')}) as c:
            os.mkfifo(c.work + "/fifo")
            job = c.submit("-N2", "--mem=10", script=(
                f"#FLURM --stall-timeout=0:03\nsrun -N1 -n1 -wn2 python3 {c.dir}/etc/wait.py; sleep 300"))
            c.wait_log("slurmctld", "a process on node n2 is in uninterruptible sleep")
            c.wait_end(c.submit("--mem=10", script="#FLURM --stall-timeout=0:04\nsleep 300"), 60)
            self.assertEqual(c.state(job), "RUNNING")
            open(c.work + "/fifo", "w").close()
            self.assertEqual(c.wait_end(job, 60)["JobState"], "FAILED")


class Purged(unittest.TestCase):
    def test_the_cause_outlives_the_job(self):
        with WithAccounting("MinJobAge=2") as c:
            job = c.submit(script="#FLURM --stall-timeout=0:01\nsleep 300")
            wait_for(lambda: not c.job(job), 60, "the purge")
            self.assertEqual(explained(c, job)["failure"]["kind"], "stall")


class Failover(unittest.TestCase):
    def test_a_job_with_a_stopped_rank_is_restarted(self):
        with Cluster(nodes=2, controllers=3, extra="KillWait=2\n") as c:
            job = c.submit("-N2", "-oout", script=f"#FLURM --retry=1 --stall-timeout=0:05\nsrun sh -c '{RANK}'")
            c.wait_text("out", "stopping")
            kill_leader(c)
            wait_for(lambda: c.state(job) == "COMPLETED", 90, "the second attempt")
            self.assertEqual(outcomes(c, job), ["stall", "success"])
            self.assertEqual(c.read("out").count("round 3"), 2)


if __name__ == "__main__":
    main()
