#!/usr/bin/env python3
"""Job and step requests of current clients, compared with the recorded results of Slurm's own daemons.

Each line of job_requests/NAME.cases is a shell command that runs on an idle cluster; job_requests/probe reports what it
was given. NAME.RELEASE.json holds Slurm's results. replacements.json holds FLURM's where they differ, each under the
name of its entry in the table of intended differences.

FLURM_SLURM    the release: 24.11 (default) or 26.05
FLURM_DAEMONS  flurm (default); slurm, to check the recordings; slurmctld or slurmd, for a mixed cluster
FLURM_RECORD   1: write the recordings (with FLURM_DAEMONS=slurm)
FLURM_CASES    a regular expression that selects cases
"""

import contextlib
import json
import os
import pathlib
import re
import shutil
import unittest

from harness import debian13
from harness.cluster import main, wait_for
from harness.differential.intended import INTENDED
from harness.side_by_side import DAEMONS, SideBySide

DATA = pathlib.Path(__file__).with_name("job_requests")
RELEASE = os.environ.get("FLURM_SLURM", "24.11")
SIDE = os.environ.get("FLURM_DAEMONS", "flurm")
RECORD = os.environ.get("FLURM_RECORD") == "1" and SIDE == "slurm"


def condensed(text):
    """The lines without job IDs. Consecutive tasks with equal values share a line: "task0,1 NODEID=0"."""
    lines = []
    for line in re.sub(r"\b([Jj]ob |JobId=|StepId=)\d+", r"\1N", text).splitlines():
        subject, _, values = line.partition(" ")
        if re.fullmatch(r"task\d+", subject) and lines and lines[-1].partition(" ")[2] == values:
            lines[-1] = lines[-1].replace(" ", f",{subject[4:]} ", 1)
        elif not line.startswith("Submitted batch job"):
            lines.append(line)
    return lines


@contextlib.contextmanager
def cluster(extra, threads=1):
    with SideBySide(RELEASE, *DAEMONS[SIDE], threads=threads, extra=extra) as site:
        for program in ("job", "step", "task", "record", "update"):
            shutil.copy(DATA / "probe", f"{site.work}/{program}")
        yield site


def result_of(site, case):
    output = pathlib.Path(site.work, "output")
    output.unlink(missing_ok=True)
    user = "root" if case.startswith("update") else "nobody"  # some fields are for operators
    done = site.try_run("bash", "-c", f"umask 022; PATH=$PWD:$PATH; exec 2>&1; {case}", user=user,
                        env={"SBATCH_OUTPUT": str(output), "SBATCH_OPEN_MODE": "append", "LC_ALL": "C"})
    try:
        wait_for(lambda: not site.squeue("%i"), 60, "the end of the job")
    except AssertionError:
        site.run("scancel", *(job for job, in site.squeue("%A")))
        raise
    return condensed(done.stdout + (output.read_text() if output.exists() else ""))


def with_differences(name, case, recorded):
    """Slurm's result, changed as replacements.json says."""
    text = "\n".join(recorded)
    for entry in json.loads((DATA / "replacements.json").read_text()):
        assert any(each.name == entry["intended"] for each in INTENDED), entry["intended"]
        applies = entry["daemon"] in DAEMONS[SIDE] and entry.get("release", RELEASE) == RELEASE
        for slurm, flurm in entry.get(name, {}).get(case, {}).items() if applies else ():
            assert slurm in text, f"replacements.json: Slurm's result has no {slurm!r}"
            text = text.replace(slurm, flurm)
    return text.splitlines()


