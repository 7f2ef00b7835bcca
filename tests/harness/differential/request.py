"""Whether a job can run at all, and which limits it exceeds, from its options and the configuration alone."""

import math
import re
from typing import TYPE_CHECKING

from harness.differential.allocation import NODE_MEMORY, UPDATES, host_shape, numbers
from harness.differential.scenario import Config, Job

if TYPE_CHECKING:
    from harness.differential.compare import Comparison

NODES, GPUS_PER_NODE = 3, 4
SHORT_OPTIONS = {"N": "nodes", "n": "ntasks", "c": "cpus-per-task"}


def mebibytes(text: str) -> int:
    """The last number; 0 if there is none."""
    match = re.search(r"([\d.]+)([MG]?)$", text)
    return int(float(match[1]) * (1024 if match[2] == "G" else 1)) if match else 0


class Request:
    def __init__(self, config: Config, job: Job) -> None:
        self.config, self.job = config, job
        words = [re.sub(r"^-([Nnc])", lambda short: SHORT_OPTIONS[short[1]] + "=", word) for word in job.options]
        self.values = dict(word.lstrip("-").partition("=")[::2] for word in words)
        self.values |= {UPDATES.get(key, key): value for key, _, value in (word.partition("=") for word in job.update)}
        self.is_small = self.values.get("partition") == "small"
        settings = (*config.lines, *config.partition * (not self.is_small))
        self.settings = dict(word.partition("=")[::2] for word in settings)

    @classmethod
    def of(cls, found: "Comparison") -> "Request":
        return cls(found.config, found.case)

    def count(self, name: str) -> int:
        return mebibytes(self.values.get(name) or self.settings.get(name, ""))

    def fits(self, nodes: int) -> bool:
        """Necessary conditions only: true does not mean that an allocation exists."""
        cpus = min(math.prod(self.config.shape or host_shape()), self.count("MaxCPUsPerNode") or 999)
        tasks = self.count("ntasks") or nodes * (self.count("ntasks-per-node") or 1)
        gpus = max(self.count("gpus"), tasks * self.count("gpus-per-task"), nodes * self.count("gpus-per-node"),
                   nodes * self.count("gres") * ("gpu" in self.values.get("gres", "")))
        if self.count("ntasks-per-gpu"):
            tasks = gpus * self.count("ntasks-per-gpu")
        per_task, memory_cap = self.count("cpus-per-task") or 1, self.count("MaxMemPerCPU")
        raised = math.ceil(self.count("mem-per-cpu") / memory_cap) if memory_cap else 0
        most_tasks = 1 if "overcommit" in self.values else math.ceil(tasks / nodes)
        most_gpus = math.ceil(gpus / nodes)
        most_cpus = max(most_tasks * per_task, most_gpus * self.count("cpus-per-gpu"))
        has_memory = self.settings.get("SelectTypeParameters") in ("CR_Core", "CR_CPU") or NODE_MEMORY >= max(
            self.count("mem"), most_cpus * self.count("mem-per-cpu"))
        return (has_memory and most_gpus <= GPUS_PER_NODE and most_cpus * max(raised, 1) <= cpus
                and not 0 < memory_cap * cpus < self.count("mem"))

    def node_counts(self) -> list[int]:
        counts = numbers(self.values.get("nodes", "")) or list(range(1, NODES + 1))
        tasks = not self.count("ntasks-per-gpu") and self.count("ntasks") or NODES
        return [count for count in (min(each, tasks) for each in counts) if self.fits(count)]

    def is_impossible(self) -> bool:
        return not self.node_counts()

    def minutes(self) -> float:
        *larger, last = map(int, (self.values.get("TimeLimit") or self.values.get("time", "0")).split(":"))
        return sum(each * 60 ** power for power, each in enumerate(reversed(larger))) + last / (60 if larger else 1)

    def is_cause(self, reason: str, resources: str) -> bool:
        """`resources`: the job's ReqTRES."""
        is_in_small = "small" in self.values.get("partition", "")
        qos = dict(re.findall(r"(MaxWall|cpu|node|mem)=(\w+)", " ".join(self.config.qos)))
        if limited := re.match("QOSMax(Cpu|Node|Mem)", reason):
            key = limited[1].lower()
            return key in qos and mebibytes("".join(re.findall(rf"\b{key}=([\w.]+)", resources))) > mebibytes(qos[key])
        return bool({
            "QOSMaxWallDurationPerJobLimit": 0 < int(qos.get("MaxWall", 0)) < self.minutes(),
            "PartitionTimeLimit": 0 < (30 if is_in_small else self.count("MaxTime")) < self.minutes(),
            "PartitionNodeLimit": 0 < (2 if is_in_small else self.count("MaxNodes")) < min(self.node_counts()),
            "MaxMemPerLimit": 0 < self.count("MaxMemPerNode") < self.count("mem"),
            "Resources": self.job.neighbour,
        }.get(reason))
