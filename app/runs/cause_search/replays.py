"""Replays a part of a run without some of its faults, or with other seeds."""

from __future__ import annotations

from collections.abc import Generator, Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple, TypeAlias, TypeVar

from app.runs.rewinding.history import History, run_safely
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import NEVER
from engine.base.errors import CommandError
from engine.runtime.checkpoints.encoding import Checkpoint
from engine.runtime.execution.holds import HoldRule
from engine.runtime.execution.reseeding import reseed
from engine.runtime.observers.fault_kinds import LINK_COMMANDS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.observers.meters import LATEST_COMMANDS
from engine.simulation import Simulation
from engine.tools.explanation.causes.missing_messages import RealEvents
from engine.tools.explanation.shared.faults import Fault

MAX_EVENTS = 600_000  # in all replays of one search. A limit on the seconds would give each machine another answer.
OVERRUN = 0.5  # the share of its length by which a replay outlasts a note, which may only come later
STEP_EVENTS = 32

T = TypeVar("T")
Steps: TypeAlias = Generator[None, None, T]


class ReplayLimitError(Exception):
    """The replays of a search have had `MAX_EVENTS` events."""


class ReplayPlan(NamedTuple):
    """A replay that tests `fault` from the time `start` (µs) on, and how it differs from the run."""

    start: int
    fault: Fault
    is_repaired: bool = True
    draw: int = 0
    """Any number other than 0 gives other delays and losses."""
    redraws_agents: bool = False
    """Whether `draw` also changes the agents' own random choices, such as who finds the next block."""
    holds: Sequence[HoldRule] = ()
    also_omitted: frozenset[int] = frozenset()
    """The event indices of later commands that it leaves out."""

    @property
    def omits_command(self) -> bool:
        """Whether it starts just before the command of its fault, which may follow other events of that time."""
        return self.start == self.fault[0].start.time


class RepairReplays:
    """Replays of the current branch of `history`, with the commands up to its present position.

    `history` stays where it is, and may move on meanwhile. Each generator yields after a few events, and raises
    ReplayLimitError if the search has had too many.
    """

    def __init__(self, history: History) -> None:
        self._history = history
        self._branch = history.branch
        self._commands = list(history.sim.series.latest_commands)
        self._checkpoints: dict[tuple[int, int], Checkpoint] = {}  # by the arguments of `_seek`
        self._simulations: tuple[History, Simulation] | None = None
        self.count = 0
        """The number of replays so far."""
        self.events_left = MAX_EVENTS

    @property
    def sim(self) -> Simulation:
        """The simulation of the latest replay."""
        return self._created()[1]

    @property
    def earliest_event(self) -> int:
        """The index of the first event from which all later commands are known."""
        return self._commands[0].index if len(self._commands) == LATEST_COMMANDS else 1

    def _created(self) -> tuple[History, Simulation]:
        """Return the copy of the run that seeks, and the simulation of the replays. Neither takes chart samples."""
        if self._simulations is None:
            run, sim = self._history.clone(), self._history.new_simulation()
            run.sim.record = sim.record = False
            self._simulations = run, sim
        return self._simulations

    def record_run(self, first: int, last: int) -> Steps[RealEvents]:
        """Record the real run from the event `first` to the event `last`."""
        run = self._created()[0]
        yield
        yield from self._seek(first - 1)
        real = RealEvents(run.sim)
        while run.sim.events < last and run.advance(NEVER, min(STEP_EVENTS, last - run.sim.events)):
            real.read()
            yield
        real.read_end()
        return real

    def start(self, plan: ReplayPlan) -> Steps[None]:
        """Put `sim` at the start of `plan`."""
        run, sim = self._created()
        self.count += 1
        yield
        position = (plan.fault[0].start.event - 1, NEVER) if plan.omits_command else (NEVER, plan.start - 1)
        if position not in self._checkpoints:
            yield from self._seek(*position)
            self._checkpoints[position] = run.sim.checkpoint()
            yield
        sim.restore(self._checkpoints[position])
        self._prepare(plan)
        yield

    def run_until(self, end: int) -> Iterator[None]:
        """Run `sim` to the time `end` (µs). It yields at least once, after the last event."""
        events = STEP_EVENTS
        while events == STEP_EVENTS:
            events = run_safely(self.sim, end, STEP_EVENTS)
            self.events_left -= events
            if self.events_left < 0:
                raise ReplayLimitError
            yield

    def _seek(self, index: int, now: int = NEVER) -> Steps[None]:
        run = self._created()[0]
        run.seek_start(self._branch, index=index, now=now)
        yield
        while (wanted := min(STEP_EVENTS, index - run.sim.events)) > 0 and run.advance(now, wanted) == wanted:
            yield

    def _prepare(self, plan: ReplayPlan) -> None:
        """Apply the changes of `plan`, and give the run's other commands at their times."""
        sim, tested = self.sim, plan.fault[0].start.event
        omitted = plan.also_omitted | {tested} if plan.is_repaired else plan.also_omitted
        sim.cancel_pending()
        for span in sim.fault_log.spans.active():
            if span.start.event in omitted and span.kind is FaultKind.PARTITION:
                sim.network.remove_partition(span.target)
            elif span.start.event in omitted and span.kind in LINK_COMMANDS:
                _repair_links(sim, span)
        later = [given for given in self._commands if given.index > sim.events and given.index not in omitted]
        for given in later:
            with suppress(CommandError):  # such as the restart of an agent that has not crashed
                sim.apply(ScheduledCommand(given.command, at=given.time if given.time > sim.now else None))
        for rule in plan.holds:
            sim.holds.add_rule(rule)
        if plan.draw and plan.redraws_agents:
            if plan.omits_command and not plan.is_repaired and sim.events < tested:
                run_safely(sim, plan.start, 1)  # a fault of random agents keeps its agents
            reseed(sim, plan.draw)
        elif plan.draw:
            for agent in sim.agents:
                agent.ctx.link.reseed(plan.draw)


def can_repair(fault: Fault, start: int) -> bool:
    """Return whether a replay from `start` (µs) can lack `fault`.

    The fault of an agent can only be left out as a whole, because a restart or a thaw sends other messages.
    """
    is_of_network = fault[0].kind is FaultKind.PARTITION or fault[0].kind in LINK_COMMANDS
    return start == fault[0].start.time or (is_of_network and any(span.end_time > start for span in fault))


def _repair_links(sim: Simulation, fault: FaultSpan) -> None:
    """End the `fault` of links, and keep the other changes of the same setting."""
    others = [span for span in sim.fault_log.spans.link_changes() if span.kind is fault.kind and span != fault]
    sim.network.set_link(fault.kind, None, None)
    for span in others:  # oldest first, so a change of all links precedes those of single links
        sim.network.set_link(span.kind, span.value, span.target)
