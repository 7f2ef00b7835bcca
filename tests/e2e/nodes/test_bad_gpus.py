"""One bad GPU among sound ones: its evidence, avoidance and quarantine, `flurm gpu`, and `flurm nodes --check`."""

import json
import os
import pathlib
import unittest

from harness.attempts import events, explained, health, metrics, report
from harness.cluster import wait_for
from harness.configured import Configured
from harness.slurm_site import main

USERS = ("daemon", "bin", "nobody")
FAILS_ON_ONE_GPU = "[ $SLURMD_NODENAME.$SLURM_JOB_GPUS != n1.2 ] || exit 1\nsleep 1"
CHECK = "echo $SLURMD_NODENAME,$FLURM_CHECK_REASON,$SLURM_JOB_GPUS >>checks\n[ ! -e broken ]"


def site(flurm_extra="", **options):
    return Configured("DefMemPerCPU=10", **{"nodes": 2, "gpus": 4, **options}, release="26.05",
                      scripts={"check": CHECK}, flurm_extra=flurm_extra)


def statuses(c, *words, **options):
    """Of the GPUs that are not ok."""
    gpus = json.loads(c.run("flurm", "gpu", "list", "--json", *words, **options))["gpus"]
    return {f"{each['node']}:{each['gpu']}": each["status"] for each in gpus if each["status"] != "ok"}


def run_array(c, user, tasks):
    """Returns the attempts that have failed."""
    array = c.submit(f"--array=1-{tasks}", "--gpus=1", "-o/dev/null", script=FAILS_ON_ONE_GPU, user=user)
    wait_for(lambda: not c.squeue("%i"), 120, "the end of the array")
    attempts = [each for node in c.names for each in explained(c, "--node", node)["attempts"]]
    return [each for each in attempts if each["label"].startswith(f"{array}_") and each["outcome"] == "error"]


def refusal(c, *words, **options):
    result = c.try_run("flurm", *words, **options)
    return result.stderr if result.returncode != 0 else "accepted"


class BadGpu(unittest.TestCase):
    def test_with_default_settings_it_is_avoided_and_reported(self):
        with site(nodes=1) as c:
            failed = run_array(c, USERS[0], 12)
            self.assertEqual([each["gpus"] for each in failed], ["n1:2"] * 4)
            self.assertEqual(statuses(c), {"n1:2": "avoided"})
            c.wait_log("slurmctld", "node.gpu_avoided node=n1 gpu=2 uid=1 failures=4")
            self.assertRegex(c.run("flurm", "explain", failed[0]["label"], user=USERS[0]),
                             r"n1 \(GPU 2\)  Exited with code 1")
            for user in USERS[1:]:
                self.assertEqual(len(run_array(c, user, 12)), 4)
            wait_for(lambda: events(c, "n1") == ["suspect"], 30, "the report")
            self.assertRegex(c.run("flurm", "report", "nodes"), r"\nn1:2 +suspect +Suspect: 12 runs of 3 users failed")
            self.assertEqual([each["gpu"] for each in report(c, "nodes")["nodes"]], [2])
            self.assertIn("  GPU 2: Suspect: 12 runs", c.run("flurm", "explain", "--node=n1"))
            self.assertLessEqual({"gpus_suspect 1", "nodes_suspect 0", "gpus_quarantined 0"}, metrics(c))
            self.assertEqual(c.run("flurm", "gpu", "resume", "n1:2"), "GPU 2 of n1 is in service.\n")
            self.assertEqual((statuses(c), health(c, "n1")["status"]), ({}, "ok"))

    def test_in_mode_act_it_is_quarantined_until_it_passes_a_check(self):
        with site('BadNodes="mode=act"\nNodeCheck="mode=act program={dir}/etc/check"\n', nodes=1) as c:
            wait_for(lambda: events(c, "n1") == ["check_passed"], 30, "the first check")
            broken = pathlib.Path(c.work, "broken")
            broken.touch()
            for user in USERS:
                failed = run_array(c, user, 12)
            wait_for(lambda: events(c, "n1")[1:] == ["quarantine", "check_failed"], 30, "the GPU's check")
            self.assertEqual((statuses(c), c.node("n1")["State"]), ({"n1:2": "quarantined"}, "IDLE"))
            self.assertRegex(explained(c, failed[0]["label"])["failure"]["text"], "GPU 2 of n1 was quarantined at ")
            self.assertLessEqual({"gpus_quarantined 1", "nodes_quarantined 0"}, metrics(c))
            self.assertEqual(run_array(c, "games", 6), [])

            os.unlink(broken)
            busy = c.running()["JobId"]
            self.assertIn("Node n1 is drained, and its check starts when its job has ended.",
                          c.run("flurm", "nodes", "--check", "n1"))
            wait_for(lambda: "DRAIN" in c.node("n1")["State"], 30, "the drain")
            c.run("scancel", busy)
            wait_for(lambda: not statuses(c), 30, "the end of the quarantine")
            self.assertEqual(c.words("checks"), [f"n1,{why},0,1,2,3" for why in ("period", "quarantine", "request")])
            records = json.loads(c.run("flurm", "audit", "--node=n1", "--json"))["records"]
            self.assertEqual([each["action"] for each in records],
                             ["gpu.end_quarantine", "node.check", "gpu.quarantine"])


