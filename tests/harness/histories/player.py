"""Plays a history. Slurm is observed once it has settled; FLURM until it shows the same, or stays different."""

import dataclasses
import datetime
import re
import time
import typing
from collections.abc import Callable, Iterable

from harness.cluster import wait_for
from harness.histories import views
from harness.histories.differences import MARGIN_SECONDS, Difference, differences
from harness.histories.history import HOUR, STEP_SECONDS, History
from harness.histories.history_site import HistorySite, Shared
from harness.histories.intended import expectations
from harness.histories.job_reports import is_any_ending
from harness.histories.recording import Observation, Recording
from harness.histories.views import VIEWS, Fields, rows

# After a leap of its clock, FLURM gives the nodes 17 s to report before it enforces time limits. Two seconds are none.
ROUNDS, ROUND_SECONDS = 11, 2
CLEANUP_TIMEOUT = 30
MAX_STOPS = 14
ONLY_SLURM = "only Slurm"


def job_states(state: Fields) -> Fields:
    return {name.split("/")[1]: value for name, value in state.items() if name.endswith("/JobState")}


def is_in_transit(state: Fields) -> bool:
    """A job or step is being launched, suspended, resumed or cleaned up."""
    states, process_of = job_states(state), {"RUNNING": "waiting", "SUSPENDED": "stopped"}
    names = [job for job in states if states[job] in process_of] + rows(state, "step")
    expected = {name: process_of.get(states.get(name.partition(".")[0], "")) for name in names}
    return "COMPLETING" in states.values() or expected != {
        name: state[f"script/{name}/process"] for name in rows(state, "script")}


