"""#FLURM --retry, and the record of attempts. test_retry_limits.py has retries under cgroups, and for time."""

import pathlib
import unittest

from harness.attempts import IS_FIRST, explained, last_text, outcomes
from harness.cgroups import allocate
from harness.cluster import wait_for
from harness.configured import Configured, WithAccounting
from harness.observed import Observed
from harness.slurm_site import main

FAILS_ONCE = f"echo run $SLURMD_NODENAME; ! {IS_FIRST} || exit 3"
NEEDS_MEMORY = f"[ $SLURM_MEM_PER_NODE -ge 100 ] || {{ {allocate(80).replace('count=1', 'count=10000')}; }}"
LIMITS_MEMORY = ("JobAcctGatherType=jobacct_gather/linux", "JobAcctGatherFrequency=1",
                 "JobAcctGatherParams=OverMemoryKill")
MEMORY_CAP = """
function slurm_job_submit() return slurm.SUCCESS end
function slurm_job_modify(desc, job)
  if job.name == "capped" then
    slurm.log_user("at most 60 MiB, not %d", desc.min_mem_per_node)
    return slurm.ERROR
  end
  return slurm.SUCCESS
end
"""


def wait_accounted(c, job, *states):
    wait_for(lambda: tuple(c.run("sacct", "-DXnP", "-j", job, "-oState").split()) == states, 30, f"{states} in sacct")


