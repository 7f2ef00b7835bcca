#!/usr/bin/env python3
"""The verdicts on Slurm's changelog are backed by scenarios, and the tool names its entries as they expect."""

import collections
import re
import runpy
import unittest

from harness import ROOT, runner
from harness.scenarios.files import ScenarioFile

TOOL = runpy.run_path(ROOT + "/tools/slurm_changelog.py")
VERDICTS = TOOL["read_verdicts"]()
SCENARIOS = {f"{source.name}:{each.name}": each for source in map(ScenarioFile, TOOL["DIRECTORY"].glob("*/*.scenarios"))
             for each in source.scenarios}
REFERENCE = re.compile(r"([\w-]+/)?[\w-]+:[\w-]+")


def scenarios_of(verdict):
    """The full names; none if the evidence is a reason."""
    words = verdict.evidence.split()
    if not all(map(REFERENCE.fullmatch, words)):
        return []
    return [word if "/" in word else f"{verdict.area}/{word}" for word in words]


class Verdicts(unittest.TestCase):
    def test_an_entry_has_one_verdict(self):
        counts = collections.Counter(each.entry for each in VERDICTS)
        self.assertEqual([entry for entry, count in counts.items() if count > 1], [])

    def test_results_come_from_scenarios(self):
        self.assertEqual([each for each in VERDICTS if each.kind in ("equal", "fixed") and not scenarios_of(each)], [])
        self.assertEqual({name for each in VERDICTS for name in scenarios_of(each)} - SCENARIOS.keys(), set())

    def test_intended_differences_are_in_their_scenarios(self):
        self.assertEqual([each for each in VERDICTS if each.kind == "intended" and (names := scenarios_of(each))
                          and all(SCENARIOS[name].flurm is None for name in names)], [])

    def test_scenarios_show_something(self):
        self.assertEqual([name for name, each in SCENARIOS.items() if not each.slurm], [])
        self.assertEqual([name for name, each in SCENARIOS.items() if each.flurm == each.slurm], [])

    def test_entries_are_numbered_within_their_release(self):
        text = "## Changes in 9.1\n\n* New.\n* Two\n  lines.\n\n## Changes in Slurm 9.0\n\n* Old.\n"
        self.assertEqual(list(TOOL["released_entries"](text)),
                         [("9.0:1", "Old."), ("9.1:1", "New."), ("9.1:2", "Two lines.")])


if __name__ == "__main__":
    runner.main()
