"""Steps that the generator leaves out, because jobs would go different ways for a known reason.

The reason is a difference that the manual lists, or the timing of the test. A difference that leaves all jobs on the
same way belongs in intended.py, and a fault of FLURM in neither."""

import re
import typing
from collections.abc import Callable

from harness.histories.draw import UNFINISHED, Draw

Step = re.Match[str]
RESTART = "restart slurmctld|outage"
RECONFIGURE = "configure"


class Avoided(typing.NamedTuple):
    """Applies to a step in which `pattern` is found, if `when` holds before it."""

    reason: str
    pattern: str
    when: Callable[[Draw, Step], object] = lambda draw, step: True


def pending(draw: Draw, key: str = "JobState", pattern: str = "") -> list[str]:
    return [job for job in draw.rows("job", "JobState", "PENDING")
            if re.match(pattern, draw.state.get(f"job/{job}/{key}", "(null)"))]


def values(draw: Draw, kind: str, *keys: str) -> list[str]:
    return [draw.state[f"{kind}/{name}/{key}"] for key in keys for name in draw.rows(kind, key)]


def has_jobs_in(draw: Draw, partition: str) -> bool:
    return any(partition in draw.state[f"job/{job}/Partition"] for job in draw.rows("job", "JobState", *UNFINISHED))


def has_limits(draw: Draw, step: Step) -> bool:
    return any(value for field, value in draw.state.items() if re.match("(association|qos)/[^/]*/(Grp|Max)", field))


def is_restricted(draw: Draw, step: Step) -> bool:
    return (has_limits(draw, step) or bool(draw.rows("reservation")) or has_changed_partitions(draw, step)
            or not set(values(draw, "node", "State")) <= {"IDLE", "MIXED", "ALLOCATED"})


def changed_since_configuration(draw: Draw, fields: str) -> bool:
    return any(re.fullmatch(fields, field) for field, _ in draw.state.items() ^ draw.configured.items())


def has_changed_partitions(draw: Draw, step: Step) -> bool:
    return changed_since_configuration(draw, "partition/.*")


def is_one_of_pending_tasks(draw: Draw, step: Step) -> bool:
    tasks = [job for job in pending(draw) if job.startswith(step[1] + "_")]
    return step[1] + step[2] in tasks and len(tasks) > 1


def is_purged_or_rejected(draw: Draw, step: Step) -> bool:
    return not any(re.fullmatch(step[1] + (step[2] or r"(_\d+)?"), job) and
                   (draw.state[f"job/{job}/JobState"] != "FAILED" or f"job/{job}/BatchHost" in draw.state)
                   for job in draw.rows("job"))


def has_subaccounts(draw: Draw, step: Step) -> bool:
    return step[1] in values(draw, "association", "ParentName")


def has_busy_node(draw: Draw, step: Step) -> bool:
    first, last = step[1][0], step[1][-1]
    return any(first <= node[1] <= last for node in draw.rows("node", "State", "MIXED", "ALLOCATED"))


def passes_many_occurrences(draw: Draw, step: Step) -> bool:
    periods = {"HOURLY": 1, "DAILY": 24, "WEEKDAY": 24, "WEEKEND": 24}
    hours = int(step[1])
    return hours > 1 and sum(hours / period * len(draw.rows("reservation", "Flags", flag))
                             for flag, period in periods.items()) > 2.5


def ends_after_midnight(draw: Draw, step: Step) -> bool:
    return int(step[2]) - int(step[1] or 0) > 240


def has_setting(text: str) -> Callable[[Draw, Step], bool]:
    return lambda draw, step: text in draw.settings_text


def would_share_cores(draw: Draw, step: Step) -> bool:
    """The default partition is taken to be `main`."""
    uses_others = re.search("-p (?!urgent)|partition=", step.string) or any(
        has_jobs_in(draw, name) for name in ("short", "side", "extra"))
    return "GANG" in draw.settings_text and bool(uses_others)


def has_running_array(draw: Draw, step: Step) -> bool:
    arrays = [job.partition("_")[0] for job in draw.rows("job", "JobState", "RUNNING") if "_" in job]
    return len(set(arrays)) < len(arrays)


