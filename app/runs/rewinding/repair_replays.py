"""Replays the time before a note, with one fault repaired or with other random draws."""

from __future__ import annotations

from collections.abc import Callable, Generator, Sequence
from contextlib import suppress
from typing import NamedTuple, TypeAlias, TypeVar

from app.runs.rewinding.history import History, run_safely
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import NEVER
from engine.base.errors import CommandError
from engine.runtime.checkpoints.encoding import Checkpoint
from engine.runtime.events import MESSAGE, TIME, Event
from engine.runtime.execution.holds import HoldRule
from engine.runtime.execution.reseeding import reseed
from engine.runtime.observers.fault_kinds import LINK_COMMANDS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.tools.explanation.missing import RealEvents

OVERRUN = 0.5  # the share of its length by which a replay outlasts the note, which may only come later
MAX_LOOKBACK_EVENTS = 30_000
MAX_REPLAY_EVENTS = 100_000
STEP_EVENTS = 32

T = TypeVar("T")
Steps: TypeAlias = Generator[None, None, T]
Fault: TypeAlias = Sequence[FaultSpan]
"""The spans that one command started."""


class ReplayPlan(NamedTuple):
    """A replay that tests `fault` from the time `start` (µs) on, and how it differs from the run."""

    start: int
    fault: Fault
    is_repaired: bool = True
    draw: int = 0
    """Any number other than 0 gives other delays and losses."""
    redraws_agents: bool = False
    """Whether `draw` also changes the agents' own random choices, such as who finds the next block."""
    hold: HoldRule | None = None

    @property
    def omits_command(self) -> bool:
        """Whether it starts just before the command of its fault, which may follow other events of that time."""
        return self.start == self.fault[0].start.time


class ReplayResult(NamedTuple):
    """The `notes` of a replay that have the kind of the real one, and its `events` by index."""

    notes: list[Noted]
    events: dict[int, Event]
    is_complete: bool


class RepairReplays:
    """Replays of the current branch of `history`, which stays where it is. Call `record_run` first.

    Each method yields after a few events. A replay ends early at a note for which `is_repeat` is true.
    """

    def __init__(self, history: History, note: Noted, is_repeat: Callable[[Noted], bool]) -> None:
        self._branch = history.branch
        self._note = note
        self._is_repeat = is_repeat
        self._run = history.clone()
        self._checkpoints: dict[tuple[int, int], Checkpoint] = {}  # by the arguments of `_seek`
        self.sim = history.new_simulation()
        """The simulation of the latest replay."""

    def record_run(self, first_fault: int) -> Steps[RealEvents]:
        """Record the real run up to the note, from the event `first_fault` on if that is recent enough."""
        run, last = self._run, self._note.index
        yield from self._seek(max(0, first_fault - 1, last - MAX_LOOKBACK_EVENTS))
        self._real = real = RealEvents(run.sim)
        while run.sim.events < last and run.advance(NEVER, min(STEP_EVENTS, last - run.sim.events)):
            real.read()
            yield
        real.read_end()
        return real

    def replay(self, plan: ReplayPlan) -> Steps[ReplayResult]:
        """Run the `plan` until shortly after the time of the note."""
        sim, note, start = self.sim, self._note, plan.start
        position = (plan.fault[0].start.event - 1, NEVER) if plan.omits_command else (note.index, start - 1)
        if position not in self._checkpoints:
            yield from self._seek(*position)
            self._checkpoints[position] = self._run.sim.checkpoint()
            yield
        sim.restore(self._checkpoints[position])
        self._prepare(plan)
        yield
        end = note.time + int(OVERRUN * (note.time - start))
        notes: list[Noted] = []
        events: dict[int, Event] = {}
        while len(events) < MAX_REPLAY_EVENTS:
            known, serial = sim.events, sim.trace.notes.total
            has_more = run_safely(sim, end, STEP_EVENTS) == STEP_EVENTS
            events.update(enumerate(sim.trace.ring.after(known), known + 1))
            new = sim.trace.notes.after_serial(serial, lambda kind: kind is not type(note.data))
            similar = [one for one in new if one.kind == note.kind]
            notes += similar
            if not has_more or any(map(self._is_repeat, similar)):
                break
            yield
        return ReplayResult(notes, events, is_complete=sim.now >= end)

    def _seek(self, index: int, now: int = NEVER) -> Steps[None]:
        run = self._run
        run.seek_start(self._branch, index=index, now=now)
        yield
        while (wanted := min(STEP_EVENTS, index - run.sim.events)) > 0 and run.advance(now, wanted) == wanted:
            yield

    def _prepare(self, plan: ReplayPlan) -> None:
        """Apply the changes of `plan`, and give the run's other commands at their times."""
        sim = self.sim
        omitted = plan.fault[0].start.event if plan.is_repaired else None
        sim.cancel_pending()
        for span in sim.fault_log.spans.active():
            if span.start.event == omitted and span.kind is FaultKind.PARTITION:
                sim.network.remove_partition(span.target)
            elif span.start.event == omitted and span.kind in LINK_COMMANDS:
                _repair_links(sim, span)
        later = [event for index, event in self._real.commands.items() if sim.events < index != omitted]
        for event in later:
            with suppress(CommandError):  # such as the restart of an agent that has not crashed
                sim.apply(ScheduledCommand(event[MESSAGE], at=event[TIME] if event[TIME] > sim.now else None))
        if plan.hold is not None:
            sim.holds.add_rule(plan.hold)
        if plan.draw and plan.redraws_agents:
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
