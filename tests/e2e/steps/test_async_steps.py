"""srun --async, swait and the ports of jobs, with clients of 26.05."""

import os
import subprocess
import unittest

from harness.cluster import wait_for
from harness.side_by_side import site_of_variant
from harness.slurm_site import main

OWNER = "daemon"


class AsyncSteps(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(site_of_variant(
            nodes=2, cpus=2, gpus=0, accounting=True,
            extra="SlurmctldParameters=enable_stepmgr\nPrologFlags=Contain\nMpiParams=ports=30000-30019"))

    def setUp(self):
        self.gate = self.site.gate(self.id())
        self.addCleanup(self.site.run, "scancel", "-u", OWNER)

    def start(self, *options):
        job = self.site.submit(*options, script="echo started; sleep 600", user=OWNER)
        self.site.wait_text(f"slurm-{job}.out", "started")
        return job

    def queue(self, job, *options, script):
        return self.site.run("srun", "--async", "--parsable", "--jobid", job, *options, "sh", "-c", script,
                             user=OWNER).strip()

    def swait(self, job):
        self.site.run("swait", job, user=OWNER)

    def wait_step(self, step, state):
        wait_for(lambda: f"State={state}" in self.site.run("scontrol", "show", "step", step), 30, state)

    def wait_record(self, step, text):
        wait_for(lambda: text in self.site.run("sacct", "-nPj", step, "-ostate%9,exitcode"), 30, text)

    def test_steps_run_in_turn_and_swait_returns_after_the_last(self):
        job = self.site.submit("-n1", user=OWNER, script="""
            for i in 0 1 2 3; do srun --async -Q sh -c "echo +$i >>turns; echo -$i >>turns; exit $i"; done
            swait && cat turns""")
        self.site.wait_state(job, "COMPLETED")
        self.assertEqual(self.site.read(f"slurm-{job}.out").split(), "+0 -0 +1 -1 +2 -2 +3 -3".split())
        self.wait_record(job + ".3", "FAILED|3:0")

    def test_swait_does_not_wait_for_an_srun_that_is_pending(self):
        job = self.start("-n1")
        self.wait_step(self.queue(job, script=self.gate), "RUNNING")
        piped = {"user": OWNER, "stderr": subprocess.PIPE, "text": True}
        srun = self.site.spawn("srun", "--jobid", job, "-n1", "sleep", "900", **piped)
        self.addCleanup(srun.communicate, timeout=60)
        self.addCleanup(self.site.try_run, "scancel", job)
        wait_for(lambda: ".TBD" in self.site.run("scontrol", "show", "step", job), 30, "the pending step")
        waiter = self.site.spawn("swait", "-v", job, **piped)
        self.assertTrue(any("waiting" in line for line in waiter.stderr))
        self.site.open_gate(self.id())
        waiter.communicate(timeout=60)
        self.assertEqual(waiter.returncode, 0)

    def test_streams_and_environment(self):
        job = self.start("-N2", "-n4")
        step = self.queue(job, "-N2", "-n4", script="cat; echo $SLURM_PROCID $SLURM_STEP_TASKS_PER_NODE")
        self.queue(job, "-N1", "-n1", "-l", "-i/etc/passwd", "-oout.%t", "-eerr", script="head -c4; echo; echo no >&2")
        self.swait(job)
        self.assertEqual(sorted(line.split()[:2] for line in self.site.read(f"slurm-{step}.out").splitlines()),
                         [[task, "2(x2)"] for task in "0123"])
        self.assertEqual((self.site.read("out.0"), self.site.read("err")), ("0: root\n", "0: no\n"))

    def test_cancel(self):
        job = self.start("-n1")
        running, queued = self.queue(job, script=self.gate), self.queue(job, script="touch ran")
        self.wait_step(running, "RUNNING")
        self.wait_step(queued, "PENDING")
        self.assertIn("timed out", self.site.refused("swait", "--timeout=1", job, user=OWNER))
        self.assertIn("Invalid user id", self.site.refused("swait", job, user="nobody"))
        self.assertEqual(self.site.try_run("sstat", "-aj", job).stderr, "")
        for step in (queued, running):
            self.site.run("scancel", step, user=OWNER)
            self.wait_record(step, "CANCELLED")
        self.swait(job)
        self.site.refused("test", "-e", "ran")

    def test_kill_on_bad_exit(self):
        job = self.start("-N2")
        step = self.queue(job, "-N2", "-K", script=f"[ $SLURM_PROCID = 0 ] || exit 3; {self.gate}")
        self.swait(job)
        self.wait_record(step, "|3:0")

    def test_the_queue_and_swait_survive_restarts(self):
        job = self.start("-n1")
        self.wait_step(self.queue(job, script=f"echo 0 >>runs; {self.gate}"), "RUNNING")
        self.queue(job, script="echo 1 >>runs")
        waiter = self.site.spawn("swait", "-v", job, user=OWNER, stderr=subprocess.PIPE, text=True)
        self.assertTrue(any("waiting" in line for line in waiter.stderr))
        for name in ("slurmctld", "n1"):
            self.site.stop(name)
            self.site.start(name)
        self.assertIsNone(waiter.poll())
        self.site.open_gate(self.id())
        waiter.communicate(timeout=60)
        self.assertEqual((waiter.returncode, self.site.read("runs")), (0, "0\n1\n"))

    def test_input_of_srun_is_empty(self):
        job = self.start("-n1")
        for source in "0", "all":
            self.wait_record(self.queue(job, "-i" + source, script='[ -z "$(cat)" ]'), "COMPLETED")

    def test_what_needs_srun_is_rejected(self):
        job = self.start("-n1")
        for option, error in (("--mpi=pmi2", "--mpi=none"), ("-o0", "must name files"), ("-n9", "processors")):
            self.assertIn(error, self.site.refused("srun", "--async", "--jobid", job, option, "true", user=OWNER))

    def test_ports_of_jobs(self):
        first = self.start("-wn1", "--resv-ports=15")
        ports = self.site.job(first)["ResvPorts"]
        self.assertEqual(len(self.site.run("scontrol", "show", "hostnames", f"p[{ports}]").split()), 15)
        step = ("srun", "--jobid", first)
        self.assertEqual(self.site.run(*step, "--resv-ports=15", "printenv", "SLURM_STEP_RESV_PORTS", user=OWNER),
                         ports + "\n")
        self.assertIn("more ports", self.site.refused(*step, "--resv-ports=16", "true", user=OWNER))
        self.assertIn("more ports", self.site.refused("sbatch", "--resv-ports=21", "--wrap=true"))
        second = self.site.submit("-wn1", "--resv-ports=6", "--wrap=true")
        self.site.wait_reason(second, "MpiPortsBusy")
        if os.environ.get("FLURM_DAEMONS") not in ("slurm", "slurmctld"):
            self.assertIn("Cause\n  MpiPortsBusy: Not enough ports of MpiParams are free.\n\nExpected start\n  Unknown",
                          self.site.run("flurm", "explain", second))
        self.site.run("scancel", first)
        self.site.wait_state(second, "COMPLETED")


if __name__ == "__main__":
    main()
