"""What the tests of retries, stalls and bad nodes share."""

import json
import os
import urllib.request
from pathlib import Path

from harness.cluster import Cluster, kill, wait_for

IS_FIRST = '[ -z "$SLURM_RESTART_COUNT" ]'


def explained(c, *words, **options):
    return json.loads(c.run(c.bin + "/flurm", "explain", "--json", *words, **options))


def outcomes(c, job):
    return [each["outcome"] for each in explained(c, job)["attempts"]]


def last_text(c, job):
    return explained(c, job)["attempts"][-1]["text"]


def health(c, node):
    return explained(c, "--node", node)["health"]


def events(c, node):
    return [each["kind"] for each in health(c, node)["events"]]


def report(c, *words, **options):
    return json.loads(c.run(c.bin + "/flurm", "report", *words, "--json", **options))


def metrics(c):
    """The lines of a site's /metrics, without the prefix of the names."""
    without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with without_proxy.open(f"http://127.0.0.1:{c.http_port}/metrics") as page:
        return {line.removeprefix("flurm_") for line in page.read().decode().splitlines()}


def local_cluster(flurm_extra, **options):
    """With three controllers."""
    c = Cluster(controllers=3, **options)
    os.makedirs(c.dir + "/etc")
    Path(c.dir, "etc/flurm.extra").write_text(flurm_extra.replace("{work}", c.work))
    return c


def kill_leader(c):
    """Of a local cluster with three controllers."""
    def leader():
        names = [f"ctl{number}" for number in (1, 2, 3)]
        return next((name for name in names if '"consensus":"leader"' in c.try_run(
            c.bin + "/flurm", "health", "--json", "--controller", name).stdout), None)

    kill(c.pid(wait_for(leader, 30, "a leader")))
