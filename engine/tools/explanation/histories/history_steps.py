"""The steps in the history of an item or an agent, and those that tell the start and the end of a fault."""

from collections.abc import Sequence
from typing import NamedTuple

from engine.base.agent_names import format_agents
from engine.base.duration import brief_duration
from engine.base.tone import Tone
from engine.declarations.notes import ENGINE_NOTE_KINDS
from engine.runtime.events import NOBODY
from engine.runtime.observers.fault_spans import FaultChange, FaultSpan
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.tools.explanation.shared.fault_names import name_with_period
from engine.tools.explanation.shared.faults import RecordedFault
from engine.tools.explanation.shared.trace_queries import line_of, notes_of_event, trace_start


class HistoryStep(NamedTuple):
    """A sentence about the `time` (µs) at which a step began, and the index of the `event` that explains it."""

    event: int
    time: int
    tone: Tone
    text: str
    note: int = 0  # the serial number of the note that it describes


def describe_fault(sim: Simulation, fault: RecordedFault) -> str:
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


def describe_trace_start(sim: Simulation) -> str:
    """Return the sentence which says that older messages are not counted."""
    return f"Messages are counted from t={brief_duration(trace_start(sim))}, where the trace begins."
