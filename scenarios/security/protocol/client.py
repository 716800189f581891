"""The client, which sends tasks to the workers."""

from typing import Any

from engine.base.duration import SECOND
from engine.declarations.display import AgentDisplay, Field
from scenarios.security.protocol import access, notes
from scenarios.security.protocol import messages as m
from scenarios.security.protocol.params import SecurityParams
from scenarios.security.protocol.principal import Principal

RECORDS_PER_WORKER = 4
MAX_QUEUED = 16  # a client generates no tasks while this many wait
MAX_VALUE = 999
MAX_GAP_S = 86_400.0  # between two tasks, however low the rate


def worker_of(record: int, params: SecurityParams) -> int:
    """Return the id of the worker that holds `record`."""
    return m.FIRST_MEMBER + (record - 1) % params.workers


class Client(Principal):
    """A nurse or a doctor. It has one task in progress at a time, and resends it with the same nonce after a crash."""

    durable = (*Principal.durable, "generated", "queue", "task")
    display = AgentDisplay(
        Field("role", "determines what it may read and write", lambda agent: agent.access_role),
        Field("task", "the operation in progress"),
        Field("queued", "operations that wait for their turn", "queue", count=True),
        *Principal.display.fields,
        timers={"generate": "next task"},
    )

    def __init__(self, params: SecurityParams) -> None:
        super().__init__(params)
        self.generated = 0
        self.queue: list[tuple[m.Operation, int]] = []
        self.task: m.Task | None = None

    @property
    def generates(self) -> bool:
        """Whether the client will generate more tasks."""
        params = self._params
        return params.rate > 0 and (not params.tasks or self.generated < params.tasks)

    def on_start(self) -> None:
        if self.task is not None and not self.calls:  # a command at time 0 may have sent it already
            self.call(worker_of(self.task.record, self._params), self.task)
        self._schedule_task()

    def on_timer(self, name: Any) -> None:
        match name:
            case "generate":
                self.generate()
            case _:
                super().on_timer(name)

    def _schedule_task(self) -> None:
        if self.generates:
            gap = min(MAX_GAP_S, (0.5 + self.rng.uniform()) / self._params.rate)
            self.ctx.set_timer("generate", round(gap * SECOND))

    def generate(self) -> None:
        """Submit a random read or write that the client's role permits."""
        if len(self.queue) < MAX_QUEUED:
            self.generated += 1
            operation = self.rng.choice([one for one in access.PERMISSIONS[self.access_role] if one != "delete"])
            record = self.rng.between(1, RECORDS_PER_WORKER * self._params.workers)
            self.submit(self.ctx.choose("operation", operation), record)
        self._schedule_task()

    @property
    def access_role(self) -> str:
        return access.access_role(self.name)

    def submit(self, operation: m.Operation, record: int) -> None:
        """Queue a task, and start it unless another one is in progress."""
        self.queue.append((operation, record))
        if self.task is None:
            self._start_next()

    def _start_next(self) -> None:
        operation, record = self.queue.pop(0)
        expires = max(0, self.ctx.now + self._params.lifetime_us)
        token = None
        if self._params.access_control:
            token = access.restrict(access.enrolment_token(self.ctx.seed, self.name), operation, record, expires)
        nonce = self.rng.word() << 30 | self.rng.word()
        value = self.rng.between(1, MAX_VALUE) if operation == "write" else 0
        self.task = m.Task(nonce, operation, record, value, expires, token)
        self.call(worker_of(record, self._params), self.task)

    def answered(self, peer: int, result: m.Result) -> None:
        self.task = None
        self.ctx.note(notes.Answered(result.denial))
        if self.queue:
            self._start_next()
