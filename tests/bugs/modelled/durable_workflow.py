"""A workflow that receives orders as signals, in the style of Temporal.

A signal starts a run unless one is open. The server keeps the run's history, and gives tasks to workers that poll. In a
workflow task, a worker replays the history, and either schedules an activity for each new order or closes the run. The
server prefers the worker that ran the previous workflow task.
"""

from typing import Annotated, Literal

from swarmscope import Agent, Message, Note, Role, liveness, param, safety
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario

POLL = 1  # seconds
STICKY_TIMEOUT = 5
TASK_TIMEOUT = 10
Bugs = Literal["none", "closes-anyway", "forgets-requests", "timer-not-restored", "stays-sticky", "drops-task"]


class Params(ScaledParams, frozen=True, kw_only=True):
    latency: Latency = 0.02
    workers: Annotated[int, param("number of workers", low=1, high=9)] = 2
    orders: Annotated[int, param("number of orders", low=1, high=1000)] = 4
    bug: Annotated[Bugs, param("the bug")] = "none"


class Signal(Message):
    order: int


class Accepted(Message):
    order: int


class Poll(Message):
    queue: str


class WorkflowTask(Message):
    token: int
    history: tuple[tuple[str, int], ...]


class Commands(Message):
    token: int
    queue: str
    schedule: tuple[int, ...]
    close: bool


class ActivityTask(Message):
    run: int
    order: int


class ActivityResult(Message):
    run: int
    order: int


class Signalled(Note):
    run: int
    order: int
    event_text = "Run {run} received order {order}."


class Handled(Note):
    run: int
    order: int
    event_text = "Run {run} handled order {order}."


class Closed(Note):
    run: int
    event_text = "Run {run} closed."


