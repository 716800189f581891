"""Replays a part of a run without some of its faults, or with other seeds."""

from collections.abc import Generator, Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from typing import NamedTuple

from app.runs.cause_search.failures import ReplayFailedError, running_scenario_code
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
from engine.tools.explanation.causes.recorded_messages import RecordedMessages
from engine.tools.explanation.shared.faults import RecordedFault

MAX_EVENTS = 600_000  # in all replays of one search. A limit on the seconds would give each machine another answer.
STEP_EVENTS = 32  # between two yields
OVERRUN_SHARE = 0.5
"""How far a replay runs past a note, as a share of the time from its start to the note.

A repair may only postpone the note, so a replay that stopped at the note's time would prove too little.
"""

type Steps[T] = Generator[None, None, T]
"""A computation that yields after a few events, and returns a `T` in the end. Call it with `yield from`."""


class ReplayLimitError(Exception):
    """The replays of a search have had `MAX_EVENTS` events."""


class ReplayPlan(NamedTuple):
    """A replay that follows the user's run up to the time `start` (µs), and how it differs from then on.

    Attributes:
        start: The start of `fault`, or a later time at which the fault is active.
        fault: The fault to test.
        is_repaired: Whether the replay lacks `fault`. If it starts later than the fault, it repairs it at once.
        seed_number: 0 keeps the run's random numbers. Any other number selects other message delays and losses.
        reseeds_agents: Whether `seed_number` also changes the agents' own choices, such as who finds the next block.
        holds: Rules that withhold messages, to learn which of them matter.
        also_omitted: The event indices of further commands that the replay leaves out.
    """

    start: int
    fault: RecordedFault
    is_repaired: bool = True
    seed_number: int = 0
    reseeds_agents: bool = False
    holds: Sequence[HoldRule] = ()
    also_omitted: frozenset[int] = frozenset()

    @classmethod
    def without(cls, fault: RecordedFault) -> ReplayPlan:
        """Return the plan that leaves out the whole `fault`."""
        return cls(fault.start_time, fault, is_repaired=True)

    @property
    def starts_with_fault(self) -> bool:
        """Whether the replay starts just before the command of `fault`, after any earlier events of the same time."""
        return self.start == self.fault.start_time

    @property
    def omitted(self) -> frozenset[int]:
        """The event indices of all commands whose effects the replay lacks."""
        return self.also_omitted | {self.fault.start_event} if self.is_repaired else self.also_omitted

    def with_fault(self) -> ReplayPlan:
        """Return the plan to compare with this one. It differs only in that it keeps `fault`."""
        return self._replace(is_repaired=False)


