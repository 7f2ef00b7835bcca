"""#FLURM --stall-timeout."""

import os
import pathlib
import unittest

from harness.attempts import IS_FIRST, explained, kill_leader, last_text, outcomes
from harness.cluster import Cluster, wait_for
from harness.configured import Configured, WithAccounting
from harness.outages import Directory, hung_file_system, wait_health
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

    def test_a_full_file_system_is_no_stall(self):
        c = self.c
        c.run("mount", "--mkdir", "-ttmpfs", "-osize=256k,mode=1777", "none", c.work + "/full")
        c.refused("cp", "/dev/zero", "full/filler")
        printing = f"while :; do echo .; sleep 0.05; done & {c.gate('freed')}; kill $!"
        jobs = [c.submit("--mem=10", "-ofull/out", script=f"#FLURM --retry=2 --stall-timeout=0:02\n{printing}"),
                c.submit("--mem=10", script="#FLURM --stall-timeout=0:02 --stall-file=full/new/beat\nsleep 300")]
        self.outlast_a_stall()
        self.assertEqual([c.state(job) for job in jobs], ["RUNNING"] * 2)
        for job in jobs:
            self.assertIn("cannot be written: No space left on device", explained(c, job)["progress"])
        wait_health(c, "stall timeouts are paused: No space left on device")
        c.run("rm", "full/filler")
        self.assertEqual(c.wait_end(jobs[1], 60)["JobState"], "FAILED", "a real stall is found again")
        c.open_gate("freed")
        self.assertEqual(c.wait_end(jobs[0])["JobState"], "COMPLETED")
        self.assertEqual(outcomes(c, jobs[0]), ["success"])
        self.assertEqual(c.run("ls", "-A", "full"), "out\n")
        wait_health(c, "^healthy")

    def test_a_labelled_step_waits_for_its_file_and_is_no_stall(self):
        """Opening a FIFO waits for its reader, as for a file server."""
        c = self.c
        os.mkfifo(c.work + "/late.0")
        script = "#FLURM --stall-timeout=0:08\nsrun -l -o late.%t sh -c 'touch ran; echo hi'"
        waiting, cancelled = (c.submit("--mem=10", script=script) for _ in range(2))
        c.wait_end(c.submit("--mem=10", script="sleep 12"), 60)
        self.assertEqual(c.state(waiting), "RUNNING")
        self.assertIn("is waiting for a file system", explained(c, waiting)["progress"])
        c.run("scancel", cancelled)
        self.assertEqual(c.wait_end(cancelled, 60)["JobState"], "CANCELLED")
        self.assertFalse(os.path.exists(c.work + "/ran"))
        self.assertEqual(c.run("cat", "late.0"), "0: hi\n")
        self.assertEqual(c.wait_end(waiting)["JobState"], "COMPLETED")
        self.assertIn("launch failed", c.refused("srun", "--mem=10", "-n2", "-l", "-o/proc/no/%t", "touch", "not"))
        self.assertFalse(os.path.exists(c.work + "/not"))

    def test_the_job_gets_its_signal_first(self):
        c = self.c
        job = c.submit("--mem=10", "-t60", "--signal=B:USR1@120", script=(
            "#FLURM --retry=1 --retry-on=stall --stall-timeout=0:02 --stall-file=never\n"
            "[ ! -e checkpoint ] || exit 0\ntrap 'touch checkpoint; exit 0' USR1\nsleep 300 & wait"))
        self.assertEqual(c.wait_end(job, 60)["JobState"], "COMPLETED")
        self.assertEqual(outcomes(c, job), ["stall", "success"])

    def test_a_running_job_follows_its_new_timeout(self):
        c = self.c
        job = c.submit("--mem=10", script="#FLURM --stall-timeout=10:00\nsleep 300")
        c.wait_end(c.submit("--mem=10", script="sleep 2"))
        c.run(c.bin + "/flurm", "update", job, "--stall-timeout=0:01")
        self.assertEqual(c.wait_end(job)["JobState"], "FAILED")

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


