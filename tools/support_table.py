#!/usr/bin/env python3
"""Writes docs/reference/slurm-conf-keys.md from src/domain/conf/support.tsv, and prints the counts."""

import collections
import itertools
import pathlib
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[1]
PAGE = ROOT / "docs/reference/slurm-conf-keys.md"
STATES = {"supported": "supported", "not-needed": "not needed", "untested": "untested", "missing": "not implemented",
          "critical": "**not implemented**"}
INTRODUCTION = """# Configuration keys

This page lists the keys of Slurm's configuration files from 22.05 to 26.05, those new in 26.11, and their options.
`flurm config check` reports the same for [your files](../admin/configuration.md).

| state | meaning |
|---|---|
| supported | the named test observes its effect |
| not needed | it has no effect in FLURM's daemons, for the reason given |
| not implemented | it has no effect, and causes a warning. In bold, `flurm migrate check` reports it as a problem |
| untested | FLURM applies it, but no test observes the effect, so it causes a warning too |

Generated from `src/domain/conf/support.tsv` by `tools/support_table.py`; do not edit.
"""


class Row(NamedTuple):
    file: str
    within: str
    name: str
    state: str
    detail: str = "-"
    harmless: str = ""


def read_rows() -> list[Row]:
    rows = []
    file = within = ""
    for line in (ROOT / "src/domain/conf/support.tsv").read_text().splitlines():
        if line.startswith("["):
            file, _, within = line.strip("[]").partition(" ")
        elif line and not line.startswith("#"):
            rows.append(Row(file, within, *line.split("\t")))
    return rows


def table_line(row: Row) -> str:
    details = [] if row.detail == "-" else [f"`{row.detail}`" if row.state == "supported" else row.detail]
    if row.harmless:
        details.append(f"no warning for `{row.harmless}`")
    name = "any other" if row.name == "*" else f"`{row.name}`"
    return f"| {name} | {STATES[row.state]} | {'; '.join(details)} |\n"


def page(rows: list[Row]) -> str:
    text = INTRODUCTION
    for (file, within), section in itertools.groupby(rows, lambda row: (row.file, row.within)):
        text += f"\n### {within}\n" if within else f"\n## {file}\n"
        text += "\n| name | state | test or reason |\n|---|---|---|\n" + "".join(map(table_line, section))
    return text


if __name__ == "__main__":
    PAGE.write_text(page(read_rows()))
    print(dict(collections.Counter(row.state for row in read_rows())))
