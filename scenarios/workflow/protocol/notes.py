"""The notes of the workflow scenario. `execution` is the number of an execution, which is shown as `e-1`."""

from engine.base.duration import SECOND, brief_duration
from engine.base.plural import plural
from engine.base.viewdata.formatting import format_decimal
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note, Repeated

MARKED_ENDINGS = 3  # later executions do not get a key event on the timeline
_LONG_UNITS = (("d", 86_400 * SECOND), ("h", 3_600 * SECOND), ("min", 60 * SECOND))


def long_duration(micros: int) -> str:
    """Format a duration that may be as long as days."""
    for unit, size in _LONG_UNITS:
        if micros >= 2 * size:
            return format_decimal(micros / size) + unit
    return brief_duration(micros)


class Timed(Note):
    """A note with a `duration` in µs, which its texts show as `{length}`."""

    execution: int
    duration: int

    display = NoteDisplay(Field("duration", "the length of the wait", format="duration"))

    @property
    def length(self) -> str:
        """The formatted duration."""
        return long_duration(self.duration)


# Executions


class ExecutionStarted(Note):
    execution: int
    definition: str
    event_text = "e-{execution} started the workflow “{definition}”."
    tone = "dim"


class StateEntered(Note):
    execution: int
    state: str
    previous: str = ""  # empty for the first state of a branch
    is_catch: bool = False

    display = NoteDisplay(Field("caught", "a Catch led to this state", "is_catch"))


class ExecutionSucceeded(Repeated):
    execution: int
    took: str
    event_text = "e-{execution} succeeded after {took}."
    tone = "good"

    display = NoteDisplay(Field("duration", "how long the execution took", "took"))

    def get_key_event(self) -> str:
        return "✓ e-{execution} succeeded" if self.times <= MARKED_ENDINGS else ""


class ExecutionFailed(Repeated):
    execution: int
    error: str
    cause: str
    tone = "bad"

    def get_event_text(self) -> str:
        error = " with {error}" if self.error else ""
        return f"e-{{execution}} failed{error}{': {cause}' if self.cause else ''}."

    def get_key_event(self) -> str:
        return "✗ e-{execution} failed" if self.times <= MARKED_ENDINGS else ""


class ExecutionCancelled(Note):
    execution: int
    event_text = "e-{execution} was cancelled."
    tone = "warn"


ENDINGS = (ExecutionSucceeded, ExecutionFailed, ExecutionCancelled)


class Compensated(Note):
    execution: int
    steps: str
    event_text = "e-{execution} was compensated by {steps}."
    tone = "warn"


class Waiting(Timed):
    state: str
    event_text = "e-{execution} waits {length} in {state}."


class Retrying(Timed):
    state: str
    error: str
    event_text = "e-{execution}: {state} failed with {error}, and is retried in {length}."
    tone = "warn"


class Caught(Note):
    execution: int
    state: str
    error: str
    handler: str
    event_text = "e-{execution}: {state} failed with {error}, and its Catch leads to {handler}."
    tone = "warn"


class Recovered(Note):
    executions: int
    events: int
    key_event = "↺ history replayed"
    tone = "accent"

    def get_event_text(self) -> str:
        events, executions = plural(self.events, "history event"), plural(self.executions, "execution")
        return f"The orchestrator replayed {events} and resumed {executions}."


class Redefined(Note):
    definition: str
    moved: int
    running: int
    event_text = "The definition is now {definition}. Running executions that moved: {moved} of {running}."
    key_event = "⇄ definition changed"
    tone = "accent"


# Tasks


class TaskCompleted(Note):
    execution: int
    state: str
    visit: int
    worker: AgentId


class AwaitingCallback(Note):
    execution: int
    state: str
    token: str
    event_text = "e-{execution}: {state} waits for a callback with the token {token}."


class WorkerLost(Repeated):
    worker: AgentId
    execution: int
    state: str
    reason: str
    event_text = "{worker} {reason}, so {state} of e-{execution} is retried."
    tone = "warn"

    def get_key_event(self) -> str:
        return "↻ task of {worker} retried" if self.times <= MARKED_ENDINGS else ""


class EffectApplied(Note):
    execution: int
    state: str
    visit: int


class Deduplicated(Note):
    execution: int
    state: str
    worker: AgentId
    event_text = "The service has already run {state} for e-{execution}, and gives {worker} the stored result."
    tone = "accent"


# Approvals


class Voted(Note):
    execution: int
    token: str
    approves: bool

    def get_event_text(self) -> str:
        return f"{{who}} votes {'yes' if self.approves else 'no'} on e-{{execution}}."


class Approved(Note):
    execution: int
    token: str
    yes: int
    voters: int
    quorum: int
    event_text = "e-{execution} is approved by {yes} of {voters} workers."
    tone = "good"

    display = NoteDisplay(Field("approvals", "the workers that approved", "yes"))


class Rejected(Note):
    execution: int
    reason: str
    event_text = "e-{execution} is rejected: {reason}."
    tone = "bad"
