"""Splits raw outputs into named fields, and masks values that change from run to run. Their presence counts."""

import collections
import functools
import json
import re

# Process IDs, ports, clock readings, unique IDs, measurements and periodic estimates.
VOLATILE = re.compile(
    r".*(_PID|_PORT|_START_TIME|_END_TIME|:Sid|:Pid|RunTime|SLUID|sluid|DBIndex|/ID|Elapsed(Raw)?|CPUTime(RAW)?|"
    r"_PRIO_PROCESS|pending/(Start|End)Time|/(Planned|Reserved|Resv)(CPU)?(RAW)?|(System|User|Total)CPU)")
# Whether a client says these depends on how soon the prolog or the scheduler has run.
PROGRESS = re.compile(r"Waiting for resource configuration|are ready for job|Pending job allocation|"
                      r"queued and waiting for resources|has been allocated resources|has been revoked")
# One thread of srun 26.05 can close its listening socket while another is about to accept.
EXIT_RACE = "Error on accept socket: Bad file descriptor"


def variables(text):
    return {name: value.replace("'\"'\"'", "'") for name, value in re.findall(r"^export (\w+)='(.*)'$", text, re.M)}


def record(text):
    """scontrol's KEY=VALUE words. Those of `-d` repeat for each group of nodes."""
    out = collections.defaultdict(list)
    for line in text.splitlines():
        parts = re.split(r"(?:^| )([A-Z][A-Za-z:/_]*)=", line.strip())
        for key, value in zip(parts[1::2], parts[2::2]):
            out[key].append(value.strip())
    return {key: " ".join(values) for key, values in out.items()}


def table(text):
    header, *rows = (line.split("|") for line in text.splitlines())
    return {name: " ".join(values) for name, *values in zip(header, *rows)}


def flattened(value, path=""):
    if isinstance(value, dict) and "infinite" in value:
        return {path: "infinite" if value["infinite"] else str(value["number"]) if value["set"] else "unset"}
    if isinstance(value, dict):
        return {name: text for key, each in value.items()
                for name, text in flattened(each, f"{path}.{key}".lstrip(".")).items()}
    if path == "flags":
        return {f"flags.{flag}": "set" for flag in value}
    if isinstance(value, list) and value and isinstance(value[0], dict):
        rows = [flattened(each, path) for each in value]
        return {name: " ".join(row.get(name, "-") for row in rows) for name in rows[0]}
    return {path: ",".join(map(str, value)) if isinstance(value, list) else str(value)}


def lines(text):
    """Sorted, because several processes write them."""
    lines = [line.strip() for line in text.splitlines() if not PROGRESS.search(line) and EXIT_RACE not in line]
    return {"text": " | ".join(sorted(lines))}


PARSERS = {"env": variables, "record": record, "table": table, "text": lines,
           "json": lambda text: flattened(json.loads(text))}


def masked(text):
    """No pattern begins with an assertion, which would make its search much slower."""
    text = re.sub(r"77(?<!\d77)\d{4}(?!\d)", "770000", text)  # job IDs
    text = re.sub(r"[0-9](?<!2(?=037))(?<!1(?=970))\d{3}-\d\d-\d\dT\d\d:\d\d:\d\d", "TIME", text)
    text = re.sub(r"(1[7-9]|20)(?<!\w..)\d{8}\b", "1700000000", text)
    return re.sub(r"(127\.0\.0\.1|HOST):\d+", r"\1:N", text)


@functools.cache
def is_volatile(name):
    return VOLATILE.fullmatch(name)


def fields(texts):
    """{"SOURCE/KEY": value}. Values of several tasks or nodes are listed in order, or once if all are equal."""
    groups = collections.defaultdict(dict)
    for name, text in texts.items():
        if name != "id":
            source, _, kind = name.rpartition(".")
            source, _, member = source.partition("@")
            groups[source].setdefault(member, {}).update(PARSERS[kind](masked(text)))
    out = {}
    for source, members in groups.items():
        order = sorted(members, key=lambda member: (len(member), member))
        out[source + "/"] = " ".join(order) or "present"
        for key in set().union(*members.values()):
            name, values = f"{source}/{key}", [members[member].get(key, "-") for member in order]
            out[name] = values[0] if len(set(values)) == 1 else " ".join(values)
            if out[name] and is_volatile(name):
                out[name] = "*"
    return out
