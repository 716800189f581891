"""The messages between clients, managers and workers. Times are µs."""

from functools import lru_cache
from typing import Annotated, Any

from msgspec import Meta

from engine.base.plural import plural
from engine.declarations.agent import Agent, handler_of
from engine.declarations.display import AgentDisplay, Field, MessageDisplay
from engine.declarations.messages import Message
from engine.protocols.wellformed import Number, is_well_formed
from engine.protocols.workload import LONGEST

NO_WORKER = -1
COORDINATOR = 0  # agent id
LOW, NORMAL, HIGH = range(3)  # priorities
PRIORITY_NAMES = ("low", "normal", "high")
MAX_SPEED = 1_000_000  # thousandths

Work = Annotated[int, Meta(ge=1, le=LONGEST)]
TaskKind = Annotated[int, Meta(ge=0, lt=8)]
Priority = Annotated[int, Meta(ge=0, le=2)]


TASK_NAME = "task {task}"
TASK = Field("task", "the number of the task")
WORK = Field("work", "the run time on a worker of normal speed", format="duration")
PRIORITY = Field("priority", "a saturated pool sheds low priority first", format=lambda value, _: PRIORITY_NAMES[value])
SPEED = Field(
    "speed", "relative to a normal worker", format=lambda value, formatter: formatter.text(value / 1000, "percent")
)
KIND = Field("taskType", "workers that specialize in this type are preferred", "kind", optional=True)
SESSION = Field("registrationNumber", "counts the worker's registrations", "session")


class Submit(Message):
    """A new task. It was due at time `arrived`, and had `waited` at the client before this attempt."""

    task: Number
    work: Work
    kind: TaskKind
    priority: Priority
    arrived: Number
    waited: Number = 0

    display = MessageDisplay(
        "SubmitTask",
        TASK,
        WORK,
        PRIORITY,
        KIND,
        Field("arrivedAt", "when the task was due at the client", "arrived", "time", summary=False),
        Field(
            "retryAfter",
            "how long it had waited at the client before this attempt",
            "waited",
            "duration",
            optional=True,
        ),
        about=TASK_NAME,
        rule="Queue the task once, however often it is submitted, unless load shedding drops it. Acknowledge it "
        "within 50 ms; in a closed loop, report at once if it has already ended.",
        name=("new task", "task"),
        subject="{task}",
    )


class Accepted(Message):
    """The ack of submitted tasks."""

    tasks: tuple[int, ...]

    display = MessageDisplay(
        "SubmitAck",
        Field("tasks", "the numbers of the tasks that have arrived"),
        about="task {tasks}",
        rule="Stop resending these tasks. A closed loop keeps resending a task until it has ended.",
        name=("task ack", "ack"),
        detail=lambda message: f"for {plural(len(message.tasks), 'task')}",
    )


class Ended(Message):
    """The notice that a task was finished. A closed-loop user also gets it if the task was shed or dead-lettered."""

    task: Number

    display = MessageDisplay(
        "TaskEnded",
        TASK,
        about=TASK_NAME,
        rule="In a closed loop, stop resending the task. Its user thinks for a while, and then submits the next one. "
        "A client with a timeout accepts the result unless it has given up.",
        name="outcome",
        subject="of task {task}",
    )


class Assign(Message):
    """The assignment of a task. `turn` is its sequence number at this worker, or 0 if it is resent."""

    task: Number
    work: Work
    kind: TaskKind
    priority: Priority
    turn: Number = 0

    display = MessageDisplay(
        "AssignTask",
        TASK,
        WORK,
        PRIORITY,
        KIND,
        Field("sequence", "orders the assignments to this worker", "turn", summary=False),
        about=TASK_NAME,
        rule="A worker queues the task in the order of assignment, and a team lead queues it for its team. Both "
        "resend the result of a finished task, and ignore other duplicates.",
        name=("assigned task", "task"),
        subject="{task}",
    )


class Result(Message):
    """A task's result, with its waiting and running time at the worker. A lead also names the worker."""

    task: Number
    waited: Number
    worked: Number
    worker: int = NO_WORKER

    display = MessageDisplay(
        "TaskResult",
        TASK,
        Field("runTime", "how long the task ran", "worked", "duration"),
        Field("queuedFor", "how long it waited at the worker or in the team", "waited", "duration"),
        Field(
            "worker",
            "the member of the team that ran it",
            format="agent",
            when=lambda message: message.worker != NO_WORKER,
        ),
        about=TASK_NAME,
        rule="Accept the first result of the task, and count a later one as a duplicate. Terminate a draining "
        "worker that has no tasks left.",
        name="result",
        subject="of task {task}",
    )


