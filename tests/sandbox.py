#!/usr/bin/env python3
"""sandbox.py [--reports DIR] COMMAND…: runs a test, and contains its processes and mounts.

A COMMAND that ends in .py is run with this interpreter, and can import the package `harness`.

The test fails if it leaves processes behind; they are killed. As root, it also gets a mount namespace in which /etc and
the CPU frequencies are read-only. With --reports, it fails if any of its processes wrote a sanitizer report
(sanitizer_options.cpp).

An end-to-end test gets the programs of the Slurm release in FLURM_SLURM, by default Debian 13's. Without root it gets
the host's.
"""

import contextlib
import ctypes
import os
import signal
import subprocess
import sys
import time
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
from harness import releases, runner  # noqa: E402

TESTS = Path(__file__).resolve().parent
CLONE_NEWNS, PR_SET_CHILD_SUBREAPER = 0x20000, 36
EXIT_TIMEOUT = float(os.environ.get("FLURM_EXIT_TIMEOUT", 20))  # for processes that are already on their way out
LIBC = ctypes.CDLL(None)


def isolate_mounts(reports):
    """Returns whether that was possible."""
    if LIBC.unshare(CLONE_NEWNS) or subprocess.run(["mount", "--make-rslave", "/"], capture_output=True).returncode:
        return False  # not root, or in a chroot
    for path in filter(os.path.isdir, ("/etc", "/sys/devices/system/cpu/cpufreq")):
        subprocess.run(["mount", "--rbind", path, path], check=True)
        subprocess.run(["mount", "-o", "remount,bind,ro", path], check=True)
    if reports:
        subprocess.run(["mount", "--mkdir", "-t", "tmpfs", "tmpfs", reports], check=True)
        (reports / "collect").touch()
    return True


def use_release():
    release = os.environ.setdefault("FLURM_SLURM", releases.DEFAULT)
    subprocess.run(["sh", "-c", releases.MOUNT, "sh", releases.release_folder(release)], check=True)


def has_children():
    """Reaps those that have exited."""
    try:
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass
    except ChildProcessError:
        return False
    return True


def kill_leftovers(timeout):
    """Returns the command lines of the processes that were still running after the timeout."""
    killed = {}
    deadline = time.monotonic() + timeout
    while has_children() and time.monotonic() < deadline + 10:
        if time.monotonic() > deadline:
            for line in subprocess.run(["pgrep", "-aP", str(os.getpid())], capture_output=True).stdout.splitlines():
                pid, _, command = line.decode(errors="replace").partition(" ")
                killed.setdefault(pid, command)
                with contextlib.suppress(ProcessLookupError):
                    os.kill(int(pid), signal.SIGKILL)
        time.sleep(0.05)
    return killed.values()


def run(command):
    """Returns the exit status. Daemons that the test starts become our children, and are reaped at once."""
    test = subprocess.Popen(command)
    while (ended := os.wait())[0] != test.pid:
        pass
    status = os.waitstatus_to_exitcode(ended[1])
    if status < 0:
        print(f"The test was killed by signal {-status}.")
    return status if status >= 0 else 128 - status


def findings(report):
    """LeakSanitizer also notes each thread that exits or is killed during its check."""
    lines = report.read_text(errors="replace").splitlines(keepends=True)
    return "".join(line for line in lines if "==Unable to get registers from thread" not in line)


def main(arguments):
    reports, command = (Path(arguments[1]), arguments[2:]) if arguments[0] == "--reports" else (None, arguments)
    if command[0].endswith(".py"):
        command = [sys.executable, "-B", *command]
    os.environ["PYTHONPATH"] = str(TESTS)
    is_end_to_end = any(word.endswith(".py") and TESTS / "e2e" in Path(word).resolve().parents for word in command)
    try:
        if isolate_mounts(reports) and is_end_to_end:
            use_release()
    except unittest.SkipTest as reason:
        print(f"Skipped module: {reason}", file=sys.stderr)
        return runner.SKIPPED
    LIBC.prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        status = run(command)
    except KeyboardInterrupt:
        kill_leftovers(2)
        return 130
    # Slurm's own supervisor keeps retrying its report after its cluster has been stopped.
    subprocess.run(["pkill", "-KILL", "-x", "slurmstepd", "-P", str(os.getpid())])
    faults = [f"The test left a process running: {each}" for each in kill_leftovers(EXIT_TIMEOUT)]
    if reports:
        faults += filter(None, map(findings, sorted(reports.glob("report.*"))))
    for fault in faults:
        print(fault)
    return 1 if faults else status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
