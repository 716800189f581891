"""The clients, which submit tasks.

In an open loop, each task has a scheduled arrival time, whatever the pool does. A task that is not acked is resent, and
its latency counts from the scheduled time. Counting from the last send would hide the longest waits, which Gil Tene
calls coordinated omission. In a closed loop, each user has one task at a time and thinks before the next, so a slow
pool reduces its own load.

With a timeout, a client gives up on a slow task and submits the same work as a new task. The pool cannot tell, and runs
both. Under overload this multiplies the load, which can then outlast its cause (Bronson et al. 2021).

The clients represent the outside world. They use true time, and tasks that were due while they were down or frozen are
submitted when they resume.
"""

from collections.abc import Iterable
from itertools import islice, takewhile
from typing import Any, ClassVar, NamedTuple

from engine.base.duration import MILLISECOND, SECOND
from engine.base.streams import Stream
from engine.declarations.display import AgentDisplay, Field
from engine.protocols.workload import Load, Task, service_time
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.messages import HIGH, LOW, NORMAL
from scenarios.scaling.protocol.params import ScalingParams

MAX_RESENDS_PER_TIMEOUT = 64
PRIORITIES = (LOW, LOW, LOW, NORMAL, NORMAL, NORMAL, NORMAL, NORMAL, HIGH, HIGH)  # 30%, 50% and 20%


def resend_timeout(params: ScalingParams) -> int:
    """Return how long the clients wait for an ack before they resend a task, in µs."""
    return round(max(1.0, 6 * params.latency) * SECOND)


class Attempt(NamedTuple):
    """A task whose result a client awaits until the true time `deadline` (µs), after `retries` earlier attempts."""

    task: messages.Submit
    deadline: int
    retries: int