class Draining(unittest.TestCase):
    def test_a_drained_gpu_goes_to_no_new_job(self):
        with site() as c:
            holder = c.running("--gpus=1", "-wn1")["JobId"]
            self.assertEqual(c.run("flurm", "gpu", "drain", "n1:0-1", "--reason=ECC errors"),
                             "GPUs 0-1 of n1 are drained. 1 job is still using them.\n")
            self.assertRegex(c.run("flurm", "gpu", "list", "n1", user="bin"),
                             rf"\nn1 +0  - +drained +{holder} +Drained since .*: ECC errors\n")
            self.assertIn("GresDrain=gpu:2(IDX:0-1)", c.run("scontrol", "show", "-d", "node", "n1"))
            self.assertLessEqual({"gpus_drained 2", 'gpus{state="unavailable"} 1'}, metrics(c))
            self.assertRegex(c.run("flurm", "audit", "--node=n1"),
                             r'gpu.drain .*root.*\n +node n1\n +gpu0: "in service" -> "drained: ECC errors"')
            c.open_gate("end")
            self.assertEqual(c.wait_end(holder)["JobState"], "COMPLETED")

            for options in (["--gpus=2"], ["--exclusive"]):
                job = c.submit("-wn1", *options, script="true")
                attempt, = wait_for(lambda: explained(c, job).get("attempts"), 30, "the job's end")
                self.assertEqual(attempt["gpus"], "n1:2-3")
            reserve = ("scontrol", "create", "reservation=r", "start=now", "duration=5", "users=bin", "nodes=n1")
            self.assertNotEqual(c.try_run(*reserve, "tres=gres/gpu=3").returncode, 0)
            c.run(*reserve, "tres=gres/gpu=2")
            c.run("scontrol", "delete", "reservation=r")

            whole = c.submit("-wn1", "--gpus-per-node=4", script="true")
            wait_for(lambda: c.squeue("%r") == [["ReqNodeNotAvail, UnavailableNodes:n1"]], 30, "its reason")
            self.assertIn("GPU 0 of n1: ECC errors", c.run("flurm", "explain", whole))
            c.run("flurm", "gpu", "resume", "n1:0,1")
            self.assertEqual(c.wait_end(whole)["JobState"], "COMPLETED")

            for words, user, text in (
                    (["gpu", "drain", "n1:0", "--reason=x"], "bin", "only administrators"),
                    (["gpu", "resume", "n1:0"], "bin", "only administrators"),
                    (["nodes", "--check", "n1"], "bin", "only administrators"),
                    (["nodes", "--check", "n1"], "root", "no node check is configured"),
                    (["gpu", "drain", "n1:0"], "root", "--reason is required"),
                    (["gpu", "drain", "n1:0", "--reason", " "], "root", "a reason of 1 to 1024 bytes"),
                    (["gpu", "drain", "n1:3-4", "--reason=x"], "root", "node n1 has no GPU 4"),
                    (["gpu", "drain", "n1:all", "--reason=x"], "root", "invalid GPU numbers"),
                    (["gpu", "drain", "n1", "--reason=x"], "root", "use NODE:NUMBERS"),
                    (["gpu", "list", "n9"], "root", "node n9 not found")):
                with self.subTest(words=words, user=user):
                    self.assertIn(text, refusal(c, *words, user=user))
            self.assertEqual(statuses(c), {})

    def test_a_requested_check_leaves_a_drained_node_and_gpu_alone(self):
        with site('NodeCheck="program={dir}/etc/check"\n', nodes=1) as c:
            wait_for(lambda: events(c, "n1") == ["check_passed"], 30, "the first check")
            c.run("flurm", "gpu", "drain", "n1:3", "--reason=fan")
            c.run("scontrol", "update", "node=n1", "state=drain", "reason=repair")
            self.assertIn("The check of n1 starts now.", c.run("flurm", "nodes", "--check", "n1"))
            wait_for(lambda: events(c, "n1")[1:] == ["drain", "check_passed"], 30, "the requested check")
            self.assertEqual(c.words("checks")[1:], ["n1,request,0,1,2"])
            self.assertEqual((c.run("sinfo", "-Rho%E"), statuses(c)), ("repair\n", {"n1:3": "drained"}))


if __name__ == "__main__":
    main()
