"""ACP 0.2.0: listing the agents of a server, and a synchronous run."""

from typing import Literal

from msgspec import Struct

from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.declarations.messages import Message
from scenarios.interop.protocol.messages.envelopes import TIMESTAMP, HttpRequest


def as_uuid(number: int) -> str:
    """Return a UUID that ends with `number`, which is below 2⁴⁸. ACP requires UUIDs for sessions and runs."""
    return f"00000000-0000-4000-8000-{number:012x}"


class ListAgents(HttpRequest):
    path = "/agents"

    display = MessageDisplay(
        "GET /agents",
        rule="Reply with the manifests of the ACP agents on this server.",
        name=("request for agents", "list agents"),
    )


class AgentManifest(Struct, frozen=True):
    name: str
    description: str
    input_content_types: tuple[str, ...] = ("text/plain",)
    output_content_types: tuple[str, ...] = ("text/plain",)


class AgentList(Message):
    agents: tuple[AgentManifest, ...]

    display = MessageDisplay(
        "AgentsListResponse",
        Field("agents", "the names of the server's ACP agents"),
        short_label="AgentsList",
        rule="Offer these agents as the skills of the A2A card, and start the waiting tasks.",
        name="agent list",
    )


class MessagePart(Struct, frozen=True):
    content: str
    content_type: str = "text/plain"


class RunMessage(Struct, frozen=True):
    role: Literal["user", "agent"]
    parts: tuple[MessagePart, ...]

    def display_text(self, formatter: Formatter) -> str:
        return " ".join([part.content for part in self.parts])


AGENT_NAME = Field("agent", "the ACP agent that does the work", "agent_name")
SESSION_ID = Field("sessionId", "links the run to the adapter's A2A task", "session_id", summary=False)


class CreateRun(HttpRequest):
    verb = "POST"
    path = "/runs"

    agent_name: str
    session_id: str
    input: tuple[RunMessage, ...]
    mode: Literal["sync"] = "sync"

    display = MessageDisplay(
        "POST /runs",
        AGENT_NAME,
        Field("input", "the messages for the agent"),
        Field("mode", "sync: the response is the finished run"),
        SESSION_ID,
        rule="Start a new run, even for a repeated request, and respond when it ends.",
        name="run request",
    )


class RunResult(Message):
    """The finished run, which is the reply to a synchronous `CreateRun`."""

    run_id: str
    agent_name: str
    session_id: str
    output: tuple[RunMessage, ...]
    status: Literal["completed"] = "completed"
    created_at: str = TIMESTAMP

    display = MessageDisplay(
        "RunResponse",
        AGENT_NAME,
        Field("status", "the state of the run"),
        Field("output", "the agent's messages"),
        Field("runId", "the id of the run", "run_id", summary=False),
        SESSION_ID,
        Field("createdAt", "a fixed date, because a simulation has no calendar", "created_at", summary=False),
        short_label="RunResp",
        rule="Complete the session's A2A task with the output as its artifact, unless another run has already done so.",
        name="run result",
    )
