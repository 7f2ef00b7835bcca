"""The intended differences in histories. Each entry rewrites Slurm's observation into the one that FLURM must give.

An entry needs a reason why FLURM's result is the better one. A fault of FLURM does not belong here.
"""

import collections
import re
import typing
from collections.abc import Callable, Iterator

from harness.histories.recording import Observation, Recording
from harness.histories.views import Fields


class Past:
    """What an entry may know of the history so far. `before` holds the expected fields before this step."""

    def __init__(self) -> None:
        self.step = ""
        self.before: Fields = {}
        self.now: Fields = {}
        self.rejected: set[str] = set()


class Intended(typing.NamedTuple):
    """`required` maps a field that matches `fields`, and Slurm's value, to FLURM's. None means that it is absent."""

    flurm: str
    slurm: str
    fields: str
    required: Callable[[Past, str, str], str | None]


def row_of(field: str) -> str:
    return "/".join(field.split("/")[:2]) + "/"


def without_rejected_jobs(past: Past, field: str, value: str) -> str | None:
    job = re.search(r"(?:/|Name=)(j\d+)", field)
    return None if job and job[1] in past.rejected else value


def as_when_it_ended(past: Past, field: str, value: str) -> str | None:
    row = row_of(field)
    had_ended = past.before.get(row + "End", "Unknown") != "Unknown"
    return past.before[field] if had_ended and past.before[row + "End"] == past.now[row + "End"] else value


def succeeds_beyond_partition(past: Past, field: str, value: str) -> str:
    is_update = re.search("scontrol (update job|release)", past.step)
    return "0" if is_update and "Requested partition configuration" in past.now["client//errors"] else value


def fails_for_bad_parent(past: Past, field: str, value: str) -> str:
    return "1" if re.search(r"modify account (\w+) set parent=(\1|nosuch)$", past.step) else value


INTENDED = (
    Intended("keeps no record of a job that it rejects", "keeps a failed record, and sends mail about it",
             "(job|sacct|json-jobs|program)/.*", without_rejected_jobs),
    Intended("keeps the accounting record of a job that has ended", "loses who cancelled it, and adds the signal of a "
             "timeout to its exit code, if it sends the record again after a restart",
             "sacct/[^/]*/(State|ExitCode)", as_when_it_ended),
    Intended("reports success when it updates or releases a job that already exceeds its partition",
             "makes the change, but reports an error", "client//exit", succeeds_beyond_partition),
    Intended("rejects an account as its own parent, or an unknown one", "changes nothing, and reports success",
             "client//exit", fails_for_bad_parent),
)


def expectations(recording: Recording, used: collections.Counter[Intended] | None = None) -> Iterator[Observation]:
    """`used` counts the fields that each entry has changed."""
    past = Past()
    latest: Observation = {}
    for past.step, observation in zip(recording.history.steps, recording.observations):
        if " sbatch " in past.step and observation["client"]["client//exit"] != "0":
            past.rejected.add(re.findall(r"-J (\w+)", past.step)[0])
        past.now = {field: value for fields in observation.values() for field, value in fields.items()}
        expected = {view: dict(fields) for view, fields in observation.items()}
        for entry in INTENDED:
            pattern = re.compile(entry.fields)
            for fields in expected.values():
                for field in list(filter(pattern.fullmatch, fields)):
                    if (value := entry.required(past, field, fields[field])) != fields[field]:
                        if used is not None:
                            used[entry] += 1
                        if value is None:
                            del fields[field]
                        else:
                            fields[field] = value
        latest |= expected
        past.before = {field: value for fields in latest.values() for field, value in fields.items()}
        yield expected
