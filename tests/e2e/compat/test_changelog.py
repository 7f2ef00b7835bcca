#!/usr/bin/env python3
"""Scenarios for the entries of Slurm's changelog, compared with their recorded output on Slurm 26.05.

FLURM_SCENARIOS  a regular expression that selects scenarios by AREA/FILE:NAME
FLURM_DAEMONS    flurm (default); slurm, to check the recordings; slurmctld or slurmd, for that one of Slurm's
FLURM_RECORD     1: write the recordings (with FLURM_DAEMONS=slurm), and print them
FLURM_CLUSTERS   how many files run at once (default 3)
"""

import concurrent.futures
import difflib
import os
import pathlib
import re
import unittest

from harness import runner, slurm_site
from harness.scenarios.files import ScenarioFile, record
from harness.scenarios.site import ScenarioSite
from harness.side_by_side import DAEMONS

DATA = pathlib.Path(__file__).with_name("changelog")
SIDE = os.environ.get("FLURM_DAEMONS", "flurm")
RECORD = os.environ.get("FLURM_RECORD") == "1" and SIDE == "slurm"
SELECTED = re.compile(os.environ.get("FLURM_SCENARIOS", ""))
RELEASE = "26.05"


def selected(source):
    return [each for each in source.scenarios if SELECTED.search(f"{source.name}:{each.name}")]


def outputs_of(source):
    """The output of each selected scenario, and the failures of the cluster. A broken cluster is replaced."""
    outputs, failures, queue = {}, [], selected(source)
    while queue:
        started = False
        try:
            with ScenarioSite(source, RELEASE, *DAEMONS[SIDE]) as site:
                started = True
                while queue:
                    scenario = queue.pop(0)
                    outputs[scenario.name] = site.shell(scenario.script)[1]
                    if queue:
                        site.clean()
        except AssertionError as error:
            failures.append(f"{source.name}: after {scenario.name if started else 'the start'}: {error}")
            if not started:
                break
    return outputs, failures


def difference(source, scenario, output):
    expected = scenario.slurm if SIDE == "slurm" or scenario.flurm is None else scenario.flurm
    if expected is None:
        return f"{source.name}:{scenario.name} has no recording"
    return "\n".join(difflib.unified_diff(expected.splitlines(), output.splitlines(), f"{source.name}:{scenario.name}",
                                          SIDE, lineterm="", n=2))


class Changelog(unittest.TestCase):
    def test_scenarios(self):
        sources = [source for source in map(ScenarioFile, sorted(DATA.glob("*/*.scenarios"))) if selected(source)]
        self.assertTrue(sources, "FLURM_SCENARIOS selects nothing")
        problems, count = [], 0
        with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("FLURM_CLUSTERS", 3))) as pool:
            for source, (outputs, failures) in zip(sources, pool.map(outputs_of, sources)):
                problems += failures
                count += len(outputs)
                if RECORD:
                    record(source.path, outputs)
                    print(*(f"== {source.name}:{name}\n{text}" for name, text in outputs.items()), sep="\n", flush=True)
                else:
                    problems += filter(None, (difference(source, each, outputs[each.name])
                                              for each in source.scenarios if each.name in outputs))
        print(f"{count} scenarios ran on {SIDE}'s daemons.")
        if problems:
            self.fail(f"{len(problems)} problems:\n" + "\n\n".join(problems))


if __name__ == "__main__":
    slurm_site.site_or_stop(RELEASE)
    runner.main()
