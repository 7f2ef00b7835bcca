"""The cases whose results are recorded: Slurm's outputs, and FLURM's values wherever they differ on purpose."""

import dataclasses
import json
import lzma
import pathlib

from harness import ROOT
from harness.differential.allocation import Fields
from harness.differential.answers import Answers
from harness.differential.compare import Comparison
from harness.differential.fields import fields
from harness.differential.generator import generate
from harness.differential.scenario import Changes, Config, Job

RECORDINGS = pathlib.Path(ROOT, "tests/e2e/compat/generated")
# Seeds on which FLURM agrees. They guard against regressions; hunt.py finds the remaining differences.
RECORDED_SEEDS = {"22.05": (24,), "24.11": (14, 15), "26.05": (3, 4, 8, 9)}
LIVE_SEEDS = {"22.05": (18, 24), "24.11": (13, 35, 36, 38), "26.05": (2, 10, 33, 34)}
SOCKETS = Config(gres="sockets")
DEFAULTS = Config((1, 6, 2), "gpus", partition=("DefMemPerCPU=300", "DefCpuPerGPU=2", "DefMemPerGPU=700"))
LIMITS = Config((2, 2, 2), "gpus", ("EnforcePartLimits=ALL",), ("MaxCPUsPerNode=6",), True,
                ("MaxTRESPerUser=cpu=12", "MaxWall=45"))
BUSY_N2 = ("--mem=1000", "--nodelist=n2", "--ntasks=1", "--nodes=1")


def salloc(options, step=None, **rest):
    return dataclasses.replace(sbatch(options, step, **rest), client="salloc")


def srun(options):
    return Job("srun", tuple(options.split()))


def sbatch(options, step=None, **rest):
    return Job("sbatch", tuple(options.split()), () if step is None else (tuple(step.split()),), **rest)


