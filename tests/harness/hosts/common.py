"""Settings and small helpers of a site of separate hosts. A process has at most one such site."""

import atexit
import collections
import contextlib
import glob
import json
import os
import subprocess
import sys
import time
import types
import warnings

from harness import built_programs

CPUS, GPUS, LICENSES, SLURMD_TIMEOUT, BEAT = 8, 2, 3, 30, 0.5
USERS = {"daemon": (1, 1), "bin": (2, 2), "nobody": (65534, 65534)}
now = time.time

RUN = types.SimpleNamespace(bin=built_programs(), start=now(), dir=None, clusters={"north": ""}, controllers=3, nodes=6,
                            federation=False, mariadb=False, scripts=False, slurm_conf="", flurm_conf=[], seed=1,
                            rate=2, array=30, pace=1, drain=240)


def enter_namespaces():
    """Runs this program again as the first process of new network, mount and PID namespaces. All ends with it."""
    if os.getpid() == 1:
        # At exit, because unittest resets the filters. The site's processes end with this one.
        atexit.register(warnings.simplefilter, "ignore", ResourceWarning)
        return
    if os.geteuid() != 0 or subprocess.run(["unshare", "-nmpf", "true"], capture_output=True).returncode != 0:
        print("Skipped module: needs root and namespaces", file=sys.stderr)
        sys.exit(77)
    os.execvp("unshare", ["unshare", "-nmpf", "--mount-proc", "--kill-child", sys.executable, *sys.argv])


def sh(command, **options):
    return subprocess.run(command, shell=True, check=True, text=True, stdout=subprocess.PIPE, **options).stdout


def write(path, text, mode=0o644):
    with open(path + ".new", "w") as file:
        file.write(text)
    os.chmod(path + ".new", mode)
    os.rename(path + ".new", path)


def read(path):
    try:
        with open(path, errors="replace") as file:
            return file.read()
    except OSError:
        return ""


def until(condition, seconds, pause=0.2):
    end = now() + seconds
    while not (result := condition()) and now() < end:
        time.sleep(pause)
    return result


def children(pid):
    return [int(each) for path in glob.glob(f"/proc/{pid}/task/*/children") for each in read(path).split()]


def descendants(pid):
    return [each for child in children(pid) for each in [child] + descendants(child)]


def send(pids, number):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def say(text):
    print(f"[{now() - RUN.start:6.1f}] {text}", flush=True)


def save(name, record):
    with open(f"{RUN.dir}/{name}.jsonl", "a") as file:
        file.write(json.dumps(record, default=str) + "\n")


findings = collections.defaultdict(list)


def find(level, kind, text):
    findings[level, kind].append(text)
