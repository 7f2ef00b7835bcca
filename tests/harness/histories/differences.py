"""Compares two sets of fields. The sides may notice an event up to a step apart, so times and usage have a margin."""

import datetime
import re
import typing

from harness.histories.history import STEP_SECONDS
from harness.histories.intended_entry import row_of
from harness.histories.node_fields import normalized
from harness.histories.views import Fields

TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d")
USAGE = re.compile(r"sreport-.*|.*/(RawUsage|UsageRaw)")
MARGIN_SECONDS, CPUS = STEP_SECONDS + 30, 12
# With the generator's age priority, a job has more than this many points, and gains one each minute.
AGED_PRIORITY, AGE_MARGIN, AGE_WEIGHT = 10000, 4, 1440
# Which of these a pending job has depends on the scheduler's last pass.
NO_RESOURCES = re.compile("Resources|Priority|ReqNodeNotAvail|Nodes.required")
# Slurm sets these during scheduling passes, or loses them at a restart. test_generated.py compares most of them.
NOT_COMPARED = re.compile(r"job/[^/]*/(NumTasks|NumNodes|NumCPUs)|node/[^/]*/BootTime|"
                          r"reservation/[^/]*/Duration|script/[^/]*/SLURM_NODE_ALIASES|"
                          r"json-jobs/[^/]*/(accrue_time|flags\..*|tasks|node_count|max_nodes|cpus)|"
                          r"json-nodes/[^/]*/boot_time")
# After a difference in one of these, the sides go separate ways.
DECISIVE = re.compile(r"job/[^/]*/(|JobState|NodeList)|(partition|association|qos|reservation)/[^/]*/|"
                      r"reservation/[^/]*/Nodes")


class Difference(typing.NamedTuple):
    field: str
    expected: str | None
    seen: str | None

    @property
    def kind(self) -> str:
        """The field without the name of its row."""
        kind, name, key = self.field.split("/", 2)
        return f"{kind}/{name.split()[0]}" if kind == "program" else f"{kind}/{key}"

    @property
    def is_decisive(self) -> bool:
        return bool(DECISIVE.fullmatch(self.field))

    def __str__(self) -> str:
        return f"{self.field}: Slurm {self.expected!r}, FLURM {self.seen!r}"


def agree(field: str, expected: str | None, seen: str | None, jobs: int) -> bool:
    if expected == seen or expected is None or seen is None:
        return expected == seen
    if USAGE.fullmatch(field) and expected.isdigit() and seen.isdigit():
        return abs(int(expected) - int(seen)) <= (jobs + 1) * CPUS * 2 * STEP_SECONDS
    if field.endswith(("/Reason", "/state_reason")) and NO_RESOURCES.match(expected) and NO_RESOURCES.match(seen):
        return True
    parse = datetime.datetime.fromisoformat
    return TIME.sub("@", expected) == TIME.sub("@", seen) and all(
        abs(parse(one) - parse(other)).total_seconds() <= MARGIN_SECONDS
        for one, other in zip(TIME.findall(expected), TIME.findall(seen)))


def has_same_age(expected: Fields, seen: Fields, field: str) -> bool:
    """A job that starts in a wait keeps the age of the last calculation, which can be that of the stop before."""
    row = row_of(field)
    if not field.endswith(("/Priority", "/priority")) or not (expected.get(field, "") + seen.get(field, "")).isdigit():
        return False
    is_pending = "PENDING" in expected.get(row + "JobState", expected.get(row + "job_state", ""))
    one, other = int(expected.get(field) or 0), int(seen.get(field) or 0)
    return one > AGED_PRIORITY and abs(one - other) <= (AGE_MARGIN if is_pending else AGE_WEIGHT)


def is_unstarted_cancelled_task(fields: Fields, row: str) -> bool:
    """Slurm keeps a record of only some of these, and can lose the index of the last one."""
    state = next((fields[row + key] for key in ("JobState", "State", "job_state") if row + key in fields), "")
    nodes = fields.get(row + "NodeList", fields.get(row + "nodes"))
    return "_" in row and state.startswith("CANCELLED") and nodes in ("", "(null)", "None assigned")


def differences(expected: Fields, seen: Fields, jobs: int) -> list[Difference]:
    """A row that only one side has counts once. `jobs`: how many jobs and tasks there have been."""
    def counts(field: str) -> bool:
        row = row_of(field)
        if field == row and is_unstarted_cancelled_task(expected if row in expected else seen, row):
            return False
        if field == row and row.startswith("sreport-used/"):  # without usage, there is no row
            return not agree(row + "Used", expected.get(row + "Used", "0"), seen.get(row + "Used", "0"), jobs)
        if has_same_age(expected, seen, field):
            return False
        if field.endswith("/state_description") and NO_RESOURCES.match(expected.get(row + "state_reason", "")):
            return False
        if field == "client//errors":  # only explains an exit code
            return expected.get("client//exit") != seen.get("client//exit")
        return field == row or (row in expected and row in seen and not NOT_COMPARED.fullmatch(field))

    expected, seen = normalized(expected), normalized(seen)
    return [Difference(field, expected.get(field), seen.get(field))
            for field in sorted({field for field, _ in expected.items() ^ seen.items()})
            if counts(field) and not agree(field, expected.get(field), seen.get(field), jobs)]
