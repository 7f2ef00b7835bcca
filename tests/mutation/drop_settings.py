#!/usr/bin/env python3
"""Proves supported rows of src/domain/conf/support.tsv: the named test must fail if FLURM ignores the setting.

    tests/mutation/drop_settings.py [--sample N] [--seed N] [--jobs N] [REGEX]

REGEX selects rows by "FILE KEY NAME". Slurm's clients still read the setting. Each test must first pass with nothing
dropped. Exit status 1 if a row is not proved. Needs the programs of the target dropping_programs, and root.
"""

import argparse
import collections
import concurrent.futures
import functools
import os
import pathlib
import random
import re
import runpy
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
BIN = pathlib.Path(os.environ.get("FLURM_BIN") or ROOT / "build/release/bin").resolve()
TOOL = runpy.run_path(str(ROOT / "tools/support_table.py"))
SKIPPED = 77
SUITE = [line.split() for line in (ROOT / "tests/suite.txt").read_text().splitlines() if line.startswith("test_")]


def variants_of(test):
    """The options of each row that tests/suite.txt has for the test's file."""
    return [tuple(words[3:]) for words in SUITE if words[0].partition(":")[0] == test.split()[0]] or [()]


def command_of(test, variant):
    """The command that runs "FILE CASE", and its environment."""
    file, case = test.split()
    if file.endswith(".cpp"):
        path = next(each for each in ROOT.glob(f"src/**/{file}") if re.search(rf"\b{case}\)", each.read_text()))
        return [BIN.parent / "tests" / f"{path.relative_to(ROOT).parts[2]}_test", f"--gtest_filter=*.{case}"], {}
    path = next(each for each in ROOT.glob(f"tests/**/{file}") if ":" in case or f" {case}(" in each.read_text())
    env = dict(word.split("=", 1) for word in variant if re.match("[A-Z_]+=", word))
    if ":" in case:
        return [ROOT / "tests/sandbox.py", path], {"FLURM_SCENARIOS": f"^{case}$"}
    return [ROOT / "tests/sandbox.py", path, "-f", *(["-k", f"*.{case}"] if case.startswith("test") else [case])], env


def status_of(test, variant, dropped):
    """Runs the test with programs that ignore the row `dropped`."""
    command, env = command_of(test, variant)
    with tempfile.TemporaryDirectory(prefix="dropping-", dir=BIN.parent) as build:
        os.chmod(build, 0o755)
        programs = pathlib.Path(build, "bin")
        programs.mkdir()
        for path in {each.name: each for each in [*BIN.iterdir(), *(BIN.parent / "dropping").iterdir()]}.values():
            os.link(path, programs / path.name)
        (programs / "dropped-setting").write_text(dropped)
        os.symlink(BIN.parent / "tests", build + "/tests")
        env = {**os.environ, **env, "FLURM_BIN": str(programs), "FLURM_DROPPED_SETTING": dropped}
        if "lock=cgroups" in variant:
            command = ["flock", "-o", "/run/lock/flurm-scenario-cgroups", *command]
        return subprocess.run(command, env=env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL).returncode


def name_of(row):
    return f"{row.file} {row.within or '-'} {row.name}"


def prove(row, baseline):
    """With the first variant that does not skip the test."""
    for variant in variants_of(row.detail):
        if (status := baseline(row.detail, variant)) == 0:
            return "proved" if status_of(row.detail, variant, name_of(row)) not in (0, SKIPPED) else "unnoticed"
        if status != SKIPPED:
            return "fails anyway"
    return "skipped"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--sample", type=int, help="this many rows at random; default: all")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    parser.add_argument("--jobs", type=int, default=4)
    parser.add_argument("regex", nargs="?", default="")
    options = parser.parse_args()
    rows = [row for row in TOOL["entries"](TOOL["SETTINGS"])
            if row.state == "supported" and re.search(options.regex, name_of(row))]
    if options.sample:
        print("seed", options.seed, flush=True)
        rows = random.Random(options.seed).sample(rows, min(options.sample, len(rows)))
    baseline = functools.cache(lambda test, variant: status_of(test, variant, ""))
    counts = collections.Counter()
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        results = {pool.submit(prove, row, baseline): row for row in rows}
        for done in concurrent.futures.as_completed(results):
            counts[done.result()] += 1
            print(done.result(), name_of(results[done]), results[done].detail, sep="\t", flush=True)
    print(dict(counts))
    return 1 if counts["unnoticed"] or counts["fails anyway"] else 0 if counts["proved"] else SKIPPED


if __name__ == "__main__":
    sys.exit(main())
