"""Removes what depends on timing from the node events and the calls of power programs, on both sides."""

import collections
import re

from harness.differential.allocation import numbers
from harness.histories.views import Fields, row

EVENT = re.compile(r"event/(n\d+)(?:#(\d+))?/")
POWER_CALL = re.compile(r"program/(suspend|resume|resume-failed) n\[?([\d,-]+)\]?/")
# Not responding, in maintenance, and a pending power-down or reboot.
TRANSIENT_FLAGS = "*$!@"


def joined_events(fields: Fields) -> Fields:
    """Slurm splits an event when it sends it again with another flag, such as after an update of any reservation."""
    by_node: dict[str, list[Fields]] = collections.defaultdict(list)
    for found in sorted(filter(None, map(EVENT.fullmatch, fields)), key=lambda each: int(each[2] or 1)):
        event = {key: fields[found[0] + key] for key in ("TimeStart", "TimeEnd", "State", "Reason")}
        event["State"] = event["State"].rstrip(TRANSIENT_FLAGS)
        later = by_node[found[1]]
        if later and later[-1] == event | {"TimeStart": event["TimeEnd"], "TimeEnd": later[-1]["TimeEnd"]}:
            later[-1]["TimeStart"] = event["TimeStart"]
        else:
            later.append(event)
    return {field: value for node, events in by_node.items() for number, event in enumerate(events, 1)
            for field, value in row("event", node + f"#{number}" * (number > 1), event).items()}


def calls_by_node(fields: Fields) -> Fields:
    calls: collections.Counter[str] = collections.Counter()
    for found in filter(None, map(POWER_CALL.fullmatch, fields)):
        for number in numbers(found[2]):
            calls[f"program/{found[1]} n{number}/"] += int(fields[found[0]].split()[0])
    return {field: f"{count} calls" for field, count in calls.items()}


def normalized(fields: Fields) -> Fields:
    events = {field: value for field, value in fields.items() if field.startswith("event/n")}
    calls = {field: value for field, value in fields.items() if POWER_CALL.match(field)}
    others = {field: value for field, value in fields.items() if field not in events and field not in calls}
    return others | joined_events(events) | calls_by_node(calls)
