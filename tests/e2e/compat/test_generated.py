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
from harness.differential.generator import generate
from harness.differential.scenario import Config, Job
from harness.slurm_site import RELEASE, main

RECORDINGS = pathlib.Path(__file__).with_name("generated")
RECORD = os.environ.get("FLURM_RECORD") == "1"
# Seeds on which FLURM agrees. They guard against regressions; hunt.py finds the remaining differences.
RECORDED_SEEDS = {"22.05": (24,), "24.11": (14, 15), "26.05": (3, 4, 8, 9)}
LIVE_SEEDS = {"22.05": (18, 24), "24.11": (13, 35, 36, 38), "26.05": (2, 10, 33, 34)}


class Generated(unittest.TestCase):
    def check(self, seeds, recordings):
        for seed in seeds:
            config, cases = generate(seed)
            if recordings and not RECORD:
                recorded = Answers(RELEASE, "slurm", config, recordings).known
                self.assertTrue(all(str(case) in recorded for case in cases), "outdated: run with FLURM_RECORD=1")
            for found in compare.run(RELEASE, config, cases, recordings):
                with self.subTest(seed=seed):
                    self.assertFalse(found.differences(), str(found))

    def test_seeds(self):
        for path in RECORDINGS.glob(RELEASE + "-*") if RECORD else ():
            path.unlink()
        if os.environ.get("FLURM_LIVE") == "1":
            self.check(LIVE_SEEDS[RELEASE], None)
        else:
            self.check(RECORDED_SEEDS[RELEASE], RECORDINGS)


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

    def test_only_listed_differences_are_allowed(self):
        slurm = {"job/": "present", "job/CPU_IDs": "0", "script/": "present", "script/SLURM_JOB_QOS": "a"}
        flurm = slurm | {"job/CPU_IDs": "1", "script/SLURM_JOB_QOS": "b", "script/SLURM_NODE_ALIASES": "(null)"}
        self.assertEqual(compare.Comparison("24.11", Config(), Job("sbatch", ()), slurm, flurm).differences(),
                         ["job/CPU_IDs", "script/SLURM_JOB_QOS"])


if __name__ == "__main__":
    main()