class Client(Agent):
    durable = ("order",)

    def __init__(self, params):
        self.orders, self.retry, self.pause = params.orders, params.scaled(3), params.scaled(6)
        self.order = 1

    def on_start(self):
        if self.order <= self.orders:
            self.ctx.set_timer("signal", self.pause + self.rng.below(self.pause // 2))

    def on_timer(self, name):
        self.ctx.send(self.ctx.peers("server")[0], Signal(self.order))
        self.ctx.set_timer("signal", self.retry)

    def on_accepted(self, sender, accepted):
        if accepted.order == self.order:
            self.order += 1
            self.ctx.cancel_timer("signal")
            self.on_start()


class Server(Agent):
    durable = ("run", "history", "requests", "task", "token", "seen", "sticky", "activities")

    def __init__(self, params):
        self.bug = params.bug
        self.sticky_timeout, self.task_timeout = params.scaled(STICKY_TIMEOUT), params.scaled(TASK_TIMEOUT)
        self.run, self.history, self.requests = 0, [], []  # the history is empty while no run is open
        self.task = None  # the state of the workflow task: None, "scheduled" or "started"
        self.token, self.seen = 0, 0  # the latest workflow task, and the length of its history
        self.sticky = None  # the queue of the preferred worker
        self.activities = {}  # "scheduled" or "started", by order

    def on_restart(self):
        if self.task:
            self.ctx.set_timer("workflow task", self.task_timeout)
        for order, state in self.activities.items():
            if state == "started" and self.bug != "timer-not-restored":
                self.ctx.set_timer(("activity", order), self.task_timeout)

    def on_timer(self, name):
        if name == "workflow task":
            self.task, self.sticky = "scheduled", None
        else:
            self.activities[name[1]] = "scheduled"

    def schedule_task(self):
        if self.task is None:
            self.task = "scheduled"
            if self.sticky and self.bug != "stays-sticky":
                self.ctx.set_timer("workflow task", self.sticky_timeout)

    def on_signal(self, sender, signal):
        if signal.order not in self.requests:
            self.requests.append(signal.order)
            if not self.history:
                self.run += 1
            self.history.append(("signalled", signal.order))
            self.ctx.note(Signalled(self.run, signal.order))
            self.schedule_task()
        self.ctx.send(sender, Accepted(signal.order))

    def on_poll(self, sender, poll):
        waiting = [order for order, state in self.activities.items() if state == "scheduled"]
        if self.task == "scheduled" and self.sticky in (None, poll.queue):
            self.task, self.token, self.seen = "started", self.token + 1, len(self.history)
            self.ctx.set_timer("workflow task", self.task_timeout)
            self.ctx.send(sender, WorkflowTask(self.token, tuple(self.history)))
        elif waiting:
            self.activities[waiting[0]] = "started"
            self.ctx.set_timer(("activity", waiting[0]), self.task_timeout)
            self.ctx.send(sender, ActivityTask(self.run, waiting[0]))

    def on_commands(self, sender, commands):
        if self.task != "started" or commands.token != self.token:
            return
        self.ctx.cancel_timer("workflow task")
        self.task, self.sticky = None, commands.queue
        has_news = len(self.history) > self.seen
        for order in commands.schedule:
            self.history.append(("scheduled", order))
            self.activities[order] = "scheduled"
        if commands.close and (not has_news or self.bug == "closes-anyway"):
            self.history, self.sticky = [], None
            if self.bug == "forgets-requests":
                self.requests = []
            self.ctx.note(Closed(self.run))
        elif has_news and not (commands.close and self.bug == "drops-task"):
            self.schedule_task()

    def on_activity_result(self, sender, result):
        if result.run == self.run and self.activities.pop(result.order, None):
            self.ctx.cancel_timer(("activity", result.order))
            self.history.append(("completed", result.order))
            self.ctx.note(Handled(self.run, result.order))
            self.schedule_task()


class Worker(Agent):
    durable = ("starts",)

    def __init__(self, params):
        self.interval, self.duration = params.scaled(POLL), params.scaled(1.5)
        self.starts = 0

    def queue(self):
        return f"{self.name}-{self.starts}"

    def on_start(self):
        self.starts += 1
        self.ctx.set_timer("poll", 1 + self.rng.below(self.interval))

    def on_timer(self, name):
        server = self.ctx.peers("server")[0]
        if name == "poll":
            self.ctx.send(server, Poll(self.queue()))
            self.ctx.set_timer("poll", self.interval)
        else:
            self.ctx.send(server, ActivityResult(*name[1:]))

    def on_workflow_task(self, sender, task):
        orders = [order for event, order in task.history if event == "signalled"]
        new = tuple(order for order in orders if ("scheduled", order) not in task.history)
        is_done = all(("completed", order) in task.history for order in orders)
        self.ctx.send(sender, Commands(task.token, self.queue(), new, is_done))

    def on_activity_task(self, sender, task):
        self.ctx.work(("activity", task.run, task.order), self.duration)


class DurableWorkflow(ScaledScenario):
    """A client signals orders to a workflow, and workers run an activity for each."""

    name = "durable-workflow"
    title = "Durable workflow"
    goal = "every order is accepted and the last run is closed"
    Params = Params
    roles = (Role("client", Client, 1), Role("server", Server, 1), Role("w{}", Worker, "workers"))
    unsafe = ("join", "leave")
    horizon = 600

    @safety(Signalled, Handled, Closed)
    def no_lost_order(self, sim, noted, memory):
        """A run closes only after it has handled every order that it received."""
        if isinstance(noted.data, Closed):
            lost = [order for order, is_handled in memory.items() if not is_handled]
            return f"run {noted.data.run} closed without handling order {lost[0]}" if lost else ""
        memory[noted.data.order] = isinstance(noted.data, Handled)
        return ""

    @safety(Handled)
    def handled_once(self, sim, noted, memory):
        """The histories record only one result for each order."""
        times = memory[noted.data.order] = memory.get(noted.data.order, 0) + 1
        return "" if times == 1 else f"order {noted.data.order} was handled {times} times"

    @liveness
    def all_closed(self, sim):
        """Every order is eventually accepted, and every run closes."""
        client, server = sim.agents[:2]
        if server.history:
            return f"run {server.run} is open"
        return f"order {client.order} is not accepted" if client.order <= client.orders else ""
