"""The notes of nodes and clients."""

from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import Note, Quiet
from scenarios.real_programs.node.calls import Call


class ProgramStarts(Quiet):
    """The node needs a new process."""


class LineForProgram(Quiet):
    """A line for the standard input of the node's process."""

    line: str


class Initialized(Note):
    event_text = "{who} is initialized."
    tone = "good"


class SetupRefused(Note):
    request: str
    reply: str
    problem: str
    event_text = "{who} answered {request} with {reply}."
    tone = "bad"


class ProgramExited(Note):
    how: str
    event_text = "{who} {how}."
    tone = "bad"

    display = NoteDisplay(Field("status", "how the program ended", "how"))


class UnknownDestination(Note):
    dest: str
    event_text = "{who} sent a message to {dest}, which does not exist."
    tone = "warn"


class Advice(Note):
    """A likely mistake that does not fail the test. The report repeats it as a warning."""

    text: str
    event_text = "Warning: {text}."
    tone = "warn"


class ServiceReplied(Quiet):
    """A service has sent a message."""


class ClientIdle(Quiet):
    """The client needs a time for its next request."""


class RequestDue(Quiet):
    """The client needs a request."""


class Invoked(Quiet):
    call: Call


class Completed(Quiet):
    call: Call


class InvalidReply(Quiet):
    call: Call
    problem: str


class RequestFailed(Note):
    node: str
    request: str
    reason: str
    event_text = "{who}: {request} on {node} {reason}."
    tone = "warn"


class PhaseStarted(Note):
    text: str
    event_text = "{text}."
    key_event = "◆ {text}"
    tone = "accent"


class FinalCheck(Quiet):
    """The history is complete."""
