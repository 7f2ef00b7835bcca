"""The files and commands of docs/use/recipes.md, with the real tools.

Only variables shorten their times, and those override the options of a script."""

import json
import os
import re
import shutil
import signal
import subprocess
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from harness import ROOT
from harness.attempts import outcomes
from harness.cluster import wait_for
from harness.configured import WithAccounting
from harness.guest import tool
from harness.ports import free_port
from harness.slurm_site import main

PAGE = Path(ROOT, "docs/use/recipes.md").read_text()
# The signal, 90 s before the limit, then comes after 30 s.
SHORT_RUNS = {"SBATCH_TIMELIMIT": "2"}


class Recipe(unittest.TestCase):
    heading = program = None
    settings, flurm_extra = (), ""

    def setUp(self):
        if self.program and not shutil.which(self.program, path="/usr/bin"):
            self.skipTest(f"needs {self.program}")
        self.c = self.enterContext(WithAccounting("KillWait=2", *self.settings, nodes=3, flurm_extra=self.flurm_extra))
        self.text = PAGE.split(f"\n## {self.heading}\n")[1].split("\n## ")[0]
        for name, content in re.findall(r"^`([\w.]+)`:\n\n```\w+\n(.*?)^```", self.text, re.M | re.S):
            Path(self.c.work, name).write_text(content)
        self.commands = re.findall(r"^\$ (.*)", self.text, re.M)

    def start(self, command, env, user=None):
        """Both outputs of the command go to the file `printed`."""
        env = {"HOME": self.c.work, "USER": user or "root", **env}
        settings = (f"{name}={value}" for name, value in env.items())
        with open(self.c.work + "/printed", "w") as output:
            return self.c.spawn("env", *settings, "bash", "-c", command, user=user, stdout=output,
                                stderr=subprocess.STDOUT)

    def finish(self, process, seconds=300):
        self.assertEqual(process.wait(seconds), 0, self.c.read("printed"))
        return self.c.read("printed")

    def running_job(self):
        return wait_for(lambda: self.c.squeue("%i", "-tR"), 120, "a running job")[0][0]

    def fail_node(self, node):
        self.c.run("scontrol", "update", f"node={node}", "state=down", "reason=test")

    def change(self, name, old, new):
        text = self.c.read(name)
        self.assertIn(old, text)
        Path(self.c.work, name).write_text(text.replace(old, new))


class Torchrun(Recipe):
    heading = program = "torchrun"

    def submit(self, **env):
        # Under Python 3.11, PyTorch 1.13 cannot parse its default for PET_*, so they name a rank that does not exist.
        env |= {"PET_REDIRECTS": "9:1", "PET_TEE": "9:1", "MASTER_PORT": free_port(), "GLOO_SOCKET_IFNAME": "lo"}
        self.finish(self.start(self.commands[0], env))
        job = self.running_job()
        self.c.wait_text("train.out", "saved step 50", 180)
        return job

    def test_a_node_failure_and_a_time_limit(self):
        c = self.c
        job = self.submit(**SHORT_RUNS)
        self.fail_node("n2")
        wait_for(lambda: c.state(job) == "COMPLETED", 500, "the last run")
        self.assertRegex(" ".join(outcomes(c, job)), "^(timeout )*node (timeout )+success$")
        output = c.read("train.out")
        saved = "0"
        for what, step in re.findall(r"^(starting at|saved) step (\d+)$", output, re.M):
            if what == "saved":
                saved = step
            self.assertEqual(step, saved, output)
        self.assertEqual(saved, "400")
        self.assertIn("RESTARTED AFTER node: Node n2 failed. Retry 1 of 3", output)

    def test_a_rank_that_hangs(self):
        c = self.c
        job = self.submit(FLURM_STALL_TIMEOUT="0:40")
        pids = re.findall(r"^(\d+) ", c.run("scontrol", "listpids", job, env={"SLURMD_NODENAME": "n2"}), re.M)
        rank, = (pid for pid in pids if b"\0RANK=1\0" in b"\0" + Path(f"/proc/{pid}/environ").read_bytes())
        os.kill(int(rank), signal.SIGSTOP)
        wait_for(lambda: c.state(job) == "COMPLETED", 500, "the second run")
        self.assertEqual(outcomes(c, job), ["stall", "success"])
        self.assertEqual(c.read("train.out").count("starting at step 0"), 1)


