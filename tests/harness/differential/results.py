"""The result that FLURM must give where an entry of intended.py applies.

A result is a pattern for the whole value of a field, or a function of the Comparison and the field's name. It follows
from the request, from Slurm's output, or from FLURM's other fields, which are checked in turn.
"""

import math
import re
from collections.abc import Callable
from typing import TYPE_CHECKING

from harness.differential import conditions as c
from harness.differential.allocation import Fields, nodes_of, numbers, per_node
from harness.differential.request import Request, mebibytes

if TYPE_CHECKING:
    from harness.differential.compare import Comparison

ABSENT = "<absent>"
Result = str | Callable[["Comparison", str], object]


def holds(result: Result, found: "Comparison", name: str) -> bool:
    return bool(re.fullmatch(result, found.flurm.get(name, ABSENT)) if isinstance(result, str) else result(found, name))


def by_field(results: dict[str, Result]) -> Result:
    """The first whose pattern is found in the field's name."""
    return lambda found, name: next((holds(result, found, name) for pattern, result in results.items()
                                     if re.search(pattern, name)), False)


def any_of(*results: Result) -> Result:
    return lambda found, name: any(holds(result, found, name) for result in results)


def all_of(*results: Result) -> Result:
    return lambda found, name: all(holds(result, found, name) for result in results)


def on_each_node(result: Result) -> Result:
    """Where the field is set. Prolog gets some variables only on the batch host."""
    return lambda found, name: all(holds(result, found._replace(flurm=found.flurm | {name: value}), name)
                                   for value in found.flurm.get(name, ABSENT).split(" ") if value != "-")


def given(condition: Callable[["Comparison"], object]) -> Result:
    return lambda found, name: condition(found)


# Single values.

def shown(side: Fields, key: str) -> str:
    return next((side[f"{source}/{key}"] for source in ("job", "ended", "pending") if f"{source}/{key}" in side), "")


def requested_resources(side: Fields) -> str:
    """22.05 has one field for the request and the allocation."""
    return shown(side, "ReqTRES") or shown(side, "TRES")


def as_in_record(key: str) -> Result:
    """What `scontrol show job` has."""
    return lambda found, name: found.flurm.get(name) == shown(found.flurm, key)


def as_option(option: str) -> Result:
    return equal_to(lambda found: c.option(found, option))


def equal_to(number: Callable[["Comparison"], int]) -> Result:
    return lambda found, name: found.flurm.get(name) == str(number(found))


def as_slurm_with(pattern: str, replacement: str = "") -> Result:
    return lambda found, name: found.flurm.get(name) == re.sub(pattern, replacement, found.slurm.get(name, ABSENT))


def as_slurm_but_for(pattern: str) -> Result:
    return lambda found, name: name in found.flurm and c.equal_without(pattern, name)(found)


def count_up_to(limit: Callable[["Comparison"], int]) -> Result:
    return lambda found, name: all(re.fullmatch(r"\d+", each) and 0 < int(each) <= limit(found)
                                   for each in re.split("[ -]", found.flurm.get(name, ABSENT)))


def requested(key: str) -> Result:
    """That part of `ReqTRES`."""
    def result(found: "Comparison", name: str) -> bool:
        return f"{key}={found.flurm.get(name)}" in requested_resources(found.flurm).split(",")
    return result


def request_but_for(keys: str) -> Result:
    """Slurm's request with other amounts of these resources, the same in all outputs."""
    def is_one_request(found: "Comparison", name: str) -> bool:
        record = found.flurm.get("ended/ReqTRES") or found.flurm.get("ended/TRES", "")
        amounts = re.compile(rf"(?:{keys})=[\w.]+")
        return set(amounts.findall(found.flurm[name])) >= set(amounts.findall(record))

    return by_field({"ReqMem": requested("mem"), "ReqCPUS|NumCPUs": requested("cpu"),
                     "": all_of(as_slurm_but_for(rf"(?<=\b)({keys})=[\w.]+"), is_one_request)})


def least_tasks(found: "Comparison") -> int:
    return c.option(found, "ntasks") or c.option(found, "nodes") * c.option(found, "ntasks-per-node")


def spreads_all_tasks(found: "Comparison", name: str) -> bool:
    counts = per_node(found.flurm.get(name, ""))
    return len(counts) == c.count(found.flurm, "NumNodes") and sum(counts) == least_tasks(found)


def cpus_per_task_as_tres(found: "Comparison", name: str) -> bool:
    return bool(re.match(rf"cpu[=:]{shown(found.flurm, 'CPUs/Task')}\b", found.flurm.get(name, "")))


def cpus_for_memory(found: "Comparison", name: str) -> bool:
    """As many as MaxMemPerCPU requires for the memory per node, or as a node's tasks need."""
    request = Request.of(found)
    needed = math.ceil(mebibytes(shown(found.flurm, "MinMemoryNode")) / request.count("MaxMemPerCPU"))
    tasks = c.count(found.flurm, "CPUs/Task") * (request.count("ntasks-per-node") or 1)
    return found.flurm.get(name) == str(max(needed, tasks, request.count("mincpus")))


