"""The notes of replicas, and their text in the Events pane."""

from engine.base.errors import abbreviate
from engine.declarations.display import Field, Formatter, NoteDisplay
from engine.declarations.notes import AgentId, Note
from scenarios.crdt.protocol.clocks import Clock
from scenarios.crdt.protocol.datatypes.base import Operation, Request


def describe(request: Request) -> str:
    """Return a request as a short phrase, such as `add milk` or `insert “ab” at 0`."""
    if request.verb == "insert":
        return f"insert “{abbreviate(request.text)}” at {request.position}"
    if request.verb == "delete":
        return f"delete {request.amount} at {request.position}"
    return f"{request.verb} {abbreviate(request.text) or request.amount}"


def _format_request(request: Request, _: Formatter) -> str:
    return describe(request)


class Updated(Note):
    """A replica has made a local update."""

    request: Request
    operation: Operation
    value: str
    event_text = "{who} {action}."

    display = NoteDisplay(Field("request", "the update as the user stated it", format=_format_request))

    @property
    def action(self) -> str:
        """The update in the third person, such as `adds milk`."""
        return describe(self.request).replace(" ", "s ", 1)


class Merged(Note):
    """A replica has received new updates, as a state, a delta or an operation."""

    sender: AgentId
    old_clock: Clock
    old_value: str
    value: str

    display = NoteDisplay(
        Field("before", "the value before the merge", "old_value"),
        Field("after", "the value after the merge", "value"),
        hidden=("old_clock",),
    )


class HeldBack(Note):
    origin: AgentId
    number: int
    event_text = "{who} holds back update {number} of {origin} until its predecessors arrive."
    tone = "warn"

    display = NoteDisplay(Field("update", "the update's number at its origin", "number"))
