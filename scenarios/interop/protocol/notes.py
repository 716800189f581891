"""The notes of the interop scenario, and their text in the Events pane."""

from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note, Quiet
from scenarios.common.key_events import Recurring

# The client


class Submitted(Quiet):
    count: int


class Discovered(Note):
    agent: AgentId
    skills: tuple[str, ...]
    is_signed: bool

    display = NoteDisplay(Field("signed", "its description has a valid signature", "is_signed"))

    def get_event_text(self) -> str:
        source = "verifies the ANP description" if self.is_signed else "reads the A2A agent card"
        return f"{{who}} {source} of {{agent}}: {', '.join(self.skills)}."


class BadSignature(Recurring):
    agent: AgentId
    event_text = "{who} rejects the ANP description of {agent}: its signature is invalid."
    key_event = "✗ invalid signature from {agent}"
    tone = "warn"


class Delegated(Note):
    order: int
    skill: str
    agent: AgentId
    event_text = "{who} delegates order {order} ({skill}) to {agent}."


class Resent(Note):
    order: int
    agent: AgentId
    event_text = "{who} has no reply from {agent}, and sends order {order} again."
    tone = "warn"


class Polled(Note):
    order: int
    agent: AgentId
    event_text = "{who} has no result for order {order}, and asks {agent} with GetTask."
    tone = "dim"


class Completed(Note):
    order: int
    agent: AgentId
    task_id: str
    result: str
    duration: int  # µs since the order was delegated
    event_text = "{who} receives the result of order {order} from {agent}."
    tone = "good"

    display = NoteDisplay(
        Field("taskId", "the id of the A2A task", "task_id"),
        Field("duration", "from the order to its result", format="duration"),
    )


class Rejected(Note):
    order: int
    skill: str
    agent: AgentId
    event_text = "{agent} rejects order {order}, so {who} stops asking it for {skill}."
    tone = "warn"


# A2A servers


class TaskCreated(Quiet):
    """An A2A server has accepted a message as a new task."""


class MessageDeduplicated(Note):
    order: int
    event_text = "{who} recognizes the messageId of order {order}, and returns the existing task."
    tone = "accent"


class Connected(Note):
    version: str
    event_text = "{who} connects to the tool server with MCP {version}."
    tone = "dim"


class SessionLost(Note):
    event_text = "{who} has lost its MCP session, and initializes a new one."
    tone = "warn"


class Called(Quiet):
    """A remote agent has started a new tool call."""


class CallRetried(Note):
    tool: str
    order: int
    event_text = "{who} has no result from {tool} for order {order}, and calls it again."
    tone = "warn"


class RunRetried(Note):
    order: int
    event_text = "{who} has no ACP reply for order {order}, and creates another run."
    tone = "warn"


# The tool server and the legacy agent


class Executed(Note):
    caller: AgentId
    tool: str
    order: int
    step: int


class CallDeduplicated(Note):
    tool: str
    order: int
    event_text = "{who} recognizes a repeated {tool} call for order {order}, and returns the stored result."
    tone = "accent"


class RunFinished(Note):
    """The legacy agent has finished an ACP run for the input `text`."""

    text: str

    display = NoteDisplay(Field("input", "the input of the run", "text"))


# The observer


class ExecutedAgain(Recurring):
    tool: str
    order: int
    step: int
    executions: int
    event_text = "{who} has run {tool} {executions} times for step {step} of order {order}."
    key_event = "! {tool} ran again"
    tone = "bad"


class RanAgain(Recurring):
    """The legacy agent has repeated a run, which ACP gives it no way to avoid."""

    text: str
    runs: int
    event_text = "{who} has run {runs} times for {text}: ACP cannot recognize a retry."
    key_event = "! {who} ran again"
    tone = "warn"

    display = NoteDisplay(Field("input", "the input of the run", "text"))


class FirstResult(Note):
    agent: AgentId
    key_event = "✓ first result from {agent}"
    tone = "good"
