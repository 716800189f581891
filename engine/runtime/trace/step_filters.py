"""Filters for stepping through a run by notes, by one agent's events or by protocol phases.

Each method expects a simulation that has just processed an event.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import pairwise, takewhile
from typing import TYPE_CHECKING

from engine.declarations.describe import kind_of
from engine.runtime.events import CAUSE, IN_FLIGHT, KIND, MESSAGE, NOBODY, SOURCE, TARGET, Event, Kind
from engine.runtime.trace.ring import CAPACITY

if TYPE_CHECKING:
    from engine.simulation import Simulation

_UNDELIVERED = frozenset({Kind.LOST, Kind.CUT, Kind.DROPPED, Kind.HELD})
_NOT_MESSAGES = frozenset({Kind.TIMER, Kind.START, Kind.COMMAND})
"""The event kinds that are not messages."""


class StepFilter:
    """Decides at which events a step stops."""

    passes = "event"
    """The noun for the events that a step skips."""

    def stops_at(self, sim: Simulation) -> bool:
        """Return whether a step stops at the latest event."""
        raise NotImplementedError

    def previous_stop(self, sim: Simulation) -> int:
        """Return the index of the previous event at which a step stops, or 0 if the trace has none."""
        raise NotImplementedError


class NoteFilter(StepFilter):
    """Stops at events that recorded a note."""

    passes = "quiet event"

    def stops_at(self, sim: Simulation) -> bool:
        notes = sim.trace.notes
        return bool(notes) and notes[-1].index == sim.events

    def previous_stop(self, sim: Simulation) -> int:
        return next((note.index for note in reversed(sim.trace.notes) if note.index < sim.events), 0)


class AgentFilter(StepFilter):
    """Stops at the events of one agent. A timer counts only if the agent then recorded a note or sent a message."""

    def __init__(self, agent: int) -> None:
        self._agent = agent

    def stops_at(self, sim: Simulation) -> bool:
        event = sim.trace.ring.at(sim.events)
        if event is None:
            return False
        if event[TARGET] == self._agent and event[KIND] not in _UNDELIVERED | {Kind.TIMER}:
            return True
        if event[TARGET] not in (self._agent, NOBODY):
            return False
        notes = takewhile(lambda note: note.index == sim.events, reversed(sim.trace.notes))
        return any(note.agent == self._agent for note in notes) or (
            event[KIND] == Kind.TIMER and any(messages_of_latest_event(sim))
        )

    def previous_stop(self, sim: Simulation) -> int:
        ring, agent = sim.trace.ring, self._agent
        active_events = {note.index for note in sim.trace.notes if note.agent == agent}
        active_events |= {event[CAUSE] for event in _known_messages(sim) if event[SOURCE] == agent}
        for index in range(sim.events - 1, max(0, sim.events - CAPACITY), -1):
            event = ring.at(index)
            if event is not None and event[TARGET] == agent and event[KIND] not in _UNDELIVERED:
                if event[KIND] != Kind.TIMER or index in active_events:
                    return index
            elif event is not None and event[TARGET] == NOBODY and index in active_events:
                return index
        return 0


class PhaseFilter(StepFilter):
    """Stops at events that send the first message of another phase. `phases` are message kinds."""

    def __init__(self, phases: Sequence[str], sim: Simulation) -> None:
        self._phases = phases
        sent = self._phase_sends(sim)
        self._last = sent[-1][1] if sent else ""

    def _phase_sends(self, sim: Simulation) -> list[tuple[int, str]]:
        """Return the (event index, phase) of each known send of a phase message, oldest first."""
        sends = {
            (event[CAUSE], kind) for event in _known_messages(sim) if (kind := kind_of(event[MESSAGE])) in self._phases
        }
        return sorted(sends, key=lambda one: (one[0], self._phases.index(one[1])))

    def stops_at(self, sim: Simulation) -> bool:
        kinds = [kind for event in messages_of_latest_event(sim) if (kind := kind_of(event[MESSAGE])) in self._phases]
        before = self._last
        if kinds:
            self._last = kinds[-1]
        return any(kind != before for kind in kinds)

    def previous_stop(self, sim: Simulation) -> int:
        sent = self._phase_sends(sim)
        phase_starts = [later[0] for earlier, later in pairwise(sent) if earlier[1] != later[1]]
        return next((index for index in reversed(phase_starts) if index < sim.events), 0)


def messages_of_latest_event(sim: Simulation) -> Iterator[Event]:
    """Yield the messages that the latest event sent. All are still in flight."""
    return (event for event in sim.calendar if event[CAUSE] == sim.events and event[KIND] in IN_FLIGHT)


def _known_messages(sim: Simulation) -> Iterator[Event]:
    """Yield all messages in the trace and in flight."""
    yield from (event for event in sim.trace.ring if event[KIND] not in _NOT_MESSAGES)
    yield from (event for event in sim.calendar if event[KIND] in IN_FLIGHT)
