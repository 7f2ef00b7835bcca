"""Routing policies, and disabling and adding siblings. FLURM_MEMBERS and FLURM_DBD are as in test_federation.py."""

import json
import os
import pathlib
import unittest

from harness.cluster import wait_for
from harness.federation import RECORD_RUN, federation
from harness.frames import setting
from harness.slurm_site import main

MEMBERS = os.environ.get("FLURM_MEMBERS", "flurm,flurm,flurm").split(",")


class Routing(unittest.TestCase):
    def setUp(self):
        self.a, self.b, self.c = self.all = self.enterContext(federation(MEMBERS, os.environ.get("FLURM_DBD", "flurm")))

    def flurm(self, *words):
        return self.a.run("flurm", "federation", *words)

    def submit(self, *options, script=""):
        return self.a.submit("-o/dev/null", "--mem=1", *options, script=f"{RECORD_RUN}\n{script}")

    def queued_at(self, *jobs):
        return [self.a.record(job).get("FedActiveSiblings") for job in jobs]

    def ran_at(self, *jobs):
        wait_for(lambda: all(map(self.a.runs, jobs)), 75, "the starts")
        return [cluster for job in jobs for cluster in self.a.runs(job)]

    def set_partitions(self, state):
        for member in self.all:
            member.set_partition(state)

    def test_round_robin(self):
        self.flurm("routing", "round-robin")
        self.assertEqual(self.ran_at(*(self.submit() for _ in range(6))), list("abcabc"))
        self.set_partitions("down")
        jobs = [self.submit() for _ in range(3)]
        self.assertIn("c: not chosen by the routing policy", self.a.run("flurm", "explain", jobs[1]))
        self.b.stop("slurmctld")
        wait_for(lambda: self.queued_at(*jobs) == list("aac"), 60, "another route")
        self.assertIn("sibling cluster b is unreachable", self.a.try_run("flurm", "health").stdout)

        self.a.run("sacctmgr", "-i", "modify", "federation", "fed", "set", "clusters-=a")
        self.a.set_partition("up")
        self.assertEqual(self.ran_at(*jobs), list("aaa"))
        self.assertIn("not in a federation", self.a.refused("flurm", "federation", "disable"))

    def test_least_loaded(self):
        gate = self.a.gate("end")
        self.addCleanup(self.a.open_gate, "end")
        self.ran_at(self.submit("-Ma", "-c4", script=gate), self.submit("-Mb", "-c2", script=gate))
        self.set_partitions("down")
        self.flurm("routing", "least-loaded")
        jobs = [self.submit() for _ in range(4)]
        self.assertEqual(self.queued_at(*jobs), list("ccbc"))

        self.a.open_gate("end")
        self.b.run("scontrol", "update", "node=b1", "state=drain", "reason=test")

        def loads():
            return [(each["demand"], each["cpus"]) for each in json.loads(self.flurm("status", "--json"))["loads"]]
        wait_for(lambda: loads() == [(0, 4), (1, 0), (3, 4)], 60, "the next sample")
        self.assertEqual(self.queued_at(self.submit(), self.submit()), list("aa"))
        self.flurm("routing", "all")
        self.assertEqual(self.queued_at(*jobs), ["a,b,c"] * 4)

    def test_disable_and_enable(self):
        self.set_partitions("down")
        ours, theirs = self.submit(), self.b.submit("-o/dev/null", script=RECORD_RUN)
        self.c.wait_record(ours, JobState="PENDING")
        self.assertIn("with b,c is disabled", self.flurm("disable"))
        self.c.wait_record(ours, JobState=None)
        self.a.wait_record(theirs, JobState="PENDING")
        self.a.set_partition("up")
        self.assertEqual(self.ran_at(ours), ["a"])
        self.flurm("enable", "c")
        self.assertIn("no jobs are exchanged with b until", self.flurm("status"))
        self.assertIn("b (origin): disabled", self.a.run("flurm", "explain", theirs))
        self.a.wait_record(theirs, JobState="PENDING", Reason="FedJobLock")
        self.flurm("add", "b", "--host=127.0.0.1", f"--port={self.b.port}")
        self.assertEqual(self.ran_at(theirs), ["a"])

    def test_the_manuals_http_request(self):
        page = pathlib.Path(__file__).resolve().parents[3] / "docs/reference/federation.md"
        (example,) = (block for block in page.read_text().split("```") if "curl" in block)
        example = example.replace("CONTROLLER:HTTPPORT", f"127.0.0.1:{self.a.http_port}")
        response = self.a.run("sh", "-ec", example.replace("| munge", "| munge -S " + setting(self.a, "socket")))
        self.assertIn("round-robin", self.flurm("status"), response)

    def test_explain_names_the_origin_of_a_job_without_a_copy(self):
        self.assertIn("ask its origin, b", self.a.refused("flurm", "explain", self.b.submit("-H", "--wrap=true")))

    def test_add(self):
        self.a.run("sacctmgr", "-i", "add", "federation", "other", "clusters=c")
        wait_for(lambda: "c:127" not in self.a.run("scontrol", "show", "federation"), 60, "the removal")
        for words, error in (("add c", "already in federation other"), ("add none", "did not add"),
                             ("add x'y", "name of a cluster"), ("add b --host=b", "1 to 65535"),
                             ("enable a", "no such sibling"), ("routing random", "must be one of")):
            self.assertIn(error, self.a.refused("flurm", "federation", *words.split()))
        self.assertIn("permission denied", self.a.refused("flurm", "federation", "add", "c", user="nobody"))
        self.a.run("sacctmgr", "-i", "delete", "federation", "other")
        self.flurm("add", "c")
        self.a.set_partition("down")
        self.b.set_partition("down")
        self.assertEqual(self.ran_at(self.submit()), ["c"])

        self.a.run("sacctmgr", "-i", "add", "cluster", "d")
        address = f"127.0.0.1:{self.b.http_port}"  # nothing there speaks Slurm's protocol
        self.flurm("add", "d", "--host=127.0.0.1", f"--port={self.b.http_port}")
        self.assertRegex(self.flurm("status"), rf"\nd .* {address} +no ")


if __name__ == "__main__":
    main()
