"""The coordinator and the team leads."""

from __future__ import annotations

from typing import Any, ClassVar

from engine.base.bounded import Recent
from engine.base.duration import MILLISECOND
from engine.protocols.sequences import Numbers
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.messages import COORDINATOR, LOW, NO_WORKER, NORMAL
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.protocol.records import Task, WorkerRecord

SHED_NORMAL_FACTOR = 3  # normal priority is also shed above this multiple of the `shed` threshold
ACK_DELAY_US = 50 * MILLISECOND  # submissions within this time share one ack
MAX_STORED_RESULTS = 1000


class Coordinator(Manager):
    """Accepts tasks from the clients, and assigns them to its workers or to team leads."""

    durable: ClassVar[tuple[str, ...]] = (*Manager.durable, "accepted", "client")

    def __init__(self, params: ScalingParams) -> None:
        super().__init__(params)
        self.accepted = Numbers()  # every task received, including those that were shed
        self.answers: list[int] = []  # the tasks for the next ack
        self.client = NO_WORKER  # unknown until the first submission

    def handle_timer(self, name: Any) -> None:
        match name:
            case ("send_ack",):
                self.send_ack()
            case _:
                super().handle_timer(name)

    def on_submit(self, sender: int, task: messages.Submit) -> None:
        """Admit a task once, however often it is submitted, and ack it."""
        self.client = sender
        if self.accepted.add(task.task):
            self.admit_or_shed(task)
        if self.params.loop == "closed" and task.task not in self.open:
            self.ctx.send(sender, messages.Ended(task.task))
            return
        self.answers.append(task.task)
        if len(self.answers) == 1:
            self.ctx.set_timer(("send_ack",), ACK_DELAY_US)

    def send_ack(self) -> None:
        self.ctx.send(self.client, messages.Accepted(tuple(self.answers)))
        self.answers.clear()

    def admit_or_shed(self, task: messages.Submit) -> None:
        """Accept a task, or shed it if the pool is saturated and its priority is too low."""
        if self.degraded:
            threshold = self.params.shed * max(1, len(self._ready))
            if task.priority <= (NORMAL if self.waiting > SHED_NORMAL_FACTOR * threshold else LOW):
                self.shed += 1
                self.ctx.note(notes.Shed(task.task, task.priority))
                return
        since = min(self.now, task.arrived)
        arrived = max(since, self.now - task.waited)
        self.accept_task(Task(task.task, task.work, task.kind % self.params.kinds, task.priority, arrived, since))

    def complete_task(self, task: Task, wait: int, service: int, worker: int) -> None:
        if self.params.loop == "closed" or self.params.has_client_timeout:
            self.ctx.send(self.client, messages.Ended(task.id))
        self.ctx.note(notes.Done(task.id, worker, task.since, wait, service))

    def dead_letter(self, task: Task, reason: str) -> None:
        if self.params.loop == "closed":  # a client with a timeout would take the notice for a result
            self.ctx.send(self.client, messages.Ended(task.id))
        self.ctx.note(notes.DeadLetter(task.id, task.attempts, reason, task.since))

    # Teams

    def check_workers(self) -> None:
        """Also mark the pool as saturated while every team is."""
        super().check_workers()
        if not self.has_leads:
            return
        leads = self.records.values()
        if self.degraded != all(lead.saturated for lead in leads):
            self.degraded = not self.degraded
            waiting = sum(max(0, len(lead.tasks) - lead.capacity) for lead in leads)
            workers = sum(lead.capacity for lead in leads)
            self.ctx.note(notes.Degraded(waiting, workers) if self.degraded else notes.Relieved(waiting, self.shed))

    def recover_task(self, worker: WorkerRecord, task: Task) -> None:
        """Reclaim an old task that a lead does not list. The lead's workers do not wait for it meanwhile."""
        if not self.has_leads:
            super().recover_task(worker, task)
        elif self.now - task.sent > self.leases.length:
            self.reclaim_task(worker, task, "its team has no record of it")


class Lead(Manager):
    """A team lead, which manages part of the pool. To the coordinator it acts as a worker."""

    durable: ClassVar[tuple[str, ...]] = (*Manager.durable, "delivered")

    def __init__(self, params: ScalingParams, number: int) -> None:
        super().__init__(params, number)
        self.delivered: Recent[int, messages.Result] = Recent(MAX_STORED_RESULTS)  # resent if a task is assigned again

    def handle_timer(self, name: Any) -> None:
        match name:
            case ("send_heartbeat",):
                self.send_heartbeat()
            case _:
                super().handle_timer(name)

    def start_timers(self) -> None:
        super().start_timers()
        self.ctx.set_timer(("send_heartbeat",), self.rng.below(self._heartbeat_interval))

    def send_heartbeat(self) -> None:
        """Report the team's utilization, size and open tasks to the coordinator."""
        ready = len(self._ready)
        busy = sum(worker.busy or 0 for worker in self._ready) // max(1, ready)
        self.ctx.send(COORDINATOR, messages.Heartbeat(busy, ready, self.degraded, tuple(self.open), sent=self.now))
        self.ctx.set_timer(("send_heartbeat",), self._heartbeat_interval)

    def on_assign(self, sender: int, task: messages.Assign) -> None:
        if task.task in self.delivered:  # its result was lost
            self.ctx.send(COORDINATOR, self.delivered[task.task])
        elif task.task not in self.open:
            self.accept_task(Task(task.task, task.work, task.kind % self.params.kinds, task.priority, self.now))

    def complete_task(self, task: Task, wait: int, service: int, worker: int) -> None:
        self.delivered.put(task.id, messages.Result(task.id, wait, service, worker))
        self.ctx.send(COORDINATOR, self.delivered[task.id])

    def dead_letter(self, task: Task, reason: str) -> None:
        self.ctx.send(COORDINATOR, messages.Refused(task.id))
