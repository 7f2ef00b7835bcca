"""The intended differences from Slurm. docs/reference/compatibility.md is generated from this table.

An entry needs a reason why FLURM's result is the better one. A fault of FLURM does not belong here.
"""

import re
import typing

ABSENT = "<absent>"
RECORD = "(job|pending|ended)"
ENVIRONMENT = r"(script|step\d\.task|(pro|epi)log_\w+)"
STEPS = r"(step\d|sacct\.\d|files|prolog_slurmd).*"
REQUEST = (rf"{RECORD}/(ReqTRES|Priority)|json/(tres_req_str|priority|priority_by_partition.priority)|"
           r"sacct.job/(Req(CPUS|Mem|TRES)|Priority)|(pending|ended)/NumCPUs|json/cpus")


class Intended(typing.NamedTuple):
    """`fields`, `slurm_value` and `flurm_value` are patterns for a whole name or value. `case` is searched for in the
    release, configuration and command. `when` takes the Comparison."""

    flurm: str
    slurm: str
    fields: str = ".*"
    slurm_value: str = ".*"
    flurm_value: str = ".*"
    case: str = ""
    when: typing.Callable = bool

    def applies(self, found):
        return re.search(self.case, f"{found.release} {found.config} {found.case}") and self.when(found)

    def allows(self, found, name):
        return (re.fullmatch(self.fields, name) and re.fullmatch(self.slurm_value, found.slurm.get(name, ABSENT))
                and re.fullmatch(self.flurm_value, found.flurm.get(name, ABSENT)))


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


def gpus(side):
    return sum(map(int, re.findall(r"gpu:(?:\w+:)?(\d+)", side.get("job/JOB_GRES", ""))))


def equal_without(pattern, *names):
    """Whether these fields are equal once the pattern is removed."""
    def shown(side):
        return [re.sub(pattern, "", side.get(name, "")) for name in names]
    return lambda found: shown(found.slurm) == shown(found.flurm)


def pends_while_idle(found):
    reason = found.slurm.get("pending/Reason")
    stuck = reason == "JobHeldAdmin" or (reason == "Resources" and not found.case.neighbour)
    return stuck and (ran(found.flurm) or rejected(found.flurm))


def lacks_gpus(found):
    too_wide = 0 < option(found, "ntasks") < count(found.slurm, "NumNodes")
    return (ran(found.slurm) and option(found, "gpus") and (too_wide or gpus(found.slurm) < option(found, "gpus"))
            and (rejected(found.flurm) or gpus(found.flurm) == option(found, "gpus")))


def has_partial_nodes(found):
    return 0 < option(found, "ntasks") < count(found.flurm, "NumNodes") * option(found, "ntasks-per-node")


def wastes_cpus(found):
    needed = max(count(found.slurm, "NumTasks") * count(found.slurm, "CPUs/Task"),
                 gpus(found.slurm) * count(found.slurm, "CpusPerTres", "gpu:"))
    return (ran(found.slurm) and ran(found.flurm) and gpus(found.slurm) == gpus(found.flurm) > 0
            and needed <= count(found.flurm, "NumCPUs") < count(found.slurm, "NumCPUs"))


def lacks_cpus(found):
    needed = max(count(found.slurm, "ReqTRES", "cpu="), option(found, "ntasks"))
    return ran(found.flurm) and 0 < count(found.slurm, "AllocTRES", "cpu=") < needed <= count(found.flurm, "NumCPUs")


def understates_cpus(found):
    of_tasks = count(found.slurm, "NumTasks") * max(option(found, "cpus-per-task"), 1)
    return count(found.slurm, "ReqTRES", "cpu=") < of_tasks == count(found.flurm, "ReqTRES", "cpu=")


def only_flurm_runs_step(found):
    return "Unable to create step" in found.slurm.get("step0/text", "") and "step0.task/" in found.flurm


