"""Helpers for the checks that read C++ sources as text."""

from __future__ import annotations

import re


def strip(text: str) -> str:
    """C++ without comments, and with empty strings, so that words in them do not count."""
    pattern = re.compile(r'//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])+\'', re.S)

    def blank(match: re.Match[str]) -> str:
        kept = "\n" * match.group(0).count("\n")
        return ('""' if match.group(0)[0] in '"R' else "") + kept

    # The path of an #include "…" is wanted; keep those lines.
    lines = []
    for line in pattern.sub(blank, re.sub(r'(#include )"([^"\n]*)"', r"\1<<\2>>", text)).split("\n"):
        lines.append(re.sub(r"<<([^>\n]*)>>", r'"\1"', line))
    return "\n".join(lines)


def is_test(path: str) -> bool:
    return re.search(r"_(test|bench)\.[ch]pp$|/testing/", path) is not None
