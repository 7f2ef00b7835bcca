#!/usr/bin/env python3
"""Numbers the entries of Slurm's changelog, and compares them with the verdicts in tests/e2e/compat/changelog.

    tools/slurm_changelog.py count                 the verdicts by kind
    tools/slurm_changelog.py open SLURM_GIT_DIR    the entries that have no verdict, with their text
    tools/slurm_changelog.py all SLURM_GIT_DIR     every entry, with its verdict and text

An entry is named RELEASE:NUMBER, by its position in that release's section. An entry that is repeated in a later
release keeps its first name. The changes of the next release are only in commit messages: they are named
next:COMMIT, with a letter for each further change of one commit.
"""

import argparse
import collections
import pathlib
import re
import string
import subprocess
import sys
from typing import Iterator, NamedTuple

DIRECTORY = pathlib.Path(__file__).resolve().parent.parent / "tests/e2e/compat/changelog"
FIRST_RELEASE = "23.02"
KINDS = ("not-applicable", "equal", "fixed", "intended", "not-testable", "differs")


class Verdict(NamedTuple):
    entry: str
    kind: str
    evidence: str  # a scenario or test; for the kinds that have no run, the reason
    area: str


def read_verdicts(directory: pathlib.Path = DIRECTORY) -> list[Verdict]:
    """A row is `ENTRIES<tab>KIND<tab>EVIDENCE`, where ENTRIES looks like `23.02.1:4,9 24.05.0:2`."""
    verdicts = []
    for path in sorted(directory.glob("*.tsv")):
        for number, line in enumerate(path.read_text().splitlines(), 1):
            if not line or line.startswith("#"):
                continue
            cells = line.split("\t")
            if len(cells) != 3 or cells[1] not in KINDS or not all(cells):
                raise ValueError(f"{path}:{number}: expected entries, one of {', '.join(KINDS)}, and evidence")
            for group in cells[0].split():
                release, _, numbers = group.partition(":")
                verdicts += [Verdict(f"{release}:{each}", cells[1], cells[2], path.stem) for each in numbers.split(",")]
    return verdicts


def git(directory: str, *words: str) -> str:
    return subprocess.run(["git", "-C", directory, *words], check=True, stdout=subprocess.PIPE, text=True,
                          errors="replace").stdout


def released_entries(text: str) -> Iterator[tuple[str, str]]:
    """Of one file of CHANGELOG/, oldest release first."""
    for section in reversed(re.split(r"^## Changes in (?:Slurm )?", text, flags=re.MULTILINE)[1:]):
        release, _, body = section.partition("\n")
        for number, entry in enumerate(re.split(r"^\* ", body, flags=re.MULTILINE)[1:], 1):
            yield f"{release.strip()}:{number}", " ".join(entry.split())


def unreleased_entries(directory: str, since: str) -> Iterator[tuple[str, str]]:
    log = git(directory, "log", "--reverse", "--no-merges", "--format=%x00%H%n%B", since + "..master")
    for commit in log.split("\0")[1:]:
        changes = re.findall(r"^Changelog:(.*(?:\n[ \t]+\S.*)*)", commit, flags=re.MULTILINE)
        for letter, change in zip(("", *string.ascii_uppercase), changes):
            yield f"next:{commit[:7]}{letter}", " ".join(change.split())


def read_entries(directory: str) -> dict[str, str]:
    """The text of each entry, by its name."""
    files = [name for name in git(directory, "ls-tree", "--name-only", "master", "CHANGELOG/").split()
             if name >= f"CHANGELOG/slurm-{FIRST_RELEASE}.md"]
    found = [each for name in files for each in released_entries(git(directory, "show", "master:" + name))]
    newest_tag = "slurm-" + found[-1][0].partition(":")[0].replace(".", "-") + "-1"
    first_names: dict[str, str] = {}
    for name, text in [*found, *unreleased_entries(directory, newest_tag)]:
        first_names.setdefault(text, name)
    return {name: text for text, name in first_names.items()}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("action", choices=("count", "open", "all"))
    parser.add_argument("slurm_git_dir", nargs="?")
    options = parser.parse_args()
    verdicts = {each.entry: each for each in read_verdicts()}
    if options.action == "count":
        counts = collections.Counter((each.kind, each.entry.startswith("next:")) for each in verdicts.values())
        print(f"{'':16}released  next")
        for kind in KINDS:
            print(f"{kind:16}{counts[kind, False]:8}{counts[kind, True]:6}")
        return 0
    if not options.slurm_git_dir:
        parser.error("this action needs Slurm's git directory")
    entries = read_entries(options.slurm_git_dir)
    for name, text in entries.items():
        if verdict := verdicts.get(name):
            if options.action == "all":
                print(name, verdict.kind, verdict.evidence, text, sep="\t")
        else:
            print(name, *(["open", ""] if options.action == "all" else []), text, sep="\t")
    if unknown := sorted(verdicts.keys() - entries.keys()):
        print("Verdicts without an entry:", *unknown, file=sys.stderr)
    return 1 if unknown else 0


if __name__ == "__main__":
    sys.exit(main())
