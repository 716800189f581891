"""The broker, which provides topics and a work queue."""

from collections import Counter
from fnmatch import fnmatchcase
from typing import Any, ClassVar

from engine.declarations.display import AgentDisplay, Field
from scenarios.messaging.protocol import former_names, messages, notes
from scenarios.messaging.protocol.delivery import MessagingAgent
from scenarios.messaging.protocol.params import MessagingParams

QUEUE_CAPACITY = 200
POLLS_PER_VISIBILITY_TIMEOUT = 10  # at most, for each worker
POLLING_PERIOD = 10  # in visibility timeouts, counted from the latest one that expired


class Broker(MessagingAgent):
    """Forwards publications to their subscribers, and assigns each queued task to one free worker (Competing Consumers,
    Hohpe & Woolf, chapter 10).

    A lost task or report would fill a worker's prefetch slot until the visibility timeout. After such a timeout, the
    broker therefore polls its workers for a while, and frees the slots of those that are idle.
    """

    durable: ClassVar[tuple[str, ...]] = (*MessagingAgent.durable, "queue", "assigned", "subscribers")
    display = AgentDisplay(
        Field("queue", "tasks that wait for a free worker", count=True),
        Field("inFlight", "tasks at workers, not yet done", "assigned", count=True),
        Field(
            "subscribers",
            "endpoints with subscriptions",
            format=lambda value, formatter: formatter.text(
                [agent for agent, (_, topics) in value.items() if topics], "agent"
            ),
        ),
        Field("redelivered", "tasks queued again after a timeout"),
        Field("rejected", "tasks refused because the queue was full"),
        Field("unacked", "sent messages that await an ack", count=True),
        Field("deadLetters", "messages that it has given up on", "dead_letters"),
        timers={
            "requeue": lambda name, formatter: f"visibility timeout of {messages.format_id(name[1], formatter)}",
            "poll": "next poll of {agent}",
        },
    )

    def __init__(self, params: MessagingParams) -> None:
        super().__init__(params)
        self.queue: dict[messages.Id, tuple[messages.AppMessage, int]] = {}  # id → (task, attempts so far)
        self.assigned: dict[messages.Id, tuple[messages.AppMessage, int, int]] = {}  # id → (task, worker, attempts)
        self.subscribers: dict[int, tuple[int, tuple[str, ...]]] = {}  # agent → (version, topics)
        self.late_workers: dict[int, None] = {}  # they missed the visibility timeout and have not reported since
        self.lost_tasks: dict[messages.Id, None] = {}  # still assigned, but to a worker that has reported being idle
        self.polls_until = 0  # the end of the polling period, in µs on the monotonic clock
        self.rejected = 0  # tasks refused because the queue was full
        self.redelivered = 0
        self.last_worker = -1  # for round robin
        self.visibility_timeout = params.visibility_timeout_us

    def on_start(self) -> None:
        super().on_start()
        for id in self.assigned:
            self.ctx.set_timer(("requeue", id), self.visibility_timeout)
        self.dispatch_tasks()

    def on_timer(self, name: Any) -> None:
        match name:
            case "requeue", id:
                self.requeue(id)
            case "poll", worker:
                self.poll(worker)
            case _:
                super().on_timer(name)

    def has_room(self, message: messages.AppMessage) -> bool:
        if message.topic or message.id in self.received or len(self.queue) < QUEUE_CAPACITY:
            return True
        self.rejected += 1
        if self.rejected == 1:
            self.ctx.note(notes.Full(len(self.queue)))
        return False

    def forward(self, message: messages.AppMessage) -> None:
        if message.topic:
            self.fan_out(message)
        else:
            self.queue[message.id] = message, 0
            self.dispatch_tasks()

    # Topics

    def on_subscriptions(self, sender: int, update: messages.Subscriptions) -> None:
        if update.number >= self.subscribers.get(sender, (0, ()))[0]:
            self.subscribers[sender] = update.number, update.topics

    def fan_out(self, message: messages.AppMessage) -> None:
        """Send a copy to each subscriber with a matching topic or pattern (Publish-Subscribe Channel, chapter 4)."""
        for to, (_, topics) in sorted(self.subscribers.items()):
            if to != message.id[0] and any(fnmatchcase(message.topic, topic) for topic in topics):
                self.send_copy(to, message)

    def dead_letter(self, to: int, message: messages.AppMessage, attempts: int) -> None:
        """Also drop a subscriber that has left. Subscriptions are durable, so one that is only down keeps them."""
        super().dead_letter(to, message, attempts)
        if to not in self.ctx.peers("endpoint"):
            self.subscribers.pop(to, None)

    # The queue

    def dispatch_tasks(self) -> None:
        """Assign queued tasks round robin to workers below their prefetch limit. Late workers come last."""
        load = Counter(worker for id, (_, worker, _) in self.assigned.items() if id not in self.lost_tasks)
        workers = [worker for worker in self.ctx.peers("endpoint") if load[worker] < self.params.prefetch]
        while self.queue and workers:
            id = next(iter(self.queue))
            task, attempts = self.queue.pop(id)
            if task.has_expired(self.ctx.now):
                self.ctx.note(notes.Expired(id, messages.ANY_RECEIVER, task.to))
                continue
            worker = min(workers, key=lambda other: (other in self.late_workers, other <= self.last_worker, other))
            self.last_worker = worker
            self.assigned[id] = task, worker, attempts + 1
            self.ctx.set_timer(("requeue", id), self.visibility_timeout)
            self.ctx.note(notes.Transmission(worker, 1))
            self.ctx.send(worker, task.convert_to(messages.Task))
            self.schedule_poll(worker)
            load[worker] += 1
            if load[worker] >= self.params.prefetch:
                workers.remove(worker)

    def on_done(self, sender: int, done: messages.Done) -> None:
        """Complete an assigned task. The first report counts, from any worker."""
        self.late_workers.pop(sender, None)
        if done.id not in self.assigned:
            return
        task, _, _ = self.assigned.pop(done.id)
        self.lost_tasks.pop(done.id, None)
        self.ctx.cancel_timer(("requeue", done.id))
        if self.params.delivery == "exactly-once":
            self.ctx.note(notes.Delivered(task, sender, task.id[0]))
        self.dispatch_tasks()

    def requeue(self, id: messages.Id) -> None:
        """Handle a visibility timeout: put the task at the front of the queue, unless it has no retries left."""
        task, worker, attempts = self.assigned.pop(id)
        self.polls_until = self.ctx.steady + POLLING_PERIOD * self.visibility_timeout
        if id in self.lost_tasks:
            del self.lost_tasks[id]
        else:
            self.late_workers[worker] = None
            self.schedule_poll(worker)
        if self.params.delivery == "at-most-once":
            pass
        elif attempts > self.params.retries:
            self.dead_letters += 1
            self.ctx.note(notes.GivenUp(id, messages.ANY_RECEIVER, worker, attempts, times=self.dead_letters))
        else:
            self.redelivered += 1
            self.ctx.note(notes.Redelivered(id, worker, times=self.redelivered))
            self.queue = {id: (task, attempts), **self.queue}
        self.dispatch_tasks()

    # Polling

    def tasks_at(self, worker: int) -> tuple[messages.Id, ...]:
        """Return the tasks that fill the prefetch slots of `worker`."""
        return tuple([id for id, (_, to, _) in self.assigned.items() if to == worker and id not in self.lost_tasks])

    def schedule_poll(self, worker: int) -> None:
        """Poll a worker with tasks often during the polling period, and a late worker until it reports."""
        if self.ctx.steady < self.polls_until and self.tasks_at(worker):
            interval = max(self.ack_timeout, self.visibility_timeout // POLLS_PER_VISIBILITY_TIMEOUT)
            self.ctx.set_timer(("poll", worker), interval)
        elif worker in self.late_workers:
            self.ctx.set_timer(("poll", worker), self.visibility_timeout)

    def poll(self, worker: int) -> None:
        """Ask `worker` whether it is idle, unless it has left or has reported all its tasks."""
        tasks = self.tasks_at(worker)
        if (tasks or worker in self.late_workers) and not self.ctx.has_left(worker):
            self.ctx.send(worker, messages.Poll(tasks))
            self.schedule_poll(worker)

    def on_idle(self, sender: int, idle: messages.Idle) -> None:
        """Free the slots of the polled tasks. The worker may have run them, so they stay hidden until their timeout."""
        self.late_workers.pop(sender, None)
        self.lost_tasks |= {id: None for id in self.tasks_at(sender) if id in idle.task_ids}
        self.dispatch_tasks()

    renamed_attributes = former_names.BROKER
