#!/usr/bin/env python3
"""Runs the tests that have not passed for this commit, and keeps each result as it comes. `./test --resume` calls it.

Further arguments select tests, as for ctest.
"""

import argparse
import collections
import json
import math
import os
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

TOOLS = Path(__file__).resolve().parent
RESULT = re.compile(r" *\d+/\d+ Test +#\d+: (\S+) \.* *\**(Passed|Skipped|\S.*?) +([\d.]+) sec")
TIERS = ("quick", "slow")


def git(*words: str) -> str:
    return subprocess.check_output(["git", *words], text=True).strip()


def listed_tests(build: Path, *selection: str) -> dict[str, str]:
    """The tier by name, in ctest's order."""
    listing = json.loads(subprocess.check_output(["ctest", "--show-only=json-v1", *selection], cwd=build))
    labels = {test["name"]: [label for each in test.get("properties", []) if each["name"] == "LABELS"
                             for label in each["value"]] for test in listing["tests"]}
    return {name: "slow" if "slow" in its else "quick" for name, its in labels.items()}


def latest_results(record: Path, commits: set[str]) -> dict[str, str]:
    rows = (line.split("\t") for line in (record.read_text().splitlines() if record.exists() else []))
    return {row[1]: row[2] for row in rows if len(row) == 4 and row[0] in commits}


def run(build: Path, names: set[str], record: Path, commit: str, minutes: float | None) -> int:
    """Tests that are still running when the time is up get no result."""
    numbers = [str(number) for number, name in enumerate(listed_tests(build), 1) if name in names]
    record.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.NamedTemporaryFile("w") as selection, open(record, "a", buffering=1) as results:
        print("0,0,1," + ",".join(numbers), file=selection, flush=True)
        command = [str(TOOLS / "run-tests"), str(build), "-I", selection.name]
        end = int(time.time() + 60 * minutes) if minutes else math.inf
        if minutes:
            command += ["--stop-time", time.strftime("%H:%M:%S", time.localtime(end))]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, errors="replace") as tests:
            for line in tests.stdout or ():
                print(line, end="", flush=True)
                found = RESULT.match(line)
                if found and found[1] in names and (found[2] != "Timeout" or time.time() < end - 2):
                    result = found[2].lower() if found[2] in ("Passed", "Skipped") else "failed"
                    print(commit, found[1], result, found[3], sep="\t", file=results)
    return tests.returncode


def report(tests: dict[str, str], results: dict[str, str], scope: str) -> bool:
    """Returns whether all have passed or were skipped."""
    print(f"\nResults {scope}:")
    for tier in TIERS:
        counts = collections.Counter(results.get(name, "not run") for name, its in tests.items() if its == tier)
        print(f"  {tier}:", ", ".join(f"{counts[each]} {each}" for each in ("passed", "failed", "skipped", "not run")))
    for result in ("failed", "skipped"):
        if names := [name for name in tests if results.get(name) == result]:
            print(f"  {result}:", *names)
    return all(results.get(name) in ("passed", "skipped") for name in tests)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("build", type=Path)
    parser.add_argument("--minutes", type=float, help="stop after this long")
    parser.add_argument("--since", metavar="COMMIT", help="also count results of that commit and of those after it")
    parser.add_argument("--status", action="store_true", help="run nothing; name the tests that are left")
    options, selection = parser.parse_known_args()
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    record, commit = cache / "flurm/test-results.tsv", git("rev-parse", "HEAD")
    commits, scope = {commit}, "for " + commit[:8]
    if options.since:
        commits |= {git("rev-parse", options.since), *git("rev-list", options.since + "..HEAD").split()}
        scope = f"from {options.since} to {commit[:8]}"
    tests, known = listed_tests(options.build, *selection), latest_results(record, commits)
    left = [name for name in tests if known.get(name) not in ("passed", "skipped")]
    status = 0
    if options.status:
        print(*left, sep="\n")
    elif git("status", "--porcelain", "--untracked-files=no"):
        sys.exit("Results are kept by commit, so commit your changes first.")
    elif left:
        status = run(options.build, set(left), record, commit, options.minutes)
    return 0 if report(tests, latest_results(record, commits), scope) and status == 0 else 1


if __name__ == "__main__":
    sys.exit(main())
