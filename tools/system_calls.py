#!/usr/bin/env python3
"""system_calls.py ROOT: checks that code which runs as root makes dangerous calls only where it may. The build runs it.

src/system_calls.txt lists the files that may, by kind of call. Everything else goes through them: TrustedDir for the
daemons' own files, start_as_user() for a user's, spawn() for programs and ProcessHandle for signals.
"""

from __future__ import annotations

import functools
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from cpp_text import is_test, strip

TABLE = "src/system_calls.txt"
CHECKED = ("src/node", "src/common/exec", "src/common/base", "src/startup", "src/cli")
FUNCTIONS = {
    "identity": "set(?:e|re|res|fs)?[ug]id|setgroups|initgroups|capset",
    "namespace": "setns|unshare|chroot|pivot_root|mount|move_mount|umount2?",
    "process": "v?fork|clone3?|posix_spawnp?|f?exec[lv]p?e?|execveat|system|popen",
    "signal": "t?g?kill|killpg|sigqueue|pidfd_send_signal",
    "connect": "connect",
    "memfd": "memfd_create",
    "owner": "[lf]?chown|fchownat|[lf]?chmod|fchmodat",
    "open": "open|openat2?|creat|fopen|freopen|truncate|mko?stemps?",
    "create": "mkdir|mkdirat|mkdtemp|mknod|mknodat|mkfifo|symlink|symlinkat|link|linkat|rename|renameat2?",
}
# The standard library's, however they are qualified.
LIBRARY = {
    "owner": r"\b(?:fs|filesystem)::permissions\b",
    "open": r"\b[io]?fstream\b(?!>)|\bcopy_file\b",
    "create": r"\bremove_all\b|\b(?:fs|filesystem)::(?:create_\w+|rename|copy)\b",
}
# A call of a global function: a type in front makes it a declaration, and `.`, `->` or `X::` a member.
GLOBAL = re.compile(r"(?:^|[^\w\s.>:&~]|\s[>&:]|&&|\breturn|\belse|\bstd::|(?<![\w>])::)\s*$")
NAME = re.compile(r"\bSYS_(\w+)|\b(\w+)\s*\(")
# Our own functions of these names have one argument. A path that is a constant is not a user's.
HARMLESS = re.compile(r'(?:kill|connect|mount|open)\((?:[^(),]|\([^()]*\))*\)|open\("",|ifstream \w+\(""\)')


@functools.cache
def kind_of(function: str) -> str | None:
    return next((kind for kind, names in FUNCTIONS.items() if re.fullmatch(names, function)), None)


def kinds_in(text: str) -> Iterator[tuple[int, str]]:
    """The offset and kind of each call in C++ without comments and strings."""
    for match in NAME.finditer(text):
        at = match.start()
        kind = kind_of(match[1] or match[2])
        if kind and (match[1] or GLOBAL.search(text[text.rfind("\n", 0, at) + 1:at])) and not HARMLESS.match(text, at):
            yield at, kind
    for kind, pattern in LIBRARY.items() if re.search("fstream|filesystem|fs::", text) else ():
        yield from ((match.start(), kind) for match in re.finditer(pattern, text)
                    if not HARMLESS.match(text, match.start()))


def calls(root: Path) -> Iterator[tuple[str, int, str]]:
    """The file, line and kind of each."""
    for path in sorted(path for directory in CHECKED for path in (root / directory).rglob("*.[ch]pp")):
        if not is_test(str(path)):
            text = strip(path.read_text(encoding="utf-8"))
            yield from ((str(path.relative_to(root / "src")), text.count("\n", 0, at) + 1, kind)
                        for at, kind in kinds_in(text))


def allowed(root: Path) -> set[tuple[str, str]]:
    """Rows have a file, its kinds with commas between, and the reason."""
    rows = [line.split(None, 2) for line in (root / TABLE).read_text(encoding="utf-8").splitlines()
            if line and not line.startswith("#")]
    return {(row[0], kind) for row in rows if len(row) == 3 for kind in row[1].split(",")}


def check(root: Path) -> list[str]:
    table, found = allowed(root), list(calls(root))
    problems = [f"src/{file}:{line}: this file must not make calls of the kind '{kind}'; see {TABLE}"
                for file, line, kind in found if (file, kind) not in table]
    unused = table - {(file, kind) for file, _, kind in found}
    return problems + [f"{TABLE}: {file} makes no call of the kind '{kind}'" for file, kind in sorted(unused)]


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    sys.exit("\n".join(check(Path(sys.argv[1]))) or None)


if __name__ == "__main__":
    main()
