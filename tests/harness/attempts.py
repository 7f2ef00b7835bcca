"""What the tests of retries and stalls share."""

import json

from harness.cluster import kill, wait_for

IS_FIRST = '[ -z "$SLURM_RESTART_COUNT" ]'


def explained(c, *words, **options):
    return json.loads(c.run(c.bin + "/flurm", "explain", "--json", *words, **options))


def outcomes(c, job):
    return [each["outcome"] for each in explained(c, job)["attempts"]]


def last_text(c, job):
    return explained(c, job)["attempts"][-1]["text"]


def kill_leader(c):
    """Of a local cluster with three controllers."""
    def leader():
        names = [f"ctl{number}" for number in (1, 2, 3)]
        return next((name for name in names if '"consensus":"leader"' in c.try_run(
            c.bin + "/flurm", "health", "--json", "--controller", name).stdout), None)

    kill(c.pid(wait_for(leader, 30, "a leader")))
