"""When an entry of intended.py applies. `found` is a Comparison, and `side` the fields of Slurm or FLURM."""

import itertools
import re
import statistics

from harness.differential.allocation import nodes_of, per_node


def number(pattern, text):
    match = re.search(pattern + r"(\d+)", text or "")
    return int(match[1]) if match else 0


def option(found, name):
    return number(f"--{name}=", " ".join(getattr(found.case, "options", ())))


def count(side, field, prefix="^"):
    return number(prefix, side.get("job/" + field) or side.get("ended/" + field))


def ran(side):
    return "job/" in side


def rejected(side):
    return "Requested node configuration is not available" in side.get("client/text", "")


def finds_no_nodes(side):
    return rejected(side) or reason(side) == "BadConstraints"


def is_exclusive(found):
    return has(found, "--exclusive( |$)") or "EXCLUSIVE" in str(found.config)


def gpus(side):
    return sum(map(int, re.findall(r"gpu:(?:\w+:)?(\d+)", side.get("job/JOB_GRES", ""))))


def equal_without(pattern, *names):
    """Whether these fields are equal once the pattern is removed."""
    def shown(side):
        return [re.sub(pattern, "", side.get(name, "")) for name in names]
    return lambda found: shown(found.slurm) == shown(found.flurm)


def pends_while_idle(found):
    neighbour = number("--nodelist=n", " ".join(getattr(found.case, "neighbour", ())))
    has_room = (not neighbour or count(found.flurm, "NumNodes") == 1 and not has(found, "n2")
                or found.flurm.get("job/NodeList") == {1: "n[2-3]", 2: "n[1,3]"}[neighbour])
    lacks_nodes = reason(found.slurm).startswith(("Resources", "Nodes_required"))
    stuck = reason(found.slurm) == "JobHeldAdmin" or (lacks_nodes and has_room)
    spreads_too_far = reason(found.slurm) == "PartitionNodeLimit" and has(found, "^(?!--nodes).*--spread-job")
    limits_shards = has(found, "shard") and is_exclusive(found) and reason(found.flurm).startswith("QOSMax")
    return ((spreads_too_far or stuck) and (ran(found.flurm) or finds_no_nodes(found.flurm))
            or (stuck or lacks_nodes) and limits_shards)


def lacks_gpus(found):
    too_wide = 0 < option(found, "ntasks") < count(found.slurm, "NumNodes")
    is_placed = "prolog_slurmctld/" in found.slurm or found.slurm.get("pending/NumNodes") == "1-1"
    if is_placed and option(found, "gpus") > 4 * count(found.slurm, "NumNodes"):
        return rejected(found.flurm) or gpus(found.flurm) == option(found, "gpus")
    return (ran(found.slurm) and option(found, "gpus") and (too_wide or gpus(found.slurm) < option(found, "gpus"))
            and (rejected(found.flurm) or gpus(found.flurm) == option(found, "gpus")))


def has_partial_nodes(found):
    return 0 < option(found, "ntasks") < count(found.flurm, "NumNodes") * option(found, "ntasks-per-node")


def wastes_cpus(found):
    tasks = count(found.slurm, "NumNodes" if has(found, "--overcommit") else "NumTasks")
    per_gpu = 0 if has(found, "--ntasks-per-gpu") else count(found.slurm, "CpusPerTres", "gpu:")
    needed = max(tasks * count(found.slurm, "CPUs/Task"), gpus(found.slurm) * per_gpu)
    return (ran(found.slurm) and ran(found.flurm) and gpus(found.slurm) == gpus(found.flurm) > 0
            and needed <= count(found.flurm, "NumCPUs") < count(found.slurm, "NumCPUs"))


def lacks_cpus(found):
    needed = max(count(found.slurm, "ReqTRES", "cpu="), option(found, "ntasks"))
    return ran(found.flurm) and 0 < count(found.slurm, "AllocTRES", "cpu=") < needed <= count(found.flurm, "NumCPUs")


def only_flurm_runs_step(error):
    """`error`: a pattern for Slurm's message."""
    return lambda found: any(re.search(error, found.slurm.get(f"step{n}/text", ""))
                             and f"step{n}.task/" in found.flurm for n in (0, 1))


def only_flurm_runs_srun(error):
    """The same for the step of an srun that makes its own allocation."""
    return all_of(slurm_says("client/text", error), satisfied)