class Player:
    def __init__(self, site: HistorySite) -> None:
        self.site, self.clock = site, site.clock
        self.step_end = site.clock.now

    def move_to(self, now: int) -> None:
        self.clock.move_to(max(now, self.clock.now))
        time.sleep(0.01)  # lets a daemon whose timer has fired reach the others
        self.site.wait_until_idle()

    def catch_up(self, has_leapt: bool) -> None:
        """Lets the daemons do what is due now."""
        raise NotImplementedError

    def next_stop(self) -> int | None:
        """A wait stops at time limits and reservations. Otherwise jobs would overrun their limits by days."""
        raise NotImplementedError

    def pass_hours(self, hours: int, has_controller: bool) -> None:
        self.step_end = (self.clock.now // HOUR + hours) * HOUR
        while has_controller and (stop := self.next_stop()):
            self.move_to(stop)
            self.catch_up(True)
        self.move_to(self.step_end + 10)

    def act(self, step: str) -> Fields:
        """Returns the client's result. The clock is then at the end of the step."""
        verb, *words = step.split()
        done = None
        if verb.endswith(":"):
            done = self.site.client(verb[:-1], step.partition(" ")[2])
        elif verb == "wait":
            self.pass_hours(int(words[0]), True)
        elif verb == "outage":
            self.site.stop("slurmctld")
            self.pass_hours(int(words[0]), False)
            self.site.start("slurmctld")
        elif verb != "json":
            done = getattr(self.site, "step_" + verb)(*words)
        self.catch_up(verb in ("wait", "outage"))
        self.step_end += STEP_SECONDS
        self.move_to(self.step_end)
        return views.client(self.site, done)


class SlurmPlayer(Player):
    def __init__(self, site: HistorySite) -> None:
        super().__init__(site)
        self.state: Fields = {}
        self.latest: Observation = {}
        self.stops: dict[int, str] = {}

    def tick(self) -> bool:
        """Each second runs the schedulers and power saving once. Returns whether the state has changed."""
        self.move_to(self.clock.now + 1)
        if any("REBOOT" in self.state.get(f"node/{name}/State", "") for name in self.site.names):
            self.site.wait_until_idle(*self.site.names)
        before, deadline = self.state, time.monotonic() + CLEANUP_TIMEOUT
        self.state = views.controller(self.site)
        while is_in_transit(self.state) and time.monotonic() < deadline:
            time.sleep(0.15)
            self.state = views.controller(self.site)
        return self.state != before

    def settle(self) -> None:
        for _ in range(ROUNDS):
            if not self.tick():
                return

    def catch_up(self, has_leapt: bool) -> None:
        self.site.wait_until_idle()
        self.tick()
        if has_leapt:
            self.settle()

    def times(self, names: Iterable[str], key: str) -> list[int]:
        texts = (self.state.get(f"{row}/{key}", "") for row in names)
        return [int(datetime.datetime.fromisoformat(text).replace(tzinfo=self.site.zone).timestamp())
                for text in texts if text.startswith("203")]

    def next_stop(self) -> int | None:
        now = self.clock.now
        running = ["job/" + job for job, state in job_states(self.state).items() if state == "RUNNING"]
        events = [end if end > now else end + HOUR for end in self.times(running, "EndTime")]  # OverTimeLimit
        if len(self.stops) < MAX_STOPS // 2:  # reservations can recur
            reservations = [row[:-1] for row in self.state if re.fullmatch("reservation/[^/]*/", row)]
            events += self.times(reservations, "StartTime") + self.times(reservations, "EndTime")
        events = sorted(each for each in events if now < each < self.step_end - 2 * MARGIN_SECONDS)
        if not events or len(self.stops) >= MAX_STOPS:
            return None
        stop = events[0] + MARGIN_SECONDS
        for each in events:
            stop = max(stop, each + MARGIN_SECONDS) if each < stop + MARGIN_SECONDS else stop
        # Slurm loses or doubles the usage of a job that ends while it is adding up that of the whole leap.
        # FLURM stops a step before that: its job may have started a step earlier, and would end there.
        is_early = running and events[0] - now > 10 * MARGIN_SECONDS
        if is_early:
            stop = events[0] - 40
        self.wait_for_records()
        self.stops[stop] = ONLY_SLURM if is_early else ""
        return stop

    def wait_for_records(self) -> None:
        wait_for(lambda: "DBD Agent queue size: 0" in self.site.ask("sdiag")
                 or self.move_to(min(self.clock.now + 2, self.step_end + 25)), 120, "the delivery of records")

    def play(self, step: str) -> Observation:
        before, self.stops = self.state, {}
        observation = {"client": self.act(step), "stops": {str(stop): who for stop, who in self.stops.items()}}
        self.settle()
        changed = {name.partition("/")[0] for name, _ in before.items() ^ self.state.items()}
        further = views.further_views(step, changed)
        if changed & {"job", "step", "node", "reservation"}:
            self.wait_for_records()
        if "usage" in further:
            self.site.ask("sacctmgr", "-i", "roll")  # waits for the rollup that the hour has started
        observation |= {"controller": self.state} | {view: VIEWS[view](self.site) for view in further}
        self.latest |= observation
        return observation


class FlurmPlayer(Player):
    def __init__(self, site: HistorySite, is_known: Callable[[Difference], bool]) -> None:
        super().__init__(site)
        self.is_known = is_known
        self.stops: list[int] = []

    def catch_up(self, has_leapt: bool) -> None:
        for _ in range(ROUNDS if has_leapt else 0):
            self.move_to(self.clock.now + ROUND_SECONDS)
        calm_rounds = 0
        while calm_rounds < 2:
            self.site.wait_until_idle(*self.site.names)
            calm_rounds = 0 if is_any_ending(self.site) else calm_rounds + 1
            wait_for(lambda: not is_any_ending(self.site), CLEANUP_TIMEOUT, "the end of the scripts")
            self.move_to(self.clock.now)

    def next_stop(self) -> int | None:
        return self.stops.pop(0) if self.stops else None

    def play(self, step: str, expected: Observation) -> list[Difference]:
        def look(view: str, seen: Fields) -> list[Difference]:
            return [each for each in differences(expected[view], seen, sum(map(len, self.site.job_names.values())))
                    if not self.is_known(each)]

        self.stops = sorted(int(stop) - STEP_SECONDS * (who == ONLY_SLURM) for stop, who in expected["stops"].items())
        found = look("client", self.act(step))
        rounds, deadline = 0, time.monotonic() + CLEANUP_TIMEOUT
        for view in (view for view in VIEWS if view in expected):
            while remaining := look(view, seen := VIEWS[view](self.site)):
                if view == "controller" and is_in_transit(seen) and time.monotonic() < deadline:
                    time.sleep(0.2)
                    self.move_to(self.clock.now)
                elif rounds >= ROUNDS:
                    break
                else:
                    for _ in range(1 + rounds):
                        rounds += 1
                        self.move_to(min(self.clock.now + ROUND_SECONDS, self.step_end + ROUNDS * ROUND_SECONDS))
            found += remaining
        return found


def record(shared: Shared, release: str, history: History,
           more_steps: Callable[[SlurmPlayer], Iterable[str]] = lambda _: ()) -> Recording:
    """`more_steps` may look at the player's observations to choose each further step."""
    steps, observations = [], []
    with HistorySite(shared, release, "slurm", history) as site:
        player = SlurmPlayer(site)
        player.latest = {view: VIEWS[view](site) for view in ("controller", "database")}
        for source in (history.steps, more_steps(player)):
            for step in source:
                steps.append(step)
                observations.append(player.play(step))
    return Recording(release, dataclasses.replace(history, steps=tuple(steps)), observations)


class Finding(typing.NamedTuple):
    step: int
    differences: list[Difference]


def replay(shared: Shared, recording: Recording, ignored: str = "", stops_at_first: bool = False) -> list[Finding]:
    """Reports each kind of difference once, and stops at a decisive one. `ignored` matches kinds."""
    findings: list[Finding] = []
    kinds: set[str] = set()
    with HistorySite(shared, recording.release, "flurm", recording.history) as site:
        player = FlurmPlayer(site, lambda each: each.kind in kinds or bool(re.fullmatch(ignored, each.kind)))
        for number, (step, expected) in enumerate(zip(recording.history.steps, expectations(recording))):
            if found := player.play(step, expected):
                findings.append(Finding(number, found))
                kinds |= {each.kind for each in found if not each.kind.startswith("client/")}
                if stops_at_first or any(each.is_decisive for each in found):
                    break
    return findings