class Retries(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(WithAccounting(
            *LIMITS_MEMORY, "JobSubmitPlugins=lua", "MailProg={etc}/mail", "MaxMemPerNode=4000", nodes=3,
            files={"job_submit.lua": MEMORY_CAP},
            scripts={"mail": 'echo "$SLURM_JOB_ID:$SLURM_JOB_MAIL_TYPE" >>mails'}))

    def test_a_retry_avoids_the_node_and_nothing_sees_an_end(self):
        c = self.c
        job = c.submit("-H", "--mail-type=ALL", "-o%j.out", script="#FLURM --retry=2\n" + FAILS_ONCE)
        after_failure, after_success = (c.submit(f"-d{kind}:{job}") for kind in ("afternotok", "afterok"))
        c.run("scontrol", "release", job)
        self.assertEqual(c.wait_end(job)["JobState"], "COMPLETED")
        c.wait_state(after_success, "COMPLETED")
        c.wait_reason(after_failure, "DependencyNeverSatisfied")
        _, first, *_, second = c.words(job + ".out")
        self.assertNotEqual(first, second)
        self.assertEqual([(each["nodes"], each["text"]) for each in explained(c, job)["attempts"]],
                         [(first, f"Exited with code 3. Retry 1 of 2, avoiding {first}."), (second, "Succeeded.")])
        self.assertIn("Retries used: 1 of 2.", c.run(c.bin + "/flurm", "explain", job))
        wait_accounted(c, job, "REQUEUED", "COMPLETED")
        wait_for(lambda: f"{job}:Ended" in c.words("mails"), 30, "the last mail")
        self.assertNotIn(f"{job}:Failed", c.words("mails"))

    def test_the_last_failure_is_that_of_the_job(self):
        """Its only node is not avoided."""
        c = self.c
        done = c.try_run("sbatch", "--parsable", "--wait", "-wn1", "--no-requeue", "--wrap", "echo x >>runs; exit 7",
                         env={"FLURM_RETRY": "4"})
        job = done.stdout.strip()
        self.assertEqual((done.returncode, c.words("runs")), (7, ["x"] * 5))
        c.wait_state(job, "FAILED")
        wait_accounted(c, job, "REQUEUED", "REQUEUED", "REQUEUED", "REQUEUED", "FAILED")
        self.assertEqual(last_text(c, job), "Exited with code 7. Not retried: --retry=4 is used up.")
        self.assertEqual([each["text"].partition(" of 4")[2] for each in explained(c, job)["attempts"][:4]],
                         [".", ".", ", after 2 s.", ", after 4 s."])

    def test_a_user_can_end_the_retries(self):
        c = self.c
        for commands in ("scancel -f -sTERM {}", "scancel -b -sKILL {}",
                         "scontrol update job={} requeue=0; scancel -f -sUSR1 {}"):
            job = c.submit("-o%j.out", script="#FLURM --retry=1\necho up; exec sleep 300")
            c.wait_text(job + ".out", "up")
            c.run("sh", "-ec", commands.replace("{}", job))
            self.assertEqual(c.wait_end(job)["Restarts"], "0", commands)

    def test_other_causes_are_not_retried(self):
        job = self.c.submit(script="#FLURM --retry=2 --retry-on=node,oom\n" + FAILS_ONCE)
        self.assertEqual(self.c.wait_end(job)["JobState"], "FAILED")
        self.assertEqual(outcomes(self.c, job), ["error"])

    def test_each_task_of_an_array_has_its_own_retries(self):
        c = self.c
        job = c.submit("-a1-4", script=f"#FLURM --retry=1\n[ $SLURM_ARRAY_TASK_ID = 2 ] || ! {IS_FIRST}")
        c.wait_state(c.submit(f"-dafterok:{job}"), "COMPLETED", seconds=60)
        self.assertEqual([len(outcomes(c, f"{job}_{task}")) for task in (1, 2, 3, 4)], [2, 1, 2, 2])

    def test_a_failed_node(self):
        c = self.c
        job = c.submit("--no-requeue", script=f"#FLURM --retry=1 --retry-on=node\n! {IS_FIRST} || {c.gate('node')}")
        node = c.wait_state(job, "RUNNING")["NodeList"]
        c.run("scontrol", "update", f"node={node}", "state=down", "reason=test")
        self.addCleanup(c.run, "scontrol", "update", f"node={node}", "state=resume")
        self.assertEqual(c.wait_end(job)["JobState"], "COMPLETED")
        self.assertEqual(explained(c, job)["attempts"][0]["failed_node"], node)
        self.assertIn(f"Node {node} failed. Retry 1 of 1", c.run(c.bin + "/flurm", "explain", "--node", node))

    def test_more_memory(self):
        c = self.c
        for launcher in "", "srun":
            job = c.submit("--mem=50", script=f"#FLURM --retry=1 --retry-on=oom --retry-mem=2x\n"
                                              f"{launcher} sh -c '{NEEDS_MEMORY}'")
            record = c.wait_end(job, 60)
            self.assertEqual((record["JobState"], record["MinMemoryNode"]), ("COMPLETED", "100M"))
            self.assertEqual(outcomes(c, job), ["oom", "success"])

    def test_a_larger_request_is_checked_again(self):
        c = self.c
        for name, factor, why in ("capped", "2x", "60 MiB, not 100"), ("huge", "100x", "5000M was rejected"):
            job = c.submit("-J", name, "--mem=50", script=f"#FLURM --retry=1 --retry-mem={factor}\n{NEEDS_MEMORY}")
            record = c.wait_end(job, 60)
            self.assertEqual((record["JobState"], record["Restarts"]), ("OUT_OF_MEMORY", "0"))
            self.assertIn(why, last_text(c, job))
            wait_accounted(c, job, "OUT_OF_MEMORY")

    def test_mistakes_are_rejected(self):
        c = self.c
        self.assertIn("#FLURM in line 2 of the script: '--retires': unknown option",
                      c.refused("sbatch", stdin="#!/bin/sh\n#FLURM --retires=3\ntrue\n"))
        self.assertIn("FLURM_RETRY_MEM: '2G' is not allowed",
                      c.refused("sbatch", "--wrap=true", env={"FLURM_RETRY_MEM": "2G"}))
        self.assertIn("not supported for heterogeneous jobs",
                      c.refused("sbatch", "-n1", ":", "-n1", stdin="#!/bin/sh\n#FLURM --retry=1\ntrue\n"))


class Site(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        partitions = (f"PartitionName={name} Nodes=ALL" for name in ("retried", "reported", "limited"))
        cls.c = cls.enterClassContext(Configured(*partitions, flurm_extra=(
            'RetryDefault="partition=retried --retry=1"\nRetryDefault="partition=reported mode=report --retry=1"\n'
            'RetryMax="partition=limited --retry=1"\n')))

    def test_defaults_of_the_site(self):
        c = self.c
        self.assertEqual(c.wait_end(c.submit("-pretried", script=FAILS_ONCE))["JobState"], "COMPLETED")
        for options in ("-pretried", "--no-requeue"), ("-plimited",), ("-preported",):
            job = c.submit(*options, script=FAILS_ONCE)
            self.assertEqual(c.wait_end(job)["JobState"], "FAILED")
        self.assertIn("mode report", last_text(c, job))

    def test_an_unknown_partition_gets_a_warning(self):
        c = self.c
        self.assertNotIn("Retry", c.try_run(c.bin + "/flurm", "config", "check").stdout)
        done = c.try_run(c.bin + "/flurm", "config", "check", env={"FLURM_RETRY_MAX": "partition=typo --retry=1"})
        self.assertIn("RetryMax: slurm.conf has no partition typo", done.stdout + done.stderr)

    def test_maxima_of_the_site(self):
        c = self.c
        self.assertIn("the maximum in partition limited is --retry=1",
                      c.refused("sbatch", "-plimited", "--wrap=true", env={"FLURM_RETRY": "2"}))
        job = c.submit("-H", script="#FLURM --retry=5\nfalse")
        c.run("scontrol", "update", f"job={job}", "partition=limited")
        c.run("scontrol", "release", job)
        self.assertEqual(c.wait_end(job)["Restarts"], "1")


class Avoidance(unittest.TestCase):
    def test_the_avoided_node_can_be_deleted(self):
        with Configured(nodes=2) as c:
            job = c.submit(script=f"#FLURM --retry=1\n! {IS_FIRST} || {{ {c.gate('fail')}; exit 1; }}")
            node = c.wait_state(job, "RUNNING")["NodeList"]
            c.run("scontrol", "hold", job)
            c.open_gate("fail")
            c.wait_state(job, "PENDING")
            wait_for(lambda: explained(c, job)["retry"]["avoided_nodes"] == node, 30, "the retry")
            c.run("sed", "-i", f"/^NodeName={node} /d", c.conf)
            c.reconfigure()
            c.run("scontrol", "release", job)
            c.wait_state(job, "COMPLETED")


class Record(unittest.TestCase):
    def test_it_outlives_the_job_and_obeys_private_data(self):
        with Observed(1, "MinJobAge=2\nPrivateData=jobs\n") as c:
            job = c.submit("-a3", user="nobody", script="#FLURM --retry=1\n" + FAILS_ONCE)
            wait_for(lambda: not c.job(job), 60, "the purge")
            owner, other = c.token("nobody"), c.token("daemon")
            for label in job, job + "_3":
                self.assertEqual([each["outcome"] for each in explained(c, label, user="nobody")["attempts"]],
                                 ["error", "success"])
                c.ask(f"/api/jobs/{label}/attempts", other, status=404)
            self.assertEqual(len(c.ask("/api/nodes/n1/attempts", owner)["attempts"]), 2)
            hidden = c.ask("/api/nodes/n1/attempts", other)
            self.assertEqual((hidden["attempts"], hidden["outcomes"]), ([], {"success": 1, "error": 1}))

    def test_slurm_takes_the_lines_for_comments(self):
        with Configured(controller="slurmctld", node="slurmd") as c:
            job = c.submit(script="#FLURM --retry=3 --stall-timeout=10:00\n#SBATCH -Jlater\necho ran >out")
            self.assertEqual(c.wait_state(job, "COMPLETED", seconds=60)["JobName"], "later")
            self.assertEqual(pathlib.Path(c.work, "out").read_text(), "ran\n")


if __name__ == "__main__":
    main()