class StepOutput(unittest.TestCase):
    """The steps run on n2, and their scripts on n1."""

    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Configured("KillWait=2", nodes=2, cpus=32))

    def submit(self, script, options=""):
        return self.c.submit("-N2", "--mem=10", script=f"#FLURM --stall-timeout=0:04 {options}\n" + script.replace(
            "srun", "srun -N1 -n1 -wn2 --overlap"))

    def printing(self, gate):
        return f"sh -c 'while :; do echo .; sleep 0.2; done & {self.c.gate(gate)}; kill $!'"

    def assert_stall(self, job):
        self.assertEqual(self.c.wait_end(job, 60)["JobState"], "FAILED")
        self.assertEqual(outcomes(self.c, job), ["stall"])

    def outlast_a_stall(self):
        self.assert_stall(self.c.submit("--mem=10", script="#FLURM --stall-timeout=0:08\nsleep 300"))

    def test_output_is_progress_wherever_it_goes_and_silence_is_not(self):
        c = self.c
        printing = self.printing("hang")

        def repeated(command):
            return f"while [ ! -e hang ]; do {command}; done"

        working = [self.submit(script + "; sleep 300", options) for script, options in (
            (f"srun -o %J.%t {printing}", ""),
            (f"srun -l -o %J.%t {printing}", ""),
            (f"srun -o %J.log {printing}", ""),
            (f"srun {printing} >/dev/null", ""),
            (f"srun -o %J.%t {printing}", "--stall-file=never"),
            (printing, "--stall-file=never"),
            (repeated("srun -o %J.%t echo .; sleep 1"), ""),
            (repeated("srun -o %j.log echo .; sleep 1"), ""),
            (repeated("srun -o %j.%t sh -c 'sleep 1; echo .'"), ""))]
        stalling = [self.submit(script, options) for script, options in (
            ("srun sh -c 'while :; do echo .; sleep 0.2; done >/dev/null'", ""),
            (f"touch beat; srun -o %J.%t {printing}", "--stall-file=beat"),
            (repeated("srun true; srun -o %J.%t true; sleep 1"), ""))]
        self.outlast_a_stall()
        for job in stalling:
            self.assert_stall(job)
        self.assertEqual([c.state(job) for job in working], ["RUNNING"] * len(working))
        c.run("touch", "hang")
        c.open_gate("hang")
        for job in working:
            self.assert_stall(job)
        self.assertIn(", and no step wrote any output; ", last_text(c, working[0]))

    def test_a_restarted_node_and_a_full_file_system(self):
        c = self.c
        c.run("mount", "--mkdir", "-ttmpfs", "-osize=256k,mode=1777", "none", c.work + "/full")
        c.refused("cp", "/dev/zero", "full/filler")
        working = self.submit(f"srun -o restarted.%t {self.printing('restarted')}")
        blocked = self.submit("srun -o full/%t sleep 300")
        hanging = self.submit("srun -o hanging.%t sh -c 'echo .; sleep 300'")
        for name in "restarted.0", "hanging.0":
            c.wait_text(name, ".")
        c.exchange("n2", "flurmnd")
        self.outlast_a_stall()
        self.assert_stall(hanging)
        self.assertEqual([c.state(working), c.state(blocked)], ["RUNNING"] * 2)
        self.assertIn("full/0: cannot be written: No space left on device", explained(c, blocked)["progress"])
        c.run("scancel", working, blocked)


class OtherNodeDaemon(unittest.TestCase):
    def test_steps_that_cannot_be_watched_cause_no_stall(self):
        with Configured("KillWait=2", nodes=2) as c:
            c.exchange("n2", "slurmd")
            with_step, without = (c.submit("-N2", "--mem=10", script=f"#FLURM --stall-timeout={options}")
                                  for options in ("0:02\nsrun -o %J.%t sleep 300", "0:05\nsleep 300"))
            self.assertEqual(c.wait_end(without, 60)["JobState"], "FAILED")
            self.assertEqual(c.state(with_step), "RUNNING")
            self.assertIn("node n2 does not run flurmnd", explained(c, with_step)["progress"])
            c.run("scancel", with_step)
            c.wait_end(with_step)