# Jobs that once differed: (seed, index) or (configuration, job).
FIXED = {
    "22.05": {
        "tasks of a node range with --ntasks-per-node": (1059, 3),
        "MinCPUsNode with MaxMemPerCPU": (1062, 21),
        "DefMemPerCPU=0 beside a job with memory": (1065, 1),
        "a step's tasks with --ntasks-per-gpu": (1072, 2),
        "NumNodes lowered by an operator": (1099, 5),
        "the record of a step without CPUs": (1106, 10),
        "CPUs per GPU on the last node": (1205, 21),
        "DefMemPerCPU=0 with --mem-per-gpu beyond a partition's limit": (1240, 23),
        "the priority of a node range with --ntasks-per-node": (1248, 15),
        "srun --ntasks-per-gpu on two nodes": (1249, 20),
        "--oversubscribe in an exclusive partition": (1256, 19),
        "MaxMemPerCPU with fewer tasks than --ntasks-per-node": (2011, 20),
        "the recorded priority of a released job": (2016, 6),
        "--ntasks-per-gpu with a node range": (2018, 13),
        "the GPUs of wide tasks": (SOCKETS, salloc("--ntasks-per-node=2 --nodes=2 -c4 --gpus-per-task=1")),
        "more nodes than --gpus": (SOCKETS, salloc("--ntasks=2 --cpus-per-task=3 --gpus=1")),
        "--spread-job with --gpus": (SOCKETS, salloc("--ntasks-per-node=2 --spread-job --gpus=2")),
        "ReqCPUS beyond MaxNodes and MaxMemPerCPU": (2136, 0),
        "FORCE and an exclusive job that waits": (2141, 22),
        "NumNodes beyond the QOS's limit": (2226, 0),
        "CR_Socket beyond MaxCPUsPerNode": (2281, 13),
        "the socket of a GPU per node": (SOCKETS, sbatch("--gres=gpu:1 --gres-flags=enforce-binding")),
        "the CPUs of a node range with --nodelist": (SOCKETS, sbatch("-N2-3 --nodelist=n[2-3]")),
        "a step with more memory per CPU than its job": (3070, 17),
        "an exclusive node that is too small for --ntasks-per-gpu": (3102, 10),
        "CPUs for memory beyond MaxCPUsPerNode": (
            Config((1, 8, 1), "", ("SelectTypeParameters=CR_CPU", "MaxMemPerCPU=2000"), ("MaxCPUsPerNode=6",)),
            salloc("--nodes=1-2 --ntasks=2 --cpus-per-task=2 --mem=0 --exclusive=user")),
    },
    "24.11": {
        "DefMemPerCPU=0": (1003, 11),
        "an overcommitted step with --cpus-per-task": (1007, 3),
        "CR_Pack_Nodes": (1008, 7),
        "--mem=0 with MaxMemPerCPU": (1049, 1),
        "one task per core with GPUs": (1049, 18),
        "the reason of a job that a signal ended": (1051, 19),
        "CR_Socket with GPUs": (1052, 3),
        "NumNodes of a pending job": (1053, 3),
        "the default memory of the second partition": (1056, 0),
        "an exclusive job's memory with one thread per core": (1057, 3),
        "srun with more listed nodes than it needs": (1057, 10),
        "tasks in proportion to --gpus": (1058, 8),
        "CPUs per GPU with --overcommit": (1077, 16),
        "a step's cores with enforce-binding": (1077, 22),
        "a step's TresPerTask with MaxMemPerCPU": (1079, 17),
        "cores with CR_LLN and GPUs": (1138, 11),
        "cores of whole tasks with CR_ONE_TASK_PER_CORE": (1145, 10),
        "a step whose nodes lack the GPUs": (1149, 21),
        "a step with one thread per core under CR_CPU": (1151, 12),
        "a step with fewer GPUs than nodes": (1152, 14),
        "DefMemPerCPU=0 after a move beyond a partition's limit": (1136, 5),
        "tasks that need more nodes than the QOS allows": (1221, 13),
        "DefCpuPerGPU beyond a partition's nodes": (1226, 10),
        "DefCpuPerGPU with --ntasks-per-gpu": (1254, 13),
        "a second partition that overlaps a busy first": (1265, 12),
        "an exclusive job whose tasks need more GPUs than a node has": (2101, 9),
        "CPU limits after an operator's NumNodes": (2116, 4),
        "the last node's part of --gpus": (SOCKETS, salloc("--nodes=2 --cpus-per-task=2 --gpus=4")),
        "a GPU with affinity on each node": (SOCKETS, salloc("--ntasks=12 --gpus=1")),
        "a second step that is larger than its job": (
            SOCKETS, Job("salloc", ("-N1", "-n2", "--gres=gpu:1"), (("-n1", "--exact", "--mem=50"), ("-n2", "-c2")))),
        "ReqTRES with --overcommit": (SOCKETS, salloc("--ntasks=6 --ntasks-per-node=3 --overcommit")),
        "the recorded reason of a cancelled array": (1191, 17),
        "ReqTRES with MaxMemPerCPU after NumNodes": (2106, 12),
        "an update of memory with --mem-per-gpu": (
            SOCKETS, sbatch("--gres=gpu:1 --mem-per-gpu=1G", update=("MinMemoryNode=600",))),
        "NumNodes below the listed nodes": (SOCKETS, sbatch("--nodelist=n[2-3]", update=("NumNodes=1",))),
        "a node range that --gpus narrows": (SOCKETS, sbatch("-N2-3 --ntasks-per-node=1 -c4 --gpus=2")),
        "listed nodes with --ntasks-per-gpu": (
            SOCKETS, sbatch("-N2-3 --nodelist=n[2-3] --partition=small --gres=gpu:1 --ntasks-per-gpu=1")),
        "more --ntasks than --ntasks-per-gpu allows": (
            LIMITS, sbatch("--nodes=1 --ntasks=2 --gres=gpu:1 --ntasks-per-gpu=1 --gres-flags=enforce-binding")),
        "a held job beyond a partition's limit": (LIMITS, sbatch("--partition=small,main", update=("Nice=5",))),
        "a limit of an exclusive job with busy nodes": (
            LIMITS, sbatch("-N2 --exclusive --partition=small --time=10", neighbour=BUSY_N2)),
        "whole tasks within MaxCPUsPerNode": (
            LIMITS, sbatch("-N2-3 -n3 -c4 --mem=1G", neighbour=("--nodelist=n2", "--mem=16000", "--nodes=1"))),
        "a step with more tasks than --ntasks-per-core": (LIMITS, sbatch("-N2 --ntasks-per-core=1", "-n2 -N1 --exact")),
        "an overcommitted step with --cpus-per-gpu": (
            LIMITS, Job("srun", ("--overcommit", "--gres=gpu:1", "--cpus-per-gpu=2"))),
        "the removal of an account's last QOS": (LIMITS, Changes(
            "sacctmgr -i add account last QOS=normal", ("sacctmgr -i modify account last set QOS-=normal",),
            "sacctmgr -P show account last withassoc", "sacctmgr -i delete account last")),
        "CPUs per GPU with fewer tasks than --ntasks-per-node": (2426, 0),
        "a step's task that needs the CPUs of two nodes": (SOCKETS, Job("salloc", ("-N1-2",), (("-n1", "-c2"),))),
        "nodes for --ntasks with --ntasks-per-gpu": (2459, 4),
    },
    "26.05": {
        "Prolog of --exclusive=user with OverSubscribe=YES": (2058, 9),
        "--spread-job of an exclusive job with --gpus": (2366, 11),
        "srun with more --ntasks than --ntasks-per-gpu allows": (2377, 10),
        "the recorded partition of a job that fits none": (2191, 17),
        "nodes with more usable GPUs": (
            Config(gres="gpus", partition=("DefCpuPerGPU=2",)),
            sbatch("-N2 -n4 --ntasks-per-node=2 --gpus-per-task=1", neighbour=BUSY_N2)),
        "CPUs per GPU of tasks under CR_Socket": (
            Config((2, 4, 2), "gpus", ("SelectTypeParameters=CR_Socket_Memory",)),
            sbatch("-n5 --gpus-per-task=2 --cpus-per-gpu=2")),
        "a second overcommitted step on one core": (
            DEFAULTS, Job("sbatch", ("-n1", "--overcommit"), (("-n1", "--exact", "--mem=50"),) * 2)),
        "a step with more CPUs than the job's threads": (1013, 19),
        "the size of a job that exceeds its partition": (1017, 11),
        "the partition of a job that fits none": (1019, 11),
        "a GPU for each further node": (1031, 20),
        "the socket of --gpus-per-task": (1031, 24),
        "OverSubscribe of a pending job": (1033, 20),
        "ReqCPUS with MaxMemPerCPU": (1036, 22),
        "CPUs of a node range with --cpus-per-gpu": (1089, 5),
        "cores beside a required node": (1093, 12),
        "an operator's move into a partition's limit": (1126, 6),
        "beside a job that could share but does not": (1157, 18),
        "--oversubscribe in an exclusive partition": (1256, 19),
        "a node range with --ntasks-per-node and DenyOnLimit": (1261, 24),
        "--mem-per-gpu of an exclusive job with two GPU types": (1279, 13),
        "more tasks than --ntasks-per-gpu allows for a step's GPUs": (2044, 8),
        "more nodes than --gpus": (DEFAULTS, salloc("--ntasks=12 --cpus-per-task=3 --gpus=2")),
        "a step with more tasks than the CPUs of all GPUs": (
            DEFAULTS, Job("sbatch", ("-N1", "--gpus=2", "--cpus-per-gpu=1"), (("-n4",),))),
        "the CPUs of --gpus with --ntasks-per-node": (
            DEFAULTS, salloc("--nodes=2 --ntasks=4 --ntasks-per-node=4 --gpus=6 --cpus-per-gpu=2")),
        "too many CPUs for all partitions": (DEFAULTS, salloc("-N1 -n12 -c4 --partition=small,main")),
        "the second partition's defaults per GPU": (DEFAULTS, salloc("--nodes=3 --partition=small,main --gres=gpu:2")),
        "the default memory of a moved job": (
            dataclasses.replace(DEFAULTS, accounting=True), Job("sbatch", (), update=("Partition=small",))),
        "the CPUs of a job with NumNodes lowered": (DEFAULTS, Job("sbatch", ("-N3", "-c2"), update=("NumNodes=1",))),
        "a step with CPUs per GPU and one task per core": (
            DEFAULTS, Job("srun", ("-N2", "-n2", "--ntasks-per-core=1", "--gpus-per-task=1", "--cpus-per-gpu=1"))),
        "CPUs of an --ntasks that --gpus overrides": (2190, 24),
        "--gpus on more nodes than tasks": (2351, 12),
        "a step with one thread per core and too few cores": (3005, 4),
        "the memory of an overcommitted step": (3006, 6),
        "--gres=none with --cpus-per-gpu": (3016, 16),
        "the tightest node under MaxCPUsPerNode": (3142, 6),
        "a task for each listed node": (3148, 20),
        "enforce-binding under CR_Socket": (
            Config((2, 2, 2), "sockets", ("SelectTypeParameters=CR_Socket_Memory",), ("MaxCPUsPerNode=6",)),
            salloc("--nodes=1 --mem=1G --distribution=plane=2 --gres=gpu:4 --gres-flags=enforce-binding")),
        "memory for the idle threads of an exclusive job": (
            Config((2, 4, 2), "sockets", ("SelectTypeParameters=CR_Core_Memory,CR_ONE_TASK_PER_CORE",)),
            salloc("--nodes=1 --mem-per-cpu=1G --exclusive --gres=gpu:1 --gres-flags=enforce-binding")),
    },
}
GPUS = Config(gres="gpus")
BUSY_N1 = ("--mem=1000", "--nodelist=n1", "--ntasks=1", "--nodes=1")
# Cases for the entries of intended.py that no other recorded case uses.
EXCUSED = {
    "22.05": {
        GPUS: [sbatch("--ntasks=6 --gpus=2 --cpus-per-gpu=1", ""), sbatch("--ntasks=4 --gpus=1 --ntasks-per-gpu=2", ""),
               sbatch("--ntasks=4 --overcommit", "--ntasks=4 --exact"),
               srun("--ntasks=12 --cpus-per-task=2 --gpus=1 --time=10"),
               sbatch("--nodes=2-3 --gpus=3 --ntasks-per-gpu=1", "")],
        Config(gres="gpus", partition=("MaxCPUsPerNode=6",)): [sbatch("--exclusive=user", "")],
        Config(gres="typed"): [
            sbatch("--partition=small,main", ""), sbatch("--output=%x-%j.out", "", update=("JobName=new",)),
            sbatch("--ntasks-per-node=1", "", update=("NumNodes=2-2",)), sbatch("--gres=gpu:1", ""),
            Changes("scontrol create ReservationName=extra StartTime=2037-01-01 Duration=60 Users=root Nodes=n1",
                    ("scontrol update ReservationName=extra Users-=daemon",), "scontrol show reservation extra",
                    "scontrol delete ReservationName=extra")],
    },
    "24.11": {
        Config((2, 2, 2), "gpus", ("SelectTypeParameters=CR_CPU_Memory",)): [
            sbatch("--nodes=1 --ntasks=2 --ntasks-per-core=1", "--ntasks=1"),
            srun("--cpus-per-task=3 --hint=nomultithread")],
        Config((2, 2, 2), "sockets"): [srun("--nodes=1 --cpus-per-task=1 --ntasks-per-core=1"),
                                       sbatch("--nodes=1 --cpus-per-task=1 --ntasks-per-core=1", "")],
        GPUS: [sbatch("--nodes=2 --ntasks-per-node=2 --cpus-per-task=2", "", update=("NumNodes=1",)),
               salloc("--time=2:00:00 --partition=small,main", ""), sbatch("--nodes=2 --gpus=3 --ntasks-per-gpu=2", ""),
               sbatch("--nodes=2 --gpus=4", "--gpus=2 --overlap"), sbatch("--nodes=2 --gpus=4 --ntasks-per-gpu=1", ""),
               sbatch("--nodes=1 --gres=gpu:4 --ntasks-per-gpu=2 --cpus-per-task=2", ""),
               sbatch("--ntasks=4 --distribution=plane=2 --gpus-per-task=1", ""),
               sbatch("--nodes=1 --cpus-per-task=2 --gres=gpu:1 --exclusive", "--gpus-per-task=2"),
               sbatch("--ntasks=1", "", update=("NumNodes=2-2",)), sbatch("--ntasks=6 --cpus-per-task=4 --gpus=1", ""),
               sbatch("--exclude=n2", "", update=("ReqNodeList=n2",)),
               sbatch("--ntasks=5 --ntasks-per-node=2", "", update=("Nice=5",)),
               sbatch("--nodes=2 --mem-per-gpu=1G --gpus=2", "--gpus=1 --ntasks=2")],
        Config(gres="gpus", lines=("DefMemPerCPU=0",), partition=("DefMemPerGPU=700",)): [
            salloc("--gres=gpu:1", "", neighbour=BUSY_N1)],
        Config(gres="gpus", lines=("DefMemPerNode=2000", "MaxMemPerCPU=1000")): [
            sbatch("--gres=gpu:1 --mem-per-gpu=1G", "")],
        Config(gres="gpus", lines=("MaxMemPerCPU=1000",), partition=("MaxTime=60",), accounting=True): [
            sbatch("--mincpus=4 --mem-per-cpu=2G", ""), sbatch("--mem=4G", "", update=("MinMemoryNode=600",)),
            sbatch("--ntasks=12 --mem=4G", ""), sbatch("--ntasks=6 --cpus-per-task=4 --mem=4G", ""),
            sbatch("--ntasks=4 --cpus-per-task=2 --mem=4G", "")],
        Config(gres="gpus", partition=("DefMemPerGPU=700",)): [sbatch("--partition=small,main --gres=gpu:1", "")],
        SOCKETS: [sbatch("--ntasks=8 --exclusive --gres=gpu:1", ""),
                  sbatch("--nodes=2 --ntasks=2 --gpus-per-node=3", "--gres=gpu:1", neighbour=BUSY_N1)],
        Config(gres="sockets", partition=("TRESBillingWeights=CPU=2,Mem=1G",), accounting=True,
               qos=("MaxTRESPerJob=cpu=8", "MaxWall=45")): [
            sbatch("--array=3 --time=2:00:00", ""), sbatch("--time=10", "", update=("Partition=small",)),
            sbatch("--nodes=2 --gpus=4 --cpus-per-gpu=2 --time=10", "")],
    },
    "26.05": {
        GPUS: [sbatch("--nodes=1 --gpus=6 --time=2:00:00 --partition=small", ""),
               sbatch("", "", update=("Partition=small",))],
    },
}