class Refused(Message):
    """A lead's report that its team has run out of retries for a task."""

    task: Number

    display = MessageDisplay(
        "TaskFailed",
        TASK,
        about=TASK_NAME,
        rule="Take the task back from the team. Retry it after a backoff, or move it to the dead letters if it "
        "has no retries left.",
        name=("failure report", "failure"),
        detail="",
    )


class Hello(Message):
    """A worker's registration. `session` increases with each one, and `afresh` means that it has lost its tasks."""

    kind: TaskKind
    speed: Annotated[int, Meta(ge=1, le=MAX_SPEED)]  # thousandths
    session: Number
    afresh: bool = True

    display = MessageDisplay(
        "RegisterWorker",
        SESSION,
        Field("justStarted", "the worker has just started, and holds no earlier tasks", "afresh"),
        SPEED,
        KIND,
        short_label="Register",
        rule="Add the worker to the pool with a new lease, and reclaim its tasks if it has restarted. Tell it to "
        "terminate if the pool is full or it was already told to.",
        name="registration",
        detail="",
    )


class Unknown(Message):
    """The reply to a heartbeat from an unregistered worker. It repeats the heartbeat's `session`."""

    session: Number = 0

    display = MessageDisplay(
        "NotRegistered",
        Field("registrationNumber", "the registration that the heartbeat named", "session"),
        short_label="Unknown",
        rule="Register again, unless the worker has done so since it sent the heartbeat.",
        name=("not-registered reply", "unknown"),
        detail="",
    )


class Heartbeat(Message):
    """A heartbeat with the utilization since the last one, in thousandths.

    Only leads set `capacity` and `saturated`, and only workers set `session`.
    """

    busy: Annotated[int, Meta(ge=0, le=1000)]
    capacity: Annotated[int, Meta(ge=0, le=100_000)] = 1  # workers
    saturated: bool = False
    holds: tuple[int, ...] = ()  # the sender's unfinished tasks; a worker lists them in the order that it runs them
    session: Number = 0
    sent: Number = 0  # true time

    display = MessageDisplay(
        "Heartbeat",
        Field(
            "utilization",
            "the busy share of the time since the last heartbeat",
            "busy",
            lambda value, formatter: formatter.text(value / 1000, "percent"),
        ),
        Field(
            "workers",
            "the ready workers that the sender stands for",
            "capacity",
            when=lambda message: message.capacity != 1,
        ),
        Field("saturated", "the lead's team is shedding load", optional=True),
        Field("openTasks", "the unfinished tasks of the worker or team", "holds", count=True, optional=True),
        Field("registrationNumber", "counts the worker's registrations", "session", summary=False, optional=True),
        Field("sentAt", "when the heartbeat was sent", "sent", "time", summary=False),
        rule="Renew the sender's lease, and record its utilization for the autoscaler. Reply NotRegistered to an "
        "unknown worker. Resend overdue tasks that a worker does not list, and reclaim old ones that a lead does not "
        "list.",
        name="heartbeat",
        detail=lambda message: f"at {message.busy / 1000:.0%} utilization",
    )


class Retire(Message):
    """An order to leave the pool. It applies only up to this session."""

    session: Number

    display = MessageDisplay(
        "Terminate",
        Field("registrationNumber", "the order applies up to this registration", "session"),
        rule="Confirm and leave the pool, unless the worker has registered again since.",
        name=("order to terminate", "terminate"),
        detail="",
    )


class Gone(Message):
    """A worker's confirmation that it has left."""

    display = MessageDisplay(
        "Terminated",
        rule="Remove the worker from the pool, and reclaim any tasks that it still had.",
        name=("termination notice", "terminated"),
    )


_cached_handler_of = lru_cache(maxsize=64)(handler_of)


class PoolAgent(Agent):
    """The base class of this scenario's agents. It ignores malformed messages and those meant for another role."""

    display = AgentDisplay(
        formats={
            "agent": "worker manager",
            "time": "arrived",
            "duration": "work worked waited",
        }
    )

    def on_message(self, sender: int, message: Any) -> None:
        kind: Any = type(message)
        handler = getattr(self, _cached_handler_of(kind), None)
        if handler is not None and is_well_formed(message):
            handler(sender, message)
