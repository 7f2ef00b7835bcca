"""The steps that bring the jobs of a scene (pairs.py) under its condition. Each scene begins on an idle cluster."""

from collections.abc import Iterator

from harness.histories.avoided import OF_OPTIONS, is_avoided
from harness.histories.draw import NODES, USERS, Draw, job_id
from harness.histories.pairs import STEP_SIGNAL, TASKS, Change, Limit, Option, Preemption, Scene

ACCOUNT_OF = {"daemon": "optics", "bin": "chem", "games": "chem"}


class Stage:
    """`urgent`: the option with which a job preempts others."""

    def __init__(self, draw: Draw, scene: Scene, urgent: str) -> None:
        self.draw, self.scene, self.urgent = draw, scene, urgent
        self.user = draw.pick(*USERS)
        self.first = ""
        self.subjects: list[str] = []

    def steps(self) -> Iterator[str]:
        match self.scene.condition:
            case Limit() as limit:
                return self.under_limit(limit)
            case Preemption() as preemption:
                return self.preempted(preemption)
            case Change() as change:
                return self.changed(change)

    def jobs(self, state: str) -> list[str]:
        return [job for job in self.draw.rows("job", "JobState", state) if job.partition("_")[0] in self.subjects]

    def words(self, options: list[Option]) -> list[str]:
        allowed = ([form for form in each.forms if not is_avoided(self.draw, form, OF_OPTIONS)] for each in options)
        return [self.draw.pick(*forms).replace("FIRST", job_id(self.first)) for forms in allowed]

    def submit(self, first_job: str, *common: str, sizes: tuple[str, ...] = ("-c1", "-c2", "-n2")) -> Iterator[str]:
        yield self.draw.sbatch(self.user, first_job)
        self.first = self.draw.submitted[-1]
        for options in self.scene.jobs:
            size = [] if any(each.subject == "size" for each in options) else [self.draw.pick(*sizes)]
            yield self.draw.sbatch(self.user, "-t 270", *size, *self.words(options), *common)
            self.subjects.append(self.draw.submitted[-1])

    def small_job(self) -> str:
        return "-t 90 -w " + self.draw.pick(*NODES)

    def finish_first(self) -> Iterator[str]:
        """Then no job waits for its dependency or begin time."""
        yield f"exit {self.first} 0"
        if set(self.jobs("PENDING")) & set(self.draw.rows("job", "Reason", "BeginTime")):
            yield "wait 1"

    def start_running(self) -> Iterator[str]:
        """One job gets a step, and so does each whose signal is for its steps."""
        yield from self.submit(self.small_job())
        if self.jobs("PENDING"):
            yield from self.finish_first()
        warned = [job for job, options in zip(self.subjects, self.scene.jobs) if STEP_SIGNAL in options]
        running = self.jobs("RUNNING")
        yield from map(self.draw.srun, [job for job in running if job.partition("_")[0] in warned] or running[:1])

    def under_limit(self, limit: Limit) -> Iterator[str]:
        command = "root: " + limit.command.replace("ACCOUNT", ACCOUNT_OF[self.user])
        # While a limit leaves room for another node, Slurm spreads tasks over that and the counted ones.
        counts_nodes = command.endswith("=node=")
        has_tasks = any(TASKS in options for options in self.scene.jobs)
        value = limit.values[0] if counts_nodes and has_tasks else self.draw.pick(*limit.values)
        yield command + value
        yield from self.submit(self.small_job(), sizes=("-c1", "-c2", *["-n2"] * (not counts_nodes or value == "1")))
        yield from self.finish_first()
        yield command + limit.lifted

    def preempted(self, preemption: Preemption) -> Iterator[str]:
        yield from self.start_running()
        other = self.draw.pick(*(user for user in USERS if user != self.user))
        yield self.draw.sbatch(other, "-t 270", self.draw.pick("-N3 -c4", "-N3 --exclusive", "-n12"), self.urgent)
        preemptor = self.draw.submitted[-1]
        if preemption.grace_time:
            yield "wait 1"
        yield f"exit {preemptor} 0"
        if self.jobs("PENDING"):
            yield "wait 1"

    def changed(self, change: Change) -> Iterator[str]:
        def step(command: str) -> str:
            command = command.replace("FIRST", job_id(self.first))
            separator = " " if command.startswith("scancel") else ","
            return command if command.startswith("wait") else "root: " + command.replace("JOBS", separator.join(ids))

        is_pending, hold = change.state != "RUNNING", ["-H"] * (change.state == "HELD")
        yield from self.submit("-t 1470 -N3 -c4", *hold) if is_pending else self.start_running()
        jobs = self.jobs("PENDING" if is_pending else "RUNNING")
        ids = list(map(job_id, dict.fromkeys(job.partition("_")[0] for job in jobs) if is_pending else jobs))
        if not ids:
            return
        yield step(change.command)
        if change.undo or self.jobs("PENDING") and not is_pending:
            yield "wait 1"
        if change.undo:
            yield step(change.undo)
        if is_pending:
            yield from self.finish_first()