class Replays:
    """Runs the replays of one search, one after another, on the current branch of `history`.

    The replays get the commands up to the present position of `history`. They are copies, so the user's run may
    continue meanwhile. Call `start` and then `run_until`, and read the result from `sim`.
    """

    def __init__(self, history: History) -> None:
        self._history = history
        self._branch = history.branch
        self._commands = list(history.sim.series.latest_commands)
        self._checkpoints: dict[tuple[int, int], Checkpoint] = {}  # by the arguments of `_seek`
        self.count = 0
        """The number of replays so far."""
        self.events_left = MAX_EVENTS
        self.failure = ""
        """The sentence about the replay that failed and so ended the search, or an empty string."""

    @property
    def sim(self) -> Simulation:
        """The simulation of the latest replay."""
        return self._copies[1]

    @property
    def earliest_event(self) -> int:
        """The index of the first event at which a replay can start. A run keeps only its latest commands."""
        return self._commands[0].index if len(self._commands) == LATEST_COMMANDS else 1

    def run_search(self, search: Iterator[None]) -> Iterator[None]:
        """Run the steps of `search` until it ends, its replays reach `MAX_EVENTS`, or one of them fails."""
        try:
            yield from search
        except ReplayLimitError:
            return
        except ReplayFailedError as error:
            self.failure = f"The search stopped, because a replay failed: {error}."

    def record_run(self, first: int, last: int) -> Steps[RecordedMessages]:
        """Repeat the user's run unchanged from the event `first` to the event `last`, and record its messages."""
        run = self._copies[0]
        yield
        yield from self._seek(first - 1)
        recorded = RecordedMessages(run.sim)
        while run.sim.events < last and self._advance_run(NEVER, min(STEP_EVENTS, last - run.sim.events)):
            recorded.read()
            yield
        recorded.read_end()
        return recorded

    def start(self, plan: ReplayPlan) -> Steps[None]:
        """Put `sim` at the start of `plan`."""
        run, sim = self._copies
        self.count += 1
        yield
        position = (plan.fault.start_event - 1, NEVER) if plan.starts_with_fault else (NEVER, plan.start - 1)
        if position not in self._checkpoints:
            yield from self._seek(*position)
            with running_scenario_code():
                self._checkpoints[position] = run.sim.checkpoint()
            yield
        with running_scenario_code():
            sim.restore(self._checkpoints[position])
        self._apply_changes(plan)
        yield

    def run_until(self, end: int) -> Iterator[None]:
        """Run `sim` to the time `end` (µs). It yields at least once, after the last event."""
        events = STEP_EVENTS
        while events == STEP_EVENTS:
            with running_scenario_code():
                events = run_safely(self.sim, end, STEP_EVENTS)
            self.events_left -= events
            if self.events_left < 0:
                raise ReplayLimitError
            yield

    @cached_property
    def _copies(self) -> tuple[History, Simulation]:
        """The unchanged copy of the run, which supplies the checkpoints, and the simulation of the replays."""
        with running_scenario_code():
            run, sim = self._history.clone(), self._history.new_simulation()
        run.sim.record = sim.record = False  # chart samples would take most of the time
        return run, sim

    def _seek(self, index: int, now: int = NEVER) -> Steps[None]:
        """Move the unchanged copy of the run to the event `index` or the time `now` (µs), whichever comes first."""
        run = self._copies[0]
        with running_scenario_code():
            run.seek_start(self._branch, index=index, now=now)
        yield
        while (wanted := min(STEP_EVENTS, index - run.sim.events)) > 0 and self._advance_run(now, wanted) == wanted:
            yield

    def _advance_run(self, until: int, max_events: int) -> int:
        """Advance the unchanged copy of the run, and return the number of its new events."""
        run = self._copies[0]
        with running_scenario_code():
            return run.advance(until, max_events)

    def _apply_changes(self, plan: ReplayPlan) -> None:
        """Make `sim` differ from the run as `plan` says, and schedule the run's other commands at their times."""
        sim, omitted = self.sim, plan.omitted
        sim.cancel_pending()
        for span in sim.fault_log.spans.active():
            if span.start.event in omitted and span.kind is FaultKind.PARTITION:
                sim.network.remove_partition(span.target)
            elif span.start.event in omitted and span.kind in LINK_COMMANDS:
                _repair_links(sim, span)
        later = [given for given in self._commands if given.index > sim.events and given.index not in omitted]
        for given in later:
            scheduled = ScheduledCommand(given.command, at=given.time if given.time > sim.now else None)
            with running_scenario_code(), suppress(CommandError):  # such as the restart after an omitted crash
                sim.apply(scheduled)
        for rule in plan.holds:
            sim.holds.add_rule(rule)
        if plan.seed_number:
            self._reseed(plan)

    def _reseed(self, plan: ReplayPlan) -> None:
        """Give `sim` the random numbers of `plan.seed_number`.

        A fault such as `crash 30%` chooses its agents at random. It runs before the reseeding, so that every seed tests
        the fault that the user saw.
        """
        sim = self.sim
        if not plan.reseeds_agents:
            for agent in sim.agents:
                agent.ctx.link.reseed(plan.seed_number)
            return
        is_fault_pending = plan.starts_with_fault and not plan.is_repaired and sim.events < plan.fault.start_event
        with running_scenario_code():
            if is_fault_pending:
                run_safely(sim, plan.start, 1)
            reseed(sim, plan.seed_number)


def round_up(time: int, unit: int) -> int:
    """Return the first multiple of `unit` that is not before `time`."""
    return time + -time % unit


def can_repair(fault: RecordedFault, start: int) -> bool:
    """Return whether a replay from `start` (µs) can lack `fault`.

    A fault of the network can be repaired at any time at which it is active. That of an agent can only be left out as
    a whole: a restart or a thaw would send messages of its own, which the replay could not tell from the missing ones.
    """
    is_of_network = fault.kind is FaultKind.PARTITION or fault.kind in LINK_COMMANDS
    return start == fault.start_time or (is_of_network and fault.end_time > start)


def _repair_links(sim: Simulation, span: FaultSpan) -> None:
    """End the fault `span` of links, and keep the other changes of the same setting, such as loss on another link."""
    others = [other for other in sim.fault_log.spans.link_changes() if other.kind is span.kind and other != span]
    sim.network.set_link(span.kind, None, None)
    for other in others:  # oldest first, so a change of all links precedes those of single links
        sim.network.set_link(other.kind, other.value, other.target)
