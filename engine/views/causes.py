"""Builds the numbered steps of a causal trace for the selected item.

If the main view knows more than the events do, such as which block builds on which, its data is used first. See
`MainViewPart.explain`.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from engine.base.viewdata.main_view import MainViewPart
from engine.base.viewdata.passages import Cause
from engine.declarations.message_words import words_of
from engine.runtime.events import NOBODY, TARGET, TIME
from engine.runtime.trace.trace import Noted, TraceEvent
from engine.views.causal_chains import Find, causal_chain, first_event_about, last_change_of_agent

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_STEPS = 9  # steps in a trace, so that each is numbered with one digit


def causes_of(sim: Simulation, view: MainViewPart | None, key: str, index: int, find: Find) -> tuple[Cause, ...]:
    """Return the last steps that led to the item `key` of the part `view`, oldest first.

    If the part does not explain the item, trace the event `index` instead. The result is empty if neither is known.
    """
    finder = CauseFinder(sim, find)
    index, steps = (index, ()) if view is None else view.explain(key, index, finder)
    is_explained = len(steps) > 1 or any(one.number or one.is_proof for one in steps)
    return tuple((steps if is_explained else finder.steps_to(index))[-MAX_STEPS:])


def events_of(causes: Sequence[Cause], find: Find) -> list[TraceEvent]:
    """Return the events of the steps `causes`, preceded by the chain that led to the first one."""
    indices = [cause.index for cause in causes if cause.index]
    later = [event for index in indices[1:] if (event := find(index)) is not None]
    return [*causal_chain(indices[0], find), *later] if indices else []


class CauseFinder:
    """The questions that a part of the main view can ask about a run's trace. An unknown event has the index 0."""

    max_steps = MAX_STEPS

    def __init__(self, sim: Simulation, find: Find) -> None:
        self._sim = sim
        self._find = find
        self.now = sim.now

    def agent_named(self, name: str) -> int | None:
        """Return the id of the agent with this name, or None."""
        return self._sim.ids.get(name)

    def steps_to(self, index: int) -> list[Cause]:
        """Return the messages in the causal chain of the event `index`, and that event if it is not a message."""
        events = causal_chain(index, self._find)
        steps = [
            Cause(
                one.time, (one.peer_id, one.agent_id), one.sent, one.index, one.number, label=words_of(one.transmitted)
            )
            for one in events
            if NOBODY not in (one.peer_id, one.agent_id) and one.peer_id != one.agent_id
        ]
        if events and (not steps or steps[-1].index != index):
            agent, time = events[-1].agent_id, events[-1].time
            if agent == NOBODY:  # a command: use the agent that it affected
                agent = next((note.agent for note in self._sim.trace.notes if note.index == index), NOBODY)
            if agent != NOBODY:
                steps.append(Cause(time, (agent,), time, index))
        return steps

    def event_at(self, time: int, agent: int) -> int:
        """Return the index of the event of `agent` at `time` (µs)."""
        for index, event in self._sim.trace.ring.newest():
            if event[TIME] < time:
                break
            if event[TIME] == time and event[TARGET] == agent:
                return index
        return 0

    def last_change_of(self, agent: int) -> int:
        """Return the index of the last event that may have changed `agent`."""
        return last_change_of_agent(self._sim.trace, agent)

    def first_event_about(self, key: str) -> tuple[int, TraceEvent | None]:
        """Return the index of the first event with a note about the item `key`, and the event if it is still known."""
        index = first_event_about(self._sim.trace, key)
        return index, self._find(index) if index else None

    def notes_by(self, field: str) -> dict[str, Noted]:
        """Return the latest note for each text that notes have in their `field`."""
        return {text: note for note in self._sim.trace.notes if isinstance(text := note.data.get(field), str)}
