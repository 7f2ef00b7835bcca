"""Support code for the end-to-end tests and the benchmarks. tests/sandbox.py puts this package on PYTHONPATH."""

import os

ROOT = os.path.abspath(os.path.dirname(__file__) + "/../..")
PROGRAMS = ROOT + "/tests/harness/programs"
CACHE = (os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")) + "/flurm"


def built_programs():
    """The directory with the programs under test."""
    return os.path.abspath(os.environ.get("FLURM_BIN") or ROOT + "/build/release/bin")
