"""The form of an intended difference in histories. intended.py lists them."""

import typing
from collections.abc import Callable

from harness.histories.views import Fields


class Past:
    """What an entry may know of the history so far. `before` holds the expected fields before this step."""

    def __init__(self, settings: tuple[str, ...]) -> None:
        self.settings = "\n".join(settings)
        self.step = ""
        self.before: Fields = {}
        self.now: Fields = {}
        self.rejected: set[str] = set()
        self.default_memory = ""
        self.aging: set[tuple[str, str]] = set()  # jobs and their submit times


class Intended(typing.NamedTuple):
    """`required` maps a field that matches `fields`, and Slurm's value, to FLURM's. None means that it is absent."""

    flurm: str
    slurm: str
    fields: str
    required: Callable[[Past, str, str], str | None]


def row_of(field: str) -> str:
    return "/".join(field.split("/")[:2]) + "/"
