"""Daemons that are away for a while, or stand still: what a user was told is done gets done, and no job runs twice."""

import os
import signal
import subprocess
import sys
import time
import unittest

from harness.cloud import Cloud
from harness import runner
from harness.cluster import Cluster, REAL, REAL_CONTROLLER, kill, wait_for

WAITS_FOR_GATE = "while [ ! -e gate ]; do sleep 0.1; done"


@unittest.skipIf(REAL or REAL_CONTROLLER, "of FLURM's daemons")
class Outages(unittest.TestCase):
    def start(self, **options):
        cluster = Cluster(nodes=1, **options)
        cluster.up()
        self.addCleanup(cluster.__exit__)
        return cluster

    def with_gated_script(self, key, more="", **options):
        """A cluster whose Prolog or Epilog says that it has begun, and waits for the file `script-gate`."""
        c = Cluster(nodes=1, **options)
        self.addCleanup(c.__exit__)
        script = f"{c.folder}/script"
        with open(script, "w") as file:
            file.write(f"#!/bin/sh\ncd {c.work}; echo begun > script-begun\n"
                       f"for i in $(seq 600); do [ -e script-gate ] && exit $(cat script-gate); sleep 0.1; done\n")
        os.chmod(script, 0o755)
        with open(c.extra, "a") as file:
            file.write(f"{key}={script}\n{more}")
        c.up()
        return c

    @staticmethod
    def write(c, name, text=""):
        with open(f"{c.work}/{name}.new", "w") as file:
            file.write(text)
        os.rename(f"{c.work}/{name}.new", f"{c.work}/{name}")

    def allocate(self, c, command):
        """The job of an salloc that runs the command."""
        salloc = subprocess.Popen(["salloc", "--mem=1", "sh", "-c", "echo $SLURM_JOB_ID > allocated; " + command],
                                  cwd=c.work, env=os.environ | {"SLURM_CONF": c.conf}, stdin=subprocess.DEVNULL,
                                  stderr=subprocess.DEVNULL)
        self.addCleanup(salloc.wait)
        self.addCleanup(salloc.kill)
        c.wait_text("allocated", "\n")
        return c.read("allocated").strip()

    def stop(self, pid):
        os.kill(pid, signal.SIGSTOP)
        self.addCleanup(subprocess.run, ["kill", "-CONT", str(pid)], stderr=subprocess.DEVNULL)

    def test_a_controller_that_wakes_does_not_act_on_what_a_node_gave_up(self):
        c = self.start(controllers=3, extra="MessageTimeout=2\nBatchStartTimeout=2\n")
        c.run(c.bin + "/flurm", "cluster", "transfer-leadership", "ctl1", "--dir", c.dir)
        c.wait_end(c.submit("--wrap", "true"))  # the node keeps its connection to ctl1
        with open(c.conf) as file:
            self.write(c, "others.conf", "".join(line for line in file if not line.startswith("SlurmctldHost=ctl1(")))
        others = {"SLURM_CONF": c.work + "/others.conf"}
        self.stop(c.pid("ctl1"))  # the next leader has the node register, which it tries with ctl1
        time.sleep(2)
        job = c.submit("--no-requeue", script=f"echo begun > begun; {WAITS_FOR_GATE}", env=others)
        c.wait_text("begun", "begun")
        time.sleep(4)
        os.kill(c.pid("ctl1"), signal.SIGCONT)
        time.sleep(2)
        self.write(c, "gate")
        c.wait_state(job, "COMPLETED", seconds=10)

    def test_a_controller_that_wakes_does_not_hold_its_own_silence_against_others(self):
        c = self.start(extra="SlurmdTimeout=6\nInactiveLimit=3\nMessageTimeout=2\n")
        batch = c.submit("--mem=1", "--no-requeue", script=f"echo begun > begun; {WAITS_FOR_GATE}")
        c.wait_text("begun", "begun")
        allocation = self.allocate(c, WAITS_FOR_GATE)
        time.sleep(1.5)
        self.stop(c.pid("flurmctld"))
        time.sleep(9)
        os.kill(c.pid("flurmctld"), signal.SIGCONT)
        time.sleep(2)
        self.assertEqual([c.state(job) for job in (batch, allocation)], ["RUNNING", "RUNNING"])
        self.write(c, "gate")

    def test_an_allocation_that_ends_while_no_majority_is_there_is_given_back(self):
        c = self.start(controllers=3, extra="MessageTimeout=2\n")
        job = self.allocate(c, WAITS_FOR_GATE + "; exit 3")
        for name in ("ctl2", "ctl3"):
            kill(c.pid(name))
        self.write(c, "gate")
        time.sleep(10)  # ctl1 looks for a leader for eight seconds
        c.up()
        c.wait_state(job, "FAILED", seconds=20)
        self.assertEqual(c.job(job)["ExitCode"], "3:0")

    def test_a_supervisor_that_stands_still_gets_a_signal_once(self):
        c = self.start(extra="MessageTimeout=2\n")
        # Real-time signals are queued, where others that come together count as one.
        self.write(c, "count.py", "import os, signal\n"
                                  "signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGRTMIN])\n"
                                  "print(os.getppid(), file=open('pid', 'w'), flush=True)\n"
                                  "while not os.path.exists('gate'):\n"
                                  "    if signal.sigtimedwait([signal.SIGRTMIN], 0.1):\n"
                                  "        print('got', file=open('got', 'a'), flush=True)\n")
        job = c.submit(script=f"exec {sys.executable} count.py")
        c.wait_text("pid", "\n")
        self.stop(int(c.read("pid")))
        c.run("scancel", "-b", "-s", str(int(signal.SIGRTMIN)), job)
        time.sleep(4)
        os.kill(int(c.read("pid")), signal.SIGCONT)
        c.wait_text("got", "got")
        time.sleep(1)
        self.assertEqual(c.read("got"), "got\n")
        self.write(c, "gate")

    def test_signals_reach_a_node_that_was_away_once_and_in_their_order(self):
        c = self.start()
        job = c.submit(script="trap 'echo hup >> got' HUP; srun -vv sleep 100 2> said & "
                              f"echo $$ > pid; {WAITS_FOR_GATE}")
        c.wait_text("pid", "\n")
        c.wait_text("said", "launch returned msg_rc=0")  # without the node's answer srun would give up the step
        kill(c.pid("n1"))
        for name in ("STOP", "HUP", "CONT"):
            c.run("scancel", "-b", "-s", name, job)
        c.run("scancel", job + ".0")
        time.sleep(1)
        c.up()
        c.wait_text("got", "hup")
        wait_for(lambda: job + ".0" not in c.run("squeue", "-h", "-s", "-o", "%i").split(), 20, "the end of the step")
        self.write(c, "gate")
        c.wait_state(job, "COMPLETED")
        self.assertEqual(c.read("got"), "hup\n")

    def test_what_is_ordered_during_the_prolog_holds_after_it(self):
        c = self.with_gated_script("Prolog")
        resumed = c.submit("--mem=1", script="sleep 1")
        killed = c.submit("--mem=1", script="sleep 100")
        for job in (resumed, killed):
            c.wait_state(job, "RUNNING")
        c.wait_text("script-begun", "begun")
        c.run("scontrol", "suspend", resumed)
        time.sleep(0.5)
        c.run("scontrol", "resume", resumed)
        c.run("scancel", "-b", "-s", "TERM", killed)
        time.sleep(1)
        self.write(c, "script-gate", "0")
        c.wait_state(resumed, "COMPLETED")
        c.wait_end(killed, seconds=20)

    def test_a_job_in_a_long_prolog_is_not_missed(self):
        c = self.with_gated_script("Prolog", "BatchStartTimeout=1\n")
        job = c.submit("--no-requeue", "--wrap", "true")
        c.wait_text("script-begun", "begun")
        time.sleep(2)
        kill(c.pid("flurmctld"))  # the next one has the node register
        c.up()
        time.sleep(2)
        self.write(c, "script-gate", "0")
        c.wait_state(job, "COMPLETED", seconds=10)

    def test_an_epilog_that_fails_while_no_controller_is_there_drains_its_node(self):
        c = self.with_gated_script("Epilog")
        c.submit("--wrap", "true")
        c.wait_text("script-begun", "begun")
        kill(c.pid("flurmctld"))
        self.write(c, "script-gate", "1")
        wait_for(lambda: "epilog_complete_unsent" in c.log("n1"), 20, "the node's first try")
        c.up()
        wait_for(lambda: "DRAIN" in c.node("n1")["State"], 30, "a drained node")

    def test_an_end_that_only_the_spool_knows_counts(self):
        c = self.start(extra="BatchStartTimeout=1\n")
        job = c.submit(script=f"echo $PPID $$ > pids; {WAITS_FOR_GATE}; exit 3")
        c.wait_text("pids", "\n")
        supervisor, script = map(int, c.read("pids").split())
        time.sleep(2)
        kill(c.pid("n1"))
        self.write(c, "gate")
        wait_for(lambda: not os.path.exists(f"/proc/{script}"), 10, "the end of the script")
        time.sleep(0.5)
        kill(supervisor)
        c.up()
        c.wait_state(job, "FAILED", seconds=10)
        self.assertEqual((c.job(job)["ExitCode"], c.job(job)["Restarts"]), ("3:0", "0"))

    def test_a_supervisor_that_stands_still_keeps_its_job(self):
        c = self.start()
        job = c.submit(script=f"echo $PPID > pid; {WAITS_FOR_GATE}")
        c.wait_text("pid", "\n")
        supervisor = int(c.read("pid"))
        self.stop(supervisor)
        kill(c.pid("n1"))
        c.up()
        wait_for(lambda: "noded.step_found" in c.log("n1"), 20, "the daemon has taken the step over")
        os.kill(supervisor, signal.SIGCONT)
        self.write(c, "gate")
        c.wait_state(job, "COMPLETED")
        self.assertEqual(c.job(job)["Restarts"], "0")

    def daemon(self, c, program, *words):
        daemon = subprocess.Popen([f"{c.bin}/{program}", "-D", "-f", c.conf, *words], stderr=subprocess.DEVNULL)
        self.addCleanup(daemon.wait)
        self.addCleanup(daemon.kill)

    def test_a_pause_does_not_count_for_resume_timeout(self):
        c = Cloud(1, "SuspendTime=3000\nResumeTimeout=5\nSlurmctldParameters=power_save_interval=1,cloud_reg_addrs\n")
        self.addCleanup(c.__exit__)
        c.up()
        job = c.submit("-w", "c1", "--no-requeue")
        c.wait_call("Resume", "c1")
        self.stop(c.pid("flurmctld"))
        c.boot("c1")
        time.sleep(8)
        os.kill(c.pid("flurmctld"), signal.SIGCONT)
        self.assertEqual((c.wait_end(job)["JobState"], c.calls()), ("COMPLETED", [("Resume", "c1")]))

    def test_a_node_that_reboots_while_no_controller_is_there_is_not_late(self):
        c = self.start(extra="ResumeTimeout=5\nRebootProgram=/bin/true\nReturnToService=1\n")
        job = c.submit("--reboot", "--no-requeue")
        wait_for(lambda: "noded.reboot" in c.log("n1"), 10, "the order to reboot")
        time.sleep(0.5)
        kill(c.pid("flurmctld"))
        kill(c.pid("n1"))
        time.sleep(1)
        self.daemon(c, "flurmnd", "-b", "-N", "n1")
        time.sleep(7)
        self.daemon(c, "flurmctld")
        self.assertEqual(c.wait_end(job)["JobState"], "COMPLETED")

    def test_a_job_that_ends_in_time_while_no_controller_is_there_has_no_timeout(self):
        c = self.start()
        ended = c.submit("--mem=1", script=f"echo begun > begun; {WAITS_FOR_GATE}")
        late = c.submit("--mem=1", script="sleep 100")
        c.wait_text("begun", "begun")
        c.wait_state(late, "RUNNING")
        for job in (ended, late):
            c.run("scontrol", "update", "job", job, "EndTime=now+5")
        kill(c.pid("flurmctld"))
        self.write(c, "gate")
        time.sleep(7)
        c.up()
        self.assertEqual([c.wait_end(job, seconds=60)["JobState"] for job in (ended, late)], ["COMPLETED", "TIMEOUT"])


if __name__ == "__main__":
    runner.main()
