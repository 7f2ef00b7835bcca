"""Generates a history from a seed. Each step is chosen with Slurm's state in view, so that most of them have an effect.

A history begins with the scenes of its seed (pairs.py). The seed also draws a few themes, and only their settings and
steps appear in the rest. That reaches deeper into each than a mix of all."""

from collections.abc import Callable, Iterator

from harness.histories.avoided import is_avoided
from harness.histories.draw import MISTAKES, NODES, UNFINISHED, USERS, Draw, job_id
from harness.histories.history import STEPS_PER_HOUR, History
from harness.histories.pairs import PREEMPTIONS, Change, Limit, Preemption, scenes_of
from harness.histories.recording import Observation
from harness.histories.scenes import Stage

THEME_STEPS = 30
ACCOUNTS, QOS = ("phys", "chem", "optics", "bio", "geo"), ("normal", "high", "low", "budget")
MINUTES = (30, 90, 270, 1470, 4350, 43230)
HOURS = (1, 1, 1, 2, 3, 5, 11, 24, 26, 75, 170)
# How many steps of each kind a theme adds to the draw.
THEMES = {
    "arrays": {"submit": 2, "finish": 3},
    "dependencies": {"submit": 3, "finish": 2},
    "mail": {"finish": 1},
    "control": {"control_job": 4, "update_job": 4},
    "preemption": {"submit": 4},
    "backfill": {"submit": 2, "create_reservation": 1},
    "reservations": {"create_reservation": 3, "change_reservation": 2},
    "nodes": {"change_node": 4},
    "reboots": {"reboot": 2, "boot": 3, "change_node": 1},
    "power": {"power": 2, "boot": 3},
    "partitions": {"change_partition": 4},
    "accounts": {"change_account": 5, "change_user": 3},
    "qos": {"change_qos": 5},
    "dump": {"dump_and_load": 2, "change_account": 1},
    "configuration": {"reconfigure": 3},
    "restarts": {"restart": 3},
    "purges": {"wait": 2, "update_job": 1},
    "wrap": {"submit": 3, "finish": 3},
}
ALWAYS = {"submit": 5, "finish": 3, "wait": 4, "cancel": 1, "start_step": 1}
SETUP = ("add qos high priority=10", "add qos low", "add qos urgent priority=20",
         "add account phys,chem description=science organization=faculty",
         "add account optics parent=phys", "modify account root set qos=normal,high,low,urgent",
         "add user daemon account=optics", "add user bin account=chem,phys defaultaccount=chem",
         "add user games account=chem")
PARTITIONS = ("PartitionName=main Nodes=ALL Default=YES", "PartitionName=short Nodes=n[2-3] MaxTime=270",
              "PartitionName=side Nodes=ALL")
# A point for each minute, on top of a base from which nice values are taken.
AGE_PRIORITY = ("PriorityWeightAge=1440", "PriorityMaxAge=1-0", "PriorityWeightPartition=20000", "PriorityCalcPeriod=1")
RESERVATION_FLAGS = ("maint", "ignore_jobs", "overlap", "flex", "magnetic", "daily", "weekly", "weekday", "weekend",
                     "hourly", "any_nodes", "static_alloc", "part_nodes", "replace", "replace_down", "time_float",
                     "no_hold_jobs_after", "purge_comp=30:00", "user_delete", "license_only", "force_start")
RECONFIGURED = ("MinJobAge=1800", "MinJobAge=88200", "Licenses=solver:1", "Licenses=solver:3", "OverTimeLimit=60",
                "-OverTimeLimit", "JobRequeue=0", "JobRequeue=1", "EnforcePartLimits=ALL", "EnforcePartLimits=NO",
                "ResvOverRun=60", "MaxArraySize=3", "PartitionName=extra Nodes=n3", "PartitionName=extra Nodes=n[1-2]",
                "PartitionName=short Nodes=n[1-3] MaxTime=90", "DefMemPerCPU=200",
                "AccountingStorageEnforce=limits,qos")


