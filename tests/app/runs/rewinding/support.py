"""A simulated user who moves through a run and checks that each revisited state is unchanged."""

from typing import Any, NamedTuple

from hypothesis import strategies as st

from app.runs.live.pacing.driver import Driver
from app.runs.rewinding.branches import Position
from app.runs.rewinding.history import History
from engine.base.commands.grammar import parse
from engine.base.errors import CommandError
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from tests.support.app import Clock


class Moment(NamedTuple):
    """Return everything that a user can see of a run right after an event."""

    digest: str
    metrics: dict[str, Any]
    messages: dict[str, int]
    commands: tuple[str, ...]
    health: tuple[str, ...]
    last: str


def is_refusal(what: object) -> bool:
    """A refused command is reported once, and not again after a rewind."""
    return isinstance(what, Noted) and what.kind == "refused"


def moment(sim: Simulation) -> Moment:
    told = [
        str(sim.trace.describe_item(index, what)) for index, _, what in sim.trace.raw_entries(1) if not is_refusal(what)
    ]
    return Moment(
        sim.digest,
        sim.metrics(),
        sim.messages,
        tuple(sim.commands),
        tuple(str(sim.health(agent)) for agent in sim.present()),
        told[-1] if told else "",
    )


class Session:
    """A simulated user who records each state of each branch, and compares it on every later visit."""

    def __init__(self, run: Simulation | History) -> None:
        self.open(run)

    def open(self, run: Simulation | History) -> None:
        """Start a run."""
        self.driver = Driver(run, paused=True, clock=Clock())
        self.history, self.sim = self.driver.history, self.driver.sim
        self.seen: dict[int, dict[Position, Moment]] = {number: {} for number in self.history.tree.branches}
        self._look()

    def let_happen(self, events: int) -> None:
        for _ in range(events):
            if not self.driver.step():
                break
            self._look()

    def let_pass(self, micros: int) -> None:
        until = self.sim.now + micros
        while self.history.advance(until, 1):
            self._look()

    def give(self, text: str) -> None:
        try:
            timed = parse(text, {spec.name: spec for spec in self.sim.scenario.commands})
            assert timed is not None
            self.driver.apply(timed)
        except CommandError:
            return
        self._look()

    def go_back(self, steps: int) -> None:
        for _ in range(steps):
            before = self.sim.events
            assert self.driver.back() is (before > 0)
            assert self.sim.events == max(0, before - 1)
            self._look()

    def go_to(self, share: float) -> None:
        index = int(share * self.history.branch.events)
        self.driver.go_to(index)
        assert self.sim.events == index
        self._look()

    def go_to_time(self, share: float) -> None:
        now = int(share * self.history.branch.now)
        self.driver.go_to_time(now)
        assert self.sim.now == now
        self._look()

    def go_to_end(self) -> None:
        branch = self.history.branch
        self.driver.go_to_end()
        assert (self.sim.events, self.sim.now) == (branch.events, branch.now)
        self._look()

    def go_to_key_event(self, by: int) -> None:
        found = self.history.adjacent_key_event(by)
        if found is not None:
            assert self.driver.go_to_key_event(by)
            assert self.sim.events == found.index
            self._look()

    def switch(self, which: int) -> None:
        numbers = sorted(self.history.tree.branches)
        self.driver.switch(numbers[which % len(numbers)])
        self._look()

    def branch_off(self) -> None:
        try:
            self.driver.branch_off()
        except CommandError:
            return
        self._look()

    def do(self, steps: list[tuple[str, Any]]) -> None:
        for name, *arguments in steps:
            getattr(self, name)(*arguments)

    def _look(self) -> None:
        self.history.add_running_time(1.0)
        branch, place = self.history.branch, self.history.position
        if branch.number not in self.seen:
            known = self.seen[branch.parent]
            self.seen[branch.number] = {one: seen for one, seen in known.items() if is_before(one, branch.start)}
        seen = self.seen[branch.number].setdefault(place, moment(self.sim))
        assert moment(self.sim) == seen


def is_before(one: Position, other: Position) -> bool:
    return all(a <= b for a, b in zip(one, other, strict=True))


SHARES = st.floats(0, 1)
TRAVELS = st.one_of(
    st.tuples(st.just("let_happen"), st.integers(1, 12)),
    st.tuples(st.just("let_pass"), st.integers(1, 600_000)),
    st.tuples(st.just("go_back"), st.integers(1, 9)),
    st.tuples(st.just("go_to"), SHARES),
    st.tuples(st.just("go_to_time"), SHARES),
    st.tuples(st.just("go_to_end")),
    st.tuples(st.just("go_to_key_event"), st.sampled_from([-1, 1])),
    st.tuples(st.just("switch"), st.integers(0, 5)),
    st.tuples(st.just("branch_off")),
)
