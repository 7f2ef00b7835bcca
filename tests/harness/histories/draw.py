"""Random choices among what exists on the cluster, for the generator of histories."""

import random

from harness.histories.views import Fields, rows

USERS, NODES = ("daemon", "bin", "games"), ("n1", "n2", "n3")
UNFINISHED = ("PENDING", "CONFIGURING", "RUNNING", "SUSPENDED")
MISTAKES = 0.06


def job_id(job: str) -> str:
    """The placeholder for the ID of a job or an array task."""
    name, separator, task = job.partition("_")
    return "{" + name + "}" + separator + task


class Draw:
    """`state` is what Slurm has shown after the last step, and `configured` after it last read slurm.conf."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.settings_text = ""
        self.state: Fields = {}
        self.configured: Fields = {}
        self.submitted: list[str] = []
        self.started_steps = 0

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def pick(self, *choices: object) -> str:
        return str(self.random.choice(choices))

    def name(self, names: tuple[str, ...] | list[str]) -> str:
        return "nosuch" if not names or self.chance(MISTAKES) else self.random.choice(names)

    def rows(self, kind: str, key: str = "", *values: str) -> list[str]:
        return rows(self.state, kind, key, *values)

    def sbatch(self, user: str, *words: str) -> str:
        self.submitted.append(f"j{len(self.submitted) + 1}")
        return f"{user}: sbatch -J {self.submitted[-1]} " + " ".join(words)

    def srun(self, job: str) -> str:
        self.started_steps += 1
        user = self.state[f"job/{job}/UserId"].partition("(")[0]
        return f"{user}: srun -J {job}.s{self.started_steps} --jobid={job_id(job)}"
