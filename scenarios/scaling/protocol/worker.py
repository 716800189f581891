"""The worker, which runs tasks one at a time in the order of their assignment, and sends heartbeats.

It reports durations in true time, as a CPU would count them. Clock skew affects only its timers.
"""

from collections import deque
from typing import Any

from engine.base.bounded import Recent
from engine.base.duration import SECOND
from engine.declarations.display import AgentDisplay, Field
from engine.protocols.sequences import Resequencer
from scenarios.scaling.protocol import former_names, messages, notes
from scenarios.scaling.protocol.params import ScalingParams

MAX_STORED_RESULTS = 1000


class Worker(messages.PoolAgent):
    """A worker. After a crash it has lost its tasks and must start up again."""

    durable = ("manager", "kind", "session", "finished")
    display = AgentDisplay(
        Field("status", "starting up, or ready for tasks"),
        Field(
            "runningTask",
            "the number of the task in progress",
            "task",
            lambda value, formatter: formatter.text(value and value.task),
        ),
        Field("queued", "assigned tasks that have not started", "waiting", count=True),
        Field("completed", "tasks finished since its start", "done"),
        messages.SPEED,
        Field("manager", "the agent that assigns its tasks"),
        Field("registrationNumber", "counts its registrations", "session"),
        timers={"heartbeat": "heartbeat interval", "done": "task work", "ready": "start-up"},
        formats={
            "time": "received_at started_at heartbeat_at ready_at",
            "duration": "busy",
            "_, time": "waiting",
        },
    )

    def __init__(self, params: ScalingParams, number: int) -> None:
        self.manager = params.manager_of_worker(number)
        self.kind = params.task_kind_of_worker(number)  # the kind of task that it specializes in
        self.speed = params.speed_of_worker(number)  # thousandths
        self.session = 0  # the number of times that it has registered
        self.finished: Recent[int, messages.Result] = Recent(MAX_STORED_RESULTS)  # resent if a task is assigned again
        self.status = "starting"  # or "ready"
        self.ready_at = 0
        self.waiting: deque[tuple[messages.Assign, int]] = deque()  # (task, time received)
        self.held: dict[int, None] = {}  # the ids of its waiting and running tasks
        self.resequencer: Resequencer[messages.Assign] = Resequencer()
        self.task: messages.Assign | None = None  # the running task
        self.received_at = 0  # of the running task
        self.started_at = 0  # of the running task
        self.done = 0
        self.busy = 0  # µs spent on tasks that finished since the last heartbeat
        self.heartbeat_at = 0
        self._reorder_timeout = round(4 * params.latency * SECOND) + 1000
        self._startup = round(params.startup * SECOND)
        self._heartbeat_interval = max(1, round(params.heartbeat * SECOND))
        self._params = params

    def on_start(self) -> None:
        self.ready_at = self.ctx.true_time
        if self.ready_at == 0:  # the initial workers need no start-up time
            self.become_ready()
        else:
            self.ready_at += self._startup
            self.ctx.work("ready", self._startup)

    def on_timer(self, name: Any) -> None:
        match name:
            case "done":
                self.finish_task()
            case "heartbeat":
                self.send_heartbeat()
            case "ready":
                self.become_ready()
                self.register(self.manager, afresh=True)
            case "reorder timeout":
                self.enqueue(self.resequencer.release_buffered())

    # Membership

    def become_ready(self) -> None:
        self.status = "ready"
        self.heartbeat_at = self.ready_at = self.ctx.true_time
        self.ctx.set_timer("heartbeat", self.rng.below(self._heartbeat_interval))
        self.start_next_task()

    def register(self, to: int, *, afresh: bool) -> None:
        """Start a new session with a manager. `afresh` tells it that any earlier tasks are lost."""
        self.session += 1
        self.ctx.send(to, messages.Hello(self.kind, self.speed, self.session, afresh))

    def on_unknown(self, sender: int, unknown: messages.Unknown) -> None:
        """Register again, because the manager has no record of this worker. Ignore a reply to an earlier session."""
        if self.status != "starting" and unknown.session >= self.session:
            self.resequencer = Resequencer()
            self.register(sender, afresh=False)

    def on_retire(self, sender: int, order: messages.Retire) -> None:
        """Leave the pool, unless the order is for an earlier session."""
        if sender == self.manager and order.session >= self.session:
            self.ctx.note(notes.Drained(tuple(self.held)))
            self.ctx.send(self.manager, messages.Gone())
            self.finished.clear()  # the run keeps every worker that has left, so release its largest state
            self.ctx.retire()

    def send_heartbeat(self) -> None:
        """Report the utilization since the last heartbeat, and the unfinished tasks."""
        now = self.ctx.true_time
        busy = self.busy + (now - max(self.started_at, self.heartbeat_at) if self.task is not None else 0)
        utilization = min(1000, 1000 * busy // max(1, now - self.heartbeat_at))
        self.busy = 0
        self.heartbeat_at = now
        heartbeat = messages.Heartbeat(utilization, holds=tuple(self.held), session=self.session, sent=now)
        self.ctx.send(self.manager, heartbeat)
        self.ctx.set_timer("heartbeat", self._heartbeat_interval)

    # Tasks

    def on_assign(self, sender: int, task: messages.Assign) -> None:
        """Queue a task. One that arrives out of order waits briefly for the earlier ones, which may be lost."""
        in_order = self.resequencer.add_and_release(task.turn, task)
        self.enqueue(in_order)
        if not in_order and "reorder timeout" not in self.ctx.timers:
            self.ctx.set_timer("reorder timeout", self._reorder_timeout)

    def enqueue(self, tasks: list[messages.Assign]) -> None:
        """Queue tasks, ignoring duplicates."""
        for task in tasks:
            if task.task in self.finished:  # its result was lost
                self.ctx.send(self.manager, self.finished[task.task])
            elif task.task not in self.held:
                self.held[task.task] = None
                self.waiting.append((task, self.ctx.true_time))
                self.start_next_task()

    def start_next_task(self) -> None:
        if self.task is None and self.waiting and self.status != "starting":
            self.task, self.received_at = self.waiting.popleft()
            self.started_at = self.ctx.true_time
            self.ctx.work("done", self.task_duration(self.task))

    def task_duration(self, task: messages.Assign) -> int:
        """Return how long `task` takes on this worker, in µs."""
        return max(1, self._params.work_time(task.work, self.speed, is_specialist=task.kind == self.kind))

    def finish_task(self) -> None:
        """Send the result of the running task, and start the next one."""
        task = self.task
        assert task is not None
        now = self.ctx.true_time
        self.busy += now - max(self.started_at, self.heartbeat_at)
        self.task = None
        self.held.pop(task.task, None)
        self.done += 1
        self.ctx.note(notes.Executed(task.task))
        result = messages.Result(task.task, self.started_at - self.received_at, now - self.started_at, self.id)
        self.finished.put(task.task, result)
        self.ctx.send(self.manager, result)
        self.start_next_task()

    renamed_attributes = former_names.WORKER
