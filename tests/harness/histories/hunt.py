#!/usr/bin/env python3
"""Compares FLURM with Slurm on generated histories, or on those in files, and prints the differences. Needs root.

    tests/sandbox.py tests/harness/histories/hunt.py --release 26.05 --seeds 1000-1019 --shrink 20
"""

import argparse
import collections
import dataclasses
import hashlib
import pathlib
import sys
import traceback
from concurrent.futures import ThreadPoolExecutor

import harness
from harness.differential.allocation import numbers
from harness.histories.generator import Generator
from harness.histories.history import History
from harness.histories.history_site import Shared
from harness.histories.player import Finding, record, replay
from harness.histories.recording import Recording
from harness.histories.shrink import shrink

CACHE = pathlib.Path(harness.CACHE, "histories")


def record_seed(shared: Shared, release: str, seed: int) -> Recording:
    generator = Generator(seed)
    return record(shared, release, generator.history, lambda player: generator.steps(lambda: player.latest))


def read_history(path: pathlib.Path) -> tuple[str, History]:
    """The name and the history in a text file, or in a recording such as 26.05-holds.json.xz."""
    if path.suffix == ".xz":
        return path.name.partition("-")[2].removesuffix(".json.xz"), Recording.load(path).history
    return path.stem, History.parse(path.read_text())


def report(history: History, findings: list[Finding]) -> str:
    """The history up to the last difference, in the form that --file reads."""
    lines, by_step = list(history.settings), dict(findings)
    for number, step in enumerate(history.steps[:findings[-1].step + 1]):
        first_of_kind = {each.kind: each for each in reversed(by_step.get(number, []))}
        lines += [step, *(f"    # {each}" for each in reversed(first_of_kind.values()))]
    return "\n".join(lines)


class Hunt:
    def __init__(self, shared: Shared, options: argparse.Namespace) -> None:
        self.shared, self.options = shared, options

    def recording(self, source: int | History) -> Recording:
        release, is_seed = self.options.release, isinstance(source, int)
        name = source if is_seed else hashlib.sha256(str(source).encode()).hexdigest()[:16]
        path = self.options.cache / f"{release}-{name}.json.xz"
        if not path.exists():
            (record_seed if is_seed else record)(self.shared, release, source).save(path)
        return Recording.load(path)

    def findings(self, source: int | History) -> list[Finding]:
        return replay(self.shared, self.recording(source), self.options.ignore, bool(self.options.keep))

    def shrunk(self, history: History, last: Finding) -> History:
        kind = max(last.differences, key=lambda each: each.is_decisive).kind

        def trial(shorter: History) -> int:
            return next((step + 1 for step, found in self.findings(shorter) for each in found if each.kind == kind), 0)

        return shrink(dataclasses.replace(history, steps=history.steps[:last.step + 1]), trial, self.options.shrink)

    def run(self, name: str, source: int | History) -> str:
        """Prints the differences, and returns the verdict."""
        try:
            history = self.recording(source).history
            if self.options.only_slurm:
                return "recorded"
            findings = self.findings(source)
            if self.options.keep:
                agreed = self.recording(source).up_to(findings[0].step if findings else len(history.steps))
                agreed.save(self.options.keep / f"{agreed.release}-{name.removeprefix('seed ')}.json.xz")
            if not findings:
                print(f"== {name} agrees", flush=True)
                return "agree"
            verdict = "diverge" if any(each.is_decisive for each in findings[-1].differences) else "differ in details"
            if self.options.shrink:
                shorter = self.shrunk(history, findings[-1])
                history, findings = (shorter, again) if (again := self.findings(shorter)) else (history, findings)
            print(f"== {name}: the sides {verdict}\n{report(history, findings)}\n", flush=True)
            return verdict
        except Exception:
            print(f"== {name} could not be compared\n{traceback.format_exc()}", flush=True)
            return "not compared"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--release", choices=("24.11", "26.05"), default="26.05")
    parser.add_argument("--seeds", type=numbers, default="1", metavar="LIST", help="such as 3,10-19")
    parser.add_argument("--file", type=pathlib.Path, nargs="+", default=[], help="histories or recordings to run")
    parser.add_argument("--parallel", type=int, default=8, help="histories that run at the same time")
    parser.add_argument("--shrink", type=int, default=0, metavar="TRIALS", help="reduce the last difference of each")
    parser.add_argument("--ignore", default="", metavar="REGEX", help="kinds of differences, such as job/Reason")
    parser.add_argument("--cache", type=pathlib.Path, default=CACHE, help="the directory of Slurm's recordings")
    parser.add_argument("--keep", type=pathlib.Path, metavar="DIR", help="save recordings up to their first difference")
    parser.add_argument("--only-slurm", action="store_true", help="record, and do not compare")
    options = parser.parse_args()
    sources = dict(map(read_history, options.file)) or {f"seed {seed}": seed for seed in options.seeds}
    with Shared() as shared, ThreadPoolExecutor(options.parallel) as pool:
        verdicts = collections.Counter(pool.map(Hunt(shared, options).run, sources, sources.values()))
    print(", ".join(f"{count} {verdict}" for verdict, count in sorted(verdicts.items())))
    return int(bool(verdicts.keys() - {"agree", "recorded"}))


if __name__ == "__main__":
    sys.exit(main())
