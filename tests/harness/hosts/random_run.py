"""A random workload under random faults, and its report."""

import collections
import random
import re
import threading
import time

from harness.hosts.checks import (accounting, check_availability, check_health, check_jobs, check_logs, check_register,
                                  check_resources, check_scripts, check_steps, ledger)
from harness.hosts.common import RUN, find, now, save, say, until
from harness.hosts.faults import FAULTS, faults, inject
from harness.hosts.site import build_site, healthy, hosts, login
from harness.hosts.upkeep import check_registration, clear_queue, drain, sample, samples, supervise, watch_health
from harness.hosts.workload import WORK, history, submit_register, workload


def nemesis(names, end):
    """Draws faults without replacement. A third of them overlap with one that harms another kind of host."""
    rng, deck = random.Random(RUN.seed), []
    seconds = [name for name in names if name.endswith(("_dbd", "_flurmnd", "_stepd", "_node"))]
    while names and now() < end:
        deck = deck or rng.sample(names, len(names))
        cluster, batch = rng.choice(list(RUN.clusters)), [deck.pop()]
        if batch[0] not in seconds and seconds and rng.random() < 0.33:
            batch.append(rng.choice(seconds))
        threads = [threading.Thread(target=inject, args=(name, random.Random(rng.random()), cluster)) for name in batch]
        for each in threads:
            each.start()
        for each in threads:
            each.join()
        healed = now()

        def probe():
            return login(cluster).run("srun", "-I20", "-Jprobe", f"-M{cluster}" if RUN.federation else "-Q", "true",
                                      timeout=40).rc == 0

        if not until(lambda: healthy(cluster) and probe(), 120, 0.5):
            find("ANOMALY", "no recovery within 120 s", f"{batch} at {healed - RUN.start:.0f}")
        for record in faults[-len(batch):]:
            save(
                "faults", record | dict(recovery=round(now() - healed, 1), start=record["start"] - RUN.start,
                                        end=record["end"] - RUN.start))
            record["recovery"] = now() - healed
        check_registration()
        clear_queue()
        time.sleep(rng.uniform(1, 4) * RUN.pace)


def report(runs):
    for kind in sorted({op.kind for op in history}):
        ops = sorted((op for op in history if op.kind == kind), key=lambda op: op.end - op.start)
        errors = collections.Counter(
            re.sub(r"\d+", "N", (op.err.splitlines() or [""])[-1])[-70:] for op in ops if op.rc != 0)

        def took(op):
            return round(op.end - op.start, 2)

        print(
            f"{kind:8} {len(ops):6} calls, median {took(ops[len(ops) // 2])} s, max {took(ops[-1])} s, "
            f"failed {dict(errors.most_common(4))}"
        )
    if faults:
        print("\nfault                  count  longest time without (a write, a job start)  recovery after healing")
    for name in sorted({f["name"] for f in faults}):

        def gap(f, times):
            points = [f["start"]] + sorted(
                t
                for t in times if f["start"] < t < f["end"] + f.get("recovery", 0)) + [f["end"] + f.get("recovery", 0)]
            return max(b - a for a, b in zip(points, points[1:]))

        mine = [f for f in faults if f["name"] == name]
        writes = max(
            gap(f, [
                op.end for op in history
                if op.kind in ("write", "sbatch") and op.rc == 0 and not op.via and op.cluster == f["cluster"]
            ]) for f in mine)
        starts = max(gap(f, [run.start for run in runs if hosts[run.node].cluster == f["cluster"]]) for f in mine)
        print(f"{name:22} {len(mine):5} {writes:26.1f} {starts:12.1f} {max(f.get('recovery', 0) for f in mine):22.1f}")
    print("\nlongest life of each daemon: a third into it -> at its end")
    for name in hosts:
        lives = collections.Counter(each["life"] for each in samples if each["host"] == name)
        if mine := [each for each in samples if each["host"] == name and each["life"] == lives.most_common(1)[0][0]]:
            first, last = mine[len(mine) // 3], mine[-1]
            print(
                f"{name:6}", "  ".join(f"{key} {first[key]}->{last[key]}"
                                       for key in "jobs rss_kb fds threads files disk_kb log_kb".split()))
            if last["fds"] > first["fds"] + 100 or last["threads"] > first["threads"] + 30 or last[
                    "rss_kb"] > 2 * first["rss_kb"] + 50000:
                find("ANOMALY", "a daemon seems to leak", f"{first} -> {last}")


def run(seconds, wanted, unwanted=()):
    """Returns a summary. `wanted` and `unwanted` name faults or their groups; the latter also kinds of jobs."""
    build_site()
    say(f"the site is up in {RUN.dir}")
    WORK.update({kind: 0 for kind in WORK if kind.__name__ in unwanted})
    names = [
        name for name, (group, _) in FAULTS.items()
        if ("all" in wanted or {name, group}
            & set(wanted)) and not {name, group} & set(unwanted) and (group != "federation" or RUN.federation)
    ]
    registers = {cluster: submit_register(cluster) for cluster in RUN.clusters}
    end = now() + seconds
    for watcher in (supervise, sample, watch_health):
        threading.Thread(target=watcher, daemon=True).start()
    (thread := threading.Thread(target=nemesis, args=(names, end), daemon=True)).start()
    workload(end, registers)
    thread.join()
    say("all is healed; waiting for the queue")
    drain()
    runs = ledger()
    check_jobs(runs, accounting())
    check_resources(runs)
    check_steps(runs)
    check_availability()
    check_health()
    if RUN.scripts:
        check_scripts(runs)
    for cluster in RUN.clusters:
        check_register(cluster)
    report(runs)
    check_logs()
    return f"seed {RUN.seed}, {len(faults)} faults, {len({each.id for each in runs})} jobs, {len(history)} client calls"
