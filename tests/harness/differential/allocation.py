"""Checks an allocation against the job's options and the configuration, by the rules of Slurm's manual.

The rules do not depend on either scheduler, so they show which side is wrong when Slurm and FLURM differ.
"""

import functools
import math
import re
import subprocess
import typing

from harness.differential.scenario import Config, Job

Fields = dict[str, str]
NODE_MEMORY = 16000
GPUS_PER_SOCKET = 2
UPDATES = {"NumNodes": "nodes", "MinMemoryNode": "mem", "MinMemoryCPU": "mem-per-cpu", "Features": "constraint",
           "ExcNodeList": "exclude", "ReqNodeList": "nodelist", "Partition": "partition"}


class Node(typing.NamedTuple):
    """A job's part of node n`number`. `cpus` is what the job is told; `cpu_ids` has all threads of its cores."""

    number: int
    cpus: int
    cpu_ids: list[int]
    memory: int
    gpus: list[int]
    shards: int


def numbers(ranges: str) -> list[int]:
    """Those of "0-2,5" or "n[1-2]"."""
    return [each for first, last in re.findall(r"(\d+)(?:-(\d+))?", ranges)
            for each in range(int(first), int(last or first) + 1)]


def per_node(text: str) -> list[int]:
    """The numbers of "2(x2),1"."""
    return [int(value) for value, times in re.findall(r"(\d+)(?:\(x(\d+)\))?", text) for _ in range(int(times or 1))]


@functools.cache
def host_shape() -> tuple[int, int, int]:
    cpus = re.findall(r"^(\d+),(\d+)", subprocess.check_output(["lscpu", "--parse=SOCKET,CORE"], text=True), re.M)
    sockets, cores = len({socket for socket, _ in cpus}), len(set(cpus))
    return sockets, cores // sockets, len(cpus) // cores


def nodes_of(side: Fields) -> list[Node]:
    """Of a job that ran. scontrol shows nodes with equal parts as one group."""
    told = (side.get(f"{source}/SLURM_JOB_CPUS_PER_NODE") for source in ("prolog_slurmctld", "script", "step0.task"))
    cpus = iter(per_node(next(filter(None, told))))
    groups = zip(*(side["job/" + field].split(" ") for field in ("Nodes", "CPU_IDs", "Mem", "GRES")))
    return [Node(number, next(cpus), numbers(ids), int(memory),
                 numbers(",".join(re.findall(r"gpu:[\w:]+\(IDX:([\d,-]*)", gres))),
                 sum(map(int, re.findall(r"shard:(\d+)", gres))))
            for names, ids, memory, gres in groups for number in numbers(names)]


