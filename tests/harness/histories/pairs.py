"""Deals pairs of a job's option and a condition to the seeds, so that each cycle of seeds has every pair once.

A condition is a limit, a mode of preemption, or a change of the job. scenes.py makes the two meet."""

import itertools
import random
import typing


class Option(typing.NamedTuple):
    """Options with the same `subject` exclude each other. FIRST is the job that was submitted first in the scene."""

    subject: str
    forms: tuple[str, ...]


class Limit(typing.NamedTuple):
    command: str
    values: tuple[str, ...]
    lifted: str = "-1"


class Preemption(typing.NamedTuple):
    mode: str
    grace_time: int = 0
    sends_user_signal: bool = False


class Change(typing.NamedTuple):
    """Applies to jobs in `state`, or to those submitted as HELD, and `undo` follows an hour later.
    JOBS stands for their IDs."""

    state: str
    command: str
    undo: str = ""


Condition = Limit | Preemption | Change


def lists(*names: str) -> tuple[str, ...]:
    return tuple(",".join(order) for size in (2, 3) for order in itertools.permutations(names, size))


def on_qos(setting: str, *values: str) -> Limit:
    return Limit(f"sacctmgr -i modify qos normal set {setting}=", values)


def on_account(setting: str, *values: str) -> Limit:
    return Limit(f"sacctmgr -i modify account ACCOUNT set {setting}=", values)


def update(setting: str, undo: str = "", state: str = "PENDING") -> Change:
    return Change(state, "scontrol update job=JOBS " + setting, undo and "scontrol update job=JOBS " + undo)


STEP_SIGNAL = Option("signal", ("--signal=USR1@3600", "--signal=USR2@3600"))
TASKS = Option("size", ("-n2", "-n3", "-n6"))
OPTIONS = (
    STEP_SIGNAL,
    Option("signal", ("--signal=B:USR1@3600", "--signal=B:USR2@3600")),
    Option("partition", tuple("-p " + each for each in lists("main", "short", "side"))),
    Option("qos", tuple("-q " + each for each in lists("normal", "low", "high") if "normal" in each)),
    TASKS,
    Option("size", ("-N2", "-N2 -n3")),
    Option("size", ("-N1-2", "-N1-3", "-N2-3")),
    Option("nodes", ("-w n2", "-w n3", "-x n1")),
    Option("exclusive", ("--exclusive",)),
    Option("requeue", ("--requeue",)),
    Option("requeue", ("--no-requeue",)),
    Option("time-min", ("--time-min=90",)),
    Option("begin", ("--begin={+30}",)),
    Option("dependency", ("-d afterok:FIRST", "-d afterany:FIRST")),
    Option("array", ("-a 1-2", "-a 1-3%2")),
    Option("licenses", ("-L solver:1", "-L solver:2")),
    Option("nice", ("--nice=5000",)),
    Option("mail", ("--mail-type=ALL", "--mail-type=END,TIME_LIMIT")),
)
LIMITS = (
    on_qos("maxtresperuser=node", "1", "2"), on_qos("maxtresperaccount=node", "1", "2"),
    on_qos("grptres=node", "1", "2"), on_qos("maxtresperjob=node", "1"), on_qos("maxtresperuser=cpu", "3", "4"),
    on_qos("maxtresperjob=cpu", "2"), on_qos("maxjobsperuser", "1", "2"), on_qos("maxsubmitjobsperuser", "3"),
    on_qos("maxwall", "90"),
    on_account("grptres=node", "1", "2"), on_account("grptres=cpu", "3", "4"), on_account("grpjobs", "1", "2"),
    on_account("grpsubmitjobs", "3"), on_account("maxtresperjob=node", "1"), on_account("maxwall", "90"),
    Limit("scontrol update partition=main maxnodes=", ("1",), "UNLIMITED"),
    Limit("scontrol update partition=main maxtime=", ("90",), "UNLIMITED"),
)
PREEMPTIONS = (*itertools.starmap(Preemption, itertools.product(("REQUEUE", "CANCEL"), (0, 1800), (False, True))),
               Preemption("SUSPEND,GANG"))
CHANGES = (
    Change("PENDING", "scontrol hold JOBS", "scontrol release JOBS"),
    Change("PENDING", "scontrol uhold JOBS", "scontrol release JOBS"),
    Change("HELD", "scontrol delete partition=side", "scontrol release JOBS"),
    update("dependency=afterany:FIRST", "dependency="), update("starttime={+330}", "starttime=now"),
    update("timelimit=90"), update("partition=side,main"), update("qos=high"), update("account=bio"),
    update("nice=2500"), update("numnodes=2-2"), update("excnodelist=n1", "excnodelist="), update("licenses=solver:1"),
    update("timelimit=1470", state="RUNNING"),
    Change("RUNNING", "scontrol requeue JOBS"),
    Change("RUNNING", "scontrol requeuehold JOBS", "scontrol release JOBS"),
    Change("RUNNING", "scontrol suspend JOBS", "scontrol resume JOBS"),
    Change("RUNNING", "scancel --signal=HUP JOBS", "scancel --full --signal=INT JOBS"),
    Change("RUNNING", "wait 5"),
)
CONDITIONS: tuple[Condition, ...] = (*PREEMPTIONS, *LIMITS, *CHANGES)

# In a round of seeds, each condition has one scene, with a share of the options.
SCENES, JOBS, ROUNDS = 3, 3, 3
SEEDS_PER_ROUND = -(-len(CONDITIONS) // SCENES)
SEEDS_PER_CYCLE = SEEDS_PER_ROUND * ROUNDS


class Scene(typing.NamedTuple):
    condition: Condition
    jobs: list[list[Option]]


def scenes_of(seed: int) -> list[Scene]:
    """At most one has preemption, since its mode applies to the whole cluster."""
    round_number, place = divmod(seed, SEEDS_PER_ROUND)
    cycle, share = divmod(round_number, ROUNDS)
    dealer = random.Random(round_number)
    deck = dealer.sample(CONDITIONS, len(CONDITIONS))
    deck.sort(key=lambda each: not isinstance(each, Preemption))
    hand = deck[dealer.sample(range(SEEDS_PER_ROUND), SEEDS_PER_ROUND)[place]::SEEDS_PER_ROUND]

    def jobs(condition: Condition) -> list[list[Option]]:
        options = random.Random(f"{cycle} {condition}").sample(OPTIONS, len(OPTIONS))[share::ROUNDS]
        subjects = [each.subject for each in options]
        options.sort(key=lambda each: subjects.index(each.subject))
        # Slurm keeps the nodes that a job names from later jobs, even while that one waits for a limit.
        return sorted((options[number::JOBS] for number in range(JOBS)),
                      key=lambda job: any(each.subject == "nodes" for each in job))

    return [Scene(each, jobs(each)) for each in random.Random(seed).sample(hand, len(hand))]
