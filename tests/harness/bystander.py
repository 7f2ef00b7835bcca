"""A second user, who has to be served whatever the first one does.

The usual patience leaves room for a busy machine. On a quiet one, FLURM_PROMPT_S=1 holds each answer to a second and
prints what it took.
"""

import contextlib
import os
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

USER = "bin"
PROMPT_S = float(os.environ.get("FLURM_PROMPT_S", 0))


def is_served(cluster, *more, patience=20):
    for command in (*more, "squeue", "sbatch -H --wrap true", "srun true"):
        began = time.monotonic()
        cluster.run(*command.split(), user=USER if os.getuid() == 0 else None, timeout=PROMPT_S or patience)
        if PROMPT_S:
            print(f"bystander: {command}: {time.monotonic() - began:.3f} s", file=sys.stderr)


@contextlib.contextmanager
def is_served_meanwhile(cluster):
    over = threading.Event()

    def ask():
        is_served(cluster)
        while not over.wait(0.2):
            is_served(cluster)

    with ThreadPoolExecutor() as pool:
        asking = pool.submit(ask)
        try:
            yield
        finally:
            over.set()
        asking.result()
