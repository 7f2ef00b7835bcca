#!/usr/bin/env python3
"""The table of intended differences hides no fault: wrong results are planted in the recorded cases. No daemon runs."""

import functools
import json
import pathlib
import re
import unittest

from harness import runner
from harness.differential import compare, recorded
from harness.differential import conditions as c
from harness.differential.intended import INTENDED, STEPS
from harness.differential.recorded import SOCKETS, salloc
from harness.differential.scenario import Config, Job

REJECTED = {"client/": "present", "client/text": "exit 1 | sbatch: error: Batch job submission failed: "
                                                 "Requested node configuration is not available"}
REASONS = ("Resources", "BadConstraints", "PartitionTimeLimit", "PartitionNodeLimit", "PartitionConfig",
           "MaxMemPerLimit", "QOSMaxCpuPerJobLimit", "QOSMaxWallDurationPerJobLimit", "QOSMaxNodePerJobLimit")


@functools.cache
def cases():
    return [found for release in recorded.FIXED for found in recorded.comparisons(release)]


def jobs():
    return [found for found in cases() if isinstance(found.case, Job)]


@functools.cache
def excused():
    """(entry, comparison, field)"""
    return [(entry, found, name) for found in cases() for names in [found.all_differences()]
            for entry in found.entries() for name in names if entry.allows(found, name)]


def pending(reason):
    return {"client/": "present", "client/text": "Submitted batch job 770000 | exit 0", "pending/": "present",
            "pending/Reason": reason, "ended/": "present", "ended/Reason": reason, "ended/JobState": "CANCELLED"}


class Table(unittest.TestCase):
    def test_the_recorded_results_pass(self):
        self.assertEqual([str(found) for found in cases() if found.differences()], [])

    def test_every_entry_is_used(self):
        replacements = json.loads((pathlib.Path(__file__).parent / "job_requests/replacements.json").read_text())
        named, used = {each["intended"] for each in replacements}, {entry for entry, _, _ in excused()}
        self.assertEqual([entry.flurm for entry in INTENDED
                          if not (entry in used if entry.fields else entry.name in named)], [])

    def test_only_listed_differences_are_allowed(self):
        slurm = {"job/": "present", "job/CPU_IDs": "0", "script/": "present", "script/SLURM_JOB_QOS": "a"}
        flurm = slurm | {"job/CPU_IDs": "1", "script/SLURM_JOB_QOS": "b", "script/SLURM_NODE_ALIASES": "(null)"}
        self.assertEqual(compare.Comparison("24.11", Config(), Job("sbatch", ()), slurm, flurm).differences(),
                         ["job/CPU_IDs", "script/SLURM_JOB_QOS"])

    def test_the_table_excuses_only_valid_allocations(self):
        rejected = {"client/": "present", "client/text": "Requested node configuration is not available"}
        valid = {"job/": "present", "job/Nodes": "n1", "job/CPU_IDs": "0,4", "job/Mem": "200", "job/Partition": "main",
                 "job/GRES": "gpu:2(IDX:0,2)", "job/CPUs/Task": "1", "script/SLURM_JOB_CPUS_PER_NODE": "2",
                 "job/NodeList": "n1", "job/JOB_GRES": "gpu:2", "ended/JobState": "COMPLETED"}
        job = salloc("--ntasks=2 --gpus=2 --mem-per-cpu=100 --exclude=n2 --gres-flags=enforce-binding")
        self.assertEqual(compare.Comparison("24.11", SOCKETS, job, rejected, valid).differences(), [])
        for rule, wrong in (("cores near GPUs", {"job/CPU_IDs": "0-1"}), ("memory", {"job/Mem": "100"}),
                            ("GRES", {"job/GRES": "gpu:1(IDX:0)"}), ("allowed nodes", {"job/Nodes": "n2"}),
                            ("only requested GPUs", {"job/GRES": "gpu:3(IDX:0-2)"}),
                            ("room for tasks", {"script/SLURM_JOB_CPUS_PER_NODE": "1"})):
            self.assertIn("rule/" + rule,
                          compare.Comparison("24.11", SOCKETS, job, rejected, valid | wrong).differences())


class Planted(unittest.TestCase):
    def check(self, plants, at_least):
        """`plants`: a comparison, and wrong fields for FLURM's side."""
        plants = list(plants)
        self.assertGreaterEqual(len(plants), at_least)
        self.assertEqual([f"{found.release} {recorded.key(found)}: {sorted(flurm.items() - found.flurm.items())[:4]}"
                          for found, flurm in plants if not any(found._replace(flurm=flurm).unexcused())], [])

    def test_rejection_of_a_job_that_slurm_keeps_pending(self):
        self.check(((found, REJECTED) for found in jobs()
                    if c.reason(found.slurm) and not c.finds_no_nodes(found.flurm)), 20)

    def test_pending_job_that_slurm_rejects(self):
        self.check(((found, pending(reason)) for found in jobs() if c.rejected(found.slurm)
                    for reason in REASONS if reason != c.reason(found.flurm)), 100)

    def test_job_that_should_run_does_not(self):
        self.check(((found, wrong) for found in jobs() if c.ran(found.flurm)
                    for wrong in (REJECTED, *map(pending, REASONS[:3]))), 500)

    def test_failed_step(self):
        def failed(side):
            kept = {name: value for name, value in side.items() if not name.startswith(("step0", "sacct.0"))}
            return kept | {"step0/": "present", "step0/text": "exit 1 | srun: error: Unable to create step"}

        self.check(((found, failed(found.flurm)) for found in jobs() if "step0.task/" in found.flurm), 150)

    def test_wrong_job_gres(self):
        self.check(((found, found.flurm | {"job/JOB_GRES": "gpu:13"}) for found in jobs() if c.ran(found.flurm)), 200)

    def test_wrong_nodes_in_the_prolog(self):
        self.check(((found, found.flurm | {"prolog_slurmd/SLURM_JOB_NODELIST": "n9"}) for found in jobs()
                    if c.ran(found.flurm) and "prolog_slurmd/" in found.flurm), 150)

    def test_any_value_of_an_excused_field(self):
        """Entries for a whole case or step state its outcome, which the tests above plant."""
        examples = {(entry, name): found for entry, found, name in excused()
                    if entry.fields != ".*" and not re.search(r"files\|prolog_slurmd", entry.fields)}
        whole = {id(found) for entry, found, _ in excused() if entry.fields == ".*" or STEPS in entry.fields}
        self.check(((found, found.flurm | {name: "wrong 12345"}) for (_, name), found in examples.items()
                    if id(found) not in whole), 100)


if __name__ == "__main__":
    runner.main()
