"""What the generator produces: a configuration, and cases that each start on an idle cluster."""

import dataclasses
import shlex


def without_one(items):
    return [items[:at] + items[at + 1:] for at in range(len(items))]


@dataclasses.dataclass(frozen=True)
class Config:
    """Three equal nodes. `shape` is sockets, cores per socket and threads per core; () is this host's shape."""

    shape: tuple = (2, 4, 1)
    gres: str = ""  # a key of generated_site.GRES
    lines: tuple = ()
    partition: tuple = ()
    accounting: bool = False
    qos: tuple = ()

    def __str__(self):
        return " ".join(["shape=" + (":".join(map(str, self.shape)) or "host"), "gres=" + self.gres, *self.lines,
                         *("partition." + each for each in self.partition), *["accounting"] * self.accounting,
                         *("qos." + each for each in self.qos)])

    def smaller(self):
        if self.accounting:
            yield dataclasses.replace(self, accounting=False, qos=())
        for name in ("lines", "partition", "qos"):
            for rest in without_one(getattr(self, name)):
                yield dataclasses.replace(self, **{name: rest})
        if self.gres:
            yield dataclasses.replace(self, gres="")


@dataclasses.dataclass(frozen=True)
class Job:
    """`steps`: the options of one or two concurrent steps. `neighbour`: those of a job that is already running.
    `update`: changes that an operator makes while the job is held."""

    client: str
    options: tuple
    steps: tuple = ()
    neighbour: tuple = ()
    update: tuple = ()

    def argv(self):
        program = ["../task", "step0"] if self.client == "srun" else ["../job", *map(" ".join, self.steps)]
        return [self.client, *["--hold"] * bool(self.update), *self.options, *program]

    def __str__(self):
        notes = [f" [{name} {' '.join(words)}]" for name in ("neighbour", "update") if (words := getattr(self, name))]
        return shlex.join(self.argv()) + "".join(notes)

    def smaller(self):
        if self.neighbour:
            yield dataclasses.replace(self, neighbour=())
        for name in ("steps", "update", "options"):
            for rest in without_one(getattr(self, name)):
                yield dataclasses.replace(self, **{name: rest})
        for at, step in enumerate(self.steps):
            for rest in without_one(step):
                yield dataclasses.replace(self, steps=(*self.steps[:at], rest, *self.steps[at + 1:]))


@dataclasses.dataclass(frozen=True)
class Changes:
    """An administrator's shell commands, on an object that exists only for them."""

    create: str
    changes: tuple
    show: str
    delete: str

    def __str__(self):
        return "; ".join((self.create, *self.changes))

    def smaller(self):
        return (dataclasses.replace(self, changes=rest) for rest in without_one(self.changes))
