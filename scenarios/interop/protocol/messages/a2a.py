"""A2A 1.0 over JSON-RPC: the agent card, a streamed task, and `GetTask`."""

from typing import Literal

from msgspec import Struct

from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.declarations.messages import Message
from scenarios.interop.protocol.messages.envelopes import METHOD, RPC_ID, HttpRequest, JsonRpc, StreamEvent

TASK_NOT_FOUND = -32001

# The agent card


class GetCard(HttpRequest):
    path = "/.well-known/agent-card.json"

    display = MessageDisplay(
        "GET agent-card.json",
        short_label="GET card",
        rule="Reply with the A2A agent card. The adapter waits until it has listed its ACP agents.",
        name=("request for the card", "get card"),
    )


class AgentInterface(Struct, frozen=True, rename="camel"):
    url: str
    protocol_binding: str = "JSONRPC"
    protocol_version: str = "1.0"


class AgentCapabilities(Struct, frozen=True):
    streaming: bool = True


class AgentSkill(Struct, frozen=True):
    id: str
    name: str
    description: str
    tags: tuple[str, ...]

    @classmethod
    def named(cls, skill: str) -> AgentSkill:
        """Return the entry of a card for `skill`."""
        return cls(skill, skill, f"Handles {skill} orders.", tuple(skill.split("-")))


class AgentCard(Message, rename="camel"):
    name: str
    description: str
    supported_interfaces: tuple[AgentInterface, ...]
    skills: tuple[AgentSkill, ...]
    version: str = "1.0.0"
    capabilities: AgentCapabilities = AgentCapabilities()
    default_input_modes: tuple[str, ...] = ("application/json",)
    default_output_modes: tuple[str, ...] = ("text/plain",)

    display = MessageDisplay(
        "AgentCard",
        Field("name", "the name of the agent"),
        Field("skills", "the kinds of task that it accepts"),
        Field("description", "what the agent is", summary=False),
        Field(
            "supportedInterfaces",
            "the URLs at which it speaks A2A",
            "supported_interfaces",
            lambda value, formatter: formatter.text([one.url for one in value]),
            summary=False,
        ),
        Field("version", "the version of the agent", summary=False),
        Field("streaming", "whether it can stream a task's events", "capabilities.streaming", summary=False),
        Field("defaultInputModes", "the media types that it reads", "default_input_modes", summary=False),
        Field("defaultOutputModes", "the media types that it writes", "default_output_modes", summary=False),
        rule="Add the agent and its skills to the directory, and delegate the waiting tasks.",
        name="agent card",
    )


# Tasks


class TaskStatus(Struct, frozen=True):
    state: Literal["TASK_STATE_SUBMITTED", "TASK_STATE_WORKING", "TASK_STATE_COMPLETED", "TASK_STATE_REJECTED"]

    def display_text(self, formatter: Formatter) -> str:
        return self.state.removeprefix("TASK_STATE_").lower()


SUBMITTED = TaskStatus("TASK_STATE_SUBMITTED")
WORKING = TaskStatus("TASK_STATE_WORKING")
COMPLETED = TaskStatus("TASK_STATE_COMPLETED")
REJECTED = TaskStatus("TASK_STATE_REJECTED")


class TextPart(Struct, frozen=True):
    text: str


class Artifact(Struct, frozen=True, rename="camel"):
    artifact_id: str
    parts: tuple[TextPart, ...]

    def display_text(self, formatter: Formatter) -> str:
        return ", ".join([part.text for part in self.parts])


class Task(Struct, frozen=True, rename="camel", omit_defaults=True):
    id: str
    context_id: str
    status: TaskStatus
    artifacts: tuple[Artifact, ...] = ()


# Requests


class Order(Struct, frozen=True):
    """The work that the client asks for. A2A leaves this content to the application."""

    number: int
    skill: str


class DataPart(Struct, frozen=True):
    data: Order


