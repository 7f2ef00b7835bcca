#!/usr/bin/env python3
"""Writes the reference pages of the support tables for settings, requests and responses, and prints the counts."""

import collections
import itertools
import pathlib
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[1]
STATES = {"supported": "supported", "untested": "untested", "not-needed": "not needed",
          "missing": "not implemented", "critical": "**not implemented**"}
ABOUT_SETTINGS = """# Configuration keys

This page lists the keys of Slurm's configuration files from 22.05 to 26.05, those new in 26.11, and their options.
`flurm config check` reports the same for [your files](../operate/configuration.md).

| state | meaning |
|---|---|
| supported | the named test observes its effect |
| not needed | it has no effect in FLURM's daemons, for the reason given |
| not implemented | it has no effect, and causes a warning. In bold, it is an error unless `WaivedSettings` names it |
"""
ABOUT_REQUESTS = """# Request fields and flags

This page lists the fields of the [request structures](messages.md) that each daemon accepts, and their
[flag bits](#flags), under Slurm's names from 22.05 to 26.05. Debug flags have
[their own page](../../reference/debug-flags.md).

| state | meaning |
|---|---|
| supported | the named test observes its effect, in at least one of the requests and releases that have it |
| not needed | it needs no effect, for the reason given, which refers to Slurm 26.05 |
| not implemented | the request is *refused*, or the user is *warned* |

If a request edits a record, such as a partition or a QOS, the observed effect can be the changed record.
The states are model-labelled, from reading the tests and the sources.
"""
ABOUT_RESPONSES = """# Response fields

This page lists the [messages](messages.md) that each daemon sends, as a response or of its own accord, and
their fields, under Slurm's names from 22.05 to 26.05.

| state | meaning |
|---|---|
| supported | the daemon sent it with a value in a run of the named test, which checks what the receiver does |
| untested | the daemon fills it in, but no test is recorded in which it has a value |
| not needed | it is not sent or stays empty, for the reason given, which refers to Slurm 26.05 |
| not implemented | it is not sent or stays empty, with the consequence given |

A test may check a message's effect without asserting each of its fields. The states other than *supported* are
model-labelled, from reading the sources.
"""


class Row(NamedTuple):
    file: str
    within: str
    name: str
    state: str
    detail: str = "-"
    harmless: str = ""


class Table(NamedTuple):
    source: pathlib.Path
    page: pathlib.Path
    introduction: str


SETTINGS = Table(ROOT / "src/domain/conf/support.tsv", ROOT / "docs/reference/slurm-conf-keys.md", ABOUT_SETTINGS)
REQUESTS = Table(ROOT / "src/slurm/wire/support.tsv", ROOT / "docs/develop/protocol/request-fields.md", ABOUT_REQUESTS)
RESPONSES = Table(ROOT / "src/slurm/wire/responses.tsv", ROOT / "docs/develop/protocol/response-fields.md",
                  ABOUT_RESPONSES)


def read_rows(table: Table) -> list[Row]:
    rows = []
    file = within = ""
    for line in table.source.read_text().splitlines():
        if line.startswith("["):
            file, _, within = line.strip("[]").partition(" ")
        elif line and not line.startswith("#"):
            rows.append(Row(file, within, *line.split("\t")))
    return rows


def entries(table: Table) -> list[Row]:
    """Returns a row for each name; a line of the table can list several."""
    return [row._replace(name=name) for row in read_rows(table) for name in row.name.split()]


def table_line(row: Row) -> str:
    details = [] if row.detail == "-" else [f"`{row.detail}`" if row.state == "supported" else row.detail]
    if row.harmless:
        details.append(f"no warning for `{row.harmless}`")
    name = "any other" if row.name == "*" else ", ".join(f"`{name}`" for name in row.name.split())
    return f"| {name} | {STATES[row.state]} | {'; '.join(details)} |\n"


def page(table: Table) -> str:
    text = table.introduction
    text += f"\nGenerated from `{table.source.relative_to(ROOT)}` by `tools/support_table.py`; do not edit.\n"
    for file, rows in itertools.groupby(read_rows(table), lambda row: row.file):
        text += f"\n## {file}\n"
        for within, section in itertools.groupby(rows, lambda row: row.within):
            text += f"\n### {within}\n" if within else ""
            text += "\n| name | state | test or reason |\n|---|---|---|\n" + "".join(map(table_line, section))
    return text


if __name__ == "__main__":
    for each in SETTINGS, REQUESTS, RESPONSES:
        each.page.write_text(page(each))
        print(each.page.name, dict(collections.Counter(row.state for row in entries(each))))
