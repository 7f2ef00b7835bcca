"""The intended differences in a job's age, signals and variables; see intended.py."""

import re

from harness.histories.intended_entry import Intended, Past, row_of


def accrues_once_eligible(past: Past, field: str, value: str) -> str:
    row = row_of(field)
    has_started = past.now[row + "NodeList"] not in ("", "(null)") and past.now[row + "JobState"] != "PENDING"
    is_new_task = "_" in row and past.now[row + "EligibleTime"] == past.now[row + "SubmitTime"]
    return past.now[row + "EligibleTime"] if value == "Unknown" and (has_started or is_new_task) else value


def warning_first(past: Past, field: str, value: str) -> str:
    return re.sub(r"^TERM (USR\d)( TERM)?$", r"\1 TERM", value)


RUNS = (
    Intended("sets `AccrueTime` as soon as a job is eligible", "leaves it unset if the job starts before the next "
             "periodic pass", "job/[^/]*/AccrueTime", accrues_once_eligible),
    Intended("delivers the `--signal` of a preempted job before SIGTERM", "sends both at once if there is no grace "
             "time, so SIGTERM can arrive first", "signals/.*", warning_first),
)
