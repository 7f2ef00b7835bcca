#!/usr/bin/env python3
"""Generated cases, compared with Slurm; see docs/development/differential-test.md.

FLURM_SLURM   the release of the clients, and of Slurm's daemons
FLURM_LIVE    1: run Slurm's daemons instead of reading their recorded answers
FLURM_RECORD  1: rewrite the release's recordings, and the table in the manual
"""

import dataclasses
import os
import pathlib
import re
import unittest

from harness import ROOT
from harness.differential import compare, intended
from harness.differential.answers import Answers
from harness.differential.fields import fields
from harness.differential.generator import generate
from harness.differential.scenario import Changes, Config, Job
from harness.slurm_site import RELEASE, main

RECORDINGS = pathlib.Path(__file__).with_name("generated")
RECORD = os.environ.get("FLURM_RECORD") == "1"
# Seeds on which FLURM agrees. They guard against regressions; hunt.py finds the remaining differences.
RECORDED_SEEDS = {"22.05": (24,), "24.11": (14, 15), "26.05": (3, 4, 8, 9)}
LIVE_SEEDS = {"22.05": (18, 24), "24.11": (13, 35, 36, 38), "26.05": (2, 10, 33, 34)}
SOCKETS = Config(gres="sockets")
DEFAULTS = Config((1, 6, 2), "gpus", partition=("DefMemPerCPU=300", "DefCpuPerGPU=2", "DefMemPerGPU=700"))
LIMITS = Config((2, 2, 2), "gpus", ("EnforcePartLimits=ALL",), ("MaxCPUsPerNode=6",), True,
                ("MaxTRESPerUser=cpu=12", "MaxWall=45"))
BUSY_N2 = ("--mem=1000", "--nodelist=n2", "--ntasks=1", "--nodes=1")


def salloc(options):
    return Job("salloc", tuple(options.split()))


def sbatch(options, step=None, **rest):
    return Job("sbatch", tuple(options.split()), () if step is None else (tuple(step.split()),), **rest)