class UserMessage(Struct, frozen=True, rename="camel"):
    message_id: str
    parts: tuple[DataPart, ...]
    role: Literal["ROLE_USER"] = "ROLE_USER"


class SendParams(Struct, frozen=True):
    message: UserMessage


UPDATE_RULE = (
    "Record the task's id, state and artifact. The order is complete once the task is completed and its artifact has "
    "arrived. If the task was rejected, give the order to another agent."
)


class SendMessage(JsonRpc):
    """Starts a task, and opens the stream of its events."""

    id: str
    params: SendParams
    method: Literal["SendStreamingMessage"] = "SendStreamingMessage"

    display = MessageDisplay(
        "SendStreamingMessage",
        Field("skill", "the skill that the order needs", lambda message: message.params.message.parts[0].data.skill),
        Field("messageId", "the same in every retry of an order", "params.message.message_id"),
        RPC_ID,
        METHOD,
        short_label="SendStream",
        rule="Create a task, stream its events and start the work; reject it if the skill is missing. With "
        "deduplication, a known messageId gets its existing task instead.",
        name=("task request", "request"),
    )


class GetTaskParams(Struct, frozen=True):
    id: str


class GetTask(JsonRpc):
    id: str
    params: GetTaskParams
    method: Literal["GetTask"] = "GetTask"

    display = MessageDisplay(
        "GetTask",
        Field("taskId", "the task whose state the client wants", "params.id"),
        RPC_ID,
        METHOD,
        rule="Reply with the task's state and artifacts, or with the error Task not found.",
        name="task query",
    )


class TaskResult(JsonRpc):
    """The reply to `GetTask`."""

    id: str
    result: Task

    display = MessageDisplay(
        "GetTaskResponse",
        Field("taskId", "the id of the task", "result.id"),
        Field("state", "the state of the task", "result.status"),
        Field("artifacts", "the task's output", "result.artifacts", optional=True),
        RPC_ID,
        short_label="TaskResp",
        rule=UPDATE_RULE,
        name="task state",
    )


# The events of a stream


class TaskPayload(Struct, frozen=True):
    task: Task


class TaskEvent(StreamEvent):
    """The first event, with the task as it is now."""

    id: str
    result: TaskPayload

    display = MessageDisplay(
        "Task",
        Field("taskId", "the id that the server has given the task", "result.task.id"),
        Field("state", "the state of the task", "result.task.status"),
        Field("artifacts", "the output, if the task had already finished", "result.task.artifacts", optional=True),
        RPC_ID,
        rule=UPDATE_RULE,
        name="new task",
    )


class StatusChange(Struct, frozen=True, rename="camel"):
    task_id: str
    context_id: str
    status: TaskStatus


class StatusPayload(Struct, frozen=True, rename="camel"):
    status_update: StatusChange


class StatusUpdate(StreamEvent):
    id: str
    result: StatusPayload

    display = MessageDisplay(
        "TaskStatusUpdate",
        Field("taskId", "the id of the task", "result.status_update.task_id"),
        Field("state", "the new state of the task", "result.status_update.status"),
        RPC_ID,
        short_label="TaskStatus",
        rule=UPDATE_RULE,
        name=("status update", "status"),
    )


class ArtifactChange(Struct, frozen=True, rename="camel"):
    task_id: str
    context_id: str
    artifact: Artifact
    last_chunk: bool = True


class ArtifactPayload(Struct, frozen=True, rename="camel"):
    artifact_update: ArtifactChange


class ArtifactUpdate(StreamEvent):
    id: str
    result: ArtifactPayload

    display = MessageDisplay(
        "TaskArtifactUpdate",
        Field("taskId", "the id of the task", "result.artifact_update.task_id"),
        Field("artifact", "the task's output", "result.artifact_update.artifact"),
        RPC_ID,
        short_label="Artifact",
        rule=UPDATE_RULE,
        name="artifact",
    )
