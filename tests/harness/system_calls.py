"""Traces a daemon and all that it starts, and tells which system calls were made with root's privileges."""

import contextlib
import re
import signal
import subprocess
import tempfile
from pathlib import Path

from harness.cluster import wait_for

STARTS = ("clone", "clone3", "fork", "vfork")


def calls_in(text):
    """(thread ID, call) in the order in which the calls began."""
    calls, unfinished = [], {}
    for line in text.splitlines():
        thread, call = line.split(None, 1)
        if resumed := re.match(r"<\.\.\. \w+ resumed>", call):
            if thread in unfinished:
                unfinished.pop(thread)[1] += call[resumed.end():]
            continue
        calls.append([thread, call.removesuffix(" <unfinished ...>")])
        if call.endswith("<unfinished ...>"):
            unfinished[thread] = calls[-1]
    return calls


def by_privilege(text):
    """Two lists of calls: those of threads with a real, effective or saved UID of 0, and the others."""
    uids, privileged, unprivileged = {}, [], []
    for thread, call in calls_in(text):
        own = uids.setdefault(thread, (0, 0, 0))
        (privileged if 0 in own else unprivileged).append(call)
        if changed := re.fullmatch(r"setresuid\((-?\d+), (-?\d+), (-?\d+) ?\) += 0", call):
            uids[thread] = tuple(old if new == "-1" else int(new) for old, new in zip(own, changed.groups()))
        elif changed := re.fullmatch(r"setuid\((\d+) ?\) += 0", call):
            uids[thread] = (int(changed[1]),) * 3
        elif call.split("(")[0] in STARTS and (child := re.search(r"= (\d+)$", call)):
            uids[child[1]] = own
    return privileged, unprivileged


@contextlib.contextmanager
def traced(pid):
    """Yields two lists, which by_privilege() fills at the end. A call shows its paths, and those of its descriptors,
    but none of its data. The daemon must not have children yet."""
    privileged, unprivileged = [], []
    with tempfile.NamedTemporaryFile("r", errors="replace") as log:
        command = ["strace", "-f", "-qq", "-y", "-s0", "-esignal=none", "-o", log.name, f"-p{pid}"]
        with subprocess.Popen(command) as tracer:
            try:
                wait_for(lambda: all(f"TracerPid:\t{tracer.pid}\n" in each.read_text()
                                     for each in Path(f"/proc/{pid}/task").glob("*/status")), 30, "strace")
                yield privileged, unprivileged
            finally:
                tracer.send_signal(signal.SIGTERM)
        privileged[:], unprivileged[:] = by_privilege(log.read())
