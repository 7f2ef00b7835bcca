#!/usr/bin/env python3
"""Lists the skipped cases of a ctest run with their reasons: `skipped_cases.py [--strict] LastTest.log`.

With --strict, fails if a case was skipped for something that could have been installed."""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

SKIPS = (
    r"^Skipped (?P<case>\S+): (?P<reason>.*)",  # tests/harness/runner.py
    r": Skipped\n(?P<reason>.*)\n+\[  SKIPPED \] (?P<case>[^\s,]+)",  # GoogleTest
    r"^Not run: (?P<case>)(?P<reason>.*)",  # a file that exits before its first case
    r"^  skipped: (?P<case>[^:]+): (?P<reason>.*)",  # this program, in a test that runs the tests of another build
)
# The reason for a missing prerequisite starts with "needs" or "no". Any other says why the case does not apply.
MISSING = re.compile(r"[^:]*: (needs|no) ", re.IGNORECASE)
NOT_INSTALLABLE = re.compile(r"kernel|namespace|mounts|cgroup|FUSE|CPUs")


def skipped_cases(log: str) -> Iterator[str]:
    parts = re.split(r"^\d+/\d+ Test: (\S+)$", log, flags=re.MULTILINE)
    for test, output in zip(parts[1::2], parts[2::2]):
        for pattern in SKIPS:
            for match in re.finditer(pattern, output, re.MULTILINE):
                yield f"{test} {match['case'] or '(all cases)'}: {match['reason'] or 'no reason given'}"


def main(log: Path, strict: bool) -> int:
    cases = sorted(set(skipped_cases(log.read_text(errors="replace"))))
    if cases:
        print(f"Skipped cases ({len(cases)}):", *cases, sep="\n  skipped: ")
    missing = [case for case in cases if MISSING.match(case) and not NOT_INSTALLABLE.search(case.partition(": ")[2])]
    if not (strict and missing):
        return 0
    print("FAILED, because a package is missing (see tools/packages):", *missing, sep="\n  ")
    return 1


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[-1]), "--strict" in sys.argv[1:-1]))