# Jobs that once differed: (seed, index) or (configuration, job).
FIXED = {
    "22.05": {
        "tasks of a node range with --ntasks-per-node": (1059, 3),
        "MinCPUsNode with MaxMemPerCPU": (1062, 21),
        "DefMemPerCPU=0 beside a job with memory": (1065, 1),
        "a step's tasks with --ntasks-per-gpu": (1072, 2),
        "NumNodes lowered by an operator": (1099, 5),
        "the record of a step without CPUs": (1106, 10),
        "CPUs per GPU on the last node": (1205, 21),
        "DefMemPerCPU=0 with --mem-per-gpu beyond a partition's limit": (1240, 23),
        "the priority of a node range with --ntasks-per-node": (1248, 15),
        "srun --ntasks-per-gpu on two nodes": (1249, 20),
        "--oversubscribe in an exclusive partition": (1256, 19),
        "MaxMemPerCPU with fewer tasks than --ntasks-per-node": (2011, 20),
        "the recorded priority of a released job": (2016, 6),
        "--ntasks-per-gpu with a node range": (2018, 13),
        "the GPUs of wide tasks": (SOCKETS, salloc("--ntasks-per-node=2 --nodes=2 -c4 --gpus-per-task=1")),
        "more nodes than --gpus": (SOCKETS, salloc("--ntasks=2 --cpus-per-task=3 --gpus=1")),
        "--spread-job with --gpus": (SOCKETS, salloc("--ntasks-per-node=2 --spread-job --gpus=2")),
        "ReqCPUS beyond MaxNodes and MaxMemPerCPU": (2136, 0),
        "FORCE and an exclusive job that waits": (2141, 22),
        "NumNodes beyond the QOS's limit": (2226, 0),
        "CR_Socket beyond MaxCPUsPerNode": (2281, 13),
        "the socket of a GPU per node": (SOCKETS, sbatch("--gres=gpu:1 --gres-flags=enforce-binding")),
        "the CPUs of a node range with --nodelist": (SOCKETS, sbatch("-N2-3 --nodelist=n[2-3]")),
        "a step with more memory per CPU than its job": (3070, 17),
        "an exclusive node that is too small for --ntasks-per-gpu": (3102, 10),
        "CPUs for memory beyond MaxCPUsPerNode": (
            Config((1, 8, 1), "", ("SelectTypeParameters=CR_CPU", "MaxMemPerCPU=2000"), ("MaxCPUsPerNode=6",)),
            salloc("--nodes=1-2 --ntasks=2 --cpus-per-task=2 --mem=0 --exclusive=user")),
    },
    "24.11": {
        "DefMemPerCPU=0": (1003, 11),
        "an overcommitted step with --cpus-per-task": (1007, 3),
        "CR_Pack_Nodes": (1008, 7),
        "--mem=0 with MaxMemPerCPU": (1049, 1),
        "one task per core with GPUs": (1049, 18),
        "the reason of a job that a signal ended": (1051, 19),
        "CR_Socket with GPUs": (1052, 3),
        "NumNodes of a pending job": (1053, 3),
        "the default memory of the second partition": (1056, 0),
        "an exclusive job's memory with one thread per core": (1057, 3),
        "srun with more listed nodes than it needs": (1057, 10),
        "tasks in proportion to --gpus": (1058, 8),
        "CPUs per GPU with --overcommit": (1077, 16),
        "a step's cores with enforce-binding": (1077, 22),
        "a step's TresPerTask with MaxMemPerCPU": (1079, 17),
        "cores with CR_LLN and GPUs": (1138, 11),
        "cores of whole tasks with CR_ONE_TASK_PER_CORE": (1145, 10),
        "a step whose nodes lack the GPUs": (1149, 21),
        "a step with one thread per core under CR_CPU": (1151, 12),
        "a step with fewer GPUs than nodes": (1152, 14),
        "DefMemPerCPU=0 after a move beyond a partition's limit": (1136, 5),
        "tasks that need more nodes than the QOS allows": (1221, 13),
        "DefCpuPerGPU beyond a partition's nodes": (1226, 10),
        "DefCpuPerGPU with --ntasks-per-gpu": (1254, 13),
        "a second partition that overlaps a busy first": (1265, 12),
        "an exclusive job whose tasks need more GPUs than a node has": (2101, 9),
        "CPU limits after an operator's NumNodes": (2116, 4),
        "the last node's part of --gpus": (SOCKETS, salloc("--nodes=2 --cpus-per-task=2 --gpus=4")),
        "a GPU with affinity on each node": (SOCKETS, salloc("--ntasks=12 --gpus=1")),
        "a second step that is larger than its job": (
            SOCKETS, Job("salloc", ("-N1", "-n2", "--gres=gpu:1"), (("-n1", "--exact", "--mem=50"), ("-n2", "-c2")))),
        "ReqTRES with --overcommit": (SOCKETS, salloc("--ntasks=6 --ntasks-per-node=3 --overcommit")),
        "the recorded reason of a cancelled array": (1191, 17),
        "ReqTRES with MaxMemPerCPU after NumNodes": (2106, 12),
        "an update of memory with --mem-per-gpu": (
            SOCKETS, sbatch("--gres=gpu:1 --mem-per-gpu=1G", update=("MinMemoryNode=600",))),
        "NumNodes below the listed nodes": (SOCKETS, sbatch("--nodelist=n[2-3]", update=("NumNodes=1",))),
        "a node range that --gpus narrows": (SOCKETS, sbatch("-N2-3 --ntasks-per-node=1 -c4 --gpus=2")),
        "listed nodes with --ntasks-per-gpu": (
            SOCKETS, sbatch("-N2-3 --nodelist=n[2-3] --partition=small --gres=gpu:1 --ntasks-per-gpu=1")),
        "more --ntasks than --ntasks-per-gpu allows": (
            LIMITS, sbatch("--nodes=1 --ntasks=2 --gres=gpu:1 --ntasks-per-gpu=1 --gres-flags=enforce-binding")),
        "a held job beyond a partition's limit": (LIMITS, sbatch("--partition=small,main", update=("Nice=5",))),
        "a limit of an exclusive job with busy nodes": (
            LIMITS, sbatch("-N2 --exclusive --partition=small --time=10", neighbour=BUSY_N2)),
        "whole tasks within MaxCPUsPerNode": (
            LIMITS, sbatch("-N2-3 -n3 -c4 --mem=1G", neighbour=("--nodelist=n2", "--mem=16000", "--nodes=1"))),
        "a step with more tasks than --ntasks-per-core": (LIMITS, sbatch("-N2 --ntasks-per-core=1", "-n2 -N1 --exact")),
        "an overcommitted step with --cpus-per-gpu": (
            LIMITS, Job("srun", ("--overcommit", "--gres=gpu:1", "--cpus-per-gpu=2"))),
        "the removal of an account's last QOS": (LIMITS, Changes(
            "sacctmgr -i add account last QOS=normal", ("sacctmgr -i modify account last set QOS-=normal",),
            "sacctmgr -P show account last withassoc", "sacctmgr -i delete account last")),
        "CPUs per GPU with fewer tasks than --ntasks-per-node": (2426, 0),
        "a step's task that needs the CPUs of two nodes": (SOCKETS, Job("salloc", ("-N1-2",), (("-n1", "-c2"),))),
        "nodes for --ntasks with --ntasks-per-gpu": (2459, 4),
    },
    "26.05": {
        "Prolog of --exclusive=user with OverSubscribe=YES": (2058, 9),
        "--spread-job of an exclusive job with --gpus": (2366, 11),
        "srun with more --ntasks than --ntasks-per-gpu allows": (2377, 10),
        "the recorded partition of a job that fits none": (2191, 17),
        "nodes with more usable GPUs": (
            Config(gres="gpus", partition=("DefCpuPerGPU=2",)),
            sbatch("-N2 -n4 --ntasks-per-node=2 --gpus-per-task=1", neighbour=BUSY_N2)),
        "CPUs per GPU of tasks under CR_Socket": (
            Config((2, 4, 2), "gpus", ("SelectTypeParameters=CR_Socket_Memory",)),
            sbatch("-n5 --gpus-per-task=2 --cpus-per-gpu=2")),
        "a second overcommitted step on one core": (
            DEFAULTS, Job("sbatch", ("-n1", "--overcommit"), (("-n1", "--exact", "--mem=50"),) * 2)),
        "a step with more CPUs than the job's threads": (1013, 19),
        "the size of a job that exceeds its partition": (1017, 11),
        "the partition of a job that fits none": (1019, 11),
        "a GPU for each further node": (1031, 20),
        "the socket of --gpus-per-task": (1031, 24),
        "OverSubscribe of a pending job": (1033, 20),
        "ReqCPUS with MaxMemPerCPU": (1036, 22),
        "CPUs of a node range with --cpus-per-gpu": (1089, 5),
        "cores beside a required node": (1093, 12),
        "an operator's move into a partition's limit": (1126, 6),
        "beside a job that could share but does not": (1157, 18),
        "--oversubscribe in an exclusive partition": (1256, 19),
        "a node range with --ntasks-per-node and DenyOnLimit": (1261, 24),
        "--mem-per-gpu of an exclusive job with two GPU types": (1279, 13),
        "more tasks than --ntasks-per-gpu allows for a step's GPUs": (2044, 8),
        "more nodes than --gpus": (DEFAULTS, salloc("--ntasks=12 --cpus-per-task=3 --gpus=2")),
        "a step with more tasks than the CPUs of all GPUs": (
            DEFAULTS, Job("sbatch", ("-N1", "--gpus=2", "--cpus-per-gpu=1"), (("-n4",),))),
        "the CPUs of --gpus with --ntasks-per-node": (
            DEFAULTS, salloc("--nodes=2 --ntasks=4 --ntasks-per-node=4 --gpus=6 --cpus-per-gpu=2")),
        "too many CPUs for all partitions": (DEFAULTS, salloc("-N1 -n12 -c4 --partition=small,main")),
        "the second partition's defaults per GPU": (DEFAULTS, salloc("--nodes=3 --partition=small,main --gres=gpu:2")),
        "the default memory of a moved job": (
            dataclasses.replace(DEFAULTS, accounting=True), Job("sbatch", (), update=("Partition=small",))),
        "the CPUs of a job with NumNodes lowered": (DEFAULTS, Job("sbatch", ("-N3", "-c2"), update=("NumNodes=1",))),
        "a step with CPUs per GPU and one task per core": (
            DEFAULTS, Job("srun", ("-N2", "-n2", "--ntasks-per-core=1", "--gpus-per-task=1", "--cpus-per-gpu=1"))),
        "CPUs of an --ntasks that --gpus overrides": (2190, 24),
        "--gpus on more nodes than tasks": (2351, 12),
        "a step with one thread per core and too few cores": (3005, 4),
        "the memory of an overcommitted step": (3006, 6),
        "--gres=none with --cpus-per-gpu": (3016, 16),
        "the tightest node under MaxCPUsPerNode": (3142, 6),
        "a task for each listed node": (3148, 20),
        "enforce-binding under CR_Socket": (
            Config((2, 2, 2), "sockets", ("SelectTypeParameters=CR_Socket_Memory",), ("MaxCPUsPerNode=6",)),
            salloc("--nodes=1 --mem=1G --distribution=plane=2 --gres=gpu:4 --gres-flags=enforce-binding")),
        "memory for the idle threads of an exclusive job": (
            Config((2, 4, 2), "sockets", ("SelectTypeParameters=CR_Core_Memory,CR_ONE_TASK_PER_CORE",)),
            salloc("--nodes=1 --mem-per-cpu=1G --exclusive --gres=gpu:1 --gres-flags=enforce-binding")),
    },
}


