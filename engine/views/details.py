"""Detail texts for the items that any main view can have: agents, messages and operations."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import SECOND
from engine.base.tone import Tone
from engine.base.viewdata.main_view import Words
from engine.declarations.labels import label_of
from engine.runtime.events import CAUSE, KIND, MESSAGE, NOBODY, NUMBER, SENT, SOURCE, TARGET, Event, Kind
from engine.runtime.trace.ring import CAPACITY
from engine.views.messages.details import describe_outcome, is_message
from engine.views.parts.counterexample import find_operation, operation_details
from engine.views.rows import shown_row
from engine.views.summaries import Summary

if TYPE_CHECKING:
    from engine.simulation import Simulation

Lines = list[tuple[str, Tone]]
SHOWN_CAUSES = 9


def detail_of(sim: Simulation, key: str) -> Words | None:
    """Return the details for `key`: an agent's name, `message 17` or the operation `#17`.

    Return None if it is unknown.
    """
    word, _, number = key.partition(" ")
    if word == "message" and number.isdigit():
        return message_lines(sim, int(number))
    if operation := find_operation(sim, key):
        return operation_details(sim, operation)
    return agent_details(sim, sim.ids[key]) if key in sim.ids else None


def agent_details(sim: Simulation, agent: int) -> Words:
    """Return the role and state of `agent`, and its cells in the Agents pane with their explanations."""
    row = shown_row(sim, agent)
    lines: Lines = [(f"{row.role}, {row.state}", row.tone)]
    for column, cell in zip(type(sim.scenario).columns, row.cells, strict=False):
        if cell:
            lines.append(
                (f"{column.title} {cell}: {column.help}" if column.help else f"{column.title} {cell}", "plain")
            )
    return Words(row.name, tuple(lines))


def find_message(sim: Simulation, number: int) -> Event | None:
    """Return the event of the message `number`, which is pending or in the trace; otherwise None."""
    return sim.calendar.find(number) or next((one for one in reversed(sim.trace.ring) if one[NUMBER] == number), None)


def message_lines(sim: Simulation, number: int) -> Words | None:
    """Return the outcome and content of the message `number`, and the messages that caused it, latest first."""
    event = next((cause for cause in reversed(sim.trace.ring) if cause[NUMBER] == number), None)
    pending = None if event is not None else sim.calendar.find(number)
    message_event = event or pending
    if message_event is None or not is_message(sim, message_event):
        return None
    lines: Lines = [
        describe_outcome(sim, message_event, is_pending=pending is not None),
        (Summary.of(sim, message_event[MESSAGE], message_event[TARGET]).text, "plain"),
    ]
    causes = _causing_messages(sim, message_event)
    if causes:
        lines.append(("caused by", "dim"))
        lines += [(f"{_format_route(sim, cause)}, sent at {cause[SENT] / SECOND:,.3f}s", "plain") for cause in causes]
    return Words(_format_route(sim, message_event), tuple(lines))


def _causing_messages(sim: Simulation, event: Event) -> list[Event]:
    """Return the messages that led to `event` and are still in the trace, latest first."""
    causes: list[Event] = []
    index = event[CAUSE]
    while len(causes) < SHOWN_CAUSES and index > max(0, sim.events - CAPACITY):
        cause = sim.trace.ring.at(index)
        if cause is None or cause[KIND] not in (Kind.DELIVER, Kind.ENVELOPE) or cause[SOURCE] == NOBODY:
            break
        causes.append(cause)
        index = cause[CAUSE]
    return causes


def _format_route(sim: Simulation, event: Event) -> str:
    return f"{label_of(event[MESSAGE])} {sim.names[event[SOURCE]]} → {sim.names[event[TARGET]]}"
