"""The intended differences from Slurm. docs/reference/compatibility.md is generated from this table.

An entry needs a reason why FLURM's result is the better one, or why Slurm's depends on timing.
A fault of FLURM does not belong here.
"""

import re
import typing

from harness.differential import conditions as c

ABSENT = "<absent>"
RECORD = "(job|pending|ended)"
ENVIRONMENT = r"(script|step\d\.task|(pro|epi)log_\w+)"
PRIORITY = rf"{RECORD}/Priority|json/(hold|priority.*)|sacct.job/Priority"
MEMORY_PER_NODE = "MaxMemPerCPU.*(--mem=|MinMemoryNode)|DefMemPerNode.*MaxMemPerCPU"
STEPS = r"(step\d|sacct\.\d|files|prolog_slurmd).*"
REQUEST = (rf"{RECORD}/(ReqTRES|Priority)|json/(tres_req_str|priority|priority_by_partition.priority)|"
           r"sacct.job/(Req(CPUS|Mem|TRES)|Priority)|(pending|ended)/NumCPUs|json/cpus")


class Intended(typing.NamedTuple):
    """`fields`, `slurm_value` and `flurm_value` are patterns for a whole name or value. `case` is searched for in the
    release, configuration and command. `when` takes the Comparison. test_job_requests.py refers to entries by `name`;
    those with empty `fields` occur only there."""

    flurm: str
    slurm: str
    fields: str = ".*"
    slurm_value: str = ".*"
    flurm_value: str = ".*"
    case: str = ""
    when: typing.Callable = bool
    name: str = ""

    def applies(self, found):
        return re.search(self.case, f"{found.release} {found.config} {found.case}") and self.when(found)

    def allows(self, found, name):
        return (re.fullmatch(self.fields, name) and re.fullmatch(self.slurm_value, found.slurm.get(name, ABSENT))
                and re.fullmatch(self.flurm_value, found.flurm.get(name, ABSENT)))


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
    Intended("sets `AccrueTime` for a released job or an array task", "leaves it unset if the job starts at once",
             rf"{RECORD}/AccrueTime|json/accrue_time", "Unknown|0", case="--hold|--array"),
    Intended("sets `SLURM_JOB_PARTITION` to the partition that runs the job", "22.05 can list all that were requested",
             ENVIRONMENT + "/SLURM_JOB_PARTITION", ".*,.*", r"\w+"),
    Intended("uses a job's new name in `SLURM_JOB_NAME` and `%x`", "22.05 keeps the name from submission",
             ENVIRONMENT + "/SLURM_JOB_NAME|files/text", flurm_value=".*new.*", case="^22.*JobName=new"),
    Intended("omits flags that describe the internals of `slurmctld`", "shows them in `--json`",
             "json/flags.(ACCRUE_COUNT_CLEARED|JOB_IMPLICIT_MAX_NODES|PARTITION_ASSIGNED|SKIP_TRES_STRING_ACCOUNTING)"),
    Intended("still shows the devices of a job that has ended", "clears `gres_detail`", "json/gres_detail", ""),
    Intended("lists only the GPU types that a job has", "also lists `gpu:TYPE:0`",
             "job/(JOB_)?GRES", when=c.equal_without(r",gpu:\w+:0(\(IDX:\))?|gpu:\w+:0(\(IDX:\))?,?", "job/GRES")),
    Intended("records the usage that the kernel reports at a task's exit, even with `jobacct_gather/none`",
             "records none", r"sacct\.\w+/(Ave|Max|MinCPU|TRESUsage|ConsumedEnergy).*", "0?"),
    Intended("records the priority with which a released job started", "keeps the 0 of the hold",
             "sacct.job/Priority", "0", case="--hold"),
    Intended("applies `DefCpuPerGPU` and `DefMemPerGPU` at submission, so they count in `ReqTRES`; `-c` and `--mem` "
             "hide them", "applies them at node selection, and shows them even if they are overridden",
             rf"{REQUEST}|{RECORD}/((Cpus|Mem)PerTres|MinMemory.*|MinCPUsNode|TRES)|"
             "json/(cpus_per_tres|memory_per_.*|minimum_cpus_per_node)|"
             rf"{ENVIRONMENT}/SLURM_MEM_PER_(CPU|NODE)",
             case="Def(Cpu|Mem)PerGPU.*--g(res=g)?pu"),
    Intended("counts the CPUs of all tasks in `ReqTRES`", "counts too few for `--ntasks-per-node` with a node range",
             REQUEST, when=c.understates_cpus),
    Intended("says which generic resource a rejected step lacks", "gives only an error code, or other words",
             r"(step\d|client)/text", ".*Unable to create step.*", ".*The step.*Invalid generic resource.*",
             name="step GRES message"),
    Intended("shows nothing for a node on which a job has no GRES", "shows `(null)`", "job/GRES",
             when=c.equal_without(r"\(null\)", "job/GRES")),
    Intended("records a hold as the job's `Reason` in accounting",
             "does so only if its scheduler happens to run during the hold", "sacct.job/Reason", case="--hold"),
    Intended("shows the requested CPUs of a job that was cancelled before its start",
             "shows those of its last trial allocation", "ended/NumCPUs|json/cpus", when=c.never_started),
    Intended("gives a job the same priority whether or not it was held",
             "counts the CPUs that `MaxMemPerCPU` adds only when it recalculates the priority", PRIORITY,
             case="MaxMemPerCPU.*--hold"),
    Intended("updates the memory in `ReqTRES` with a job's size", "keeps the old value",
             rf"{RECORD}/(Req)?TRES|json/tres_req_str|sacct.job/Req(Mem|TRES)", case="update NumNodes",
             when=c.equal_without(r"(mem|billing)=[\w.]+", "ended/ReqTRES"), name="memory after an update"),
    Intended("updates the script's variables with `TasksPerNode`", "keeps the old task count there", "",
             name="variables after an update"),
    Intended("shows the GPU count that follows from `--ntasks-per-gpu` alone", "omits it", "", name="derived GPUs"),
    Intended("warns that `--cpu-freq` is not implemented", "sets the frequency", "", name="CPU frequency"),
    Intended("starts an allocation at submission if any of its partitions allows that",
             "leaves it to the scheduler if it exceeds a limit of the first",
             rf"{RECORD}/AccrueTime|json/accrue_time|sacct.job/Flags", case="(srun|salloc) .*--partition=small,main"),
    Intended("rejects the removal of a user who is not in a reservation", "22.05 reports success", r"change\d/text",
             "Reservation updated.*", ".*Invalid user id.*", case="^22.*Users-="),
    # Where Slurm contradicts the request, or fails.
    Intended("rejects a step that can never fit its job", "26.05 can wait for ever", r"step\d/text",
             ".*nodes are busy.*", ".*(Memory required|More processors).*"),
    Intended("runs a job that an idle cluster can run, and otherwise rejects it",
             "leaves some pending for ever or holds them, such as `--exclusive` with shards", when=c.pends_while_idle),
    Intended("allocates all GPUs of `--gpus`, or rejects the job",
             "can start it with fewer GPUs, or on more nodes than it has tasks",
             when=c.lacks_gpus),
    Intended("treats `--ntasks-per-node` as a maximum if `--ntasks` is smaller, as Slurm's manual says",
             "rejects some such jobs",
             when=c.all_of(c.only_slurm_rejects, c.has_partial_nodes)),
    Intended("keeps the task count", "22.05 replaces it with nodes times `--ntasks-per-node`",
             rf"{RECORD}/NumTasks|{ENVIRONMENT}/SLURM_(JOB_NTASKS|TASKS_PER_NODE)", case="^22.*--ntasks-per-node",
             when=lambda found: c.count(found.slurm, "NumTasks") > c.count(found.flurm, "NumTasks")),
    Intended("allocates only the CPUs that the tasks and GPUs need",
             "adds more with `--cpus-per-gpu` or `--gres-flags=enforce-binding`",
             case="enforce-binding|cpus-per-gpu|DefCpuPerGPU", when=c.wastes_cpus, name="surplus CPUs"),
    Intended("allocates a CPU for each task of `--ntasks` with `--ntasks-per-gpu`", "can allocate fewer",
             case="--ntasks-per-gpu", when=c.lacks_cpus),
    Intended("applies `CR_LLN` to jobs of one node", "26.05 gives them the first node that fits",
             case="^26.*CR_LLN.*neighbour.*nodelist=n1",
             when=lambda found: (found.slurm.get("job/NodeList"), found.flurm.get("job/NodeList")) == ("n1", "n2")),
    Intended("gives a step all cores of a `CR_CPU` job with one thread per core",
             "divides the job's CPUs by the threads again, and uses fewer cores or rejects the step", STEPS,
             case=r":2 .*CR_CPU.*(nomultithread|compute_bound|threads-per-core).* \.\./",
             when=lambda found: "step0.task/" in found.flurm),
    Intended("lets `srun --overlap` share memory, as Slurm's manual says", "can reject the step",
             r"(step1|sacct\.1|files).*", case="--overlap",
             when=lambda found: "Memory required" in found.slurm.get("step1/text", "")),
    Intended("keeps the priority of a job with `BadConstraints`, so that it starts once suitable nodes are added",
             "holds it", PRIORITY, when=c.all_of(c.slurm_says("pending/Reason", "BadConstraints"),
                                                 c.flurm_says("pending/Reason", "BadConstraints"))),
    Intended("rejects a job that no nodes can run, even if it also exceeds a limit", "leaves it pending for the limit",
             case="accounting", when=c.all_of(c.slurm_says("pending/Reason", "^QOSMax|PartitionTimeLimit"),
                                              lambda found: c.rejected(found.flurm))),
    Intended("lets a node range wait for a QOS's node limit, like any other job",
             "reports that no nodes fit", when=c.all_of(c.flurm_says("pending/Reason", "QOSMaxNode"),
                                                        c.only_slurm_rejects)),
    Intended("changes a job's partition", "without accounting, can fail with a stale `errno`", case="update Partition",
             when=c.slurm_says("update/text", "Resource temporarily unavailable|Interrupted system call")),
    Intended("keeps `--ntasks` when a job is updated or released",
             "24.11 replaces it with nodes times `--ntasks-per-node` or `--ntasks-per-gpu`",
             case="^24.*--hold.*--ntasks-per-(node|gpu)", name="tasks after a release",
             when=lambda found: c.count(found.slurm, "NumTasks") != c.count(found.flurm, "NumTasks")),
    Intended("keeps `TresPerTask` equal to the CPUs per task when `MaxMemPerCPU` raises them",
             "does not for memory per node, and `srun` 26.05 then exits",
             rf"{RECORD}/TresPerTask|json/tres_per_task|{ENVIRONMENT}/SLURM_TRES_PER_TASK|{STEPS}",
             case=MEMORY_PER_NODE, name="raised TresPerTask",
             when=lambda found: found.slurm.get("ended/TresPerTask") != found.flurm.get("ended/TresPerTask")),
    Intended("resets `SLURM_TRES_PER_TASK` in a job that another job submitted", "26.05 keeps it, and `srun` exits", "",
             name="inherited TresPerTask"),
    Intended("requires only the CPUs per node that `MaxMemPerCPU` calls for",
             "raises `MinCPUsNode` to a node's share of all tasks",
             rf"{RECORD}/(MinCPUsNode|NumCPUs)|json/(minimum_cpus_per_node|job_resources.cpus)|sacct.job/ReqCPUS",
             case=MEMORY_PER_NODE,
             when=c.more_in_slurm("MinCPUsNode"), name="raised MinCPUsNode"),
    Intended("lets a job span nodes if its tasks already have the CPUs for `MaxMemPerCPU`",
             "puts all tasks on the minimum number, or rejects it",
             case=f"^2[46](?=.*--ntasks=).*({MEMORY_PER_NODE})", when=c.only_slurm_rejects),
    Intended("never lowers `--cpus-per-task`", "can lower it when it applies `MaxMemPerCPU`", case=MEMORY_PER_NODE,
             when=lambda found: 0 < c.count(found.slurm, "CPUs/Task") < c.option(found, "cpus-per-task")),
    Intended("allocates the CPUs of every task on one node",
             "can allocate too few with `MaxMemPerCPU`, `--ntasks-per-gpu` or a plane distribution",
             case="MaxMemPerCPU|ntasks-per-gpu|plane=", when=c.only_slurm_lacks("tasks"), name="too few CPUs"),
    Intended("allocates `MinCPUsNode` on each node",
             "can allocate fewer CPUs, or reject the job, if the tasks need fewer",
             case="--mincpus|MaxMemPerCPU",
             when=lambda found: c.only_slurm_lacks("mincpus")(found)
             or c.option(found, "mincpus") and c.only_slurm_rejects(found)),
    Intended("allocates `--gpus-per-task` for the job's tasks", "also allocates them for CPUs that have no task",
             case="--gpus-per-task", when=c.surplus_gpus),
    Intended("puts `--ntasks-per-gpu` tasks on each GPU", "can put more on one and none on another",
             case="--ntasks-per-gpu", when=c.binds_unevenly, name="tasks per GPU"),
    Intended("gives an exclusive job as few nodes as hold its tasks",
             "counts only the cores that go with the GPUs, and takes more nodes",
             case="^(?=.*(EXCLUSIVE|--exclusive )).*(gres=sockets|-per-gpu|DefCpuPerGPU)",
             when=c.all_of(c.more_in_slurm("NumNodes"), c.satisfied)),
    Intended("runs an exclusive job with CPUs or tasks per GPU",
             "rejects it unless a node has that many for all of its GPUs",
             case="^(?=.*(EXCLUSIVE|--exclusive )).*(-per-gpu|DefCpuPerGPU)", when=c.only_slurm_rejects),
    Intended("runs a job with a GPU total that fits only its second partition", "22.05 rejects it",
             case="^22.*small,main.*--gpus(=|-per-task)", when=c.only_slurm_rejects),
    Intended("gives a step without `--exact` all cores of a `CR_CPU` job with `--ntasks-per-core=1`",
             "gives it only as many cores as would hold the CPUs with all threads", r"step\d.task/SLURM_CPUS_ON_NODE",
             case=":2 .*CR_CPU.*--ntasks-per-core=1"),
    Intended("is silent when a step has fewer GPUs than the job's `--gpus-per-task`",
             "reports errors about the job's value, and binds the tasks as FLURM does", r"step\d/text",
             when=c.equal_without(r"[^|]*error: (Bind request gres/gpu:per_task|Not enough gres to bind)[^|]*|[ |]",
                                  "step0/text", "step1/text")),
    Intended("gives an external launcher the GPU variables", "26.05 removes them with `--gpus-per-task`", "",
             name="launcher GPUs"),
    Intended("reports success when it updates or releases a job that already exceeds its partition",
             "makes the change, but reports an error",
             "update/text", ".*slurm_suspend error: ?Requested partition configuration.*"),
    Intended("applies `MaxMemPerCPU` to a job whose time limit an operator has raised above `MaxTime`", "skips it",
             case="MaxMemPerCPU.*update TimeLimit", when=c.fewer_in_slurm("CPUs/Task")),
    Intended("runs a step with more tasks than the CPUs of its GPUs, if the job has the CPUs", "can reject it", STEPS,
             case="^2[46].*--cpus-per-gpu",
             when=c.all_of(c.only_flurm_runs_step, c.slurm_says("step0/text", "More processors"))),
    Intended("runs an overlapping step on a job's `--gpus` over several nodes", "22.05 finds too few", STEPS,
             case="^22.*--gpus=.*--overlap", when=c.slurm_says("step0/text", "Insufficient GRES")),
    Intended("accepts `srun --gres=none` in a job with `--gpus-per-node`", "rejects the combination as invalid", STEPS,
             case="--gpus-per-node.*--gres=none",
             when=lambda found: any("Invalid Trackable" in found.slurm.get(f"step{n}/text", "") for n in (0, 1))),
    Intended("shows a task all GPUs of its step with `--gpu-bind=none`", "22.05 can leave the variables unset",
             r"step\d.task/\w*(_DEVICE|GPU|ZE_AFF).*", ABSENT, case="^22.*--gpu-bind=none"),
    Intended("says so if no node has the CPUs for a job's GPUs or resized tasks", "gives only the general error",
             "client/text", flurm_value=".*CPU count per node.*",
             when=c.equal_without(r"\w+: error: CPU count per node can not be satisfied|[ |]", "client/text")),
    Intended("ignores `DefMemPerNode` for a job with memory per GPU",
             "adds the CPUs that `MaxMemPerCPU` would require for that unused default",
             case="DefMemPerNode=2000 MaxMemPerCPU=1000(?!.*--mem(=|-per-cpu)).*(DefMemPerGPU.*gpu|--mem-per-gpu)",
             when=lambda found: c.count(found.slurm, "MinCPUsNode") > c.count(found.flurm, "MinCPUsNode")),
    Intended("shows the nodes that a job would get even if it exceeds `MaxWall`", "shows a rougher estimate",
             "(pending|ended)/NumNodes|json/(node_count|max_nodes)", case="MaxWall.*(--time=2:00|TimeLimit=50)",
             when=c.never_started),
    Intended("still shows the `Features` of a job that was cancelled before its start", "can drop them",
             "ended/Features|json/features|sacct.job/Constraints", r"\(null\)|", when=c.never_started),
    Intended("runs a job with `enforce-binding` and one task per core", "rejects it on nodes with threads",
             case=":2 .*(ONE_TASK_PER_CORE|ntasks-per-core=1).*enforce-binding", when=c.only_slurm_rejects),
    Intended("honors `--overcommit` with GRES per node or job",
             "rejects the job unless the node has cores for all tasks",
             case="--overcommit.*--g(res|pus)", when=c.only_slurm_rejects),
    Intended("records no start for a job that was cancelled while pending",
             "22.05 records a start time or another reason, depending on when it sends the record",
             "sacct.job/(Start|Reason)", case="^22", when=c.never_started),
    Intended("gives `srun --gres=none` no GPU", "gives it the job's with `--mem-per-gpu` or `--cpus-per-gpu`",
             r"step\d.task/\w*(_DEVICE|GPU|ZE_AFF).*|(step|sacct.)\d/(Alloc)?TRES",
             case="--(mem|cpus)-per-gpu.*--gres=none"),
    Intended("leaves a job unchanged if `scontrol update` fails", "keeps the change",
             "(pending|ended|json|sacct.job)/.*", when=c.all_of(
                 c.never_started, c.slurm_says("update/text", "exit 1"), c.flurm_says("update/text", "exit 1"))),
    Intended("treats `--ntasks-per-core` and `--ntasks-per-socket` as maxima in a job with GRES",
             "rejects the job if it has fewer tasks", case="--ntasks-per-(core|socket)=2.*--g(res|pus)",
             when=c.only_slurm_rejects),
    Intended("lets `--ntasks-per-gpu` override a larger `--ntasks`", "does too, but can then find no nodes",
             case="--ntasks=.*--ntasks-per-gpu", when=c.only_slurm_rejects),
    Intended("uses all GPUs of a node for a plane distribution",
             "counts only those of one plane, and takes more nodes or rejects the job",
             case="^2[46].*plane=.*--gpus-per-task",
             when=lambda found: c.only_slurm_rejects(found) or c.more_in_slurm("NumNodes")(found)),
    Intended("checks CPU limits against the CPUs that the GPUs need", "includes the surplus that it would allocate",
             case="cpus-per-gpu|DefCpuPerGPU.*--gpus|enforce-binding",
             when=c.all_of(c.slurm_says("pending/Reason", "QOSMaxCpu"), c.satisfied)),
    Intended("computes `billing` in `ReqTRES` for the partition that runs the job", "keeps that of the first one",
             rf"{RECORD}/ReqTRES|json/tres_req_str|sacct.job/ReqTRES", case="Billing.*(small,main|update Partition)",
             when=c.equal_without(r"billing=\d+", "ended/ReqTRES")),
    Intended("rejects more tasks than `--ntasks-per-node` allows on one node", "26.05 accepts them",
             case="^26.*--nodes=1 ",
             when=lambda found: c.rejected(found.flurm)
             and c.option(found, "ntasks") > c.option(found, "ntasks-per-node") > 0),
    Intended("limits the tasks of `srun -c --gpus-per-task` without `-n` to the GPUs",
             "counts them by the CPUs alone, and rejects the step", STEPS,
             case="^2[46].*'(--nodes=. )?--cpus-per-task[^']*--gpus-per-task",
             when=lambda found: any("Unable to create" in found.slurm.get(f"step{n}/text", "")
                                    and f"step{n}.task/" in found.flurm for n in (0, 1))),
    Intended("gives `srun` an allocation in which its step fits", "can allocate too little, and then rejects the step",
             case="ntasks-per-gpu|MaxMemPerCPU|:2 .*CR_CPU.*(nomultithread|compute_bound|threads-per-core)",
             when=c.all_of(c.slurm_says("client/text", "Unable to create step"), c.satisfied)),
    Intended("allocates a core near each GPU with `enforce-binding`", "22.05 does not if the tasks need fewer cores",
             case="^22.*gres=sockets.*enforce-binding", when=c.fewer_in_slurm("NumCPUs")),
    Intended("shows the true end of an unlimited time limit that was decreased", "overflows",
             rf"job/EndTime|{ENVIRONMENT}/SLURM_JOB_END_TIME", flurm_value="1TIME", case="TimeLimit-="),
    Intended("runs a job on several nodes under `CR_LLN` whenever they have room",
             "before 26.05 limits all nodes to the CPUs of the first, and can then reject it",
             case="^2[24].*CR_LLN.*--nodes=([23]|1-)", when=c.only_slurm_rejects),
    Intended("gives a job with GRES all cores of its sockets under `CR_Socket`",
             "22.05 charges the sockets, but can withhold some of their cores", case="^22.*CR_Socket.*--g(res|pus)",
             when=c.withholds_cores),
    Intended("runs a job with more tasks than `--gpus` times `--cpus-per-gpu`", "22.05 can reject it",
             case="^22.*--gpus=.*--cpus-per-gpu", when=c.only_slurm_rejects),
    Intended("lets a step use all GPUs of an exclusive job on nodes with several types",
             "22.05 compares the step with the count of one type", STEPS,
             case="^22.*gres=typed.*(EXCLUSIVE|--exclusive )",
             when=c.all_of(c.only_flurm_runs_step, c.slurm_says("step0/text", "is more than the job's"))),
    Intended("rejects a job that `MaxMemPerCPU` makes too large for all its partitions",
             "leaves it pending if it exceeds another limit of the first", case="MaxMemPerCPU.*small,main",
             when=c.all_of(c.slurm_says("pending/", "present"), c.flurm_says("client/text", "CPU count per node"))),
)


def markdown():
    return "| FLURM | Slurm |\n|---|---|\n" + "".join(f"| {entry.flurm} | {entry.slurm} |\n" for entry in INTENDED)
