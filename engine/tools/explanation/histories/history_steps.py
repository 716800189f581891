"""The steps in the history of an item or an agent, and those that tell the start and the end of a fault."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from contextlib import suppress
from operator import attrgetter
from typing import NamedTuple

from engine.base.agent_names import format_agents
from engine.base.duration import brief_duration
from engine.base.tone import Tone
from engine.base.viewdata.panes import NarrationLine
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.notes import ENGINE_NOTE_KINDS
from engine.runtime.events import NOBODY, TIME
from engine.runtime.observers.fault_spans import FaultChange, FaultSpan
from engine.runtime.trace.trace import Noted, Notes
from engine.simulation import Simulation
from engine.tools.explanation.causes.sentences import name_with_period
from engine.views.events import event_line


class HistoryStep(NamedTuple):
    """A sentence about the `time` (µs) at which a step began, and the index of the `event` that explains it."""

    event: int
    time: int
    tone: Tone
    text: str


def line_of(sim: Simulation, note: Noted) -> NarrationLine | None:
    """Return the line of Events for `note`, or None."""
    with suppress(*SCENARIO_ERRORS):  # the Events pane reports a failing `narrate`
        return event_line(sim, sim.trace.describe_note(note))
    return None


def notes_of_event(notes: Sequence[Noted] | Notes, index: int) -> Iterator[Noted]:
    """Yield those of the ordered `notes` that the event `index` has recorded."""
    for position in range(bisect_left(notes, index, key=attrgetter("index")), len(notes)):
        if notes[position].index != index:
            return
        yield notes[position]


def describe_fault(sim: Simulation, fault: Sequence[FaultSpan]) -> str:
    """Return the start of a sentence, such as `The crash of r0, since t=3s`."""
    phrase = name_with_period(sim, fault)
    return phrase[0].upper() + phrase[1:]


def step_of_change(
    sim: Simulation, notes: Sequence[Noted], spans: Sequence[FaultSpan], change: FaultChange
) -> HistoryStep | None:
    """Return one step for the `change` that starts or ends `spans`, or None if `notes` do not have it.

    The step has the line of Events for the first of their agents, and names the others.
    """
    author, *others = sorted({NOBODY if span.agent is None else span.agent for span in spans})
    for note in notes_of_event(notes, change.event):
        if note.kind in ENGINE_NOTE_KINDS and note.agent == author and (line := line_of(sim, note)):
            text = line.text
            if others:
                text = f"{text.removesuffix('.')} (also {format_agents(others, sim.name_of)})."
            return HistoryStep(change.event, change.time, line.tone, text)
    return None


def trace_start(sim: Simulation) -> int:
    """Return the time (µs) from which the trace has all events."""
    return sim.trace.ring[0][TIME] if sim.events > len(sim.trace.ring) else 0


def describe_trace_start(sim: Simulation) -> str:
    """Return the sentence which says that older messages are not counted."""
    return f"Messages are counted from t={brief_duration(trace_start(sim))}, where the trace begins."
