"""Finds the differences that the table does not allow, and shrinks a case that has some."""

import re
import typing

from harness.differential.allocation import Allocation
from harness.differential.answers import CACHE, Answers
from harness.differential.fields import fields
from harness.differential.intended import INTENDED


class Comparison(typing.NamedTuple):
    release: str
    config: object
    case: object
    slurm: dict
    flurm: dict

    def all_differences(self):
        """Names of fields. A source that only one side has counts once."""
        shared = {name for name in self.slurm if name.endswith("/") and name in self.flurm}
        return sorted(name for name in self.slurm.keys() | self.flurm.keys()
                      if self.slurm.get(name) != self.flurm.get(name)
                      and (name.endswith("/") or name.partition("/")[0] + "/" in shared))

    def is_void(self):
        """Slurm's srun occasionally hangs, and then there is no reference."""
        return "timeout/" in self.slurm and "timeout/" not in self.flurm

    def entries(self):
        description = f"{self.release} {self.config} {self.case}"
        return [entry for entry in INTENDED if re.search(entry.case, description) and entry.when(self)]

    def is_excused(self):
        """Slurm's result is wrong in a way that leaves nothing to compare."""
        return any(entry.fields == ".*" for entry in self.entries())

    def broken_rules(self, side):
        return Allocation(self.config, self.case, side).broken_rules() if "job/Nodes" in side else set()

    def unexcused(self):
        """No entry of the table excuses a rule that only FLURM's allocation breaks."""
        if self.is_void():
            return
        yield from ("rule/" + rule for rule in sorted(self.broken_rules(self.flurm) - self.broken_rules(self.slurm)))
        entries = self.entries()
        yield from (name for name in self.all_differences() if not any(entry.allows(self, name) for entry in entries))

    def differences(self):
        return list(self.unexcused())

    def __str__(self):
        return f"{self.release} {self.config}\n  {self.case}" + "".join(
            f"\n    {name}: broken by FLURM" if name.startswith("rule/") else
            f"\n    {name}: Slurm {self.slurm.get(name)!r}, FLURM {self.flurm.get(name)!r}"
            for name in self.differences())


def compare(slurm, flurm, cases):
    release, _, config = slurm.arguments
    return [Comparison(release, config, case, fields(theirs), fields(ours))
            for case, theirs, ours in zip(cases, slurm.of(cases), flurm.of(cases))]


def run(release, config, cases, cache=CACHE):
    with Answers(release, "slurm", config, cache) as slurm, Answers(release, "flurm", config) as flurm:
        return compare(slurm, flurm, cases)


def minimal(value, still_fails):
    while smaller := next(filter(still_fails, value.smaller()), None):
        value = smaller
    return value


def shrink(found):
    """Drops options, and then settings, for as long as the first differing field still differs."""
    release, field = found.release, found.differences()[0]
    with Answers(release, "slurm", found.config, CACHE) as slurm, Answers(release, "flurm", found.config) as flurm:
        case = minimal(found.case, lambda each: field in compare(slurm, flurm, [each])[0].differences())
    config = minimal(found.config, lambda each: field in run(release, each, [case])[0].differences())
    return run(release, config, [case])[0]
