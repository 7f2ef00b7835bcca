#!/usr/bin/env python3
"""Lists the skipped cases of a ctest run with their reasons: `skipped_cases.py LastTest.log`."""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

SKIPS = (
    r"^Skipped (?P<case>\S+): (?P<reason>.*)",  # tests/real-clients/runner.py
    r": Skipped\n(?P<reason>.*)\n+\[  SKIPPED \] (?P<case>[^\s,]+)",  # GoogleTest
    r"^Not run: (?P<case>)(?P<reason>.*)",  # a file that exits before its first case
)


def skipped_cases(log: str) -> Iterator[str]:
    parts = re.split(r"^\d+/\d+ Test: (\S+)$", log, flags=re.MULTILINE)
    for test, output in zip(parts[1::2], parts[2::2]):
        for pattern in SKIPS:
            for match in re.finditer(pattern, output, re.MULTILINE):
                yield f"{test} {match['case'] or '(all cases)'}: {match['reason'] or 'no reason given'}"


if __name__ == "__main__":
    if cases := sorted(set(skipped_cases(Path(sys.argv[1]).read_text(errors="replace")))):
        print(f"Skipped cases ({len(cases)}):", *cases, sep="\n  ")