class UninterruptibleSleep(unittest.TestCase):
    def test_a_task_on_any_node_restarts_the_timeout(self):
        """The parent of posix_spawn() sleeps so until its child has opened the FIFO."""
        with Configured("KillWait=2", nodes=2, release="24.11", files={"wait.py": (
                'import os\nos.posix_spawn("/bin/true", ["true"], {}, '
                'file_actions=[(os.POSIX_SPAWN_OPEN, 0, "fifo", os.O_RDONLY, 0)])\n')}) as c:
            os.mkfifo(c.work + "/fifo")
            job = c.submit("-N2", "--mem=10", script=(
                f"#FLURM --stall-timeout=0:03\nsrun -N1 -n1 -wn2 python3 {c.dir}/etc/wait.py; sleep 300"))
            c.wait_log("slurmctld", "a process on node n2 is waiting for a file system")
            c.wait_end(c.submit("--mem=10", script="#FLURM --stall-timeout=0:04\nsleep 300"), 60)
            self.assertEqual(c.state(job), "RUNNING")
            open(c.work + "/fifo", "w").close()
            self.assertEqual(c.wait_end(job, 60)["JobState"], "FAILED")


class UnknownUser(unittest.TestCase):
    def test_a_node_needs_no_entry_for_the_user(self):
        """Only a supplementary group leads to the output file."""
        with Configured("KillWait=2") as c:
            for name, line in ("passwd", "ann:x:7301:7301::/:/bin/sh\n"), ("group", "project:x:7300:ann\n"):
                pathlib.Path(c.folder, name).write_text(pathlib.Path("/etc", name).read_text() + line)
                c.run("mount", "--bind", f"{c.folder}/{name}", "/etc/" + name)
            c.run("install", "-d", "-gproject", "-m770", "project")
            with Directory() as directory, directory.fault("fail", "7301", program="flurmnd"):
                c.exchange("n1", "flurmnd")
                as_ann = ("setpriv", "--reuid=7301", "--regid=7301", "--init-groups")
                job = c.run(*as_ann, "sbatch", "--parsable", "-oproject/%u.out", "--wrap=sleep 300",
                            env={"FLURM_STALL_TIMEOUT": "0:02"}).strip()
                self.assertEqual(c.wait_end(job, 30)["JobState"], "FAILED")
                self.assertIn("project/ann.out did not change", last_text(c, job))


class Purged(unittest.TestCase):
    def test_the_cause_outlives_the_job(self):
        with WithAccounting("MinJobAge=2") as c:
            job = c.submit(script="#FLURM --stall-timeout=0:01\nsleep 300")
            wait_for(lambda: not c.job(job), 60, "the purge")
            self.assertEqual(explained(c, job)["failure"]["kind"], "stall")


class Named(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(WithAccounting("KillWait=2", "SlurmdTimeout=12", "MailProg={etc}/mail", nodes=2,
                                                     scripts={"mail": 'echo "$2" >>mails'}))

    def test_output_accounting_and_mail_name_a_stall(self):
        c = self.c
        job = c.submit("-wn1", "--mail-type=ALL", "-oout", script="#FLURM --retry=1 --stall-timeout=0:02\nsleep 300")
        self.assertEqual(c.wait_end(job, 60)["JobState"], "FAILED")
        self.assertEqual(c.read("out").count("REASON: The job has stalled: "), 2)
        wait_for(lambda: c.run("sacct", "-nXPD", "-j", job, "-oState,Reason,ExitCode").split() == [
            "REQUEUED|InactiveLimit|0:15", "FAILED|InactiveLimit|0:15"], 30, "both records")
        c.wait_text("mails", "FAILED: stalled")
        self.assertRegex(c.read("mails"), r"Requeued, Run time 00:00:(?!00)\d\d: retry 1 of 1 after stall\n")

    def test_a_dead_node_is_no_stall(self):
        c = self.c
        job = c.submit("-N2", script="#FLURM --retry=1 --stall-timeout=0:03\n"
                                     f"while [ ! -e dead ]; do echo .; sleep 0.1; done; ! {IS_FIRST} || sleep 300")
        c.wait_text(f"slurm-{job}.out", ".")
        c.kill("n2")
        c.run("touch", "dead")
        wait_for(lambda: outcomes(c, job), 60, "the first attempt")
        self.assertEqual(outcomes(c, job), ["node"])
        c.run("scancel", job)
        c.start("n2")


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
