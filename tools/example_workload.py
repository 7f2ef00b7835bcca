#!/usr/bin/env python3
"""Prints packaging/examples/simulate/jobs.txt: a week of random jobs in the format of `sacct -P`."""

import datetime
import random

# user, account, partition, typical run time in minutes, and choices of (nodes, CPUs, GPUs)
USERS = [("ada", "physics", "cpu", 110, [(2, 64, 0), (4, 128, 0), (12, 384, 0)]),
         ("ben", "physics", "cpu", 200, [(1, 32, 0), (2, 64, 0)]),
         ("cleo", "biology", "cpu", 30, [(1, 1, 0), (1, 4, 0)]),
         ("dev", "biology", "cpu", 90, [(1, 16, 0), (1, 32, 0)]),
         ("eva", "vision", "gpu", 150, [(1, 16, 2), (1, 32, 4)]),
         ("finn", "vision", "gpu", 45, [(1, 4, 1)])]


def main() -> None:
    rng = random.Random(1)
    now = datetime.datetime(2026, 2, 2, 8)
    print("JobID|User|Account|QOS|Partition|Submit|ElapsedRaw|TimelimitRaw|AllocTRES")
    for job in range(1, 601):
        now += datetime.timedelta(seconds=int(rng.expovariate(1 / (500 if 8 <= now.hour < 18 else 3000))))
        user, account, partition, minutes, sizes = rng.choice(USERS)
        nodes, cpus, gpus = rng.choice(sizes)
        run_s = min(int(60 * minutes * rng.lognormvariate(0, 0.6)), 20 * 3600)
        limit = rng.choice([each for each in (60, 240, 720, 1440) if each * 60 > run_s][:2])
        tres = f"cpu={cpus}," + f"gres/gpu={gpus}," * (gpus > 0) + f"mem={2 * cpus}G,node={nodes}"
        print(job, user, account, "normal", partition, now.isoformat(), run_s, limit, tres, sep="|")


if __name__ == "__main__":
    main()
