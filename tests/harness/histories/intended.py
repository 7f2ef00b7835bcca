"""The intended differences in histories. Each entry rewrites Slurm's observation into the one that FLURM must give.

An entry needs a reason why FLURM's result is the better one. A fault of FLURM does not belong here.
"""

import collections
import functools
import re
from collections.abc import Iterator

from harness.histories.intended_entry import Intended, Past, row_of
from harness.histories.intended_nodes import NODES
from harness.histories.intended_runs import RUNS
from harness.histories.recording import Observation, Recording


def without_rejected_jobs(past: Past, field: str, value: str) -> str | None:
    job = re.search(r"(?:/|Name=)(j\d+)", field)
    return None if job and job[1] in past.rejected else value


def as_when_it_ended(past: Past, field: str, value: str) -> str | None:
    row = row_of(field)
    had_ended = past.before.get(row + "End", "Unknown") != "Unknown"
    return past.before[field] if had_ended and past.before[row + "End"] == past.now[row + "End"] else value


def succeeds_beyond_partition(past: Past, field: str, value: str) -> str:
    is_update = re.search("scontrol (update job|release|u?hold)", past.step)
    return "0" if is_update and "Requested partition configuration" in past.now["client//errors"] else value


def fails_for_bad_parent(past: Past, field: str, value: str) -> str:
    move = re.search(r"modify account (\w+) set parent=(\w+)$", past.step)
    return "1" if move and (move[1] == move[2] or f"association/{move[2]}/" not in past.now) else value


def waits_for_begin_time(past: Past, field: str, value: str) -> str:
    is_throttled_early = value == "JobArrayTaskLimit" and past.now[row_of(field) + "EligibleTime"] != "Unknown"
    return "BeginTime" if is_throttled_early else value


def has_current_default(past: Past, field: str, value: str) -> str:
    has_nodes = past.now[row_of(field) + "NodeList"] not in ("", "(null)")
    return value if has_nodes else past.default_memory or value


def unset_while_pending(past: Past, field: str, value: str) -> str:
    return "(null)" if past.now[row_of(field) + "JobState"] == "PENDING" else value


def unset_unless_started(past: Past, field: str, value: str) -> str:
    kind, job, key = field.split("/")
    nodes = past.now[f"{kind}/{job}/" + ("nodes" if kind == "json-jobs" else "NodeList")]
    unset = "(null)" if kind == "job" else "unset" if key == "billable_tres" else ""
    return unset if nodes in ("", "(null)", "None assigned") else value


def without_mail_of_requeued_run(past: Past, field: str, value: str) -> str | None:
    job = re.search(r"Name=(j\d+)", field)[1]
    if field not in past.before and past.now.get(f"job/{job}/JobState") != "PREEMPTED":
        return None
    return value


def unset_if_empty(past: Past, field: str, value: str) -> str:
    return value or "(null)"


def exceeds_max_time(past: Past, field: str, value: str) -> str:
    def duration(text: str) -> list[int]:
        return ([0] + [int(number) for number in re.findall(r"\d+", text)])[-4:] if ":" in text else [2 ** 32]

    row = row_of(field)
    most = past.now.get(f"partition/{past.now[row + 'Partition']}/MaxTime", "UNLIMITED")
    if past.now[row + "Reason"] != "Reservation" or duration(past.now[row + "TimeLimit"]) <= duration(most):
        return value
    if field.endswith("/Reason"):
        return "PartitionTimeLimit"
    return past.now[row + "SubmitTime"] if value == "Unknown" else value


INTENDED = (
    Intended("keeps no record of a job that it rejects", "keeps a failed record, and sends mail about it",
             "(job|sacct|json-jobs|program)/.*", without_rejected_jobs),
    Intended("keeps the accounting record of a job that has ended", "loses who cancelled it, and adds the signal of a "
             "timeout to its exit code, if it sends the record again after a restart",
             "sacct/[^/]*/(State|ExitCode)", as_when_it_ended),
    Intended("reports success when it updates, holds or releases a job that already exceeds its partition",
             "makes the change, but reports an error", "client//exit", succeeds_beyond_partition),
    Intended("rejects an account as its own parent, or an unknown one", "changes nothing, and reports success",
             "client//exit", fails_for_bad_parent),
    Intended("shows `BeginTime` for a requeued array task until its delay is over", "shows `JobArrayTaskLimit` if that "
             "applies too", "job/[^/]*/Reason", waits_for_begin_time),
    Intended("shows a new `DefMemPerCPU` at once for a pending job", "gives it the same memory, but shows that only "
             "once the job can start", "job/[^/]*/MinMemoryCPU", has_current_default),
    Intended("shows `PartitionTimeLimit` for a job whose reservation has not begun, while there is time to correct it",
             "shows `Reservation` until it begins", "job/[^/]*/(Reason|EligibleTime)", exceeds_max_time),
    Intended("shows no `AllocTRES` for a pending job", "can show those of the run that lost a node",
             "job/[^/]*/AllocTRES", unset_while_pending),
    Intended("shows no allocated TRES for a job that was requeued, and has not started again", "can show those of the "
             "last run", "(job|sacct)/[^/]*/AllocTRES|json-jobs/[^/]*/(tres_alloc_str|billable_tres)",
             unset_unless_started),
    Intended("sends only the `REQUEUE` mail for a run that is preempted and requeued", "also sends `END`",
             "program/mail Slurm Job_id.*PREEMPTED.*", without_mail_of_requeued_run),
    Intended("shows `(null)` for any job without a QOS", "shows an empty string if the requested one never existed",
             "job/[^/]*/QOS", unset_if_empty),
    *NODES,
    *RUNS,
)


@functools.cache
def entries_for(field: str) -> list[Intended]:
    return [entry for entry in INTENDED if re.fullmatch(entry.fields, field)]


def expectations(recording: Recording, used: collections.Counter[Intended] | None = None) -> Iterator[Observation]:
    """`used` counts the fields that each entry has changed."""
    past = Past(recording.history.settings)
    latest: Observation = {}
    for past.step, observation in zip(recording.history.steps, recording.observations):
        if " sbatch " in past.step and observation["client"]["client//exit"] != "0":
            past.rejected.add(re.findall(r"-J (\w+)", past.step)[0])
        if changed := re.fullmatch(r"configure DefMemPerCPU=(\d+)", past.step):
            past.default_memory = changed[1] + "M"
        past.now = {field: value for fields in observation.values() for field, value in fields.items()}
        expected = {view: dict(fields) for view, fields in observation.items()}
        for fields in expected.values():
            for field in list(fields):
                for entry in entries_for(field):
                    if (value := entry.required(past, field, fields[field])) != fields[field] and used is not None:
                        used[entry] += 1
                    if value is None:
                        del fields[field]
                        break
                    fields[field] = value
        latest |= expected
        past.before = {field: value for fields in latest.values() for field, value in fields.items()}
        yield expected
