"""The notes of the client, the server and the proxy."""

from typing import Any

from engine.base.tone import Tone
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AnomalyNote, Note, Quiet
from scenarios.real_programs.proxy.messages import Message, Packet


class Forward(Quiet):
    """The real program must now receive the message of `packet`, or its failure in its place."""

    packet: Packet


class Called(Quiet):
    message: Message


class Executed(Quiet):
    """The server has received a tool call."""


class NotExecuted(Quiet):
    """The server has redirected a tool call that it received `count` times."""

    count: int


class Abandoned(Quiet):
    """The call `number` has ended without its last reply."""

    number: int
    reason: str
    is_stream: bool
    is_cancelled: bool


class Superseded(Quiet):
    """The stream of the call `number` continues in another call."""

    number: int


class Paused(Quiet):
    """The stream of the call `number` has ended, because its task waits for the client."""

    number: int


class TaskChanged(Quiet):
    """The task that the call `number` has started is now in `state`."""

    number: int
    state: str
    message: Message


class Answered(Note):
    outcome: str
    after: str
    micros: int
    is_failure: bool
    event_text = "{outcome}, after {after}."

    display = NoteDisplay(
        Field("latency", "from the request to its response", "micros", "duration"),
        Field("failed", "the call failed", "is_failure"),
        hidden=("after",),
    )

    def get_tone(self) -> Tone:
        return "warn" if self.is_failure else "plain"


class FaultAdded(Note):
    rule: str
    event_text = "New fault: {rule}."
    tone = "accent"


class FaultsRemoved(Note):
    event_text = "All faults are removed."
    tone = "good"


class FaultApplied(Note):
    effect: str
    message_kind: str
    subject: str
    number: int
    event_text = "{who} {effect} the {message_kind} {subject}."
    key_event = "◆ {effect} {subject}"
    tone = "warn"

    display = NoteDisplay(Field("message", "the kind of the affected message", "message_kind"))


class NoReply(AnomalyNote):
    subject: str
    number: int
    reason: str
    event_text = "{who} got no reply to {subject} {reason}."
    key_event = "✗ no reply to {subject}"


class SlowReply(AnomalyNote):
    subject: str
    number: int
    after: str
    event_text = "{who} got the reply to {subject} only after {after}."
    key_event = "! {subject} was slow"

    def get_tone(self) -> Tone:
        return "warn"

    def corrects(self) -> dict[str, Any]:
        return {"type": "no-reply", "number": self.number}


class TaskFailed(AnomalyNote):
    subject: str
    number: int
    state: str
    reason: str
    key_event = "✗ the task of {subject} failed"

    def get_event_text(self) -> str:
        outcome = "was rejected" if self.state == "rejected" else "failed"
        return f"The task of {{subject}} {outcome}" + (": “{reason}”." if self.reason else ".")


class RepeatedExecution(AnomalyNote):
    subject: str
    number: int
    reason: str
    hint: str = ""
    is_certain: bool = False
    key_event = "✗ {subject} repeated"

    display = NoteDisplay(Field("certain", "the server accepted both attempts", "is_certain"))

    def get_event_text(self) -> str:
        verdict = "It accepted both, so the work certainly" if self.is_certain else "The work possibly"
        hint = " The tool declares {hint}, so that should be harmless." if self.hint else ""
        return f"{{who}} received {{subject}} again {{reason}}. {verdict} ran twice.{hint}"

    def corrects(self) -> dict[str, Any]:
        return {"type": "repeated-execution", "number": self.number, "is_certain": False} if self.is_certain else {}


class RepetitionRedirected(AnomalyNote):
    """The server has redirected the request `number`, so that request has not repeated any work."""

    number: int

    def corrects(self) -> dict[str, Any]:
        return {"type": "repeated-execution", "number": self.number, "is_certain": False}


class InvalidReply(AnomalyNote):
    violation: str
    number: int
    event_text = "{who} {violation}."
    key_event = "✗ {who} sent an invalid reply"


class StreamEndedEarly(AnomalyNote):
    subject: str
    number: int
    events: int
    reason: str
    event_text = "{who} did not get the end of the stream of {subject} {reason}."
    key_event = "✗ {subject} ended early"


class StrayOutput(AnomalyNote):
    line: str
    number: int
    event_text = (
        "{who} wrote “{line}” to standard output, which is only for MCP messages. Write logs to standard error."
    )
    key_event = "✗ {who} wrote text that is not MCP"


class Notice(Note):
    text: str
    event_text = "{text}."
    tone = "warn"
