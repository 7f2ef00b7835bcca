"""Many tasks on a node, of which some start the others: each is what a task alone would be, and a start that is held
up can be ended."""

import fcntl
import os
import pathlib
import shutil
import signal
import unittest

from harness.cluster import ClusterTest, is_root, main, wait_for

TASKS = 40
MANY = ("srun", "-O", f"-n{TASKS}", "--label")


def by_task(text):
    return {int(number): said for number, said in (line.split(": ", 1) for line in text.splitlines())}


class ManyTasks(ClusterTest):
    nodes = 1

    def programs(self, *lines):
        """For --multi-prog, a line for each task."""
        path = pathlib.Path(self.c.work, "programs")
        path.write_text("".join(f"{task} {line}\n" for task, line in enumerate(lines)))
        return f"-O -n{len(lines)} --multi-prog {path}"

    def test_each_is_a_child_of_the_supervisor_with_its_own_variables(self):
        says = "echo $SLURM_PROCID $$ $SLURM_TASK_PID $PPID $(cut -d' ' -f5 /proc/$$/stat) $(cat /proc/$PPID/comm)"
        said = by_task(self.c.run(*MANY, "sh", "-c", says))
        self.assertEqual(sorted(said), list(range(TASKS)))
        _, first, _, supervisor, *_ = said[0].split()
        for task, line in said.items():
            number, pid, *rest = line.split()
            self.assertEqual([number, *rest], [str(task), pid, supervisor, first, "flurmstepd"])

    @unittest.skipUnless(is_root(), "runs as another user")
    def test_all_have_the_same_surroundings(self):
        # dash changes its signal mask whenever it starts a program, so it reads its status first, and by itself.
        look = ("while read -r line; do case $line in Sig[BI]*|CapE*|[UG]id*) own=\"$own $line\"; esac; "
                "done </proc/$$/status; echo $(id; pwd; umask; ulimit -n; ls /proc/self/fd) $own")
        shell = f"umask 027; ulimit -Sn 77; exec {' '.join(MANY)} sh -c \"$0\""
        said = by_task(self.c.run("sh", "-c", shell, look, user="nobody", cwd="/usr"))
        self.assertEqual(said, dict.fromkeys(range(TASKS), said[0]))
        self.assertRegex(said[0], r"^uid=\d+\(nobody\) .* /usr 0027 77 0 1 2 3 Uid:.* CapEff: 0+$")

    def test_each_has_its_input_and_its_exit_status(self):
        done = self.c.try_run(*MANY, "sh", "-c", "cat; [ $SLURM_PROCID != 21 ] || exit 7", stdin="for all\n")
        self.assertEqual(by_task(done.stdout), dict.fromkeys(range(TASKS), "for all"))
        self.assertEqual((done.returncode, done.stderr), (7, "srun: error: n1: task 21: Exited with exit code 7\n"))

    def test_a_missing_program_fails_its_task_alone(self):
        done = self.c.try_run("srun", "-l", *self.programs("echo a", "no-such", "echo c", "basename /d").split())
        self.assertEqual(by_task(done.stdout), {0: "a", 2: "c", 3: "d"})
        self.assertRegex(done.stderr, "1: .*execve.*no-such: No such file")
        self.assertIn("task 1: Exited with exit code 2", done.stderr)

    def test_each_tells_of_a_missing_folder(self):
        done = self.c.try_run(*MANY, "-D", "/no/such", "pwd")
        self.assertEqual(by_task(done.stdout), dict.fromkeys(range(TASKS), "/tmp"))
        self.assertEqual({task for task, line in by_task(done.stderr).items() if "/no/such" in line}, set(range(TASKS)))

    def held_up(self):
        """A job whose third task waits in its exec, as at a slow file server, and what lets it go on."""
        slow = shutil.copy(shutil.which("echo"), self.c.work + "/slow")
        self.addCleanup(signal.signal, signal.SIGIO, signal.signal(signal.SIGIO, signal.SIG_IGN))
        lease = self.enterContext(open(slow))
        fcntl.fcntl(lease, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        options = self.programs("echo a", "echo b", f"{slow} c", "echo d")
        job = self.c.submit("-o", "held-%j", "--wrap", f"srun -l {options}")
        wait_for(lambda: fcntl.fcntl(lease, fcntl.F_GETLEASE) != fcntl.F_WRLCK, 60, "the task at its program")
        return job, lease.close

    def test_a_start_that_is_held_up_goes_on(self):
        job, let_go = self.held_up()
        self.assertEqual(self.c.run("srun", f"--jobid={job}", "--overlap", "echo", "another step"), "another step\n")
        let_go()
        self.c.wait_state(job, "COMPLETED")
        self.assertEqual(by_task(self.c.read(f"held-{job}")), dict(enumerate("abcd")))

    def test_a_start_that_is_held_up_can_be_cancelled(self):
        job, _ = self.held_up()
        self.c.run("scancel", f"{job}.0")
        self.c.wait_state(job, "FAILED")
        self.assertRegex(self.c.read(f"held-{job}"), r"STEP \d+\.0 ON n1 CANCELLED")

    def test_who_is_killed_before_it_has_started_the_others_takes_them_along(self):
        job, _ = self.held_up()
        listed = self.c.run("scontrol", "listpids", f"{job}.0", env={"SLURMD_NODENAME": "n1"}).splitlines()
        first = next(int(line.split()[0]) for line in listed if line.split()[3:] == ["0", "0"])
        os.killpg(first, signal.SIGKILL)
        self.c.wait_state(job, "FAILED")
        self.assertRegex(self.c.read(f"held-{job}"), r"tasks 0,2-3: Killed")


if __name__ == "__main__":
    main()
