"""A history: the settings of a cluster and the steps of its life, as lines of text that can be edited and replayed.

    slurm.conf MinJobAge=1800
    daemon: sbatch -J j1 -a 1-2 -t 90
    exit j1_1 3
    wait 5
    root: scontrol update job={j1} timelimit=270

docs/develop/differential-test.md lists the steps.
"""

import dataclasses

START = 1900368000  # Friday 2030-03-22 00:00 UTC, nine days before summer time begins in Europe
HOUR = 3600
# Each step takes this long, which lets all of Slurm's periodic checks run once. A wait ends on the hour, and all time
# limits and delays end on the half hour. So no deadline falls among the steps, whose times differ a little.
STEP_SECONDS, STEPS_PER_HOUR = 90, 16
SETTINGS = ("slurm.conf", "slurmdbd.conf", "sacctmgr", "zone")


@dataclasses.dataclass(frozen=True)
class History:
    settings: tuple[str, ...]
    steps: tuple[str, ...] = ()

    @classmethod
    def parse(cls, text: str) -> "History":
        lines = [line.strip() for line in text.splitlines() if line.strip() and not line.strip().startswith("#")]
        return cls(tuple(line for line in lines if line.split()[0] in SETTINGS),
                   tuple(line for line in lines if line.split()[0] not in SETTINGS))

    def __str__(self) -> str:
        return "\n".join(self.settings + self.steps)

    def lines_of(self, kind: str) -> list[str]:
        return [line.partition(" ")[2] for line in self.settings if line.split()[0] == kind]
