"""Finds the hardening features that an ELF program lacks."""

import re
import subprocess

EVIDENCE = {
    "PIE": r"\(FLAGS_1\).* PIE",
    "RELRO": r"GNU_RELRO",
    "immediate binding": r"\(FLAGS_1\).* NOW",
    "non-executable stack": r"GNU_STACK.* RW ",
    "stack protector": r"__stack_chk_fail",
    "libstdc++ assertions": r"__glibcxx_assert_fail",
    "_FORTIFY_SOURCE": r"__\w+_chk\b",
}


def missing(*files):
    """`files`: a program and, if it is stripped, its debug file."""
    elf = subprocess.run(["readelf", "--wide", "--segments", "--dynamic", "--symbols", *files], capture_output=True,
                         text=True, errors="replace").stdout
    return [name for name, pattern in EVIDENCE.items() if not re.search(pattern, elf)]