def has(found, pattern):
    return bool(re.search(pattern, " ".join(getattr(found.case, "options", ()) + getattr(found.case, "update", ()))))


def reason(side):
    """Of a job that stayed pending. Slurm resets it for a moment while it tries several partitions."""
    shown = side.get("pending/Reason", "")
    return side.get("ended/Reason", "") if shown == "None" else shown


def node_cpus(side):
    return [node.cpus for node in nodes_of(side)]


def shortages(found, side):
    """What an allocation lacks of the CPUs in the job's record, which has those that MaxMemPerCPU adds."""
    cpus = node_cpus(side)
    tasks = option(found, "ntasks") or len(cpus) * max(option(found, "ntasks-per-node"), 1)
    if option(found, "ntasks-per-gpu"):
        tasks = option(found, "ntasks-per-gpu") * min(gpus(side), number(r"--gpus=(?:\w+:)?", str(found.case)) or 99,
                                                      len(cpus) * (count(side, "TresPerNode", ":") or 99))
    per_task = max(option(found, "cpus-per-task"), count(side, "CPUs/Task"))
    shares_cpus = has(found, "--overcommit")
    least = count(side, "MinCPUsNode") if rejected(found.flurm) else count(found.flurm, "MinCPUsNode")
    if has_partial_nodes(found) and least == per_task * option(found, "ntasks-per-node") and not ran(found.slurm):
        least = 0
    checks = {"tasks": not shares_cpus and sum(each // per_task for each in cpus) < tasks or min(cpus) < per_task,
              "mincpus": min(cpus) < max(option(found, "mincpus"), least)}
    return {name for name, lacks in checks.items() if lacks}


def satisfied(found):
    return ran(found.flurm) and not shortages(found, found.flurm) and not found.broken_rules(found.flurm)


def only_slurm_breaks_a_rule(found):
    return ran(found.flurm) and found.broken_rules(found.flurm) < found.broken_rules(found.slurm)


def only_slurm_lacks(what):
    """In FLURM the job gets it, or cannot get it within a CPU limit."""
    def applies(found):
        if not ran(found.slurm) or what not in shortages(found, found.slurm):
            return False
        if ran(found.flurm):
            return what not in shortages(found, found.flurm)
        return (reason(found.flurm).startswith("QOSMaxCpu")
                or finds_no_nodes(found.flurm) and "MaxCPUsPerNode" in str(found.config))
    return applies


def only_slurm_rejects(found):
    """Slurm finds no nodes, at submission or after a hold. FLURM satisfies the request, or waits for another cause."""
    waits = reason(found.flurm).startswith(("Partition", "QOS", "MaxMem")) or (reason(found.flurm) == "Resources"
                                                                               and found.case.neighbour)
    return finds_no_nodes(found.slurm) and (satisfied(found) or waits)


def more_in_slurm(field):
    return lambda found: count(found.slurm, field) > count(found.flurm, field) > 0


def fewer_in_slurm(field):
    return lambda found: 0 < count(found.slurm, field) < count(found.flurm, field)


def all_of(*conditions):
    return lambda found: all(condition(found) for condition in conditions)


def slurm_says(field, pattern):
    return lambda found: re.search(pattern, found.slurm.get(field, ""))


def flurm_says(field, pattern):
    return lambda found: re.search(pattern, found.flurm.get(field, ""))


def never_started(found):
    return reason(found.slurm) and reason(found.flurm)


def binds_unevenly(found):
    """Whether a node has more tasks than --ntasks-per-gpu allows for its GPUs, in Slurm only."""
    def uneven(side):
        devices = [len(node.gpus) for node in nodes_of(side)] if ran(side) else []
        tasks = per_node(side.get("script/SLURM_TASKS_PER_NODE") or side.get("step0.task/SLURM_TASKS_PER_NODE", ""))
        return devices and tasks and any(tasks[end] > devices[end] * option(found, "ntasks-per-gpu") for end in (0, -1))
    return uneven(found.slurm) and ran(found.flurm) and not uneven(found.flurm)


def has_overridden_tasks(found):
    return option(found, "ntasks") > count(found.slurm, "NumTasks") == count(found.flurm, "NumTasks")


def has_node_without_task(found):
    return 0 < count(found.slurm, "NumTasks") < count(found.flurm, "NumTasks") == count(found.flurm, "NumNodes")


def has_unrequested_gpus(found):
    return (0 < option(found, "gpus") < count(found.slurm, "NumNodes") - 1 and not is_exclusive(found)
            and gpus(found.slurm) == 4 * count(found.slurm, "NumNodes") > gpus(found.flurm))


def more_memory_in_slurm(found):
    return ran(found.flurm) and count(found.slurm, "Mem") > count(found.flurm, "Mem")


def step_gets_less(found):
    """Whether the tasks of a step see fewer CPUs or GPUs in Slurm, although the step shares or takes all CPUs."""
    def is_less(name):
        theirs, ours = ([*map(int, re.findall(r"\d+", side.get(name, "")))] or [0]
                        for side in (found.slurm, found.flurm))
        return min(theirs) < min(ours) or min(theirs) == min(ours) and statistics.mean(theirs) < statistics.mean(ours)

    steps = [" ".join(step) for step in getattr(found.case, "steps", ())] or [""]
    return any(is_less(name) for index, step in enumerate(steps) if not re.search("--exact|--exclusive", step)
               for name in (f"step{index}.task/SLURM_{kind}_ON_NODE" for kind in ("CPUS", "GPUS")))


def exports_other_task_count(found):
    return found.slurm.get("script/SLURM_NTASKS") not in (None, found.slurm.get("job/NumTasks"))


def step_has_no_task_count(found):
    return not any(word.startswith("--ntasks=") for word in found.case.steps[-1])


def step_exceeds_job_memory(found):
    def memory(side):
        """The most that a step has on an average node."""
        sizes = re.findall(r"mem=([\d.]+)([MG]),node=(\d)", side.get("step0/TRES", "") + side.get("step1/TRES", ""))
        return max([0, *(float(size) * (1024 if unit == "G" else 1) / int(nodes) for size, unit, nodes in sizes)])

    return (memory(found.slurm) and equal_without(r"mem=[\w.]+", "step0/TRES", "step1/TRES")(found)
            and memory(found.slurm) > max(memory(found.flurm), min(node.memory for node in nodes_of(found.slurm))))


def only_flurm_joins_neighbour(found):
    node = f"n{number('--nodelist=n', ' '.join(found.case.neighbour))}"
    return node in found.flurm.get("epilog_slurmd/", "") and node not in found.slurm.get("epilog_slurmd/", "")


def step_has_distant_gpus(found):
    """Whether Slurm gives a step the GPUs of the first socket, on a node where the job has only cores of the second."""
    _, cores, threads = found.config.shape
    firsts = [number("^", each) for each in found.slurm.get("job/CPU_IDs", "").split()]
    lists = [[side.get(f"step{n}.task/SLURM_STEP_GPUS", "") for side in (found.slurm, found.flurm)] for n in (0, 1)]
    return (count(found.slurm, "NumNodes") > 1 and max(firsts, default=0) >= cores * threads
            and any("0" in theirs and "2" in ours for theirs, ours in lists)
            and equal_without("", "step0.task/SLURM_GPUS_ON_NODE", "step1.task/SLURM_GPUS_ON_NODE")(found))


def only_slurms_prolog_is_wrong(found):
    """Epilog is told the right GPUs on both sides."""
    def by_node(side, hook):
        return set(zip(side.get(hook, "").split(), itertools.cycle(side.get(hook + "SLURM_JOB_GPUS", "-").split())))

    right = by_node(found.slurm, "epilog_slurmd/")
    return set() < by_node(found.flurm, "prolog_slurmd/") <= right and by_node(found.slurm, "prolog_slurmd/") - right


def only_slurm_waits_for_limit(found):
    too_wide = reason(found.slurm) == "PartitionNodeLimit" and count(found.slurm, "NumNodes") > 3
    too_long = reason(found.slurm) and "MaxWall" in str(found.config) and has(found, "--time=2:00")
    return rejected(found.flurm) and (too_wide or too_long
                                      or reason(found.slurm).startswith(("QOSMax", "PartitionTime", "MaxMem")))


def understates_cpus(found):
    return count(found.slurm, "ReqTRES", "cpu=") < count(found.slurm, "NumTasks") * count(found.slurm, "CPUs/Task")
