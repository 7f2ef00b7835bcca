"""What the scripts and steps of jobs have seen, from the reports that history_job.c writes."""

import contextlib
import datetime
import functools
import pathlib
import re
import typing

from harness.histories.clock import time_text
from harness.histories.history_site import HistorySite

# Process IDs, ports, unique IDs, and what the site or the client gives every job.
UNSTEADY = re.compile(r".*(_PID|_PORT|SLUID|_PRIO_PROCESS)|SLURM_(CONF|SUBMIT_\w+|WORKING_CLUSTER|UMASK|RLIMIT_\w+)")


class Run(typing.NamedTuple):
    pid: str
    variables: dict[str, str]
    signals: list[str]


@functools.lru_cache(1000)
def parse(text: str, zone: datetime.tzinfo) -> Run:
    variables = {key: time_text(int(value), zone) if key.endswith("_TIME") else value
                 for key, value in re.findall(r"^(\w+)=(.*)", text, re.M) if not UNSTEADY.fullmatch(key)}
    # Whether a second SIGTERM still finds the process depends on timing.
    signals = re.findall(r"^signal (\w+)", re.sub(r"(\nsignal TERM)+", r"\1", text), re.M)
    return Run(text.partition("\n")[0], variables, signals)


def runs(site: HistorySite, name: str) -> list[Run]:
    """A job that was requeued has several."""
    return [parse(text, site.zone) for text in ("\n" + (site.reports / name).read_text()).split("\nrun ")[1:]]


def process_state(run: Run) -> str:
    with contextlib.suppress(OSError):
        if pathlib.Path(f"/proc/{run.pid}/stat").read_text().rpartition(") ")[2].startswith("T"):
            return "stopped"
        if "TERM" not in run.signals:
            return "waiting"
    return "ending"


def is_any_ending(site: HistorySite) -> bool:
    return any(process_state(runs(site, name)[-1]) == "ending" for name in site.live_scripts())
