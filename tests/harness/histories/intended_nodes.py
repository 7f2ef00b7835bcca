"""The intended differences of nodes; see intended.py."""

import re

from harness.histories.intended_entry import Intended, Past, row_of
from harness.histories.views import rows


def only_while_out_of_service(past: Past, field: str, value: str) -> str | None:
    _, node, key = field.split("/")
    state = past.now[f"node/{node}/State"]
    if "POWER" not in state or re.search(r"^DOWN|DRAIN|FAIL|REBOOT", state):
        return value
    return {"Reason": None, "reason_changed_at": "0"}.get(key, "")


def set_by_root(past: Past, field: str, value: str) -> str:
    return value.replace("POWER_DOWN_ASAP [4294967294@", "POWER_DOWN_ASAP [root@")


def planned_for_preemptor(past: Past, field: str, value: str) -> str:
    """Only where the preempting job needs all nodes, and so the choice is known."""
    def has(job: str, key: str, pattern: str) -> bool:
        return bool(re.match(pattern, past.now.get(f"job/{job}/{key}", "")))

    jobs = rows(past.now, "job")
    is_grace_time = any(has(job, "JobState", "RUNNING") and has(job, "PreemptTime", r"\d") for job in jobs)
    waits = any(has(job, "JobState", "PENDING") and has(job, "ReqTRES", "cpu=12|.*node=3")
                and (has(job, "QOS", "urgent") or has(job, "Partition", "urgent")) for job in jobs)
    is_builtin = "sched/backfill" not in past.settings
    return value + "+PLANNED" if is_builtin and is_grace_time and waits and value in ("IDLE", "MIXED") else value


def unknown_after_forced_power_up(past: Past, field: str, value: str) -> str:
    is_lost = "power up force" in past.step and past.before.get(row_of(field) + "State") == "RUNNING"
    return "" if value == "0:15" and (is_lost or past.before.get(field) == "") else value


NODES = (
    Intended("records the steps that a forced power-up ends like those of a failed node, without an exit code",
             "records their signal", "sacct-step/[^/]*/ExitCode", unknown_after_forced_power_up),
    Intended("shows the nodes as `PLANNED` on which a job waits for those that it has preempted", "plans nodes only "
             "with backfill", "node/[^/]*/State", planned_for_preemptor),
    Intended("clears a node's reason when a power-down ends its drain", "shows it until the node is powered up",
             "node/[^/]*/Reason|json-nodes/[^/]*/reason(_changed_at|_set_by_user)?", only_while_out_of_service),
    Intended("shows who requested `POWER_DOWN_ASAP`", "shows an invalid UID", "node/[^/]*/Reason", set_by_root),
)