class Allocation:
    def __init__(self, config: Config, job: Job, side: Fields) -> None:
        self.config, self.nodes, self.partition = config, nodes_of(side), side["job/Partition"]
        self.sockets, self.cores, self.threads = config.shape or host_shape()
        self.values = dict(word.lstrip("-").partition("=")[::2]
                           for word in (*config.lines, *config.partition * (self.partition == "main"), *job.options))
        for key, _, value in (word.partition("=") for word in job.update if "exit 0" in side["update/text"]):
            if key.startswith("MinMemory"):
                self.values = {name: old for name, old in self.values.items() if not name.startswith("mem")}
            self.values[UPDATES.get(key, key)] = value
        self.is_resized = any(word.startswith(("NumNodes", "ReqNodeList")) for word in job.update)
        self.is_exclusive = self.values.get("exclusive") == "" or self.text("OverSubscribe") == "EXCLUSIVE"
        self.gpus_per_node = self.count("gres" if "gpu" in self.text("gres") else "gpus-per-node")

    def text(self, name: str) -> str:
        return self.values.get(name, "")

    def count(self, name: str) -> int:
        """The last number of an option or setting, in MiB for memory; 0 if there is none."""
        match = re.search(r"(\d+)(G?)$", self.text(name))
        return int(match[1]) * (1024 if match[2] else 1) if match else 0

    def tasks(self) -> int:
        if self.count("ntasks-per-gpu"):
            return self.count("ntasks-per-gpu") * (self.count("gpus") or self.gpus_per_node * len(self.nodes))
        return self.count("ntasks") or len(self.nodes) * (self.count("ntasks-per-node") or 1)

    def sockets_of(self, node: Node) -> set[int]:
        return {cpu // (self.cores * self.threads) for cpu in node.cpu_ids}

    def room_for_tasks(self, node: Node) -> int:
        limits = [self.count("ntasks-per-node") or self.tasks()]
        if "overcommit" not in self.values:
            cores = len(node.cpu_ids) // self.threads
            one_thread = self.count("threads-per-core") == 1 or self.text("hint") in ("nomultithread", "compute_bound")
            limits.append((cores if one_thread else node.cpus) // (self.count("cpus-per-task") or 1))
            limits += filter(None, (self.count("ntasks-per-core") * cores,
                                    self.count("ntasks-per-socket") * len(self.sockets_of(node))))
        if self.count("gpus-per-task"):
            limits.append(len(node.gpus) // self.count("gpus-per-task"))
        if self.count("ntasks-per-gpu"):
            limits.append(len(node.gpus) * self.count("ntasks-per-gpu"))
        return min(limits)

    def has_node_count(self) -> bool:
        """The clients lower --nodes to --ntasks."""
        counts = numbers(self.text("nodes")) or [1, 3]
        tasks = (not self.is_resized and not self.count("ntasks-per-gpu") and self.count("ntasks")) or 3
        return min(counts[0], self.count("ntasks") or 3) <= len(self.nodes) <= min(counts[-1], tasks)

    def has_allowed_nodes(self) -> bool:
        """Current releases choose among the nodes of --nodelist if there are more than the job needs."""
        used, listed = {node.number for node in self.nodes}, set(numbers(self.text("nodelist")))
        excluded = numbers(self.text("exclude")) + [1] * (self.partition == "small" or self.text("constraint") != "")
        return ((listed <= used or used < listed) and used.isdisjoint(excluded)
                and self.partition in (self.text("partition") or "main")
                and not ("contiguous" in self.values and used == {1, 3}))

    def has_room_for_tasks(self) -> bool:
        room = [self.room_for_tasks(node) for node in self.nodes]
        return min(room) > 0 and sum(room) >= self.tasks()

    def has_gres(self) -> bool:
        gpus = [len(node.gpus) for node in self.nodes]
        shards = self.count("gres") * ("shard" in self.text("gres"))
        return (sum(gpus) >= self.count("gpus") and min(gpus) >= self.gpus_per_node
                and all(node.shards >= shards for node in self.nodes))

    def has_only_requested_gpus(self) -> bool:
        """Each node gets a GPU of --gpus, and those of all its --ntasks-per-node."""
        tasks = max(self.tasks(), len(self.nodes) * (self.count("ntasks-per-node") or 1))
        requested = (self.count("gpus") and max(self.count("gpus"), len(self.nodes))
                     or self.gpus_per_node * len(self.nodes) or self.count("gpus-per-task") * tasks)
        return self.is_exclusive or sum(len(node.gpus) for node in self.nodes) <= requested

    def has_cpus_of_gpus(self) -> bool:
        default = self.count("DefCpuPerGPU") * self.values.keys().isdisjoint(("cpus-per-task", "ntasks-per-gpu"))
        each = self.count("cpus-per-gpu") or default
        return (self.is_exclusive or "overcommit" in self.values
                or all(node.cpus >= each * len(node.gpus) for node in self.nodes))

    def has_cores_near_gpus(self) -> bool:
        if self.config.gres != "sockets" or self.text("gres-flags") != "enforce-binding":
            return True
        return all({gpu // GPUS_PER_SOCKET for gpu in node.gpus} <= self.sockets_of(node) for node in self.nodes)

    def has_memory(self) -> bool:
        if self.text("SelectTypeParameters") in ("CR_Core", "CR_CPU"):
            return True
        per_cpu = self.count("mem-per-cpu") * ("overcommit" not in self.values)
        return (sum(node.memory for node in self.nodes) >= per_cpu * self.tasks() * (self.count("cpus-per-task") or 1)
                and all(max(self.count("mem"), self.count("mem-per-gpu") * len(node.gpus)) <= node.memory <= NODE_MEMORY
                        for node in self.nodes))

    def is_within_limits(self) -> bool:
        """MaxCPUsPerNode does not count the unused CPUs of a job's sockets under CR_Socket."""
        cpus = max(node.cpus for node in self.nodes)
        if "CR_Socket" in self.text("SelectTypeParameters"):
            tasks = 1 if "overcommit" in self.values else math.ceil(self.tasks() / len(self.nodes))
            cpus = min(cpus, tasks * (self.count("cpus-per-task") or 1))
        return not (0 < self.count("MaxNodes") < len(self.nodes)
                    or 0 < self.count("MaxMemPerNode") < self.count("mem")
                    or 0 < self.count("MaxCPUsPerNode") < cpus)

    def has_hardware(self) -> bool:
        return (self.count("sockets-per-node") <= self.sockets and self.count("cores-per-socket") <= self.cores
                and all(len(node.cpu_ids) == self.sockets * self.cores * self.threads
                        for node in self.nodes if self.is_exclusive))

    def broken_rules(self) -> set[str]:
        rules = {"node count": self.has_node_count(), "allowed nodes": self.has_allowed_nodes(),
                 "room for tasks": self.has_room_for_tasks(), "GRES": self.has_gres(),
                 "only requested GPUs": self.has_only_requested_gpus(), "CPUs of GPUs": self.has_cpus_of_gpus(),
                 "cores near GPUs": self.has_cores_near_gpus(), "memory": self.has_memory(),
                 "mincpus": all(node.cpus >= self.count("mincpus") for node in self.nodes),
                 "hardware": self.has_hardware(), "limits": self.is_within_limits()}
        return {name for name, holds in rules.items() if not holds}