def fixed_cases(release: str) -> dict[Config, list[Job | Changes]]:
    out = {config: list(cases) for config, cases in EXCUSED[release].items()}
    for config, job in FIXED[release].values():
        if isinstance(config, int):
            config, jobs = generate(config)
            job = jobs[job]
        out.setdefault(config, []).append(job)
    return out


def key(found: Comparison) -> str:
    return f"{found.config}: {found.case}"


def flurm_file(release: str) -> pathlib.Path:
    return RECORDINGS / f"flurm-{release}.json.xz"


def flurm_values(release: str) -> dict[str, dict[str, str | None]]:
    """By key(). None: FLURM does not have that field."""
    return json.loads(lzma.decompress(flurm_file(release).read_bytes()))


def save_flurm_values(release: str, comparisons: list[Comparison]) -> None:
    values = {key(found): {name: found.flurm.get(name) for name in sorted(found.slurm.keys() | found.flurm.keys())
                           if found.flurm.get(name) != found.slurm.get(name)} for found in comparisons}
    flurm_file(release).write_bytes(lzma.compress(json.dumps(values, sort_keys=True).encode()))


def changed(side: Fields, values: dict[str, str | None]) -> Fields:
    return {name: value for name, value in (side | values).items() if value is not None}


def comparisons(release: str) -> list[Comparison]:
    """Both sides of every recorded case, without any daemon."""
    values, out = flurm_values(release), []
    for config, cases in (*fixed_cases(release).items(), *map(generate, RECORDED_SEEDS[release])):
        answers = Answers(release, "slurm", config, RECORDINGS).known
        for case in cases:
            found = Comparison(release, config, case, fields(answers[str(case)]), {})
            out.append(found._replace(flurm=changed(found.slurm, values[key(found)])))
    return out
