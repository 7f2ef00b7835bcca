#!/usr/bin/env python3
"""Weeks of a cluster's life, compared with Slurm; see docs/develop/differential-test.md.

FLURM_SLURM  the release of the clients, and of Slurm's daemons: 24.11 or 26.05
FLURM_LIVE   1: play the recorded steps on Slurm's daemons too, instead of reading their recorded answers
"""

import collections
import itertools
import os
import pathlib
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness.histories.differences import differences
from harness.histories.history import History
from harness.histories.history_site import Shared
from harness.histories.hunt import report
from harness.histories.intended import INTENDED, expectations
from harness.histories.pairs import CONDITIONS, OPTIONS, SEEDS_PER_CYCLE, Preemption, scenes_of
from harness.histories.player import record, replay
from harness.histories.recording import Recording
from harness.histories.shrink import shrink
from harness.slurm_site import RELEASE, main

RECORDINGS = pathlib.Path(__file__).with_name("histories")
WEIGHTED_QOS = ("slurm.conf PriorityWeightQOS=100000", "sacctmgr add qos high priority=10")
# What Slurm shows only now and then, so that no recording can be relied on to have it.
RACES = Recording("26.05", History(WEIGHTED_QOS, ("wait 1",)), [{"controller": {
    "signals/j1/": "TERM USR1 TERM", "signals/j2/": "TERM", "job/j3/TimeMin": "01:30:00", "job/j3/EndTime": "04:30",
    "script/j3/SLURM_JOB_START_TIME": "00:00", "script/j3/SLURM_JOB_END_TIME": "01:30",
    "job/j4/QOS": "high,normal", "job/j4/Priority": "20003"}}])


class Histories(unittest.TestCase):
    def test_flurm_agrees(self):
        def compare(path):
            recording = Recording.load(path)
            if os.environ.get("FLURM_LIVE") == "1":
                recording = record(shared, RELEASE, recording.history)
            findings = replay(shared, recording)
            return report(recording.history, findings) if findings else ""

        paths = sorted(RECORDINGS.glob(RELEASE + "-*.json.xz"))
        self.assertTrue(paths)
        with Shared() as shared, ThreadPoolExecutor(8) as pool:
            for path, text in zip(paths, pool.map(compare, paths)):
                with self.subTest(path.name):
                    self.assertFalse(bool(text), "\n" + text)


class Harness(unittest.TestCase):
    def test_every_intended_difference_is_used(self):
        used = collections.Counter()
        for path in RECORDINGS.glob("*-intended.json.xz"):
            list(expectations(Recording.load(path), used))
        list(expectations(RACES, used))
        self.assertEqual([entry.flurm for entry in INTENDED if not used[entry]], [])

    def test_races_of_slurm_have_one_right_result(self):
        seen = next(expectations(RACES))["controller"]
        self.assertEqual([seen[f"signals/{job}/"] for job in ("j1", "j2")], ["USR1 TERM", "TERM"])
        self.assertEqual(seen["script/j3/SLURM_JOB_END_TIME"], "04:30")
        self.assertEqual(seen["job/j4/Priority"], "120003")

    def test_margins_hide_no_lost_hour(self):
        slurm = {"sacct/j1/": "present", "sacct/j1/End": "2030-03-22T05:01:30", "sreport-used/phys/": "present",
                 "sreport-used/phys/Used": "14400"}
        close = {"sacct/j1/End": "2030-03-22T05:03:00", "sreport-used/phys/Used": "14040"}
        wrong = {"sacct/j1/End": "2030-03-22T05:31:30", "sreport-used/phys/Used": "7200"}
        self.assertEqual(differences(slurm, slurm | close, 1), [])
        self.assertEqual([each.field for each in differences(slurm, slurm | wrong, 1)], list(wrong))
        self.assertEqual([each.field for each in differences(slurm, {}, 1)], ["sacct/j1/", "sreport-used/phys/"])

    def test_margins_hide_no_age(self):
        slurm = {"job/j1/": "present", "job/j1/JobState": "PENDING", "job/j1/Priority": "20003"}
        self.assertEqual(differences(slurm, slurm | {"job/j1/Priority": "20005"}, 1), [])
        self.assertEqual(len(differences(slurm, slurm | {"job/j1/Priority": "20033"}, 1)), 1)

    def test_a_cycle_of_seeds_has_each_pair_once(self):
        for cycle in (0, 7):
            hands = [scenes_of(cycle * SEEDS_PER_CYCLE + number) for number in range(SEEDS_PER_CYCLE)]
            scenes = list(itertools.chain(*hands))
            pairs = [(scene.condition, option) for scene in scenes for job in scene.jobs for option in job]
            self.assertCountEqual(pairs, itertools.product(CONDITIONS, OPTIONS))
            for hand in hands:
                self.assertLessEqual(sum(isinstance(scene.condition, Preemption) for scene in hand), 1)
            for job in (job for scene in scenes for job in scene.jobs):
                self.assertEqual(len({option.subject for option in job}), len(job))

    def test_a_recording_survives_its_file(self):
        recording = Recording("26.05", History(("zone UTC",), ("dump", "json", "wait 1")), [
            {"controller": {"a": "1", "b": "2"}, "usage": {"c": "3"}}, {"controller": {"a": "4"}},
            {"controller": {}, "usage": {"c": "3"}}])
        with tempfile.TemporaryDirectory() as directory:
            recording.save(pathlib.Path(directory, "file"))
            self.assertEqual(Recording.load(pathlib.Path(directory, "file")), recording)

    def test_shrinking(self):
        def trial(history):
            return history.steps.index("wait 17") + 1 if {"wait 3", "wait 17"} <= set(history.steps) else 0

        long = History((), tuple(f"wait {hours}" for hours in range(18)))
        self.assertEqual(shrink(long, trial, 30).steps, ("wait 3", "wait 17"))


if __name__ == "__main__":
    main()
