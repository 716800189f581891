"""Reads the notes in a run's trace, and says how far back the trace reaches."""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from contextlib import suppress
from operator import attrgetter

from engine.base.viewdata.panes import NarrationLine
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.notes import Note, agent_id_fields, note_items
from engine.runtime.events import TIME
from engine.runtime.trace.trace import Noted, Notes
from engine.simulation import Simulation
from engine.views.events import event_line


def first_traced_event(sim: Simulation) -> int:
    """Return the index of the oldest event in the trace."""
    return sim.events - len(sim.trace.ring) + 1


def trace_start(sim: Simulation) -> int:
    """Return the time (µs) from which the trace has all events."""
    return sim.trace.ring[0][TIME] if sim.events > len(sim.trace.ring) else 0


def has_notes_since(sim: Simulation, index: int) -> bool:
    """Return whether the trace still has all notes of the event `index`."""
    notes = sim.trace.notes
    return notes.total <= len(notes) or notes[0].index < index


def notes_of_event(notes: Sequence[Noted] | Notes, index: int) -> Iterator[Noted]:
    """Yield those of the ordered `notes` that the event `index` has recorded."""
    for position in range(bisect_left(notes, index, key=attrgetter("index")), len(notes)):
        if notes[position].index != index:
            return
        yield notes[position]


def line_of(sim: Simulation, note: Noted) -> NarrationLine | None:
    """Return the line of Events for `note`, or None."""
    with suppress(*SCENARIO_ERRORS):  # the Events pane reports a failing `narrate`
        return event_line(sim, sim.trace.describe_note(note))
    return None


def texts_of(note: Noted) -> frozenset[str]:
    """Return the fields of `note` that are text."""
    return frozenset([value for _, value in note_items(note.data) if value and isinstance(value, str)])


def named_agents(sim: Simulation, note: Noted) -> frozenset[int]:
    """Return the agents in the fields of `note`."""
    id_fields = agent_id_fields(type(note.data)) if isinstance(note.data, Note) else ()
    ids = [value for name, value in note_items(note.data) if name in id_fields]
    return frozenset([*ids, *[sim.ids[text] for text in texts_of(note) if text in sim.ids]])
