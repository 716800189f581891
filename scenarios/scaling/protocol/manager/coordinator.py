"""The two variants of a manager. The coordinator gets its tasks from the clients, and a lead from the coordinator."""

from typing import Any, ClassVar

from engine.base.bounded import Recent
from engine.base.duration import MILLISECOND
from engine.declarations.parts import Part
from engine.protocols.sequences import Numbers
from engine.runtime.context import Context
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.messages import COORDINATOR, NO_WORKER
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.protocol.records import Task

ACK_DELAY_US = 50 * MILLISECOND  # submissions within this time share one ack
MAX_STORED_RESULTS = 1000


class Intake(Part):
    """The coordinator's source of tasks. It acks the submissions of the clients, and reports the end of each task."""

    def __init__(self, params: ScalingParams) -> None:
        self.accepted = Numbers()  # every task received, including those that were shed
        self.answers: list[int] = []  # the tasks for the next ack
        self.client = NO_WORKER  # unknown until the first submission
        self._params = params

    def receive(self, sender: int, task: int) -> bool:
        """Record a submission. Return whether it is the first of its task."""
        self.client = sender
        return self.accepted.add(task)

    def acknowledge(self, ctx: Context, task: int, *, is_open: bool) -> None:
        """Add a task to the next ack. In a closed loop, report at once if it has already ended."""
        if self._params.loop == "closed" and not is_open:
            ctx.send(self.client, messages.Ended(task))
            return
        self.answers.append(task)
        if len(self.answers) == 1:
            ctx.set_timer(("send_ack",), ACK_DELAY_US)

    def send_ack(self, ctx: Context) -> None:
        ctx.send(self.client, messages.Accepted(tuple(self.answers)))
        self.answers.clear()

    def complete_task(self, ctx: Context, task: Task, wait: int, service: int, worker: int) -> None:
        if self._params.loop == "closed" or self._params.has_client_timeout:
            ctx.send(self.client, messages.Ended(task.id))
        ctx.note(notes.Done(task.id, worker, task.since, wait, service))

    def dead_letter(self, ctx: Context, task: Task, reason: str) -> None:
        if self._params.loop == "closed":  # a client with a timeout would take the notice for a result
            ctx.send(self.client, messages.Ended(task.id))
        ctx.note(notes.DeadLetter(task.id, task.attempts, reason, task.since))


class Coordinator(Manager):
    """Accepts tasks from the clients, and assigns them to its workers or to team leads."""

    durable: ClassVar[tuple[str, ...]] = (*Manager.durable, "accepted", "client")

    def __init__(self, params: ScalingParams) -> None:
        intake = Intake(params)
        super().__init__(params, COORDINATOR, intake)
        self.intake = intake

    def handle_timer(self, name: Any) -> None:
        match name:
            case ("send_ack",):
                self.intake.send_ack(self.ctx)
            case _:
                super().handle_timer(name)

    def on_submit(self, sender: int, task: messages.Submit) -> None:
        """Admit a task once, however often it is submitted, and ack it."""
        if self.intake.receive(sender, task.task):
            self.admit_or_shed(task)
        self.intake.acknowledge(self.ctx, task.task, is_open=task.task in self.dispatcher.open)

    def admit_or_shed(self, task: messages.Submit) -> None:
        if not self.sizing.try_to_shed(self.ctx, task):
            since = min(self.dispatcher.now, task.arrived)
            arrived = max(since, self.dispatcher.now - task.waited)
            self.accept_task(Task(task.task, task.work, task.kind % self.params.kinds, task.priority, arrived, since))


class Uplink(Part):
    """A lead's source of tasks. It reports the end of each task to the coordinator."""

    def __init__(self) -> None:
        self.delivered: Recent[int, messages.Result] = Recent(MAX_STORED_RESULTS)  # resent if a task is assigned again

    def send_result(self, ctx: Context, task: int) -> None:
        ctx.send(COORDINATOR, self.delivered[task])

    def complete_task(self, ctx: Context, task: Task, wait: int, service: int, worker: int) -> None:
        self.delivered.put(task.id, messages.Result(task.id, wait, service, worker))
        self.send_result(ctx, task.id)

    def dead_letter(self, ctx: Context, task: Task, reason: str) -> None:
        ctx.send(COORDINATOR, messages.Refused(task.id))


class Lead(Manager):
    """A team lead, which manages part of the pool. To the coordinator it acts as a worker."""

    durable: ClassVar[tuple[str, ...]] = (*Manager.durable, "delivered")

    def __init__(self, params: ScalingParams, number: int) -> None:
        uplink = Uplink()
        super().__init__(params, number, uplink)
        self.uplink = uplink

    def handle_timer(self, name: Any) -> None:
        match name:
            case ("send_heartbeat",):
                self.send_heartbeat()
            case _:
                super().handle_timer(name)

    def start_timers(self) -> None:
        super().start_timers()
        self.ctx.set_timer(("send_heartbeat",), self.rng.below(self.health.rule.heartbeat_interval))

    def send_heartbeat(self) -> None:
        """Report the team's utilization, size and open tasks to the coordinator."""
        ready, now = self.dispatcher.ready, self.dispatcher.now
        busy = sum(self.records[worker.id].busy or 0 for worker in ready) // max(1, len(ready))
        heartbeat = messages.Heartbeat(busy, len(ready), self.sizing.degraded, tuple(self.open), sent=now)
        self.ctx.send(COORDINATOR, heartbeat)
        self.ctx.set_timer(("send_heartbeat",), self.health.rule.heartbeat_interval)

    def on_assign(self, sender: int, task: messages.Assign) -> None:
        if task.task in self.uplink.delivered:  # its result was lost
            self.uplink.send_result(self.ctx, task.task)
        elif task.task not in self.open:
            kind = task.kind % self.params.kinds
            self.accept_task(Task(task.task, task.work, kind, task.priority, self.dispatcher.now))
