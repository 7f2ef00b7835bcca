#!/usr/bin/env python3
"""Linters for the files that did not exist at the first release: `lint.py ROOT BUILD_FOLDER [--changed]`.

clang-format and clang-tidy for C++, flake8 for Python, and mypy, with annotations, for Python that is no test.
Older files get none of it. Prints what is wrong and fails; ends with 77 where the first release is not in the history.
clang-tidy takes long, so what it once found clean is remembered in ~/.cache/flurm/lint, for every checkout.
With --changed, clang-tidy only reads the files whose code changed since the commit CHECKED.
"""

import functools
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

FIRST_RELEASE = "cdc7535a5c2b301088d2825e253cc047128ff91c"
CHECKED = "a929119fc4c68179a7d1fa8c240a4cff2c25639f"  # the linters have passed on this commit
BEFORE_GROUPS = "6ac2109e80eb8eb281ed473b20984f382df10dd9"  # the last release with the flat layout of src/
NOT_HERE = 77
# A seventh of the usual number of steps for each function: with all of them one file can take 40 s.
ANALYZER_BUDGET = ("-Xclang", "-analyzer-config", "-Xclang", "max-nodes=32000")
CLEAN = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "flurm/lint"


def git(root: Path, *words: str) -> list[str]:
    done = subprocess.run(["git", "-c", f"safe.directory={root}", *words], cwd=root, capture_output=True, text=True,
                          check=True)
    return done.stdout.splitlines()


def untracked(root: Path) -> list[str]:
    return git(root, "ls-files", "--others", "--exclude-standard")


def origins(root: Path, release: str) -> dict[str, str]:
    """Maps files to their paths in a release. Moves are followed commit by commit, whatever changed later."""
    found = {name: name for name in git(root, "ls-tree", "-r", "--name-only", release)}
    moves = ["--name-status", "--find-renames=30%", "-l0", "--diff-filter=R"]
    committed = git(root, "log", "--reverse", "--topo-order", "--format=", *moves, release + "..")
    for line in filter(None, committed + git(root, "diff", *moves, "HEAD")):
        _, old, new = line.split("\t")
        if old in found:
            found[new] = found[old]
    return found


def new_files(root: Path) -> list[str]:
    """What was added since, committed or not; what was only moved is as old as it was."""
    added = set(git(root, "diff", "--name-only", "--find-renames", "--diff-filter=A", FIRST_RELEASE, BEFORE_GROUPS))
    old = {name for name, origin in origins(root, BEFORE_GROUPS).items() if origin not in added}
    return sorted({*git(root, "ls-files"), *untracked(root)} - old)


def code_of(text: str) -> str:
    """C++ without the contents of strings and without what a move changes: includes, comments and line breaks."""
    return re.sub(r'#include.*|//(?!.*NOLINT).*|"(?:\\.|[^"\\\n])*"|\s+', "", text)


def changed_sources(root: Path, sources: list[str], headers: list[str]) -> list[str]:
    """The sources that changed since CHECKED and, for each header that did, one source that includes it."""
    checked = origins(root, CHECKED)

    def is_changed(name: str) -> bool:
        before = git(root, "show", f"{CHECKED}:{checked[name]}") if name in checked else []
        return code_of("\n".join(before)) != code_of((root / name).read_text(encoding="utf-8"))

    chosen = set(filter(is_changed, sources))
    for header in filter(is_changed, headers):
        include = "/".join(Path(header).parts[-2:]) + '"'
        users = [name for name in sources if include in (root / name).read_text(encoding="utf-8")]
        if chosen.isdisjoint(users):
            chosen.update(users[:1])
    return sorted(chosen)


def is_python(path: Path) -> bool:
    with path.open("rb") as file:
        first = file.readline()
    return path.suffix == ".py" or (first.startswith(b"#!") and b"python" in first)


def is_test(name: str) -> bool:
    return name.startswith("tests/") or os.path.basename(name).startswith("test_")


def commands(root: Path, build: Path, names: list[str], changed_only: bool) -> list[list[str]]:
    """One command for each that can run beside the others."""
    out: list[list[str]] = []
    cpp = [name for name in names if name.endswith((".cpp", ".hpp", ".c", ".h"))]
    python = [name for name in names if is_python(root / name)]
    if cpp:
        out.append(["clang-format-19", "--dry-run", "--Werror", *cpp])
    sources = [name for name in cpp if name.endswith(".cpp")]
    if changed_only:
        sources = changed_sources(root, sources, [name for name in cpp if name.endswith(".hpp")])
    if sources:
        # The build compiles several files at once; clang-tidy wants to know how each is compiled alone.
        subprocess.run(["cmake", "-S", root, "-B", build, "-G", "Ninja", "-DFLURM_UNITY=OFF", "-DFLURM_WERROR=OFF"],
                       check=True, stdout=subprocess.DEVNULL)
        headers = "|".join(re.escape(name) for name in cpp if name.endswith((".hpp", ".h")))
        # libstdc++'s own stable_sort() uses what is deprecated; g++ tells where we do.
        tidy = [
            "clang-tidy-19", "--quiet", "--extra-arg=-Wno-deprecated-declarations", "--warnings-as-errors=*",
            *(f"--extra-arg={word}" for word in ANALYZER_BUDGET), "-p",
            str(build), f"--header-filter=/({headers})$"]
        # This build has no fuzz targets, so clang-tidy borrows the flags of some other file for them.
        groups = [f"--extra-arg=-I{path}" for path in sorted(root.glob("src/*")) if path.is_dir()]
        out += [[tidy[0], *(groups if name.startswith("fuzz/") else []), *tidy[1:], name] for name in sources]
    if python:
        out.append(["flake8", *python])
    if programs := [name for name in python if not is_test(name)]:
        mypy = ["mypy", "--strict", "--scripts-are-modules", "--cache-dir", str(build / "mypy")]
        out += [[*mypy, name] for name in programs]
    return out