def fixed_cases():
    """{configuration: jobs}"""
    out = {}
    for config, job in FIXED[RELEASE].values():
        if isinstance(config, int):
            config, jobs = generate(config)
            job = jobs[job]
        out.setdefault(config, []).append(job)
    return out


class Generated(unittest.TestCase):
    def check(self, config, cases, recordings, seed=None):
        """tests/mutation/plant.py reads the seed from the names of failed cases."""
        if recordings and not RECORD:
            recorded = Answers(RELEASE, "slurm", config, recordings).known
            self.assertTrue(all(str(case) in recorded for case in cases), "outdated: run with FLURM_RECORD=1")
        for found in compare.run(RELEASE, config, cases, recordings):
            with self.subTest(seed=seed):
                self.assertFalse(found.differences(), str(found))

    @classmethod
    def setUpClass(cls):
        for path in RECORDINGS.glob(RELEASE + "-*") if RECORD else ():
            path.unlink()

    def test_fixed_cases(self):
        for config, jobs in fixed_cases().items():
            self.check(config, jobs, RECORDINGS)

    def test_seeds(self):
        live = os.environ.get("FLURM_LIVE") == "1"
        for seed in (LIVE_SEEDS if live else RECORDED_SEEDS)[RELEASE]:
            self.check(*generate(seed), None if live else RECORDINGS, seed)


