"""What a launch brings to a node, as long as the kernel lets it be and for many tasks: the step runs or is refused,
and the node's daemon serves others meanwhile."""

import filecmp
import os
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from harness import bystander
from harness.cluster import ClusterTest, is_root, main, wait_for

MANY_TASKS = ("srun", "-wn1", "-O", "-n100")
FENCE = """
import os, socket, sys, time
pmi = socket.socket(fileno=int(os.environ["PMI_FD"])).makefile("rw")
def say(line):
    print(line, file=pmi, flush=True)
def ask(line):
    say(line)
    return pmi.readline()
ask("cmd=init pmi_version=1 pmi_subversion=1")
for number in range(int(sys.argv[1])):
    ask(f"cmd=put kvsname=x key=k{number} value=" + "v" * 1000)
print("put", flush=True)
while not os.path.exists("go"):
    time.sleep(0.05)
say("cmd=barrier_in")
open(f"in-fence-{sys.argv[1]}", "w").close()
print(pmi.readline())
"""
UNFINISHED = """
import os, socket, struct, sys
callers = [socket.socket(socket.AF_UNIX) for _ in range(3)]
for each in callers:
    each.connect("{}/spool/n1/sock.pmi2.{}.0".format(sys.argv[1], os.environ["SLURM_JOB_ID"]))
    each.sendall(struct.pack("!II", 0, 200 << 20) + bytes(100 << 20))
"""


class LongLaunches(ClusterTest):
    nodes = 1
    extra = "TaskPlugin=task/affinity\n"

    def test_many_variables(self):
        variables = {f"V{number}": "x" for number in range(15_000)}  # srun itself takes the square of their number
        with bystander.is_served_meanwhile(self.c):
            printed = self.c.run("srun", "-n2", "/usr/bin/env", env=variables).splitlines()
            self.assertEqual(sum(line.startswith("V") and line.endswith("=x") for line in printed), 30_000)
            self.c.run("sbatch", "--wait", "-o/dev/null", stdin="#!/usr/bin/env true\n", env=variables)

    def test_more_variables_than_a_job_may_have(self):
        variables = {f"V{number}": "" for number in range(70_000)}
        self.assertIn("too long", self.c.refused("sbatch", "--wrap=true", env=variables))

    def test_a_variable_that_names_many_nodes(self):
        named = {"SLURM_ARBITRARY_NODELIST": "x[1-65000],x1"}
        with bystander.is_served_meanwhile(self.c):
            self.c.run("sbatch", "--wait", "--array=1-10", "-oeach", "--wrap=echo $SLURM_TASKS_PER_NODE", env=named)
        with open(self.c.work + "/each") as file:
            self.assertEqual(file.readline(), "2,1(x64999)\n")

    def test_many_arguments_for_many_tasks(self):
        names = [f"input-{number}.dat" for number in range(40_000)]
        with bystander.is_served_meanwhile(self.c):
            printed = self.c.run(*MANY_TASKS, "sh", "-c", 'echo $# $1 "${40000}"', "sh", *names)
        self.assertEqual(printed.splitlines(), ["40000 input-0.dat input-39999.dat"] * 100)
        self.assertLess(self.c.peak_mib("n1"), 200)

    def test_a_long_name_many_times_in_the_name_of_the_output(self):
        with bystander.is_served_meanwhile(self.c):
            said = self.c.refused(*MANY_TASKS, "-J", "x" * 1000, "-o", "%t" + "%x" * 2000, "true")
            self.assertRegex(said, r"--output is too long: \d+ bytes \(limit 4096\)")
        self.assertLess(self.c.peak_mib("n1"), 200)

    def test_a_long_path_for_many_tasks(self):
        with bystander.is_served_meanwhile(self.c):
            shell = "/" + "./" * 2000 + "bin/sh"
            printed = self.c.run("srun", "-O", "-n500", shell, "-c", "sleep 1; echo x", timeout=30)
        self.assertEqual(printed, "x\n" * 500)

    def fence(self, pairs):
        """The command of a step that puts so many, and waits for the file `go` before its fence."""
        with open(self.c.work + "/fence.py", "w") as file:
            file.write(FENCE)
        return ("srun", "--mpi=pmi2", sys.executable, "fence.py", str(pairs))

    def test_a_fence_of_many_megabytes(self):
        Path(self.c.work, "go").touch()
        self.addCleanup(Path(self.c.work, "go").unlink)
        self.assertEqual(self.c.run(*self.fence(6000)).split(), ["put", "cmd=barrier_out", "rc=0"])

    def test_a_job_is_ended_whose_srun_takes_no_fence(self):
        self.addCleanup(Path(self.c.work, "go").unlink, missing_ok=True)
        with subprocess.Popen(self.fence(30_000), cwd=self.c.work, env={"SLURM_CONF": self.c.conf, "PATH": os.defpath},
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as srun:
            try:
                self.assertEqual(srun.stdout.readline(), "put\n")
                srun.send_signal(signal.SIGSTOP)
                Path(self.c.work, "go").touch()
                wait_for(Path(self.c.work, "in-fence-30000").exists)
                self.c.run("scancel", "--name=" + os.path.basename(sys.executable))
                wait_for(lambda: not self.c.run("squeue", "-h"), 40, "the end of the job")
            finally:
                srun.kill()

    def test_a_file_that_shrinks_to_almost_nothing(self):
        zeros, copy = Path(self.c.work, "zeros"), Path(self.c.work, "copy")
        with zeros.open("wb") as file:
            file.truncate(100 << 20)
        self.c.run("salloc", "sbcast", "--compress=lz4", zeros, copy)
        self.assertTrue(filecmp.cmp(zeros, copy, shallow=False))
        self.assertLess(self.c.peak_mib("n1"), 200)

    @unittest.skipUnless(is_root(), "needs a second user")
    def test_unfinished_messages_to_the_supervisor(self):
        said = self.c.refused("srun", "--mpi=pmi2", "/usr/bin/python3", "-c", UNFINISHED, self.c.dir, user="daemon")
        self.assertRegex(said, "BrokenPipe|ConnectionReset")

    def test_long_lists_of_bindings(self):
        with bystander.is_served_meanwhile(self.c):
            self.c.run(*MANY_TASKS, "--cpu-bind=mask_cpu:0*30000", "--mem-bind=map_mem:0*60000", "true")
            in_a_job = ("salloc", "-Q", *MANY_TASKS)  # where no controller sees the list
            said = self.c.refused(*in_a_job, "--mem-bind=map_mem:0*70000", "true")
            self.assertRegex(said, r"--mem-bind is too long: \d+ bytes \(limit 131072\)")


if __name__ == "__main__":
    main()