class JobRequests(unittest.TestCase):
    maxDiff = None

    def compare(self, name):
        text = (DATA / f"{name}.cases").read_text()
        cases = [line for line in text.splitlines() if not line.startswith("#")]
        recording = DATA / f"{name}.{RELEASE}.json"
        recorded = json.loads(recording.read_text()) if recording.exists() else {}
        with cluster("\n".join(re.findall("^# conf: (.*)", text, re.M)), 2 if "# threads: 2" in text else 1) as site:
            for case in filter(re.compile(os.environ.get("FLURM_CASES", "")).search, cases):
                with self.subTest(case):
                    result = result_of(site, case)
                    if RECORD:
                        recorded[case] = result
                    self.assertEqual(with_differences(name, case, recorded[case]), result, "Slurm's is the first")
        if RECORD:
            kept = {case: recorded[case] for case in cases if case in recorded}
            recording.write_text(json.dumps(kept, indent=1) + "\n")

    def test_tasks(self):
        self.compare("tasks")

    def test_gpus(self):
        self.compare("gpus")

    def test_memory_limit(self):
        self.compare("memory_limit")

    def test_threads(self):
        self.compare("threads")

    def test_linear(self):
        self.compare("linear")

    def test_launch(self):
        self.compare("launch")


class WithoutReference(unittest.TestCase):
    """Requests on which a release of Slurm fails, or that FLURM does not implement. Only for FLURM's daemons."""

    CASES = {
        "update '-n2 -c2' CPUsPerTask=3": "task0,1 NODEID=0 CPUS_ON_NODE=6 CPUS_PER_TASK=3",
        "update '-n2 -c3' CPUsPerTask=1": "task0,1 NODEID=0 CPUS_ON_NODE=2 CPUS_PER_TASK=1",
        "update '-N2 --ntasks-per-node=2' CPUsPerTask=2": "TASKS_PER_NODE=2(x2) JOB_CPUS_PER_NODE=4(x2)",
        "sbatch -N2-3 --ntasks-per-node=2 --mem-per-cpu=400 job": "TASKS_PER_NODE=2(x3) JOB_CPUS_PER_NODE=4(x3)",
        "sbatch -n2 -c4 --mem=1000 job": "task0,1 NODEID=0 CPUS_ON_NODE=8 CPUS_PER_TASK=4",
        "sbatch -n3 --tres-per-task=license/solver=2 --wrap 'scontrol show licenses'": "Total=10 Used=6",
        "sbatch -n6 --tres-per-task=license/solver=2 job": "Invalid license specification",
        "update '-n2 --mem-per-cpu=400 -p large' Partition=debug": "CPUS_ON_NODE=4 MEM_PER_CPU=200",
        "sbatch -n1 --ntasks-per-node=4 job": "NTASKS=1 NTASKS_PER_NODE=4 TASKS_PER_NODE=1",
        "sbatch --ntasks-per-node=2 -G6 job": "task2,3 NODEID=1 CPUS_ON_NODE=2 GPUS_ON_NODE=2",
        "sbatch -N2 --ntasks-per-node=2 --mincpus=4 job": "TASKS_PER_NODE=2(x2) JOB_CPUS_PER_NODE=4(x2)",
        "sbatch -N2 --gpus-per-node=2 --gpus-per-task=1 job": "TASKS_PER_NODE=2(x2) JOB_CPUS_PER_NODE=2(x2)",
        "sbatch -N1-999:2 job": "at most 256 counts",
        "sbatch --mem-per-cpu=13107200 job": "Requested node configuration is not available",  # 65536 CPUs
        "salloc -Q -n4 -G2 step --gpus-per-task=1": "Invalid generic resource",
        "salloc -Q -n2 --mem=300 srun --external-launcher scontrol show step": "TRES=cpu=2,mem=300M,node=1",
        "srun --label -o labelled/%t echo here; cat labelled/0": "0: here",
    }

    def test_cases(self):
        with cluster("MaxMemPerCPU=200\nLicenses=solver:10\nPartitionName=large Nodes=ALL MaxMemPerCPU=1000") as site:
            for case, expected in self.CASES.items():
                with self.subTest(case):
                    self.assertIn(expected, "\n".join(result_of(site, case)))


if __name__ == "__main__":
    if SIDE != "flurm":
        del WithoutReference
    debian13.mounts_or_stop()
    main()
