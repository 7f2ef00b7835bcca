#!/usr/bin/env python3
"""layering.py ROOT: checks that the libraries of src/ use only what they may. The build runs it.

src/groups.cmake lists the groups that each group may use. Each library.cmake lists the dependencies of its library.
"""

from __future__ import annotations

import itertools
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from cpp_text import is_test

INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*["<]([^">\n]+)', re.M)

RELEASE_CONSTANT = re.compile(r"\bv\d\d_\d\d\b|slurm_releases")
COMPARED_CLIENT = re.compile(r"(\.|->)client_version\s*[<>]")
FOLLOW_CLIENT_RULES = ("acct", "admission", "sched", "state")


class Library(NamedTuple):
    directory: Path
    group: str
    pure: bool
    deps: list[str]


def calls(path: Path, function: str) -> list[list[str]]:
    """The arguments of each call of a CMake function."""
    return [each.split() for each in re.findall(rf"^{function}\(([^)]*)\)", path.read_text(encoding="utf-8"), re.M)]


def values(arguments: list[str], keyword: str) -> list[str]:
    following = arguments[arguments.index(keyword) + 1:] if keyword in arguments else []
    return list(itertools.takewhile(str.islower, following))


def libraries(root: Path) -> dict[str, Library]:
    return {path.parent.name: Library(path.parent, path.relative_to(root).parts[1], "PURE" in arguments,
                                      values(arguments, "DEPS"))
            for path in sorted(root.glob("src/**/library.cmake")) for arguments in calls(path, "flurm_library")}


def check_dependencies(root: Path, table: dict[str, Library]) -> Iterator[str]:
    groups = {arguments[0]: arguments for arguments in calls(root / "src/groups.cmake", "flurm_group")}
    for name, library in table.items():
        where = f"{library.directory.relative_to(root)}/library.cmake"
        group = groups.get(library.group, [])
        if name not in (values(group, "LIBRARIES") or group[:1]):
            yield f"{where}: {name} is not listed in src/groups.cmake"
        for dep in library.deps:
            if dep not in table:
                yield f"{where}: {dep} is not a library"
            elif table[dep].group not in [library.group, *values(group, "USES")]:
                yield f"{where}: group {library.group} must not use {dep}, which is in group {table[dep].group}"
            elif library.pure and not table[dep].pure and dep != "base":
                yield f"{where}: the pure library {name} must not use {dep}"


def reachable(table: dict[str, Library], name: str) -> list[str]:
    found = [name]
    for each in found:
        found += [dep for dep in table[each].deps if dep in table and dep not in found]
    return found


def check_includes(root: Path, table: dict[str, Library]) -> Iterator[str]:
    # Slurm installs its own headers in slurm/, so only paths that exist in src/ count as ours.
    for name, library in table.items():
        allowed = reachable(table, name)
        for path in sorted(library.directory.rglob("*.*")):
            if path.suffix not in (".cpp", ".hpp", ".def"):
                continue
            for header in INCLUDE.findall(path.read_text(encoding="utf-8", errors="replace")):
                first = header.partition("/")[0]
                if ".." in header or (first not in table and "/" in header and (root / "src" / header).is_file()):
                    yield f"{path.relative_to(root)}: the include {header} must start with the name of a library"
                elif first in table and first not in allowed:
                    yield f"{path.relative_to(root)}: {name} must not include {header}: {first} is not in its DEPS"


def check_releases(root: Path, table: dict[str, Library]) -> Iterator[str]:
    """What depends on the release of a job's client has a name, and a place in one table."""
    for name, library in table.items():
        for path in sorted(library.directory.rglob("*.?pp")):
            if is_test(str(path)):
                continue
            text = path.read_text(encoding="utf-8", errors="replace")
            found = COMPARED_CLIENT.search(text) or (name in FOLLOW_CLIENT_RULES and RELEASE_CONSTANT.search(text))
            if found:
                yield f"{path.relative_to(root)}: {found[0]} tests a release; name a rule in model/client_rules.hpp"


def check(root: Path) -> list[str]:
    table = libraries(root)
    if not table:
        return [f"no libraries found in {root}/src"]
    return [*check_dependencies(root, table), *check_includes(root, table), *check_releases(root, table)]


if __name__ == "__main__":
    sys.exit("\n".join(check(Path(sys.argv[1]))) or 0)