@functools.cache
def digest(path: str) -> bytes:
    return hashlib.sha256(Path(path).read_bytes()).digest()


@functools.cache
def compilers_commands(build: Path) -> dict[str, str]:
    with open(build / "compile_commands.json", encoding="utf-8") as file:
        return {each["file"]: each["command"] for each in json.load(file)}


def fingerprint(root: Path, tidy: list[str]) -> str:
    """Of all that clang-tidy's answer depends on: itself, its settings, the file, and what that includes.
    Empty when the compiler cannot tell."""
    build = tidy[tidy.index("-p") + 1]
    headers = next(word for word in tidy if word.startswith("--header-filter=")).partition("=")[2]
    compiler = shlex.split(compilers_commands(Path(build)).get(str(root / tidy[-1]), ""))
    if "-o" not in compiler:
        return ""
    compiler[compiler.index("-o"):] = ["-M", str(root / tidy[-1])]  # "-o OBJECT -c FILE" is the end of it
    listing = subprocess.run(compiler, cwd=root, capture_output=True, text=True)
    if listing.returncode != 0:
        return ""
    used = [word for word in listing.stdout.split()[1:] if word != "\\"]
    program = subprocess.run([tidy[0], "--version"], capture_output=True, text=True).stdout
    settings = [word for word in [*tidy, *compiler] if word != build and not word.startswith("--header-filter=")]
    out = hashlib.sha256("\0".join([program, *settings]).replace(str(root), "").encode())
    for path in [str(root / ".clang-tidy"), *used]:
        looked_at = re.search(headers, path) is not None
        out.update(f"{path.replace(str(root), '')} {looked_at}".encode() + digest(path))
    return out.hexdigest()


def run(root: Path, command: list[str]) -> str:
    done = subprocess.run(command, cwd=root, capture_output=True, text=True)
    return f"{command[0]}:\n{done.stdout}{done.stderr}" if done.returncode != 0 else ""


def flags_of(root: Path, tidy: list[str]) -> tuple[str, ...]:
    words = shlex.split(compilers_commands(Path(tidy[tidy.index("-p") + 1])).get(str(root / tidy[-1]), ""))
    return tuple(words[1:words.index("-o")]) if "-o" in words else ()


def run_together(root: Path, batch: list[list[str]]) -> str:
    """Most of clang-tidy's time goes into headers, so files that are compiled alike are read as one."""
    if len(batch) == 1:
        return run(root, batch[0])
    names = [each[-1] for each in batch]
    # Only under this name does the analyzer follow the paths through included files.
    with tempfile.NamedTemporaryFile("w", prefix="UnifiedSource", suffix=".cpp") as file:
        file.writelines(f'#include "{root / name}"  // NOLINT(bugprone-suspicious-include)\n' for name in names)
        file.flush()
        *tidy, header_filter, _ = batch[0]
        said = run(root, [
            *tidy, "|".join([header_filter, *(re.escape(name) for name in names)]), f"--config-file={root}/.clang-tidy",
            file.name, "--", *flags_of(root, batch[0])])
    if "[clang-diagnostic-" not in said:
        return said
    half = len(batch) // 2  # their names may clash
    return run_together(root, batch[:half]) + run_together(root, batch[half:])


def run_all(root: Path, all_commands: list[list[str]], pool: ThreadPoolExecutor) -> Iterator[str]:
    tidies = [each for each in all_commands if each[0].startswith("clang-tidy")]
    yield from pool.map(lambda each: run(root, each), [each for each in all_commands if each not in tidies])
    marks = dict(pool.map(lambda each: (each[-1], fingerprint(root, each)), tidies))
    CLEAN.mkdir(parents=True, exist_ok=True)
    alike: dict[tuple[str, ...], list[list[str]]] = {}
    for each in tidies:
        name = each[-1]
        if marks[name] and (CLEAN / marks[name]).exists():
            os.utime(CLEAN / marks[name])
        else:
            alike.setdefault((*Path(name).parent.parts[:3], *(flags_of(root, each) or [name])), []).append(each)
    for batch, said in zip(alike.values(), pool.map(lambda batch: run_together(root, batch), alike.values())):
        for each in batch:
            if not said and marks[each[-1]]:
                (CLEAN / marks[each[-1]]).touch()
        yield said


def forget_old() -> None:
    """What nobody has asked for in a month is of files that look different now."""
    for mark in CLEAN.glob("*"):
        if mark.stat().st_mtime < time.time() - 30 * 86400:
            mark.unlink(missing_ok=True)


def main(root: Path, build: Path, changed_only: bool) -> int:
    try:
        names = [name for name in new_files(root) if (root / name).is_file()]
    except subprocess.CalledProcessError as error:
        print("Cannot determine which files are new: the first release is not in the Git history:", error.stderr)
        return NOT_HERE
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        complaints = 0
        for text in filter(None, run_all(root, commands(root, build, names, changed_only), pool)):
            print(text, flush=True)
            complaints += 1
    forget_old()
    print(f"{len(names)} new files, {complaints} complaints")
    return 1 if complaints else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve(), "--changed" in sys.argv[3:]))
