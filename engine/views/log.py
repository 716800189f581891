"""The event log: trace entries, formatted as lines on demand."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from typing import Any, overload

from msgspec import Struct

from engine.history.describe import NAMES, kind_of
from engine.history.trace import Noted, TraceEvent
from engine.runtime.events import Event
from engine.simulation import Simulation
from engine.views.events import BAD_NOTES
from engine.views.panes import Item, LogLine
from engine.views.state import value_item
from engine.views.summaries import Summary
from engine.views.timers import format_timer
from engine.views.tone import Tone
from engine.views.values import MAX_LISTED, ValueFormatter

_LOST_KINDS = frozenset({"lost", "cut", "dropped"})


class LogLines(Sequence[LogLine]):
    """A sequence of trace entries that formats each line when it is accessed."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._raw = sim.trace.raw_entries()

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


def log_line(sim: Simulation, event: TraceEvent) -> LogLine:
    """Return the log line for `event`."""
    message = Summary.of(sim, event.transmitted, event.agent_id) if event.is_message else None
    tone: Tone = "plain"
    if event.kind in _LOST_KINDS or (event.note and event.kind in BAD_NOTES):
        tone = "bad"
    elif event.kind in ("timer", "start"):
        tone = "dim"
    elif event.note or event.kind == "command":
        tone = "accent"
    return LogLine(
        index=event.index,
        time=event.time,
        kind=event.kind,
        agent=event.agent,
        peer=event.peer if event.peer_id != event.agent_id else "",
        summary=format_event(sim, event) if message is None else message.label,
        cause=event.cause,
        tone=tone,
        fields=() if message is None else message.fields,
        message_kind="" if message is None else kind_of(event.transmitted),
        short_label="" if message is None else message.short_label,
    )


def format_event(sim: Simulation, event: TraceEvent) -> str:
    """Return the summary of a message, the label of a timer, the fields of a note, or the text of a command."""
    formatter = ValueFormatter.for_agent(sim, event.agent_id)
    if event.is_message:
        return Summary(event.transmitted, formatter).text
    if event.note:
        return _format_note(formatter, event.message) if isinstance(event.message, Struct) else event.summary
    return format_timer(formatter, event.message) if event.kind == "timer" else event.summary


def _format_note(formatter: ValueFormatter, note: Struct) -> str:
    """Format the fields of a note that are neither empty nor at their default, as in `view 0, seq 5`."""
    defaults = _field_defaults(type(note))
    return ", ".join(
        [
            f"{part.name} {_brief_text(part)}"
            for part in value_item(formatter, "", note, depth=3).parts
            if part.tone != "dim" and (part.name not in defaults or getattr(note, part.name) != defaults[part.name])
        ]
    )


@lru_cache(maxsize=512)
def _field_defaults(kind: type[Struct]) -> dict[str, Any]:
    """Return the default value of each field of the struct class `kind` that has one."""
    defaults = kind.__struct_defaults__
    return dict(zip(kind.__struct_fields__[-len(defaults) :], defaults, strict=True)) if defaults else {}


def _brief_text(item: Item) -> str:
    """Return the text of `item`, or of its few children."""
    own = item.text if item.is_summarized else next((part.text for part in item.parts if part.name in NAMES), "")
    if own or not item.parts or len(item.parts) > MAX_LISTED:
        return own or item.text
    texts = [part.text for part in item.parts if not part.parts and part.tone != "dim"]
    return " ".join(texts or map(_brief_text, item.parts))
