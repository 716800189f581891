"""The event log: trace entries, formatted as lines on demand."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, overload

from msgspec.structs import replace

from engine.base.tone import Tone
from engine.base.viewdata.panes import LogLine
from engine.base.viewdata.passages import DROPPED
from engine.declarations.describe import kind_of
from engine.declarations.message_words import words_of
from engine.declarations.notes import Note
from engine.runtime.events import Event
from engine.runtime.trace.timer_labels import format_timer
from engine.runtime.trace.trace import Noted, TraceEvent, event_label
from engine.runtime.trace.value_text import ValueFormatter
from engine.views.events import BAD_NOTES, describe_clock
from engine.views.note_summaries import note_fields
from engine.views.summaries import Summary

if TYPE_CHECKING:
    from engine.simulation import Simulation


class LogLines(Sequence[LogLine]):
    """A sequence of trace entries that formats each line when it is accessed."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._raw = [entry for entry in sim.trace.raw_entries() if not repeats_command(entry[2])]

    def __len__(self) -> int:
        return len(self._raw)

    @overload
    def __getitem__(self, index: int) -> LogLine: ...
    @overload
    def __getitem__(self, index: slice) -> list[LogLine]: ...
    def __getitem__(self, index: int | slice) -> LogLine | list[LogLine]:
        if isinstance(index, slice):
            return [self._cached_line(entry) for entry in self._raw[index]]
        return self._cached_line(self._raw[index])

    def _cached_line(self, entry: tuple[int, int, Event | Noted]) -> LogLine:
        return log_line(self._sim, self._sim.trace.describe_item(entry[0], entry[2]))


def repeats_command(entry: Event | Noted) -> bool:
    """Return whether `entry` is the sentence about a command for the Events pane. The command has a row of its own."""
    return type(entry) is Noted and entry.kind == "command-effect"


def log_line(sim: Simulation, event: TraceEvent) -> LogLine:
    """Return the log line for `event`."""
    line = LogLine(
        index=event.index,
        time=event.time,
        kind=engine_label(event.kind),
        agent=event.agent,
        peer=event.peer if event.peer_id != event.agent_id else "",
        summary="",
        cause=event.cause,
        tone=_tone(event),
    )
    if event.is_message:
        message = Summary.of(sim, event.transmitted, event.agent_id)
        return replace(
            line,
            summary=message.label,
            fields=message.fields,
            message_kind=kind_of(event.transmitted),
            short_label=message.short_label,
            words=words_of(event.transmitted),
        )
    if event.note and isinstance(event.message, Note):
        fields = note_fields(event.message, ValueFormatter.for_agent(sim, event.agent_id))
        return replace(line, kind="note", summary=event_label(event), fields=fields, message_kind=event.kind)
    return replace(line, summary=format_event(sim, event))


def engine_label(kind: str) -> str:
    """Return the word that heads the row of an event or note of this `kind`."""
    return "warning" if kind == "command-warning" else kind


def _tone(event: TraceEvent) -> Tone:
    if event.kind in (BAD_NOTES if event.note else DROPPED):
        return "bad"
    if event.note or event.kind == "command":
        return "accent"
    return "dim" if event.kind in ("timer", "start") else "plain"


def format_event(sim: Simulation, event: TraceEvent, times: frozenset[int] = frozenset()) -> str:
    """Return the summary of a message, the label of a timer, the fields of a note, or the text of a command."""
    formatter = ValueFormatter.for_agent(sim, event.agent_id, times=times)
    if event.is_message:
        return Summary(event.transmitted, formatter).text
    if not event.note:
        return format_timer(formatter, event.message) if event.kind == "timer" else event.summary
    if isinstance(event.message, Note):
        return " ".join(note_fields(event.message, formatter))
    return describe_clock(event.message) if event.kind == "clock" else event.summary
