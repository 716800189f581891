"""The part of the orchestrator that gives tasks to workers, and retries the tasks of workers that fall silent."""

from __future__ import annotations

from abc import ABC, abstractmethod
from typing import Any

from msgspec import Struct

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from scenarios.common.timers import unknown_timer
from scenarios.workflow import messages, notes
from scenarios.workflow.asl.errors import HEARTBEAT_TIMEOUT
from scenarios.workflow.asl.execution import TaskRequest
from scenarios.workflow.capabilities import Capabilities
from scenarios.workflow.mocks import Outcome
from scenarios.workflow.params import WorkflowParams
from scenarios.workflow.task_queue import TaskQueue

MISSED_HEARTBEATS = 3  # after which a worker is declared dead
CHECKS_PER_PING = 3


class Lease(Struct):
    """A worker's task, and when the worker last reported on it."""

    task: TaskRequest
    heard_at: int


class Dispatcher(Agent, ABC):
    """Tracks the workers. Each is idle, holds a lease, or is declared dead. None of this state is durable."""

    def __init__(self, params: WorkflowParams, capabilities: Capabilities) -> None:
        self.queue = TaskQueue(capabilities)
        self.idle: dict[int, None] = {}  # longest idle first
        self.leases: dict[int, Lease] = {}  # by worker
        self.holders: dict[str, int] = {}  # the worker of each leased task, by token
        self._checks = 0
        self._interval = round(params.heartbeat * SECOND)
        self._round_trip = round(2 * params.latency * SECOND)

    def on_timer(self, name: Any) -> None:
        match name:
            case "check workers":
                self.check_workers()
            case "miss heartbeat", token:
                self.miss_heartbeat(token)
            case _:
                raise unknown_timer(self, name)

    @abstractmethod
    def open_task(self, token: str) -> TaskRequest | None:
        """Return the task with this token, if it still needs a result from a worker."""

    @abstractmethod
    def oldest_execution(self) -> int:
        """Return the number of the oldest running execution."""

    @abstractmethod
    def record_start(self, task: TaskRequest, worker: int) -> None:
        """Record that `task` is given to `worker`."""

    @abstractmethod
    def record_outcome(self, task: TaskRequest, outcome: Outcome) -> None:
        """Record the outcome of `task`, and continue its execution."""

    @abstractmethod
    def accept_result(self, task: TaskRequest, worker: int, outcome: Outcome) -> None:
        """Handle the first result of `task`."""

    def dispatch(self) -> None:
        """Give queued tasks to idle workers."""
        queued = self.queue.tasks
        for worker in list(self.idle) if queued else ():
            if (task := self.queue.take(self.ctx.name_of(worker))) is not None:
                self.record_start(task, worker)
                self.grant_lease(task, worker)
            if not queued:
                break
        if (queued or self.leases) and "check workers" not in self.ctx.timers:
            self.ctx.set_timer("check workers", self._interval)

    def grant_lease(self, task: TaskRequest, worker: int) -> None:
        del self.idle[worker]
        self.leases[worker] = Lease(task, self.ctx.steady)
        self.holders[task.token] = worker
        self.send_assignment(task, worker)
        if task.heartbeat and ("miss heartbeat", task.token) not in self.ctx.timers:
            self.ctx.set_timer(("miss heartbeat", task.token), task.heartbeat)

    def send_assignment(self, task: TaskRequest, worker: int) -> None:
        interval = min(self._interval, task.heartbeat // 2) if task.heartbeat else self._interval
        self.ctx.send(worker, messages.Assign(task, interval, self.oldest_execution()))

    def end_lease(self, worker: int) -> TaskRequest:
        task = self.leases.pop(worker).task
        del self.holders[task.token]
        return task

    def withdraw(self, task: TaskRequest) -> None:
        """Take `task` from the queue or from its worker, because it needs no result any more."""
        self.queue.remove(task)
        if task.heartbeat:
            self.ctx.cancel_timer(("miss heartbeat", task.token))
        if (worker := self.holders.get(task.token)) is not None:
            self.end_lease(worker)
            self.idle[worker] = None
            self.ctx.send(worker, messages.Revoke(task.token))

    # Messages from workers

    def on_heartbeat(self, sender: int, heartbeat: messages.Heartbeat) -> None:
        if self.holders.get(heartbeat.token) == sender:
            lease = self.leases[sender]
            lease.heard_at = self.ctx.steady
            if lease.task.heartbeat:
                self.ctx.set_timer(("miss heartbeat", heartbeat.token), lease.task.heartbeat)

    def on_result(self, sender: int, result: messages.Result) -> None:
        """Accept the first result of a task, even from a worker that was declared dead."""
        if self.holders.get(result.token) == sender:
            self.end_lease(sender)
        if sender not in self.leases:
            self.idle[sender] = None
        if (task := self.open_task(result.token)) is not None:
            self.accept_result(task, sender, result.outcome)
        self.dispatch()

    def on_ready(self, sender: int, ready: messages.Ready) -> None:
        if ready.has_restarted and sender in self.leases:
            self.reclaim(sender, "has restarted")
        if sender not in self.leases:
            self.idle[sender] = None
        self.dispatch()

    # Failure detection

    def check_workers(self) -> None:
        """Repeat the assignment of a worker that is late, and declare one dead that has missed its heartbeats."""
        now = self.ctx.steady
        for worker, lease in list(self.leases.items()):
            silence = now - lease.heard_at - self._round_trip
            if silence > MISSED_HEARTBEATS * self._interval:
                self.reclaim(worker, "has missed its heartbeats")
            elif silence > 3 * self._interval // 2:
                self.send_assignment(lease.task, worker)
        self._checks += 1
        if self._checks % CHECKS_PER_PING == 0:
            for worker in self.ctx.peers("worker"):
                if self.is_declared_dead(worker):
                    self.ctx.send(worker, messages.Ping())
        self.dispatch()

    def time_until_dead(self, worker: int, next_check: int) -> int:
        """Return the µs until a check declares a silent `worker` dead, if the next check is in `next_check` µs."""
        silence = self.ctx.steady + next_check - self.leases[worker].heard_at - self._round_trip
        checks = max(0, (MISSED_HEARTBEATS * self._interval - silence) // self._interval + 1)
        return next_check + checks * self._interval

    def is_declared_dead(self, worker: int) -> bool:
        """Return whether `worker` gets no tasks until it reports again."""
        return worker not in self.idle and worker not in self.leases

    def reclaim(self, worker: int, reason: str) -> None:
        """Queue the task of `worker` again. This uses none of the attempts that the state's Retry allows."""
        task = self.end_lease(worker)
        self.ctx.note(notes.WorkerLost(worker, task.execution, task.state, reason))
        self.queue.add(task)

    def miss_heartbeat(self, token: str) -> None:
        """Fail a task that no worker has reported on for its HeartbeatSeconds."""
        task = self.open_task(token)
        assert task is not None
        self.record_outcome(task, Outcome(error=HEARTBEAT_TIMEOUT, cause=f"{task.state} missed its heartbeat"))
        self.dispatch()