class Generator(Draw):
    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.scenes = scenes_of(seed)
        self.themes = sorted(self.random.sample(sorted(THEMES), self.random.randint(2, 4)))
        self.urgent = self.pick("-p urgent", "-q urgent")
        self.reservations = 0
        self.history = History(tuple(self.settings()))
        self.settings_text = str(self.history)

    def has(self, theme: str, share: float = 1) -> bool:
        return theme in self.themes and self.chance(share)

    def preemption_settings(self, preemption: Preemption) -> Iterator[str]:
        yield "slurm.conf PreemptMode=" + preemption.mode
        if preemption.sends_user_signal:
            yield "slurm.conf PreemptParameters=send_user_signal,suspend_grace_time=0"
        if preemption.mode.startswith("SUSPEND"):  # within one partition, Slurm lets the jobs take turns instead
            self.urgent = "-p urgent"
        if self.urgent.startswith("-p"):
            yield "slurm.conf PreemptType=preempt/partition_prio"
            yield f"slurm.conf PartitionName=DEFAULT GraceTime={preemption.grace_time}"
            yield "slurm.conf PartitionName=urgent Nodes=ALL PriorityTier=2"
        else:
            yield from ("slurm.conf PreemptType=preempt/qos", "slurm.conf PriorityWeightQOS=100000")
            yield "sacctmgr modify qos urgent set preempt=normal,low,high"
            yield f"sacctmgr modify qos normal,low,high set gracetime={preemption.grace_time}"

    def settings(self) -> Iterator[str]:
        conditions = [scene.condition for scene in self.scenes]
        has_limit = any(isinstance(each, Limit) for each in conditions)
        enforced = self.pick("limits,qos", "limits,qos", "limits,qos,safe", *["associations"] * (not has_limit))
        lines = ["Licenses=solver:2", "AccountingStoreFlags=job_comment", "AccountingStorageEnforce=" + enforced]
        yield from ("sacctmgr " + line for line in SETUP)
        if any(isinstance(each, Change) and "account=bio" in each.command for each in conditions):
            yield from ("sacctmgr add account bio", f"sacctmgr add user {','.join(USERS)} account=bio")
        preemptions = [each for each in conditions if isinstance(each, Preemption)]
        if preemptions or self.has("preemption"):
            yield from self.preemption_settings(self.random.choice(preemptions or PREEMPTIONS))
        if self.chance(0.6) and "limits" in enforced:  # without limits, Slurm lets held jobs age
            lines += AGE_PRIORITY
        if self.has("backfill"):
            lines.append("SchedulerType=sched/backfill")
        if self.has("power"):
            lines += ["SuspendProgram={work}/scripts/suspend", "ResumeProgram={work}/scripts/resume",
                      "ResumeFailProgram={work}/scripts/resume-failed", "SuspendTimeout=10",
                      "SuspendTime=31536000", "SuspendRate=0", "ResumeRate=0",
                      "SlurmctldParameters=power_save_interval=1,power_save_min_interval=0"]
        if self.has("power") or self.has("reboots"):
            lines.append("ResumeTimeout=1800")
        if self.has("wrap"):
            lines += ["MaxJobId=770030", "MaxArraySize=10"]
        elif self.chance(0.25):
            lines.append("MinJobAge=88200")
        if self.has("dependencies", 0.3):
            lines.append("DependencyParameters=kill_invalid_depend")
        if self.has("nodes") or self.has("reboots"):  # with 2, the time of a node's return depends on pings
            lines.append("ReturnToService=" + self.pick(0, 1))
        if self.has("purges"):
            age = self.pick("2hours", "12hours", "2days")
            kinds = ["Job", *(kind for kind in ("Event", "Resv", "Step", "Suspend") if self.chance(0.4))]
            yield from (f"slurmdbd.conf Purge{kind}After={age}" for kind in kinds)
        if self.chance(0.2):
            yield "zone Europe/Berlin"
        yield from ("slurm.conf " + line for line in (*lines, *PARTITIONS))

    def steps(self, latest: Callable[[], Observation]) -> Iterator[str]:
        def look() -> dict[str, str]:
            return {name: value for fields in latest().values() for name, value in fields.items()}

        def played(steps: Iterator[str]) -> Iterator[str]:
            nonlocal this_hour
            for step in steps:
                this_hour = 0 if step.startswith(("wait", "outage")) else this_hour + 1
                yield step
                self.state = look()
                if "configure" in step:
                    self.configured = self.state
                if this_hour == STEPS_PER_HOUR - 3:
                    yield from played(self.wait(1))

        this_hour, self.configured = 0, look()
        yield from played(self.scene_steps())
        yield from played(self.theme_steps())

    def scene_steps(self) -> Iterator[str]:
        """The jobs of the last scene stay."""
        for scene in self.scenes:
            if left := {job.partition("_")[0] for job in self.rows("job", "JobState", *UNFINISHED)}:
                yield "root: scancel --ctld " + " ".join(map(job_id, sorted(left)))
            yield from Stage(self, scene, self.urgent).steps()

    def theme_steps(self) -> Iterator[str]:
        """Ends with a wait, which brings usage up to date."""
        kinds = [kind for weights in (ALWAYS, *map(THEMES.get, self.themes)) for kind, weight in weights.items()
                 for _ in range(weight)]
        count = 0
        while count < THEME_STEPS:
            for step in getattr(self, self.random.choice(kinds))():
                if not is_avoided(self, step):
                    count += 1
                    yield step
        yield "json"
        yield from self.wait()

    # What exists.

    def job(self, *states: str) -> str:
        """A job, an array or one of its tasks; now and then one in another state, or purged."""
        jobs = self.rows("job", "JobState", *states)
        if not jobs or self.chance(2 * MISTAKES):
            jobs = self.rows("job") + ([] if self.has("wrap") else self.submitted)  # else its ID may be another's
        name, _, task = self.random.choice(jobs or ["j0"]).partition("_")
        return "{" + name + "}" + (f"_{task}" if task and self.chance(0.5) else "")

    def nodes(self) -> str:
        return self.name((*NODES, *NODES, "n[1-2]", "n[2-3]"))

    def account(self) -> str:
        return self.name([name for name in self.rows("account") if name != "root"])

    # Jobs.

    def dependency(self) -> str:
        kind = self.pick("afterok", "afterok", "afternotok", "afterany", "after", "aftercorr")
        return f"{kind}:{self.job()}" + "+30" * (kind == "after" and self.chance(0.4))

    def submit(self) -> Iterator[str]:
        if len(self.rows("job", "JobState", *UNFINISHED)) > 9:
            yield from getattr(self, self.pick("finish", "cancel", "wait"))()
            return
        user = self.pick(*USERS)
        sizes = ("-c4", "-c4", "-N2 -c4", "-N3 -c4") + (() if self.has("backfill") else ("-c1", "-c2", "-c2"))
        words = [self.pick("-N4", "-c5", "--mem=99G") if self.chance(MISTAKES / 2) else self.pick(*sizes)]
        is_short = self.chance(0.15)
        words += ["-t", self.pick(*MINUTES[:3 if is_short and self.chance(0.9) else None])]
        reservations = self.rows("reservation")
        accounts = [row.split(":")[0] for row in self.rows("association") if row.endswith(":" + user)]
        options = (
            (is_short, lambda: "-p " + self.name(["short", *self.rows("partition")])),
            (self.has("arrays", 0.5) or self.chance(0.05), lambda: "-a " + self.pick("1-2", "1-3", "1-3%1", "1-4%2")),
            (self.submitted and (self.has("dependencies", 0.6) or self.chance(0.05)),
             lambda: "-d " + self.dependency() + (self.pick(",", "?") + self.dependency()) * self.chance(0.2)),
            (self.has("mail", 0.8), lambda: "--mail-type=" + self.pick(
                "ALL", "END", "FAIL", "BEGIN,END", "REQUEUE", "TIME_LIMIT", "END,ARRAY_TASKS", "INVALID_DEPEND")),
            (reservations and self.chance(0.4), lambda: "--reservation=" + self.name(reservations)),
            (self.has("qos", 0.6), lambda: "-q " + self.name(self.rows("qos"))),
            (self.has("preemption", 0.4), lambda: self.urgent),
            (self.has("accounts", 0.5), lambda: "-A " + self.name(accounts)),
            (self.has("backfill", 0.3), lambda: "--time-min=30"),
            (self.has("control", 0.15), lambda: "-H"),
            (self.chance(0.07), lambda: "--begin={+" + self.pick(90, 330, 1470) + "}"),
            (self.chance(0.04), lambda: "--deadline={+" + self.pick(150, 1590) + "}"),
            (self.chance(0.08), lambda: "-L solver:" + self.pick(1, 2)),
            (self.chance(0.08), lambda: "--no-requeue"),
            (self.chance(0.08), lambda: "-w " + self.name(NODES)),
        )
        words += [option() for is_wanted, option in options if is_wanted]
        yield self.sbatch(user, *words)

    def start_step(self) -> Iterator[str]:
        if running := self.rows("job", "JobState", "RUNNING"):
            yield self.srun(self.pick(*running))

    def finish(self) -> Iterator[str]:
        running = self.rows("job", "JobState", "RUNNING")
        preempted = [job for job in running if job in self.rows("job", "PreemptTime", "T")]
        steps = [step for step in self.rows("step") if step.partition(".")[0] in running]
        if running:
            yield f"exit {self.pick(*running, *preempted * 3, *steps)} {self.pick(0, 0, 0, 1, 3)}"

    def cancel(self) -> Iterator[str]:
        if self.submitted:
            yield "root: scancel " + (self.job("PENDING", "RUNNING") if self.chance(0.85) else "--ctld " + self.pick(
                "-u " + self.pick(*USERS), "-p short", "-t pending", "-A chem"))

    def control_job(self) -> Iterator[str]:
        verb, state = self.random.choice((
            ("hold", "PENDING"), ("uhold", "PENDING"), ("release", "PENDING"), ("release", "PENDING"),
            ("requeue", ""), ("requeuehold", "RUNNING"), ("suspend", "RUNNING"), ("resume", "SUSPENDED")))
        if self.rows("job", "JobState", state):
            yield f"{self.pick(*USERS) if self.chance(0.15) else 'root'}: scontrol {verb} {self.job(state)}"

    def update_job(self) -> Iterator[str]:
        change = self.pick(
            *["timelimit=" + self.pick(*MINUTES[3:])] * 3, "comment=note",
            "partition=" + self.name(self.rows("partition")),
            "qos=" + self.name(self.rows("qos")), "account=" + self.account(), "dependency=", "starttime=now",
            "dependency=" + self.dependency(), "starttime={+150}", "arraytaskthrottle=" + self.pick(0, 1, 3),
            "reservationname=" + self.name(self.rows("reservation")), "requeue=" + self.pick(0, 1), "nice=100",
            "licenses=solver:1", "excnodelist=" + self.name(NODES))
        if self.submitted:
            states = ("PENDING", "RUNNING") if change.startswith(("timelimit", "comment")) else ("PENDING",)
            yield f"root: scontrol update job={self.job(*states)} {change}"

    # Reservations, nodes and partitions.

    def create_reservation(self) -> Iterator[str]:
        self.reservations += 1
        flags = self.random.sample(RESERVATION_FLAGS + RESERVATION_FLAGS[:6] * 2, self.random.choice((0, 1, 1, 2)))
        flags += ["ignore_jobs"] * self.chance(0.4) + ["daily"] * ("force_start" in flags)
        start = self.random.choice((-30, -30, 90, 90, 330, 1470))
        words = [f"reservation=r{self.reservations}",
                 "start=now" if start < 0 and "force_start" not in flags else f"start={{{start:+}}}",
                 f"end={{+{start + self.random.choice((120, 240, 600, 1380, 12000))}}}",
                 self.pick(*["nodes=" + self.nodes()] * 4, "nodes=ALL", "nodecnt=" + self.pick(1, 1, 2, 4),
                           "nodes=n3 licenses=solver:1"),
                 self.pick(*["users=" + ",".join(USERS)] * 3, "users=" + self.name(USERS), "users=root", "users=-bin",
                           "accounts=" + self.account()),
                 *["flags=" + ",".join(dict.fromkeys(flags))] * bool(flags)]
        yield "root: scontrol create " + " ".join(words)

    def change_reservation(self) -> Iterator[str]:
        if reservations := self.rows("reservation"):
            verb, change = self.random.choice((("delete", ""), ("update", self.pick(
                "nodes=" + self.nodes(), "users+=" + self.name(USERS), "users-=" + self.name(USERS),
                "end={+" + self.pick(150, 1590) + "}", "start={+90}", "nodecnt=" + self.pick(1, 2), "skip",
                f"flags{self.pick('+', '-')}={self.pick(*RESERVATION_FLAGS[:9])}"))))
            yield f"root: scontrol {verb} reservation={self.name(reservations)} {change}".strip()

    def change_node(self) -> Iterator[str]:
        if (unavailable := self.rows("node", "State", "DRAIN", "DOWN", "FAIL")) and self.chance(0.4):
            yield (f"root: scontrol update node={self.pick(*unavailable)} state="
                   + self.pick("resume", "resume", "undrain"))
        elif self.chance(MISTAKES):
            yield "root: scontrol delete nodename=" + self.name(NODES)
        else:
            yield f"root: scontrol update node={self.nodes()} " + self.pick(
                "state=drain reason=disk", "state=drain reason=fan", "state=down reason=dead", "state=fail reason=ecc",
                "state=drain", "state=resume", "state=down reason=dead resumeafter=5400",
                "weight=" + self.pick(1, 5, 9), "state=drain reason=fan resumeafter=1800", "comment=note",
                "availablefeatures=fast activefeatures=fast")

    def reboot(self) -> Iterator[str]:
        if self.chance(0.15):
            yield "root: scontrol cancel_reboot " + self.nodes()
        else:
            options = ["asap"] * self.chance(0.5) + [self.pick("nextstate=resume", "nextstate=down")] * self.chance(0.4)
            yield " ".join(["root: scontrol reboot", *options, *["reason=kernel"] * self.chance(0.4), self.nodes()])

    def boot(self) -> Iterator[str]:
        """A node that was told to, or an idle one for no reason."""
        expected = self.rows("node", "State", "REBOOT_ISSUED", "POWERING_UP")
        idle = [node for node in self.rows("node", "State", "IDLE") if "POWER" not in self.state[f"node/{node}/State"]]
        if candidates := expected or idle * self.chance(0.15):
            yield "boot " + self.pick(*candidates)

    def power(self) -> Iterator[str]:
        yield f"root: scontrol update node={self.nodes()} state=" + self.pick(
            "power_down", "power_down", "power_down_asap", "power_down_force", "power_up", "resume")

    def change_partition(self) -> Iterator[str]:
        setting = self.pick(
            "state=" + self.pick("up", "up", "down", "drain", "inactive"), "nodes=" + self.nodes(),
            "maxtime=" + self.pick(*MINUTES), "maxnodes=" + self.pick(1, 2), "allowaccounts=" + self.account(),
            "denyqos=" + self.name(QOS), "allowaccounts=ALL", "prioritytier=" + self.pick(1, 3), "default=yes",
            "qos=" + self.name(self.rows("qos")), "overtimelimit=60", "hidden=yes")
        partition = self.name(self.rows("partition"))
        yield "root: scontrol " + self.pick(*[f"update partition={partition} {setting}"] * 6,
                                            "delete partition=" + partition,
                                            f"create partition=extra nodes={self.nodes()} priorityjobfactor=1")

    # Accounting.

    def limit(self, *more: str) -> str:
        key, *values = self.pick(
            "grpjobs 1 2", "grptres cpu=4 cpu=8", "grptresmins cpu=500 cpu=20000", "maxwall 90 1470",
            "grpsubmitjobs 2 4", "maxtresperjob cpu=4 node=1", "grpwall 500 6000", *more).split()
        return f"{key}={self.pick(*values) if self.chance(0.8) else 'cpu=-1' if '=' in values[0] else -1}"

    def association_change(self) -> str:
        return self.pick(*[self.limit("maxjobs 1 2", "maxsubmitjobs 1 3", "fairshare 5 20")] * 4, "rawusage=0",
                         f"qos{self.pick('+', '-', '')}={self.name(QOS)}", "defaultqos=" + self.name(QOS))

    def change_account(self) -> Iterator[str]:
        yield "root: sacctmgr -i " + self.pick(
            *[f"modify account {self.account()} set {self.association_change()}"] * 4,
            *[f"modify account {self.account()} set parent={self.pick('root', self.account(), self.account())}"] * 2,
            f"modify account {self.account()} set description=changed", "delete account " + self.account(),
            f"add account {self.pick(*ACCOUNTS)} parent={self.pick('root', self.account())} {self.limit()}",
            f"add coordinator account={self.account()} names={self.pick(*USERS)}")

    def change_user(self) -> Iterator[str]:
        user = self.pick(*USERS)
        yield "root: sacctmgr -i " + self.pick(
            *[f"modify user {user} set {self.association_change()}"] * 3,
            *[f"add user {user} account={self.account()}"] * 2,
            f"delete user {user} account={self.account()}", "delete user " + user,
            f"modify user {user} set defaultaccount={self.account()}", f"modify user {user} set adminlevel=operator")

    def change_qos(self) -> Iterator[str]:
        name = self.name(self.rows("qos"))
        setting = self.pick(*[self.limit("maxjobsperuser 1 2", "maxsubmitjobsperuser 1 3", "maxtresperuser cpu=4")] * 5,
                            "rawusage=" + self.pick(0, 0, 60000), "usagefactor=" + self.pick(0, 2),
                            f"flags{self.pick('+', '-', '')}="
                            + self.pick("denyonlimit", "nodecay", "partitiontimelimit"))
        yield "root: sacctmgr -i " + self.pick(*[f"modify qos {name} set {setting}"] * 7,
                                               "delete qos " + self.name(QOS[1:]),
                                               f"add qos {self.pick(*QOS)} {self.limit()}",
                                               f"modify user {self.pick(*USERS)} set qos+={name}")

    def dump_and_load(self) -> Iterator[str]:
        yield "dump"
        if self.chance(0.3):
            yield from self.change_account()
        edit = self.pick(self.account(), self.account(), self.pick(*USERS)) + ":" + self.pick(
            "Fairshare=7", "GrpTRESMins=cpu=9000", "MaxJobs=2")
        yield self.pick("load", *["load " + edit] * 3, "load clean")

    # Daemons and time.

    def reconfigure(self) -> Iterator[str]:
        yield self.pick("root: scontrol reconfigure", *["configure " + self.pick(*RECONFIGURED)] * 3)

    def restart(self) -> Iterator[str]:
        """No job reaches its time limit in an outage, because Slurm's usage would then depend on timing."""
        is_safe = set(self.rows("job", "JobState", "RUNNING")) <= set(self.rows("job", "TimeLimit", "30-"))
        yield self.pick("restart slurmctld", "restart slurmctld", "restart slurmdbd", "restart " + self.pick(*NODES),
                        *["outage " + self.pick(*HOURS[:7])] * (3 * is_safe))

    def wait(self, *hours: int) -> Iterator[str]:
        """FLURM's timeouts of power saving begin anew at each leap of the clock, so no node is left to time out."""
        yield from ("boot " + node for node in self.rows("node", "State", "POWERING_UP"))
        if self.rows("node", "State", "POWER") and self.rows("job", "JobState", "PENDING"):
            yield "root: scancel --ctld -t pending"
        waits = [f"wait {each}" for each in hours or HOURS]
        yield self.pick(*(each for each in waits if not is_avoided(self, each)))
