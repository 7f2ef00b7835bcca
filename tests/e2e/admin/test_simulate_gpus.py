"""What `flurm simulate` tells a GPU site, the policies that it can suggest, and inputs as they are found."""

import json
import random

from harness.runner import main
from harness.simulation import BEGIN, CLUSTER, NODE, Case, job

SHARDS = """GresTypes=gpu,shard
NodeName=s[1-2] CPUs=16 RealMemory=4096 Gres=gpu:2,shard:20
PartitionName=s Nodes=s[1-2]
"""


def gpus(count, nodes=1):
    return f"cpu={nodes},mem=1G,node={nodes},gres/gpu={count}"


def one_limit(seed, decoys=False):
    """Twenty days of short and long jobs of five users, who all keep a limit of two days."""
    dice, jobs = random.Random(seed), []
    for at in sorted(dice.randrange(20 * 86400) for _ in range(900)):
        user, count = f"u{dice.randrange(5)}", dice.choice([1] * 12 + [2, 4])
        if decoys and user == "u0":
            jobs += [job(at - 1, 1, 2880, "cpu=1,mem=1M,node=1", User=user)] * 2
        run_s = min(int(dice.lognormvariate(7.7, 1.1)), 86400)
        jobs.append(job(at, run_s, 2880, gpus(count, (count + 1) // 2), User=user))
    return jobs


class Report(Case):
    def test_gpus(self):
        self.starts([job(run=600, tres=gpus(1)), job(run=600, tres=gpus(4, 2)), job(1200, tres=NODE)],
                    "--report=r.html")
        baseline = self.result["baseline"]
        self.assertAlmostEqual(baseline["gpu_utilization"], (1 + 4) / 8)
        self.assertAlmostEqual(baseline["gpus_idle_while_wanted"], 3 / 8)
        self.assertEqual([(each["name"], each["baseline"]["mean_wait_s"], each["baseline"]["gpu_utilization"])
                          for each in self.result["by_gpus"]],
                         [("0 GPUs", 0, 0), ("1 GPU", 0, 1 / 8), ("3-4 GPUs", 600, 4 / 8)])
        for text in ("GPU utilization (%)", "by GPU count", "share of GPUs"):
            self.assertIn(text, (self.dir / "r.html").read_text())

    def test_changed_settings_and_noise(self):
        self.file("flurm.conf", "Cookie=secret\nBackfillGuardTime=1-0\n")
        self.starts(one_limit(1), "--set", "BackfillGuardTime=3-0", "MinJobAge=9")
        self.assertCountEqual([(each["key"], each["before"], each["after"]) for each in self.result["changes"]],
                              [("BackfillGuardTime", "1-0", "3-0"), ("MinJobAge", "", "9")])
        self.assertEqual(len({each["mean_wait_s"] for each in self.result["baseline"]["trials"]}), 5)
        self.assertIn("so the change may be chance", self.flurm("--jobs=jobs", "--set=MinJobAge=9"))
        self.assertIn("Not measured", self.flurm("--jobs=jobs", "--set=MinJobAge=9", "--trials=1"))

    def test_suggestion(self):
        self.starts(one_limit(1), "--suggest")
        self.assertEqual((self.result["suggested_order"], len(self.result["orders"])), ("predicted", 3))
        self.starts([job()], "--suggest")
        self.assertEqual(self.result["suggested_order"], "priority")


class Policies(Case):
    def test_training_the_predictor_gains_little(self):
        self.file("flurm.conf", "BackfillOrder=predicted\n")

        def waits(decoys):
            total = 0
            for seed in range(4):
                jobs = one_limit(seed, decoys)
                total += sum(start + BEGIN - each["Submit"] for each, start in zip(jobs, self.starts(jobs))
                             if each["User"] == "u0" and "gpu" in each["AllocTRES"])
            return total

        self.assertGreater(waits(decoys=True), 0.8 * waits(decoys=False))

    def test_shards_are_packed(self):
        shards = [job(tres=f"cpu=1,mem=1M,node=1,gres/shard={count}", Partition="s") for count in (5, 7, 3, 5)]
        jobs = shards + [job(tres=gpus(2), Partition="s")]
        self.assertEqual(self.starts(jobs, "--set=ShardPlacement=pack", conf=SHARDS), [0, 0, 0, 0, 100] + [0] * 5)

    def test_shards_count_as_fractions_of_gpus(self):
        used = []
        for tres in ("gres/shard=5", "gres/gpu=1"):
            self.starts([job(tres="cpu=1,mem=1M,node=1," + tres, Partition="s")], conf=SHARDS)
            used.append(self.result["baseline"]["gpu_utilization"])
        self.assertGreater(used[0], 0)
        self.assertAlmostEqual(2 * used[0], used[1])

    def test_a_policy_does_not_change_what_fits(self):
        self.assertEqual(self.starts([job(tres=NODE), job(tres=gpus(2)), job()], "--set=ShardPlacement=pack"),
                         [0, 0, 100] * 2)


class Inputs(Case):
    def test_a_limit_that_was_extended(self):
        conf = "PartitionName=short Nodes=ALL MaxTime=10\n"
        jobs = [job(run=900, Partition="short", Start=BEGIN), job(Start=BEGIN + 900)]
        self.assertEqual(self.starts(jobs, conf=conf), [0, 900])
        self.assertEqual([row["outcome"] for row in self.rows], ["completed"] * 2)
        self.assertIn("limit above MaxTime", str(self.result["assumptions"]))

    def test_only_timeouts_that_the_scenario_causes_are_listed(self):
        self.starts([job(run=3621, State="TIMEOUT"), job(run=3621, limit="Partition_Limit", State="TIMEOUT")],
                    conf="PartitionName=short Nodes=ALL MaxTime=60 Default=YES\n")
        self.assertEqual(self.result["baseline"]["cut_short"], [])
        self.starts([job(run=3621, limit="Partition_Limit", State="TIMEOUT", Partition="short")],
                    conf="PartitionName=short Nodes=ALL MaxTime=10\n")
        self.assertEqual(self.result["baseline"]["cut_short"][0]["reason"], "TIMEOUT")

    def test_a_busy_period_is_kept(self):
        self.starts([job(run=7200, limit=200), job(3600, run=86400, limit=2000, tres="cpu=1,mem=1G,node=1")])
        self.assertEqual((self.result["end"] - self.result["begin"], self.result["baseline"]["utilization"]), (3600, 1))

    def read(self, text, status=0):
        self.file("slurm.conf", CLUSTER)
        return self.flurm("--jobs=" + self.file("input", text), "--json", status=status)

    def test_further_fields_of_swf(self):
        self.assertEqual(json.loads(self.read("1 0 0 60 4 -1 -1 4 99 -1 1 1 1 -1 1 1 -1 -1 {1,1} q\n"))["jobs"], 1)

    def test_errors_name_their_cause(self):
        for text, message in (("JobID,User,Submit,Elapsed,Timelimit,NCPUS\n1.0,ada,1,1:00,1,1\n", "point in its JobID"),
                              ('{"jobs": [{"job_id": 1, "user": "ada"}]}', "job 1: Submit is not set"),
                              ('{"jobs": [{"job_id": 1', "cut off"), ('{"nodes": []}', "no list of jobs"),
                              ('{"jobs": ' + "[" * 100_000 + "]" * 100_000 + "}", "no jobs to simulate")):
            self.assertIn(message, self.read(text, status=1))


if __name__ == "__main__":
    main()
