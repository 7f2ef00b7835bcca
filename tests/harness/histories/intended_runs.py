"""The intended differences in a job's age, signals, variables and later runs; see intended.py."""

import re

from harness.histories.intended_entry import Intended, Past, row_of
from harness.histories.views import rows

NICE = 5000  # the most that the generator gives


def is_kept_back(past: Past, row: str) -> bool:
    return past.now[row + "Priority"] == "0" or past.now[row + "Dependency"] != "(null)"


def accrues_once_eligible(past: Past, field: str, value: str) -> str:
    row = row_of(field)
    return past.now[row + "EligibleTime"] if value == "Unknown" and not is_kept_back(past, row) else value


def restarts_without_limits(past: Past, field: str, value: str) -> str:
    row = row_of(field)
    if "AccountingStorageEnforce=limits" in past.settings:
        return value
    is_queued = past.now[row + "JobState"] in ("PENDING", "SPECIAL_EXIT", "REQUEUE_HOLD")
    if past.now[row + "NodeList"] in ("", "(null)") and not is_queued:
        return past.before.get(field, value)
    if is_queued and is_kept_back(past, row):
        return "Unknown"
    return value if past.now[row + "EligibleTime"] == "Unknown" else past.now[row + "EligibleTime"]


def ages_while_it_waits(past: Past, field: str, value: str) -> str:
    row = row_of(field)
    run = (row, past.now[row + "SubmitTime"])
    if is_kept_back(past, row) and past.now[row + "JobState"] == "PENDING":
        past.aging.discard(run)
    elif past.now[row + "Reason"] in ("Reservation", "JobArrayTaskLimit") and past.now[row + "Restarts"] == "0":
        past.aging.add(run)
    if run not in past.aging:
        return value
    known = (each for each in (past.before.get(field), value) if each and each != "Unknown")
    return next(known, run[1])


def qos_priority(past: Past, name: str) -> int:
    found = re.search(rf"add qos {name} priority=(\d+)", past.settings)
    return int(found[1]) if found else 0


def by_priority(past: Past, field: str, value: str) -> str:
    return ",".join(sorted(value.split(","), key=lambda name: -qos_priority(past, name)))


def of_highest_qos(past: Past, field: str, value: str) -> str:
    weight, names = re.search(r"PriorityWeightQOS=(\d+)", past.settings), past.now[row_of(field) + "QOS"]
    if not weight or "," not in names or value == "0":
        return value
    highest = max(map(int, re.findall(r"add qos \w+ priority=(\d+)", past.settings)))
    points = int(weight[1]) * max(qos_priority(past, name) for name in names.split(",")) // highest
    return value if int(value) >= points - NICE else str(int(value) + points)


def warning_first(past: Past, field: str, value: str) -> str:
    return re.sub(r"^TERM (USR\d)( TERM)?$", r"\1 TERM", value)


def end_of_granted_limit(past: Past, field: str, value: str) -> str:
    job = "job/" + field.split("/")[1] + "/"
    if past.now.get(job + "TimeMin", "N/A") == "N/A":
        return value
    start = row_of(field) + "SLURM_JOB_START_TIME"
    return past.before[field] if past.before.get(start) == past.now[start] else past.now[job + "EndTime"]


def of_own_steps(past: Past, field: str, value: str) -> str:
    record = field.split("/")[1]
    job, _, number = record.partition("#")
    if f"sacct/{job}#{int(number or 1) + 1}/" not in past.now or value == "0:0":
        return value
    codes = [past.now[f"sacct-step/{step}/ExitCode"] for step in rows(past.now, "sacct-step")
             if re.fullmatch(record + r"\.\d+", step)]
    return max(filter(None, codes), key=lambda code: list(map(int, code.split(":"))), default="0:0")


def billed_for_its_cpus(past: Past, field: str, value: str) -> str:
    """Histories have no billing weights."""
    cpus = re.search(r"cpu=(\d+)", value)
    return re.sub(r"billing=\d+", "billing=" + cpus[1], value) if cpus else value


RUNS = (
    Intended("derives `DerivedExitCode` from the steps of the same run", "also counts those before a requeue",
             "sacct/[^/]*/DerivedExitCode", of_own_steps),
    Intended("bills each run of a job for its own allocation", "keeps the `billing` of the run before a requeue",
             "(job|sacct)/[^/]*/AllocTRES", billed_for_its_cpus),
    Intended("tells a job with `--time-min` the end of the limit that it got", "sets `SLURM_JOB_END_TIME` by the "
             "minimum if backfill starts the job", "script/[^/]*/SLURM_JOB_END_TIME", end_of_granted_limit),
    Intended("shows `AccrueTime` as soon as it is known", "leaves it unset until that time has come, and a "
             "scheduling pass has found the job pending", "job/[^/]*/AccrueTime", accrues_once_eligible),
    Intended("starts a job's age again after a hold or a new begin time", "keeps it without "
             "`AccountingStorageEnforce=limits`", "job/[^/]*/AccrueTime", restarts_without_limits),
    Intended("lets a job age while it waits for its reservation or its array's throttle, which keeps the order of "
             "submission", "can leave `AccrueTime` unset until then", "job/[^/]*/AccrueTime", ages_while_it_waits),
    Intended("shows a pending job's QOS in the order in which it tries them", "shows them as requested",
             "job/[^/]*/QOS|json-jobs/[^/]*/qos", by_priority),
    Intended("shows the priority that a pending job has in the highest of its QOS", "can show that in the lowest",
             "job/[^/]*/Priority", of_highest_qos),
    Intended("delivers the `--signal` of a preempted job before SIGTERM", "sends both at once if there is no grace "
             "time, so SIGTERM can arrive first", "signals/.*", warning_first),
)