class Harness(unittest.TestCase):
    def test_manual_has_the_table(self):
        page = pathlib.Path(ROOT, "docs/reference/compatibility.md")
        table = re.search(r"intended\.py -->\n\n((\|.*\n)+)", page.read_text())[1]
        if RECORD:
            page.write_text(page.read_text().replace(table, intended.markdown()))
        else:
            self.assertEqual(table, intended.markdown(), "outdated: run with FLURM_RECORD=1")

    def test_shrinking(self):
        small = Job("sbatch", ("--ntasks=2",), (("--exact",),))
        large = dataclasses.replace(small, options=("--mem=1", "--ntasks=2"), steps=((), ("--exact", "--nodes=1")))
        self.assertEqual(compare.minimal(large, lambda case: re.search("--ntasks=2.*--exact", str(case))), small)

    def test_outputs_of_one_source_are_merged(self):
        self.assertEqual(fields({"step0.record": "CPUs=2", "step0.text": "exit 0"}),
                         {"step0/": "present", "step0/CPUs": "2", "step0/text": "exit 0"})

    def test_only_listed_differences_are_allowed(self):
        slurm = {"job/": "present", "job/CPU_IDs": "0", "script/": "present", "script/SLURM_JOB_QOS": "a"}
        flurm = slurm | {"job/CPU_IDs": "1", "script/SLURM_JOB_QOS": "b", "script/SLURM_NODE_ALIASES": "(null)"}
        self.assertEqual(compare.Comparison("24.11", Config(), Job("sbatch", ()), slurm, flurm).differences(),
                         ["job/CPU_IDs", "script/SLURM_JOB_QOS"])

    def test_the_table_excuses_only_valid_allocations(self):
        rejected = {"client/": "present", "client/text": "Requested node configuration is not available"}
        valid = {"job/": "present", "job/Nodes": "n1", "job/CPU_IDs": "0,4", "job/Mem": "200", "job/Partition": "main",
                 "job/GRES": "gpu:2(IDX:0,2)", "job/CPUs/Task": "1", "script/SLURM_JOB_CPUS_PER_NODE": "2"}
        job = salloc("--ntasks=2 --gpus=2 --mem-per-cpu=100 --exclude=n2 --gres-flags=enforce-binding")
        self.assertEqual(compare.Comparison("24.11", SOCKETS, job, rejected, valid).differences(), [])
        for rule, wrong in (("cores near GPUs", {"job/CPU_IDs": "0-1"}), ("memory", {"job/Mem": "100"}),
                            ("GRES", {"job/GRES": "gpu:1(IDX:0)"}), ("allowed nodes", {"job/Nodes": "n2"}),
                            ("only requested GPUs", {"job/GRES": "gpu:3(IDX:0-2)"}),
                            ("room for tasks", {"script/SLURM_JOB_CPUS_PER_NODE": "1"})):
            self.assertIn("rule/" + rule,
                          compare.Comparison("24.11", SOCKETS, job, rejected, valid | wrong).differences())


if __name__ == "__main__":
    main()