class Client(messages.PoolAgent):
    """All clients as one agent. Its state is durable, because real clients do not all crash together."""

    durable: ClassVar[tuple[str, ...]] = ("load", "sizes", "arrived", "pending", "awaited", "closed")

    load: Load  # the arrival process, set by the scenario
    sizes: Stream  # a separate stream, so that a seed gives the same tasks with any pool
    display = AgentDisplay(
        Field("submitted", "the tasks that have arrived so far", "arrived"),
        Field("unacked", "tasks that it may still have to resend", "pending", count=True),
        Field(
            "oldestUnacked",
            "arrival time of its oldest unacked task",
            lambda agent: next((task.arrived for task in agent.pending.values()), None),
            "time",
        ),
        Field("awaited", "tasks without a result or a timeout yet", count=True, optional=True),
        Field("loop", "open: arrivals ignore the pool's speed", "params.loop"),
        Field("loadEnded", "whether the arrivals have stopped", "closed"),
        timers={"arrival": "next task arrival", "resend": "ack timeout", "result": "result timeout"},
        formats={"time": "next_at thinking boost_until deadline", "number": "arrived"},
    )

    def __init__(self, params: ScalingParams) -> None:
        self.arrived = 0  # tasks due so far
        self.pending: dict[int, messages.Submit] = {}  # not acked by the coordinator, oldest first
        self.awaited: dict[int, Attempt] = {}  # earliest deadline first; empty without a timeout
        self.closed = False  # whether arrivals have ended
        self.params = params
        self._is_closed_loop = params.loop == "closed"
        self._resend_timeout = resend_timeout(params)

    def on_start(self) -> None:
        self.begin_load()
        self.schedule_arrival()

    def begin_load(self) -> None:
        """Start the arrivals, unless a command that came before the clients' start has done so."""
        if not self.load.begun:
            self.sizes = Stream(self.ctx.seed, "sizes")
            self.load.begin(self.ctx.true_time)

    def on_restart(self) -> None:
        if self.load.begun:
            self.time_out()
            self.submit_due_tasks()
        else:
            self.on_start()

    def on_timer(self, name: Any) -> None:
        if name == "arrival":
            self.submit_due_tasks()
        elif name == "result":
            self.time_out()
            self.submit_due_tasks()
        else:
            self.resend()

    # Replies from the coordinator

    def on_accepted(self, sender: int, accepted: messages.Accepted) -> None:
        """Stop resending the acked tasks. A closed loop keeps resending a task until it has ended."""
        if not self._is_closed_loop:
            for task in accepted.tasks:
                self.pending.pop(task, None)
            if self.pending:  # the coordinator is reachable, so overdue tasks need not wait for the timer
                self.resend()
        self.cancel_resend_if_idle()

    def on_ended(self, sender: int, ended: messages.Ended) -> None:
        """Accept a result that is in time, or start the think time of the closed-loop user whose task has ended."""
        if not self._is_closed_loop:
            if self.awaited.pop(ended.task, None) is not None:
                self.ctx.note(notes.Succeeded(ended.task))
        elif self.pending.pop(ended.task, None) is not None:
            self.load.answered(self.ctx.true_time)
            self.submit_due_tasks()
        self.cancel_resend_if_idle()

    def cancel_resend_if_idle(self) -> None:
        if not self.pending:
            self.ctx.cancel_timer("resend")

    # Tasks

    def start_load_spike(self, factor: int, length: int, *, is_up: bool) -> None:
        """Multiply the load by `factor` thousandths for `length` µs. Frozen clients catch up when they resume."""
        now = self.ctx.true_time
        self.ctx.note(notes.Spike(factor, length))
        is_running = is_up and self.load.begun
        if is_running:
            self.submit_due_tasks()
        self.load.spike(factor, now + length)
        if is_running:
            self.load.look_ahead(now)
            self.schedule_arrival()

    def submit_due_tasks(self) -> None:
        """Submit every task whose arrival time has passed."""
        self.submit_tasks(self.load.take(self.ctx.true_time))

    def submit_tasks(self, tasks: Iterable[Task]) -> None:
        """Submit `tasks`, which have arrived, and set the timers."""
        now = self.ctx.true_time
        kinds = self.params.kinds
        for task in tasks:
            self.arrived += 1
            work = task.service or service_time(self.params, self.sizes)
            priority = task.priority if task.priority >= 0 else self.sizes.choice(PRIORITIES)
            kind = self.sizes.below(kinds) if kinds > 1 else 0
            self.start_attempt(messages.Submit(self.arrived, work, kind, priority, task.time, now - task.time))
        if self.awaited and "result" not in self.ctx.timers:
            self.ctx.set_timer("result", max(MILLISECOND, next(iter(self.awaited.values())).deadline - now))
        if self.pending and "resend" not in self.ctx.timers:
            self.ctx.set_timer("resend", self._resend_timeout)
        self.schedule_arrival()

    def start_attempt(self, task: messages.Submit, retries: int = 0) -> None:
        """Submit a new task, and start to wait for its result."""
        if self.params.has_client_timeout:
            deadline = self.ctx.true_time + round(self.params.client_timeout * SECOND)
            self.awaited[task.task] = Attempt(task, deadline, retries)
        self.submit(task)

    def time_out(self) -> None:
        """Give up on the tasks whose results are late, and retry them. They are still resent until they are acked."""
        now = self.ctx.true_time
        for task, _, retries in list(takewhile(lambda attempt: attempt.deadline <= now, self.awaited.values())):
            del self.awaited[task.task]
            will_retry = retries < self.params.client_retries
            self.ctx.note(notes.TimedOut(task.task, will_retry))
            if will_retry:
                self.arrived += 1
                self.start_attempt(task.but(task=self.arrived, arrived=now, waited=0), retries + 1)

    def submit(self, task: messages.Submit) -> None:
        self.pending[task.task] = task
        self.ctx.send(messages.COORDINATOR, task)

    def schedule_arrival(self) -> None:
        """Set the timer for the next task, or note that arrivals have ended."""
        self.ctx.cancel_timer("arrival")
        if self.load.next_at is not None:
            delay = self.load.next_at - self.ctx.true_time
            if self.ctx.drift or self.ctx.slowness != 1000:
                # A fast clock fires early. The minimum prevents an endless series of ever shorter timers.
                delay = max(MILLISECOND, delay)
            self.ctx.set_timer("arrival", delay)
        elif self.params.is_silent and self.ctx.true_time < self.params.arrivals_end:
            if not self.params.continuous:  # commands can submit tasks until the horizon
                self.ctx.set_timer("arrival", max(MILLISECOND, self.params.arrivals_end - self.ctx.true_time))
        elif not self.closed and not self.awaited and not (self._is_closed_loop and self.pending):
            self.closed = True
            self.ctx.note(notes.Closed(self.arrived))

    def resend(self) -> None:
        """Resend the oldest tasks whose ack is overdue."""
        now = self.ctx.true_time
        overdue = (task for task in self.pending.values() if now - task.arrived - task.waited >= self._resend_timeout)
        for task in list(islice(overdue, MAX_RESENDS_PER_TIMEOUT)):
            self.submit(task.but(waited=now - task.arrived))
        if self.pending:
            self.ctx.set_timer("resend", self._resend_timeout)
