#!/usr/bin/env python3
"""Generated cases, compared with Slurm; see docs/develop/differential-test.md.

FLURM_SLURM   the release of the clients, and of Slurm's daemons
FLURM_LIVE    1: run Slurm's daemons instead of reading their recorded answers
FLURM_RECORD  1: rewrite the release's recordings, and the table in the manual. flurm: keep those of Slurm
"""

import dataclasses
import os
import pathlib
import re
import unittest

from harness import ROOT
from harness.differential import compare, intended, recorded
from harness.differential.answers import Answers
from harness.differential.fields import fields
from harness.differential.generator import generate
from harness.differential.recorded import LIVE_SEEDS, RECORDED_SEEDS, RECORDINGS
from harness.differential.scenario import Job
from harness.slurm_site import RELEASE, main

RECORD = os.environ.get("FLURM_RECORD")


class Generated(unittest.TestCase):
    def check(self, config, cases, recordings, seed=None):
        """tests/mutation/plant.py reads the seed from the names of failed cases."""
        if recordings and not RECORD:
            known = Answers(RELEASE, "slurm", config, recordings).known
            self.assertTrue(all(str(case) in known for case in cases), "outdated: run with FLURM_RECORD=1")
        for found in compare.run(RELEASE, config, cases, recordings):
            with self.subTest(seed=seed):
                self.results.append(found)
                self.assertFalse(found.differences(), str(found))
                if recordings and not RECORD:
                    self.check_excused_values(found)

    def check_excused_values(self, found):
        """The table cannot derive every value, so those of the recorded cases must also stay as they were."""
        values = self.flurm_values[recorded.key(found)]
        names = [name for name in found.all_differences() if not re.fullmatch(intended.MEASURED, name)]
        self.assertEqual({name: found.flurm.get(name) for name in names},
                         {name: values.get(name, found.slurm.get(name)) for name in names},
                         f"{recorded.key(found)}; if the new values are right, run with FLURM_RECORD=flurm")

    @classmethod
    def setUpClass(cls):
        cls.results, cls.flurm_values = [], {} if RECORD else recorded.flurm_values(RELEASE)
        for path in RECORDINGS.glob(RELEASE + "-*") if RECORD == "1" else ():
            path.unlink()

    @classmethod
    def tearDownClass(cls):
        if RECORD:
            recorded.save_flurm_values(RELEASE, cls.results)

    def test_fixed_cases(self):
        for config, jobs in recorded.fixed_cases(RELEASE).items():
            self.check(config, jobs, RECORDINGS)

    def test_seeds(self):
        live = os.environ.get("FLURM_LIVE") == "1"
        for seed in (LIVE_SEEDS if live else RECORDED_SEEDS)[RELEASE]:
            self.check(*generate(seed), None if live else RECORDINGS, seed)


class Harness(unittest.TestCase):
    def test_manual_has_the_table(self):
        page = pathlib.Path(ROOT, "docs/reference/differences.md")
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


if __name__ == "__main__":
    main()
