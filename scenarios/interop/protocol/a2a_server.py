"""The server side of A2A: the agent card, the task store and the event streams."""

from collections.abc import Iterable

from msgspec import Struct

from engine.base.bounded import Recent
from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field, Formatter
from scenarios.interop.protocol import notes
from scenarios.interop.protocol.messages import a2a
from scenarios.interop.protocol.messages.envelopes import ErrorObject, RpcError
from scenarios.interop.protocol.params import InteropParams
from scenarios.interop.protocol.profiles import host_of

RETAINED = 256  # finished tasks and message ids per server; several times the client's window


class ActiveTask(Struct):
    """A task in the working state."""

    id: str
    number: int
    context_id: str
    order: a2a.Order
    outputs: list[str] = []  # of the calls that have returned
    attempts: int = 0  # at the current call


class TaskStore(Struct):
    """The tasks of one server, by id."""

    active: dict[str, ActiveTask]
    finished: Recent[str, a2a.Task]
    by_message: Recent[str, str]  # the task id for each message id; empty without deduplication
    created: int = 0

    def get(self, task_id: str) -> a2a.Task | None:
        """Return the current state of a task, or None if it is unknown."""
        active = self.active.get(task_id)
        return self.finished.get(task_id) if active is None else a2a.Task(task_id, active.context_id, a2a.WORKING)


def _format_task_ids(tasks: Iterable[str], formatter: Formatter) -> str:
    return formatter.text(list(tasks))


class A2aServer(Agent):
    """Accepts tasks and streams their progress. A subclass does the work in `advance`, and then calls `finish`."""

    durable = ("store",)
    display = AgentDisplay(
        Field("skills", "the kinds of task on its agent card"),
        Field("workingTasks", "A2A tasks in progress", "store.active", _format_task_ids),
        Field("tasksCreated", "the A2A tasks created so far", "store.created"),
        Field("openStreams", "tasks whose events it is streaming", "streams", _format_task_ids),
        Field("deduplicates", "whether it recognizes a repeated messageId"),
        formats={"duration": "timeout"},
    )

    def __init__(self, params: InteropParams) -> None:
        self.deduplicates = params.deduplicate
        self.timeout = round(params.timeout * SECOND)
        self.skills: tuple[str, ...] = ()  # While this is empty, the server accepts no task.
        self.store = TaskStore({}, Recent(RETAINED), Recent(RETAINED))
        self.streams: dict[str, tuple[int, str]] = {}  # the client and its request id, by task id

    def advance(self, task: ActiveTask) -> None:
        """Send the request that `task` needs next."""
        raise NotImplementedError

    def resume_tasks(self) -> None:
        for task in self.store.active.values():
            self.advance(task)

    @property
    def endpoint(self) -> str:
        return f"https://{host_of(self.name)}/a2a"

    def on_get_card(self, sender: int, request: a2a.GetCard) -> None:
        self.send_card(sender)

    def send_card(self, client: int) -> None:
        skills = tuple(map(a2a.AgentSkill.named, self.skills))
        interface = a2a.AgentInterface(self.endpoint)
        self.ctx.send(client, a2a.AgentCard(self.name, "A simulated agent.", (interface,), skills))

    def on_send_message(self, sender: int, request: a2a.SendMessage) -> None:
        message, store = request.params.message, self.store
        order = message.parts[0].data
        # A2A allows a server to recognize a repeated message by its id, but does not require it.
        existing = store.get(store.by_message[message.message_id]) if message.message_id in store.by_message else None
        if existing is not None:
            self.ctx.note(notes.MessageDeduplicated(order.number))
            self.open_stream(sender, request.id, existing)
        elif self.skills:
            self.create_task(sender, request.id, message.message_id, order)

    def create_task(self, client: int, rpc_id: str, message_id: str, order: a2a.Order) -> None:
        store = self.store
        store.created = number = store.created + 1
        task_id, context_id = f"t{number}", f"c{number}"
        if self.deduplicates:
            store.by_message.put(message_id, task_id)
        self.ctx.note(notes.TaskCreated())
        if order.skill not in self.skills:
            rejected = a2a.Task(task_id, context_id, a2a.REJECTED)
            store.finished.put(task_id, rejected)
            self.open_stream(client, rpc_id, rejected)
            return
        store.active[task_id] = task = ActiveTask(task_id, number, context_id, order)
        self.open_stream(client, rpc_id, a2a.Task(task_id, context_id, a2a.SUBMITTED))
        self.ctx.send(client, _status_update(rpc_id, task, a2a.WORKING))
        self.advance(task)

    def open_stream(self, client: int, rpc_id: str, task: a2a.Task) -> None:
        """Send the first event of a stream. For a finished task it is also the last."""
        self.ctx.send(client, a2a.TaskEvent(rpc_id, a2a.TaskPayload(task)))
        if task.id in self.store.active:
            self.streams[task.id] = client, rpc_id

    def finish(self, task: ActiveTask, result: str) -> None:
        """Complete `task`. If a crash has closed its stream, the client must fetch the result."""
        artifact = a2a.Artifact("result", (a2a.TextPart(result),))
        del self.store.active[task.id]
        self.store.finished.put(task.id, a2a.Task(task.id, task.context_id, a2a.COMPLETED, (artifact,)))
        if task.id in self.streams:
            client, rpc_id = self.streams.pop(task.id)
            change = a2a.ArtifactChange(task.id, task.context_id, artifact)
            self.ctx.send(client, a2a.ArtifactUpdate(rpc_id, a2a.ArtifactPayload(change)))
            self.ctx.send(client, _status_update(rpc_id, task, a2a.COMPLETED))

    def on_get_task(self, sender: int, request: a2a.GetTask) -> None:
        task = self.store.get(request.params.id)
        if task is None:
            self.ctx.send(sender, RpcError(request.id, ErrorObject(a2a.TASK_NOT_FOUND, "Task not found")))
        else:
            self.ctx.send(sender, a2a.TaskResult(request.id, task))


def _status_update(rpc_id: str, task: ActiveTask, status: a2a.TaskStatus) -> a2a.StatusUpdate:
    return a2a.StatusUpdate(rpc_id, a2a.StatusPayload(a2a.StatusChange(task.id, task.context_id, status)))
