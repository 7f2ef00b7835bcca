"""A supervisor takes the next step of its user, and neither step can tell."""

import collections
import contextlib
import glob
import os
import subprocess
import unittest

from harness.cluster import ClusterTest, is_root, kill, main, wait_for

STEPS = 12


class SpareSupervisors(ClusterTest):
    nodes = 1

    def steps(self, says, **options):
        """What each of some jobs in a row says, by its supervisor."""
        said = collections.defaultdict(list)
        for _ in range(STEPS):
            supervisor, _, rest = self.c.run("srun", "sh", "-c", f"echo $PPID {says}", **options).partition(" ")
            said[int(supervisor)].append(rest.strip())
        self.assertLess(len(said), STEPS, "no supervisor took a second step")
        return said

    def spares(self):
        found = subprocess.run(["pgrep", "-P", str(self.c.pid("n1")), "-fx", r"flurmstepd: \[spare\]"],
                               capture_output=True, text=True)
        return [int(pid) for pid in found.stdout.split()]

    def a_spare(self):
        def after_a_step():
            return self.spares() or self.c.run("srun", "true") or self.spares()
        return wait_for(after_a_step, 60, "a spare")[0]

    def test_ps_shows_the_step(self):
        for lines in self.steps("$SLURM_JOB_ID $(tr -d '\\0' </proc/$PPID/cmdline)").values():
            for line in lines:
                job, _, title = line.partition(" ")
                self.assertEqual(title, f"flurmstepd: [{job}.0]")

    def test_a_later_step_finds_what_the_first_found(self):
        look = "$(umask; pwd; ulimit -a; ls /proc/self/fd; env | cut -d= -f1; grep ^Sig[BI] /proc/$$/status)"
        self.assertEqual(len({line for lines in self.steps(look).values() for line in lines}), 1)

    def test_batch_jobs(self):
        says = "echo $PPID $SLURM_JOB_ID $(tr -d '\\0' </proc/$PPID/cmdline); exit $((SLURM_JOB_ID % 3))"
        supervisors = set()
        for job in [self.c.submit("--exclusive", "--wrap", says) for _ in range(STEPS)]:
            self.c.wait_end(job, 60)
            supervisor, *rest = self.c.read(f"slurm-{job}.out").split()
            supervisors.add(supervisor)
            self.assertEqual(rest, [str(job), "flurmstepd:", f"[{job}.batch]"])
            self.assertEqual(self.c.job(job)["ExitCode"], f"{int(job) % 3}:0")
        self.assertLess(len(supervisors), STEPS)

    @unittest.skipUnless(is_root(), "runs as another user")
    def test_another_user_gets_another_supervisor(self):
        ours = self.steps("")
        self.assertEqual(set(ours) & set(self.steps("", user="nobody", cwd="/tmp")), set())

    def test_who_has_grown_takes_no_further_step(self):
        large = {f"V{number}": "x" * 100_000 for number in range(8)}
        self.assertEqual(len({self.c.run("srun", "sh", "-c", "echo $PPID", env=large) for _ in range(4)}), 4)

    def test_a_spare_ends_when_no_step_comes(self):
        self.a_spare()
        wait_for(lambda: not self.spares(), 30, "the end of all spares")

    def job_directories(self):
        return glob.glob(self.c.dir + "/spool/n1/job*")

    def a_kept_directory(self):
        """Of a job whose steps have ended."""
        def after_two_steps():
            self.c.run("salloc", "-Q", "sh", "-c", "srun true && srun true")
            wait_for(lambda: not glob.glob(self.c.dir + "/spool/n1/job*/step_*"), 30, "the release of the steps")
            return self.spares() and self.job_directories()
        return wait_for(after_two_steps, 60, "a directory that outlasts its steps")[0]

    def test_a_jobs_directory_goes_with_its_spare(self):
        self.a_kept_directory()
        wait_for(lambda: not self.job_directories(), 30, "an empty spool")

    def test_a_jobs_directory_goes_when_its_spare_takes_another_job(self):
        directory = self.a_kept_directory()
        self.c.run("srun", "true")
        wait_for(lambda: not os.path.exists(directory), 30, "the end of " + directory)

    def test_a_jobs_directory_goes_when_the_daemon_is_killed(self):
        self.a_kept_directory()
        self.addCleanup(self.c.up)
        kill(self.c.pid("n1"))
        wait_for(lambda: not self.job_directories(), 30, "an empty spool")

    def test_the_next_daemon_removes_what_a_killed_spare_has_kept(self):
        self.a_kept_directory()
        for pid in [*self.spares(), self.c.pid("n1")]:
            with contextlib.suppress(ProcessLookupError):  # a spare ends by itself, too
                kill(pid)
        self.c.up()
        wait_for(lambda: not self.job_directories(), 30, "an empty spool")

    def test_a_step_with_the_files_of_an_earlier_one_is_found_by_slurm_and_by_the_next_daemon(self):
        # A socket keeps the name with which it was bound. Steps end at once until one has inherited its own.
        step = ('grep -q "n1_$SLURM_JOB_ID.$SLURM_STEP_ID$" /proc/net/unix && exit; '
                'echo $$ $SLURM_STEP_ID waits; until [ -e go ]; do sleep 0.1; done; exit 7')
        job = self.c.submit("--wrap", f"while :; do srun sh -c '{step}' || exit; done")
        self.c.wait_text(f"slurm-{job}.out", "waits", 60)
        pid, number, _ = self.c.read(f"slurm-{job}.out").split()
        self.assertIn(pid, self.c.run("scontrol", "listpids", f"{job}.{number}", "n1").split())
        kill(self.c.pid("n1"))
        self.c.up()
        self.c.run("touch", "go")
        self.c.wait_end(job, 60)
        self.assertEqual(self.c.job(job)["ExitCode"], "7:0")
        wait_for(lambda: not self.job_directories(), 30, "an empty spool")

    def test_a_spare_that_was_killed_gets_no_step(self):
        kill(self.a_spare())
        self.assertEqual(self.c.run("srun", "echo", "runs"), "runs\n")


if __name__ == "__main__":
    main()
