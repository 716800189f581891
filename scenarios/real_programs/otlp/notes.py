"""The notes of a run that receives traces."""

from __future__ import annotations

from engine.display import Field, NoteDisplay
from engine.notes import AnomalyNote, Note


class Listening(Note):
    endpoint: str
    event_text = "Listening for traces at {endpoint}."


class Returned(Note):
    callee: str
    took: str
    event_text = "{who} called {callee}, which took {took}."

    display = NoteDisplay(Field("duration", "how long the call took", "took"))


class SpanFailed(AnomalyNote):
    name: str
    error: str
    span: str
    event_text = "{name} failed: {error}."
    key_event = "✗ {name} failed"


class ToolRepeated(AnomalyNote):
    tool: str
    span: str
    event_text = "The tool {tool} ran again in one trace, with the same call id or arguments."
    key_event = "↻ {tool} ran again"
