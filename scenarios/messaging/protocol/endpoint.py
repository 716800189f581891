"""The endpoint: an agent that sends messages at random times in the chosen pattern, and also works on tasks."""

from typing import Any, ClassVar

from engine.base.bounded import Recent
from engine.base.duration import SECOND
from engine.declarations.display import AgentDisplay, Field
from scenarios.messaging.protocol import former_names, messages, notes
from scenarios.messaging.protocol.delivery import MessagingAgent
from scenarios.messaging.protocol.params import MessagingParams

TOPICS = ("news/ships", "news/trade", "news/weather", "prices/tea", "prices/coffee", "prices/salt")
RENEWAL_INTERVAL_US = 10 * SECOND  # of subscriptions
MIN_STORED_RESPONSES = 1000
MAX_STORED_RESPONSES = 50_000
RESPONSE_EVICTED = "already processed; the response is no longer stored"
ORDERS = ("2 tea, 1 coffee", "1 coffee, 3 tea", "4 tea", "1 tea, 1 coffee, 2 tea")


class Endpoint(MessagingAgent):
    """A producer and consumer of messages."""

    durable: ClassVar[tuple[str, ...]] = (*MessagingAgent.durable, "answers", "subscriptions", "subscription_version")
    display = AgentDisplay(
        *MessagingAgent.display.fields,
        Field("subscriptions", "the topics that it subscribes to"),
        Field("pendingRequests", "requests that await a response", "pending_requests", messages.format_ids),
        Field("responders", "the agent that serves each topic"),
        Field(
            "tasks",
            "accepted tasks; the first is running",
            format=lambda value, formatter: formatter.text([task for _, task in value]),
        ),
        timers={
            "discover": "discovery timeout for {}",
            "renew subscriptions": "subscription renewal",
            "finish task": "task work",
        },
    )

    def __init__(self, params: MessagingParams) -> None:
        super().__init__(params)
        self.subscriptions: dict[str, None] = {}  # topics and patterns
        self.subscription_version = 0
        self.answers: Recent[messages.Id, str] = Recent(_response_capacity(params))  # for repeated requests
        self.cache: Recent[str, str] = Recent(max(1, params.cache))  # topic → response received
        self.responders: dict[str, int] = {}  # topic → the agent that serves it
        self.awaiting_discovery: dict[str, list[messages.Question]] = {}  # by topic; no responder is known yet
        self.pending_requests: dict[messages.Id, messages.Question] = {}
        self.tasks: list[tuple[int, messages.Task]] = []  # (broker, task); the first one is running

    def on_start(self) -> None:
        super().on_start()
        if self.subscription_version:
            self.renew_subscriptions()
        elif self.params.pattern == "pubsub":
            topic = TOPICS[self.id % len(TOPICS)]
            self.subscribe(f"{topic.partition('/')[0]}/*" if self.id % 3 == 0 else topic)
        self.schedule_next_message()

    def on_timer(self, name: Any) -> None:
        match name:
            case "next message":
                self.next_message()
            case "discover", topic:
                self.discover(topic)
            case "renew subscriptions":
                self.renew_subscriptions()
            case "finish task":
                self.finish_task()
            case _:
                super().on_timer(name)

    def schedule_next_message(self) -> None:
        """Set the timer for the next message of a Poisson process."""
        if self.params.rate:
            self.ctx.set_timer("next message", max(1, round(self.rng.exponential(SECOND / self.params.rate))))

    def next_message(self) -> None:
        self.produce_message()
        self.schedule_next_message()

    def produce_message(self) -> None:
        """Create a message and send it in the chosen pattern."""
        others = self.ctx.peers("endpoint")
        if not others:
            return
        match self.params.pattern:
            case "direct" if self.params.steps:
                self.send_direct(self.rng.choice(others), self.rng.choice(ORDERS))
            case "direct":
                self.send_direct(self.rng.choice(others), "how are you?")
            case "request":
                self.send_request(self.rng.choice(TOPICS))
            case "pubsub":
                self.publish(self.rng.choice(TOPICS), "there is news")
            case "broadcast":
                message = self.new_message(messages.ANY_RECEIVER, "hello, everyone")
                for other in others:
                    self.send_copy(other, message)
            case "queue":
                task = self.new_message(messages.ANY_RECEIVER, "a task")
                self.ctx.note(notes.Sent(task.id, messages.ANY_RECEIVER))
                self.send_to_role("broker", task, self.last_number)

    # Direct messages

    def send_direct(self, to: int, text: str, *, notable: bool = False) -> None:
        """Send a message to one agent. With `steps`, generated messages are orders and go through the pipeline."""
        message = self.new_message(to, text, notable=notable)
        self.ctx.note(notes.Sent(message.id, to))
        if self.params.steps and not notable:
            self.send_to_role("splitter", message)
        else:
            self.send(to, message)

    # Request/response

    def send_request(self, topic: str, to: int | None = None, *, notable: bool = False) -> None:
        """Send a request about `topic` to `to`. Without `to`, use the cache or an agent that serves the topic."""
        message = self.new_message(messages.ANY_RECEIVER, f"what about {topic}?", topic, notable=notable)
        request = message.convert_to(messages.Question)
        if to is None:
            if self.params.cache and (cached := self.cache.use(topic)):
                self.ctx.note(notes.Answered(request.id, request.born, True, cached, notable))
                return
            self.forget_silent_responder(topic)
            to = self.responders.get(topic)
        self.pending_requests[request.id] = request
        if to is not None:
            self.send_copy(to, request)
        else:
            self.awaiting_discovery.setdefault(topic, []).append(request)
            self.discover(topic)

    def forget_silent_responder(self, topic: str) -> None:
        """Forget the responder for `topic` if an earlier request is still unanswered, so that another is tried."""
        unanswered = [id for id, request in self.pending_requests.items() if request.topic == topic]
        if unanswered:
            self.responders.pop(topic, None)
            if self.params.delivery == "at-most-once":
                del self.pending_requests[unanswered[0]]

    def discover(self, topic: str) -> None:
        """Ask all endpoints which of them serves `topic`, and repeat until one replies."""
        if topic in self.awaiting_discovery:
            for other in self.ctx.peers("endpoint"):
                self.ctx.send(other, messages.WhoKnows(topic))
            self.ctx.set_timer(("discover", topic), self.ack_timeout)

    def on_who_knows(self, sender: int, query: messages.WhoKnows) -> None:
        """Reply if this endpoint serves the topic. Every second endpoint does."""
        if (self.id + len(query.topic)) % 2:
            self.ctx.send(sender, messages.IKnow(query.topic))

    def on_i_know(self, sender: int, reply: messages.IKnow) -> None:
        if reply.topic in self.awaiting_discovery:
            self.responders[reply.topic] = sender
            self.ctx.note(notes.Discovered(reply.topic, sender))
            for request in self.awaiting_discovery.pop(reply.topic):
                self.send_copy(sender, request)

    def on_question(self, sender: int, request: messages.Question) -> None:
        """Answer a request (Request-Reply, chapter 5). An idempotent receiver repeats its stored response."""
        if not self.is_acceptable(request):
            return
        if self.record_and_deduplicate(request):
            self.answers.put(request.id, f"{request.topic} is up by {self.rng.between(1, 9)}")
        self.ctx.send(sender, messages.Answer(request.id, self.answers.get(request.id, RESPONSE_EVICTED)))

    def on_answer(self, sender: int, answer: messages.Answer) -> None:
        self.mark_acked(sender, answer.id)
        if request := self.pending_requests.pop(answer.id, None):
            self.ctx.note(notes.Answered(request.id, request.born, False, answer.text, request.told))
            if self.params.cache and answer.text != RESPONSE_EVICTED:
                self.cache.put(request.topic, answer.text)

    def on_returned(self, sender: int, part: messages.Returned) -> None:
        """Dead-letter a whole order, once, because one of its parts was undeliverable."""
        self.send_ack(sender, part.id)
        order_id = (part.id[0], part.id[1], 0)
        if self.received.add(order_id):
            super().dead_letter(part.to, part.but(id=order_id), 0)

    def dead_letter(self, to: int, message: messages.AppMessage, attempts: int) -> None:
        super().dead_letter(to, message, attempts)
        self.abandon_request(to, message)

    def expire(self, to: int, message: messages.AppMessage) -> None:
        super().expire(to, message)
        self.abandon_request(to, message)

    def abandon_request(self, to: int, message: messages.AppMessage) -> None:
        """Stop waiting for a response to `message`, and stop using `to` as a responder."""
        self.pending_requests.pop(message.id, None)
        if self.responders.get(message.topic) == to:
            del self.responders[message.topic]

    # Publish/subscribe

    def publish(self, topic: str, text: str, *, notable: bool = False) -> None:
        """Send a message to the broker, for all subscribers of `topic`."""
        self.send_to_role("broker", self.new_message(messages.ANY_RECEIVER, text, topic, notable=notable))

    def subscribe(self, topic: str) -> None:
        self.subscriptions[topic] = None
        self.subscription_version += 1
        self.renew_subscriptions()

    def unsubscribe(self, topic: str) -> None:
        del self.subscriptions[topic]
        self.subscription_version += 1
        self.renew_subscriptions()

    def renew_subscriptions(self) -> None:
        """Send all subscriptions to the broker, periodically: it may have missed them, or have been replaced."""
        for broker in self.ctx.peers("broker")[:1]:
            update = messages.Subscriptions(self.subscription_version, tuple(self.subscriptions))
            self.ctx.send_acknowledged(broker, update, timeout=self.ack_timeout)
        self.ctx.set_timer("renew subscriptions", RENEWAL_INTERVAL_US)

    # Tasks from a queue

    def on_task(self, sender: int, task: messages.Task) -> None:
        """Accept a task. With a prefetch above 1, it may have to wait for earlier tasks."""
        if not self.is_acceptable(task):
            return
        if self.params.delivery != "at-least-once":
            if task.id in self.received:
                self.ctx.send(sender, messages.Done(task.id))  # the broker missed the first report
                return
            if any(task.id == other.id for _, other in self.tasks):
                return
        self.tasks.append((sender, task))
        if len(self.tasks) == 1:
            self.start_task()

    def on_poll(self, sender: int, poll: messages.Poll) -> None:
        """Reply if idle. With exactly-once delivery, first repeat any report that the broker has missed.

        Otherwise the broker would give the finished task to another worker, which cannot recognize it as a duplicate.
        """
        finished = [id for id in poll.task_ids if id in self.received]
        if finished and self.params.delivery == "exactly-once":
            for id in finished:
                self.ctx.send(sender, messages.Done(id))
        elif not self.tasks:
            self.ctx.send(sender, messages.Idle(poll.task_ids))

    def start_task(self) -> None:
        """Start the first task. It takes 0.5 to 1.5 times the parameter `work`."""
        self.ctx.work("finish task", max(1, round(self.params.work * SECOND * (0.5 + self.rng.uniform()))))

    def finish_task(self) -> None:
        """Report the first task as done. With exactly-once delivery, it counts only when the broker gets the report."""
        broker, task = self.tasks.pop(0)
        is_new = self.received.add(task.id)
        self.ctx.note(notes.Executed(task.id, not is_new))
        if self.params.delivery == "exactly-once":
            pass
        elif is_new:
            self.ctx.note(notes.Delivered(task, self.id, task.id[0]))
        else:
            self.ctx.note(notes.Duplicate(task.id, self.id, acted=True))
        self.ctx.send(broker, messages.Done(task.id))
        if self.tasks:
            self.start_task()

    renamed_attributes = former_names.ENDPOINT


def _response_capacity(params: MessagingParams) -> int:
    """Return how many responses to store: enough for the requests of all endpoints in one retry period."""
    requests = round(params.agents * params.rate * params.retry_period_us / SECOND)
    return min(max(MIN_STORED_RESPONSES, requests), MAX_STORED_RESPONSES)
