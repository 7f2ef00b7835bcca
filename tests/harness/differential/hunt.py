#!/usr/bin/env python3
"""Compares FLURM with Slurm on generated cases, and prints the differences that are not intended. Needs root.

    tests/sandbox.py tests/harness/differential/hunt.py --release 26.05 --first 1000 --seeds 40 --shrink
"""

import argparse
import collections
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from harness.differential import compare
from harness.differential.answers import CACHE, Answers
from harness.differential.generator import JOBS_PER_SEED, generate


def verdict(found):
    if found.is_void():
        return "without a result from Slurm"
    if found.differences():
        return "differ"
    return "excused as a whole" if found.is_excused() else "agree"


def run_seed(release, seed):
    config, cases = generate(seed)
    try:
        with Answers(release, "slurm", config, CACHE) as slurm:
            slurm.of(cases)
    except (subprocess.TimeoutExpired, AssertionError) as error:
        print(f"Seed {seed} is not compared, because Slurm failed: {error}", flush=True)
        return []
    return compare.run(release, config, cases)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--release", choices=("22.05", "24.11", "26.05"), default="26.05")
    parser.add_argument("--first", type=int, default=1, help="the first seed")
    parser.add_argument("--seeds", type=int, default=1, help=f"each has {JOBS_PER_SEED} jobs")
    parser.add_argument("--parallel", type=int, default=4, help="seeds that run at the same time")
    parser.add_argument("--shrink", action="store_true", help="reduce each difference to a short case")
    options = parser.parse_args()
    seeds = range(options.first, options.first + options.seeds)
    totals = collections.defaultdict(collections.Counter)
    with ThreadPoolExecutor(options.parallel) as pool:
        for seed, results in zip(seeds, pool.map(lambda each: run_seed(options.release, each), seeds)):
            for found in results:
                totals[type(found.case).__name__][verdict(found)] += 1
                if found.differences():
                    print(f"seed {seed}: {compare.shrink(found) if options.shrink else found}", flush=True)
    for kind, counts in totals.items():
        print(f"{kind}: " + ", ".join(f"{count} {name}" for name, count in sorted(counts.items())))
    return int(any(counts["differ"] for counts in totals.values()))


if __name__ == "__main__":
    sys.exit(main())