INTENDED = (
    # Scripts that were written for any release keep working.
    Intended("sets the variables of newer releases, such as `SLURM_JOB_START_TIME`, for older clients too",
             "each release sets only its own",
             ENVIRONMENT + "/SLURM_JOB_((START|END)_TIME|SLUID|QOS|LICENSES|EXCLUSIVE|OVERSUBSCRIBE|NODELIST|CORE_.*)",
             ABSENT, case="^2[24]"),
    Intended("keeps `SLURM_WORKING_CLUSTER` and `SLURM_NODE_ALIASES`, for older scripts", "dropped them after 22.05",
             ENVIRONMENT + "/SLURM_(WORKING_CLUSTER|NODE_ALIASES)", ABSENT),
    # More, or more accurate, information.
    Intended("leaves an empty account, comment or license list unset", "sets `(null)` or an empty string",
             rf"{ENVIRONMENT}/SLURM_JOB_(ACCOUNT|COMMENT|LICENSES)|{RECORD}/(Comment|Licenses)", r"\(null\)|",
             ABSENT + r"|\(null\)"),
    Intended("gives `Prolog` the job's nodes in `SLURM_NODELIST`", "gives those of the step that triggered it",
             "prolog_slurmd/SLURM_(JOB_)?NODELIST",
             when=lambda found: found.flurm.get("prolog_slurmd/SLURM_NODELIST") == found.slurm.get("job/NodeList")),
    Intended("tells `Prolog` and `Epilog` all GPUs of a job", "lists only those of one type",
             r"\w+_slurmd/(\w+_VISIBLE_DEVICES|GPU_DEVICE_ORDINAL|ZE_AFFINITY_MASK|SLURM_JOB_GPUS)",
             when=lambda found: re.search(r"big:[1-9].*small:[1-9]", found.slurm.get("job/GRES", ""))),
    Intended("sets `AccrueTime` when a job is released", "leaves it unset if the job starts at once",
             rf"{RECORD}/AccrueTime|json/accrue_time", "Unknown|0", case="--hold"),
    Intended("sets `SLURM_JOB_PARTITION` to the partition that runs the job", "22.05 can list all that were requested",
             ENVIRONMENT + "/SLURM_JOB_PARTITION", ".*,.*", r"\w+"),
    Intended("uses a job's new name in `SLURM_JOB_NAME` and `%x`", "22.05 keeps the name from submission",
             ENVIRONMENT + "/SLURM_JOB_NAME|files/text", flurm_value=".*new.*", case="^22.*JobName=new"),
    Intended("omits flags that describe the internals of `slurmctld`", "shows them in `--json`",
             "json/flags.(ACCRUE_COUNT_CLEARED|JOB_IMPLICIT_MAX_NODES|PARTITION_ASSIGNED|SKIP_TRES_STRING_ACCOUNTING)"),
    Intended("still shows the devices of a job that has ended", "clears `gres_detail`", "json/gres_detail", ""),
    Intended("lists only the GPU types that a job has", "26.05 also lists `gpu:TYPE:0`",
             "job/(JOB_)?GRES", when=equal_without(r",gpu:\w+:0(\(IDX:\))?|gpu:\w+:0(\(IDX:\))?,", "job/GRES")),
    Intended("records the usage that the kernel reports at a task's exit, even with `jobacct_gather/none`",
             "records none", r"sacct\.\w+/(Ave|Max|MinCPU|TRESUsage|ConsumedEnergy).*", "0?"),
    Intended("records the priority with which a released job started", "keeps the 0 of the hold",
             "sacct.job/Priority", "0", case="--hold"),
    Intended("applies `DefCpuPerGPU` and `DefMemPerGPU` at submission, so they count in `ReqTRES`; `-c` and `--mem` "
             "hide them", "applies them at node selection, and shows them even if they are overridden",
             rf"{REQUEST}|{RECORD}/((Cpus|Mem)PerTres|MinMemory.*|TRES)|json/(cpus_per_tres|memory_per_.*)",
             case="Def(Cpu|Mem)PerGPU.*--g(res=g)?pu"),
    Intended("counts the CPUs of all tasks in `ReqTRES`", "counts too few for `--ntasks-per-node` with a node range",
             REQUEST, when=understates_cpus),
    Intended("says which generic resource a rejected step lacks", "gives only an error code, or other words",
             r"(step\d|client)/text", ".*Unable to create step.*", ".*The step.*Invalid generic resource.*"),
    # Where Slurm contradicts the request, or fails.
    Intended("rejects a step that can never fit its job", "26.05 can wait for ever", "step0/text",
             ".*nodes are busy.*", ".*(Memory required|More processors).*"),
    Intended("runs a job that an idle cluster can run, and otherwise rejects it",
             "leaves some pending for ever or holds them, such as `--exclusive` with shards", when=pends_while_idle),
    Intended("allocates all GPUs of `--gpus`, or rejects the job",
             "can start it with fewer GPUs, or on more nodes than it has tasks",
             when=lacks_gpus),
    Intended("treats `--ntasks-per-node` as a maximum if `--ntasks` is smaller, as Slurm's manual says",
             "rejects some such jobs",
             when=lambda found: rejected(found.slurm) and ran(found.flurm) and has_partial_nodes(found)),
    Intended("keeps the task count", "22.05 replaces it with nodes times `--ntasks-per-node`",
             rf"{RECORD}/NumTasks|{ENVIRONMENT}/SLURM_(JOB_NTASKS|TASKS_PER_NODE)", case="^22.*--ntasks-per-node",
             when=lambda found: count(found.slurm, "NumTasks") > count(found.flurm, "NumTasks")),
    Intended("allocates only the CPUs that the tasks and GPUs need",
             "adds more with `--cpus-per-gpu` or `--gres-flags=enforce-binding`",
             case="enforce-binding|cpus-per-gpu|DefCpuPerGPU", when=wastes_cpus),
    Intended("allocates a CPU for each task of `--ntasks` with `--ntasks-per-gpu`", "can allocate fewer",
             case="--ntasks-per-gpu", when=lacks_cpus),
    Intended("applies `CR_LLN` to jobs of one node", "26.05 gives them the first node that fits",
             case="^26.*CR_LLN.*neighbour.*nodelist=n1",
             when=lambda found: (found.slurm.get("job/NodeList"), found.flurm.get("job/NodeList")) == ("n1", "n2")),
    Intended("runs a step with one thread per core under `CR_CPU`", "26.05 finds the job's own allocation too small",
             STEPS, case="^26.*CR_CPU.*(nomultithread|compute_bound|threads-per-core)", when=only_flurm_runs_step),
    Intended("lets `srun --overlap` share memory, as Slurm's manual says", "can reject the step",
             r"(step1|sacct\.1|files).*", case="--overlap",
             when=lambda found: "Memory required" in found.slurm.get("step1/text", "")),
)


def markdown():
    return "| FLURM | Slurm |\n|---|---|\n" + "".join(f"| {entry.flurm} | {entry.slurm} |\n" for entry in INTENDED)