# These also apply to the options of jobs in scenes.
OF_OPTIONS = (
    Avoided("in Slurm, throttled tasks do not age if the first ones start at once", r"-a \S+%|arraytaskthrottle",
            has_setting("PriorityWeightAge")),
    Avoided("Slurm queues a job with the priority of its last QOS", r"-q (high,|\S+,high)",
            has_setting("PriorityWeightQOS")),
)
AVOIDED = (
    *OF_OPTIONS,
    Avoided("with `GANG`, Slurm lets partitions of one tier use the same cores",
            "sbatch|update job.* partition=|default=yes", would_share_cores),
    Avoided("in Slurm, a job that waits for a grace time keeps later ones from preempting", "sbatch.* urgent",
            lambda draw, step: {*draw.rows("job", "PreemptTime", "T")} & {*draw.rows("job", "JobState", "RUNNING")}),
    Avoided("Slurm chooses another of the tasks that are equally good to preempt", "sbatch.* urgent",
            has_running_array),
    Avoided("Slurm keeps the partition that it tried last for a job", r"delete partition=(\w+)",
            lambda draw, step: pending(draw, "Partition", f"{step[1]},|.*,{step[1]}")),
    Avoided("Slurm does not shorten a job with a deadline to `MaxTime`", "--time-min.*--deadline"),
    Avoided("a `REPLACE` reservation moves between busy nodes at each check", r"nodecnt.*replace\b",
            lambda draw, step: not draw.rows("node", "State", "IDLE")),
    Avoided("Slurm accepts a job that no node could ever run, if something else keeps it pending",
            r"sbatch .*(-N4|-c5|--mem=99G|-p .*-w )", is_restricted),
    Avoided("Slurm keeps the nodes idle that a job names while it waits for a limit", "sbatch .* -w ", has_limits),
    Avoided("Slurm keeps the nodes idle that a job names while it waits for a limit", "sacctmgr .* (grp|max)|^load",
            lambda draw, step: pending(draw, "ReqNodeList", "n")),
    Avoided("Slurm can skip a job that names an unavailable node and needs more", "sbatch .*-N[23].* -w "),
    Avoided("Slurm evaluates the dependencies of a held job at its release", "sbatch .* -d .* -H"),
    Avoided("Slurm takes `aftercorr` on a purged job for satisfied", r"aftercorr:\{(j\d+)\}(_\d+)?",
            is_purged_or_rejected),
    Avoided("in Slurm, `after` waits for an array whose pending tasks were cancelled", r"after:\{(j\d+)",
            lambda draw, step: any(job.startswith(step[1] + "_") for job in draw.rows("job", "JobState", "CANCELLED"))),
    Avoided("in Slurm, a failed dependency stays so when its target is requeued", r"scontrol requeue\w* \{(j\d+)",
            lambda draw, step: pending(draw, "Dependency", rf".*:{step[1]}(_[\d*]+)?\(failed")),
    Avoided("Slurm starts tasks out of order after one was updated or cancelled",
            r"(?:scancel |hold |release |update job=)\{(j\d+)\}(_\d+)", is_one_of_pending_tasks),
    Avoided("Slurm lets users suspend their own jobs", r"^(\w+): scontrol (?:suspend|resume) \{(j\d+)",
            lambda draw, step: any(job.partition("_")[0] == step[2] for job in draw.rows("job", "UserId", step[1]))),
    Avoided("Slurm can leave unchanged who may release a job that is held again", r"scontrol u?hold \{(j\d+)",
            lambda draw, step: any(job.partition("_")[0] == step[1] for job in pending(draw, "Priority", "0"))),

    Avoided("Slurm forgets at a restart what was set with `scontrol`", RESTART, lambda draw, step:
            changed_since_configuration(draw, "partition/.*|node/.*/(Weight|.*Features)")),
    Avoided("Slurm ends the jobs of a partition that is not in slurm.conf", RECONFIGURE,
            lambda draw, step: "partition/extra/" not in draw.configured and has_jobs_in(draw, "extra")),
    Avoided("Slurm opens a partition if none of its `AllowAccounts` exists", "allowaccounts=nosuch"),
    Avoided("Slurm opens a partition if none of its `AllowAccounts` exists", r"delete account (\w+)",
            lambda draw, step: step[1] in values(draw, "partition", "AllowAccounts")),
    Avoided("in Slurm, a job that its partition no longer allows can block others",
            r"partition=(\w+) (allowaccounts=[a-z]|denyqos)", lambda draw, step: pending(draw, "Partition", step[1])),
    Avoided("Slurm does not count a partition's jobs towards its new QOS", r"update partition=(\w+) qos=",
            lambda draw, step: has_jobs_in(draw, step[1])),
    Avoided("Slurm removes a deleted QOS from partitions", r"delete qos (\w+)",
            lambda draw, step: step[1] in values(draw, "partition", "QoS", "DenyQos")),
    Avoided("slurmctld can keep the old QOS for the users of subaccounts",
            r"modify account (\w+) set (qos|defaultqos|parent)", has_subaccounts),

    Avoided("Slurm forgets power states and reboots", f"{RESTART}|{RECONFIGURE}",
            lambda draw, step: draw.rows("node", "State", "POWER", "REBOOT")),
    Avoided("in Slurm, `undrain` of a down node cancels `ResumeAfter`", "state=undrain", lambda draw, step:
            set(draw.rows("node", "ResumeAfterTime", "T")) - set(draw.rows("node", "State", "DRAIN"))),
    Avoided("a reboot without `asap` races with pending jobs", r"scontrol reboot (?!asap).*n\[?(\d(-\d)?)",
            has_busy_node),

    Avoided("Slurm holds a job whose user loses access to its reservation", r"reservation=(\w+) users",
            lambda draw, step: pending(draw, "Reservation", step[1])),
    Avoided("Slurm keeps the nodes of a `MAGNETIC` reservation idle before it begins", r"start=\{\+.*magnetic"),
    Avoided("Slurm's backfill can shorten a job with `--time-min` although other nodes are free for longer",
            "--time-min", lambda draw, step: set(values(draw, "reservation", "Nodes")) - {"n[1-3]"}),
    Avoided("Slurm's backfill can shorten a job with `--time-min` although other nodes are free for longer",
            "create reservation(?!.*nodes=ALL)", lambda draw, step: pending(draw, "TimeMin", r"\d")),
    Avoided("Slurm counts the days of a reservation from the end of an occurrence",
            r"start=(?:\{(.\d+)\}|now) end=\{(.\d+)\}.*week(day|end)", ends_after_midnight),
    Avoided("the sides make up missed occurrences at different speeds", r"(?:wait|outage) (\d+)",
            passes_many_occurrences),
)


def is_avoided(draw: Draw, step: str, entries: tuple[Avoided, ...] = AVOIDED) -> bool:
    return any((found := re.search(each.pattern, step)) and each.when(draw, found) for each in entries)