class Submitit(Recipe):
    heading = "submitit"

    @classmethod
    def setUpClass(cls):
        cls.path = {"PATH": tool("submitit-environment") + ":/usr/bin"}

    def log(self, job):
        return f"logs/{job}_0_log.out"

    def test_a_node_failure_and_a_time_limit(self):
        c = self.c
        client = self.start(self.commands[0], self.path | SHORT_RUNS)
        job = self.running_job()
        c.wait_text(self.log(job), "step 1\n", 60)
        self.fail_node(c.job(job)["NodeList"])
        self.assertEqual(self.finish(client), "40\n")
        c.wait_state(job, "COMPLETED")
        self.assertRegex(" ".join(outcomes(c, job)), "^node (timeout )+success$")
        self.assertEqual(c.read(self.log(job)).count("step 20\n"), 1)

    def test_a_function_that_always_hangs_ends(self):
        self.change("count.py", "time.sleep(1)", "time.sleep(1000)")
        client = self.start(self.commands[0], self.path | {"FLURM_STALL_TIMEOUT": "0:10"})
        job = self.running_job()
        self.assertNotEqual(client.wait(300), 0)
        self.assertEqual(self.c.wait_end(job)["JobState"], "FAILED")
        self.assertEqual(outcomes(self.c, job), ["stall"] * 3)

    def test_the_result_is_the_exception_of_a_retried_run(self):
        self.change("count.py", "time.sleep(1)", "__import__('os').environ['SLURM_RESTART_COUNT']")
        client = self.start(self.commands[0], self.path | {"FLURM_RETRY_ON": "error", "FLURM_RETRY_DELAY": "0:05"})
        self.assertNotEqual(client.wait(120), 0)
        self.assertIn("FailedJobError", self.c.read("printed"))
        self.c.wait_state("1", "COMPLETED", seconds=60)


class Snakemake(Recipe):
    heading, program = "Snakemake", "snakemake"
    settings = ("JobAcctGatherType=jobacct_gather/linux", "JobAcctGatherFrequency=1",
                "JobAcctGatherParams=OverMemoryKill")

    def setUp(self):
        super().setUp()
        for sample in "ab":
            Path(self.c.work, sample + ".txt").write_text(f"{sample}2\n{sample}1\n")

    def sort_with_hunger(self, command, memory):
        """The sort of `a` needs 500 MiB. Returns what its runs were told about their memory."""
        hunger = "python3 -c 'import time; held = bytes(range(256)) * (2000 << 10); time.sleep(4)'"
        self.change("Snakefile", 'shell: "', f'shell: "[ {{wildcards.sample}} = b ] || '
                                             f'(echo {memory} >>told; {hunger}); ')
        self.finish(self.start(command, {}))
        self.assertEqual(self.c.words("a.sorted") + self.c.words("b.sorted"), ["a1", "a2", "b1", "b2"])
        return self.c.words("told")

    def test_more_memory(self):
        told = self.sort_with_hunger(self.commands[0], "$SLURM_MEM_PER_NODE/{resources.mem_mb}")
        self.assertEqual(told, ["400/400", "800/400"])
        self.assertEqual(sorted(outcomes(self.c, job) for job in "12"), [["oom", "success"], ["success"]])

    def test_a_node_failure(self):
        c = self.c
        self.change("Snakefile", 'shell: "', 'shell: "echo run >>runs; env | grep -q RESTART_COUNT || sleep 300; ')
        client = self.start(self.commands[0], {})
        wait_for(lambda: len(c.words("runs")) == 2, 120, "both rules")
        for node in {node for node, in c.squeue("%N")}:
            self.fail_node(node)
        self.finish(client)
        self.assertEqual([outcomes(c, job) for job in "12"], [["node", "success"]] * 2)
        self.assertEqual(c.words("a.sorted"), ["a1", "a2"])

    def test_its_own_retries_raise_mem_mb(self):
        self.change("Snakefile", "mem_mb=400", re.search(r"`(mem_mb=lambda.*?)`", self.text)[1])
        command = self.commands[0].replace(",oom FLURM_RETRY_MEM=2x", "") + " --retries 2"
        self.assertEqual(self.sort_with_hunger(command, "{resources.mem_mb}"), ["400", "800"])


class Notebook(Recipe):
    heading, program = "A notebook server", "jupyter-server"
    flurm_extra = 'RetryDefault="--retry=1 --stall-timeout=0:02"\n'

    def test_a_private_server_outlasts_the_stall_timeout_of_the_site(self):
        c = self.c
        submit, show = self.commands
        self.finish(self.start(submit, {"JUPYTER_PORT": free_port()}, user="nobody"))
        job = self.running_job()
        c.wait_text("notebook.out", "http://127.0.0.1:", 120)
        address, token = c.run("sh", "-c", show, user="nobody").strip().split("?")
        self.assertIn("Permission denied", c.refused("sh", "-c", show, user="daemon"))
        without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with self.assertRaisesRegex(urllib.error.HTTPError, "403"):
            without_proxy.open(address + "api/kernels", b"{}")
        self.assertEqual(json.load(without_proxy.open(f"{address}api/kernels?{token}", b"{}"))["name"], "python3")

        self.assertEqual(c.wait_end(c.submit("--mem=10", script="sleep 300"), 60)["JobState"], "FAILED")
        self.assertEqual((c.state(job), outcomes(c, job)), ("RUNNING", []))
        pids = re.findall(r"^(\d+) ", c.run("scontrol", "listpids", job, env={"SLURMD_NODENAME": "n1"}), re.M)
        kernel, = (pid for pid in pids if b"ipykernel" in Path(f"/proc/{pid}/cmdline").read_bytes())
        c.run(*re.search(r"`(scancel .*?)`", self.text)[1].split(), user="nobody")
        wait_for(lambda: not os.path.exists(f"/proc/{kernel}"), 30, "the end of the kernel")


if __name__ == "__main__":
    main()
