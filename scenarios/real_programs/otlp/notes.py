"""The notes of a run that receives traces."""

from typing import Any

from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AnomalyNote, Note


class Listening(Note):
    endpoint: str
    event_text = "Listening for traces at {endpoint}."


class Returned(Note):
    callee: str
    took: str
    event_text = "{who} called {callee}, which took {took}."

    display = NoteDisplay(Field("duration", "how long the call took", "took"))


class HandedOff(Note):
    receiver: str
    event_text = "{who} handed off to {receiver}."
    key_event = "→ {who} handed off to {receiver}"


class SpanFailed(AnomalyNote):
    name: str
    error: str
    span: str
    key_event = "✗ {name} failed"

    def get_event_text(self) -> str:
        return "{name} failed: {error}" + ("" if self.error.endswith(".") else ".")


class FailurePassedOn(AnomalyNote):
    """The failure of `span` began in a descendant that has arrived later."""

    span: str

    def corrects(self) -> dict[str, Any]:
        return {"type": "span-failed", "span": self.span}


class ToolRepeated(AnomalyNote):
    tool: str
    span: str
    is_certain: bool = False
    key_event = "↻ {tool} ran again"

    display = NoteDisplay(Field("certain", "both calls succeeded", "is_certain"))

    def get_event_text(self) -> str:
        verdict = "Both calls succeeded, so it certainly" if self.is_certain else "It possibly"
        return f"The tool {{tool}} was called again with the same call id or arguments. {verdict} ran twice."