def most_cpus_on_a_node(found: "Comparison") -> int:
    return max(len(node.cpu_ids) for node in nodes_of(found.flurm))


def priority(found: "Comparison", name: str) -> bool:
    """Not held, and the same in all outputs."""
    value = found.flurm.get("ended/Priority", "")
    expected = "False" if "hold" in name else value
    return bool(re.fullmatch(r"[1-9]\d{0,3}", value)) and found.flurm.get(name) == expected


def listed(values: list[str]) -> str:
    """As fields.py shows the values of several nodes."""
    return values[0] if len(set(values)) == 1 else " ".join(values)


def gpus_of_each_node(found: "Comparison", name: str) -> bool:
    """For Prolog and Epilog. If srun's step was rejected, there is no record to compare with."""
    value, names = found.flurm.get(name, "-"), found.flurm[name.partition("/")[0] + "/"].split()
    if not c.ran(found.flurm):
        return value == "0,1,2,3" if c.is_exclusive(found) else len(re.findall(r"\d", value)) == c.option(found, "gpus")
    gpus = {f"n{node.number}": ",".join(map(str, node.gpus)) or "-" for node in nodes_of(found.flurm)}
    return value == listed([gpus.get(each, "?") for each in names])


def gpus_of_the_job(found: "Comparison", name: str) -> bool:
    """Some of them, for a step."""
    allocated = {str(gpu) for node in nodes_of(found.flurm) for gpu in node.gpus}
    return set(re.split("[ ,]", found.flurm.get(name, ABSENT))) <= allocated


def devices_of_the_job(found: "Comparison", name: str) -> bool:
    device = r"(?:gpu|shard):[\w:]+\([^)]*\)"
    devices = set(re.findall(device, found.flurm.get(name, "")))
    return bool(devices) and (not c.ran(found.flurm) or devices == set(re.findall(device, found.flurm["job/GRES"])))


def step_memory_within_job(found: "Comparison", name: str) -> bool:
    size, unit = re.findall(r"mem=([\d.]+)([MG])", found.flurm.get(name, "") + ",mem=0M")[0]
    return 0 < float(size) * (1024 if unit == "G" else 1) <= sum(node.memory for node in nodes_of(found.flurm))


# Whole outcomes.

def is_consistent(side: Fields) -> bool:
    """The job's scripts and steps are told of its allocation, and stay within it."""
    nodes = nodes_of(side)
    own = {node.number for node in nodes}
    told = " ".join(value for name, value in side.items() if name.endswith("/SLURM_JOB_NODELIST")).split()
    steps = [name.partition("/")[0] for name in side if re.fullmatch(r"step\d/NodeList", name)]
    return (set(told) <= {side["job/NodeList"], "-"} and set(numbers(side["job/NodeList"])) == own
            and c.gpus(side) == sum(len(node.gpus) for node in nodes)
            and bool(re.fullmatch(r"\(null\)|((gpu|shard)(:\w+)?:\d+,?)+", side.get("job/JOB_GRES", "(null)")))
            and all(set(numbers(side[step + "/NodeList"])) <= own
                    and len(side.get(step + ".task/", "").split()) == int(side[step + "/Tasks"]) for step in steps))


def has_failed_step(side: Fields, step: str) -> bool:
    """The text of an srun that makes its own allocation is the client's."""
    return f"{step}/" in side and not (f"{step}.task/" in side and "exit 0" in side.get(f"{step}/text", "exit 0"))


def allocated(found: "Comparison", name: str = "") -> bool:
    """An allocation that satisfies the request by the rules of allocation.py, and a job that completes."""
    return (c.ran(found.flurm) and not found.broken_rules(found.flurm) and is_consistent(found.flurm)
            and found.flurm.get("ended/JobState") == "COMPLETED")


def runs(found: "Comparison", name: str = "") -> bool:
    """The same, and a step fails only if it has options of its own and did not run on Slurm."""
    steps = found.case.steps or [()] * (found.case.client == "srun")
    return allocated(found) and not any(
        has_failed_step(found.flurm, f"step{number}") and (not options or f"step{number}.task/" in found.slurm)
        for number, options in enumerate(steps))


def runs_step(found: "Comparison", name: str) -> bool:
    """Each step that Slurm ran, or that this field belongs to, runs within the job."""
    own = re.findall(r"^(?:step|sacct\.)(\d)", name)
    return c.ran(found.flurm) and is_consistent(found.flurm) and not any(
        has_failed_step(found.flurm, f"step{number}") for number in "01"
        if number in own or f"step{number}.task/" in found.slurm)


def refuses_impossible(found: "Comparison", name: str = "") -> bool:
    """At submission, or as `BadConstraints`, and only if the nodes are too small or too few."""
    return c.finds_no_nodes(found.flurm) and not c.ran(found.flurm) and Request.of(found).is_impossible()


def waits_for_cause(found: "Comparison", name: str = "") -> bool:
    """Pending for a limit that the request does exceed, or for the other job."""
    request = Request.of(found)
    return not request.is_impossible() and request.is_cause(c.reason(found.flurm), requested_resources(found.flurm))
