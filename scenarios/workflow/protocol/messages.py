"""The messages between the orchestrator, the workers and the service. A `token` identifies one attempt of a task."""

from engine.declarations.display import Field, MessageDisplay
from engine.declarations.messages import Message
from scenarios.workflow.protocol.asl.execution import TaskRequest
from scenarios.workflow.protocol.outcome import Outcome

ORCHESTRATOR = 0
SERVICE = 1


TOKEN = Field("taskToken", "identifies one attempt of a task, as execution.number", "token")
ATTEMPT_TOKEN = Field("taskToken", "identifies one attempt of a task, as execution.number", "task.token")
STATE = Field("state", "the Task state of the definition", "task.state")
OLDEST = Field("oldestExecution", "all executions with a lower number have ended", "oldest", summary=False)
ERROR = Field(
    "error",
    "the name of the error, which Retry and Catch match",
    "outcome.error",
    when=lambda message: message.outcome.error,
)
CAUSE = Field("cause", "why the task failed", "outcome.cause", when=lambda message: message.outcome.error)
OUTPUT = Field("output", "the result of the task", "outcome.result", when=lambda message: not message.outcome.error)


class Assign(Message):
    """Gives a task to a worker, which sends a heartbeat every `interval` µs.

    All executions with a number below `oldest` have ended.
    """

    task: TaskRequest
    interval: int
    oldest: int

    display = MessageDisplay(
        "ActivityTask",
        STATE,
        ATTEMPT_TOKEN,
        Field("heartbeatEvery", "the interval at which the worker must send heartbeats", "interval", "duration"),
        Field("resource", "the Resource of the state", "task.resource", summary=False),
        Field("input", "the input of the task", "task.arguments", summary=False),
        OLDEST,
        short_label="Activity",
        rule="Answer a repeated assignment with the task's result or a heartbeat. Otherwise drop the current "
        "task, call the service and start sending heartbeats.",
        name="activity",
    )


class Heartbeat(Message):
    """The worker is still running this task."""

    token: str

    display = MessageDisplay(
        "SendTaskHeartbeat",
        TOKEN,
        short_label="Heartbeat",
        rule="If the sender holds this task, renew its lease and restart the task's HeartbeatSeconds timer.",
        name="heartbeat",
    )


class Result(Message):
    """The outcome of a task, from its worker."""

    token: str
    outcome: Outcome

    display = MessageDisplay(
        "TaskResult",
        TOKEN,
        ERROR,
        OUTPUT,
        CAUSE,
        rule="End the worker's lease. Record the first result of the task in the history, even from a worker "
        "that was declared dead, and continue the execution.",
        name="result",
    )


class Revoke(Message):
    """The orchestrator no longer needs this task."""

    token: str

    display = MessageDisplay(
        "CancelTask",
        TOKEN,
        rule="Drop the task if it is the current one.",
        name="cancellation",
    )


class Ping(Message):
    """Asks a worker that was declared dead whether it is ready."""

    display = MessageDisplay("PingWorker", rule="Answer with WorkerReady if no task is running.", name="ping")


class Ready(Message):
    """The worker is idle. If it `has_restarted`, it has lost its task."""

    has_restarted: bool = False

    display = MessageDisplay(
        "WorkerReady",
        Field("restarted", "the worker has restarted and lost its task", "has_restarted", optional=True),
        rule="Queue the task of a restarted worker again. Mark a worker without a lease as idle, and hand out "
        "queued tasks.",
        name=("ready notice", "ready"),
    )


class Call(Message):
    """Asks the service for the effect of a task. Calls with the same idempotency `key` have one effect."""

    task: TaskRequest
    key: str
    oldest: int

    display = MessageDisplay(
        "Invoke",
        STATE,
        ATTEMPT_TOKEN,
        Field("idempotencyKey", "the same in all attempts of this visit to the state", "key"),
        Field("input", "the input of the task", "task.arguments", summary=False),
        OLDEST,
        rule="Return the stored outcome for this idempotency key or attempt. Otherwise run the task, and store "
        "its outcome.",
        name=("service call", "call"),
    )


class Response(Message):
    """The outcome of a call."""

    token: str
    outcome: Outcome

    display = MessageDisplay(
        "InvokeResponse",
        TOKEN,
        ERROR,
        OUTPUT,
        CAUSE,
        short_label="InvokeResp",
        rule="If this is the first response for the current task, finish the work and then report the outcome.",
        name="response",
    )


class RequestVote(Message):
    """Asks a worker to approve a step of an execution."""

    token: str
    execution: int

    display = MessageDisplay(
        "RequestApproval",
        TOKEN,
        Field("execution", "the number of the execution that needs the approval", summary=False),
        short_label="AskApproval",
        rule="Repeat an earlier vote on this task. Otherwise review it, store the vote and send it.",
        name=("approval request", "ask approval"),
    )


class Vote(Message):
    """A worker's answer to RequestVote."""

    token: str
    approves: bool

    display = MessageDisplay(
        "ApprovalVote",
        TOKEN,
        Field("approves", "whether the worker approves the step"),
        short_label="Vote",
        rule="Count each worker's first vote. Approve when a quorum has voted yes, and reject when that has "
        "become impossible.",
        name=("approval vote", "vote"),
    )
