"""The worker, which runs one task at a time and reports its progress."""

from typing import Any

from engine.base.bounded import Recent
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.common.tasks import Task
from scenarios.common.timers import unknown_timer
from scenarios.scheduling.protocol import notes
from scenarios.scheduling.protocol.messages import SCHEDULER, Assign, Cancel, Heartbeat, Result
from scenarios.scheduling.protocol.params import MAX_PERIODIC_TASKS, SchedulingParams

RUN = "finish task"  # the name of the work timer
AWAIT_INPUTS = "start task"


class Worker(Agent):
    """Runs the task of its latest assignment. A crash loses all unfinished work."""

    durable = ("epoch",)
    display = AgentDisplay(
        Field("task", "the task that it is assigned"),
        Field("startedAt", "when its current task started or resumed", "started_at"),
        Field("preempted", "the work left of each suspended task", format="duration"),
        Field("lastFinished", "the latest task that it finished", "finished"),
        Field("lastAssignmentSeen", "the latest instruction that it received", "serial"),
        Field("epoch", "the number of its restarts"),
        timers={RUN: "task work", AWAIT_INPUTS: "input transfer", "send heartbeat": "heartbeat interval"},
        formats={
            "time": "started_at arrival deadline",
            "duration": "work size delay elapsed progress transfer",
            "agent": "assignee",
        },
    )

    def __init__(self, params: SchedulingParams) -> None:
        self._interval = params.heartbeat_us
        self.epoch = 0  # the number of restarts
        self.serial = 0  # of the latest assignment
        self.task: Task | None = None
        self.work = 0  # what was left of the task when it started or resumed
        self.started_at: int | None = None  # None while the task's inputs are in transit
        self.preempted: Recent[str, int] = Recent(2 * MAX_PERIODIC_TASKS)  # the work left of each suspended task
        self.finished = ""

    def on_start(self) -> None:
        self.send_heartbeat()

    def on_restart(self) -> None:
        self.epoch += 1
        self.on_start()

    def on_timer(self, name: Any) -> None:
        if name == "send heartbeat":
            self.send_heartbeat()
        elif name == AWAIT_INPUTS:
            self.start_task()
        elif name == RUN:
            self.finish_task()
        else:
            raise unknown_timer(self, name)

    def send_heartbeat(self) -> None:
        """Report the current state, and restart the heartbeat timer."""
        elapsed = progress = 0
        if self.started_at is not None:
            elapsed = self.ctx.steady - self.started_at
            progress = max(0, self.work - self.ctx.remaining_work(RUN))
        self.ctx.send(SCHEDULER, Heartbeat(self.epoch, self.serial, self.finished, elapsed, progress))
        self.ctx.set_timer("send heartbeat", self._interval)

    def on_assign(self, sender: int, order: Assign) -> None:
        if not self.accept(order) or (self.task is not None and self.task.id == order.task.id):
            return
        self.stop_task(preempted_by=order.task.id if order.preempts else "")
        if order.task.id == self.finished:  # the assignment has crossed the result
            self.ctx.send(SCHEDULER, Result(self.finished))
            return
        self.task = order.task
        self.work = order.work
        if order.delay:
            self.ctx.set_timer(AWAIT_INPUTS, order.delay)
        else:
            self.start_task()

    def on_cancel(self, sender: int, order: Cancel) -> None:
        if self.accept(order):
            self.stop_task()

    def accept(self, order: Assign | Cancel) -> bool:
        """Adopt the serial number of `order`. Return False if the order is a duplicate or out of date."""
        if order.epoch != self.epoch or order.serial <= self.serial:
            return False
        self.serial = order.serial
        return True

    def start_task(self) -> None:
        """Start the assigned task, or resume it where it was pre-empted."""
        assert self.task is not None
        resumes = self.task.id in self.preempted
        self.work = self.preempted.pop(self.task.id, self.work)
        self.started_at = self.ctx.steady
        self.ctx.work(RUN, self.work)
        self.ctx.note(notes.Started(self.task.id, resumes))

    def stop_task(self, preempted_by: str = "") -> None:
        """Stop the current task, if there is one. Its progress is kept only if another task pre-empts it."""
        if self.task is not None and self.started_at is not None:
            if preempted_by:
                self.preempted.put(self.task.id, min(self.work, self.ctx.remaining_work(RUN)))
                self.ctx.note(notes.Preempted(self.task.id, preempted_by))
            else:
                self.ctx.note(notes.Abandoned(self.task.id))
            self.ctx.cancel_timer(RUN)
        elif self.task is not None:
            self.ctx.cancel_timer(AWAIT_INPUTS)
        self.task = self.started_at = None

    def finish_task(self) -> None:
        """Send the result of the current task."""
        assert self.task is not None
        self.finished = self.task.id
        self.task = self.started_at = None
        self.ctx.note(notes.Finished(self.finished))
        self.ctx.send(SCHEDULER, Result(self.finished))
