"""The messages between endpoints and brokers."""

from collections.abc import Iterable
from zlib import crc32

from msgspec import msgpack
from msgspec.structs import asdict

from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.declarations.messages import Message

MAX_TEXT_CHARS = 1000
MAX_PARTS = 1000  # of an order
ANY_RECEIVER = -1  # a task goes to any free worker, and a publication to all subscribers
Id = tuple[int, int, int]
"""A correlation identifier: the original sender, its sequence number, and the part number (0 for a whole message)."""


def format_id(id: Id, formatter: Formatter) -> str:
    """Format a correlation identifier as `e-1#32`, or as `e-1#32.2` for a part."""
    origin, number, part = id
    return f"{formatter.agent(origin)}#{number}" + (f".{part}" if part else "")


def format_ids(ids: Iterable[Id], formatter: Formatter) -> str:
    """Format several correlation identifiers."""
    return formatter.text([format_id(id, formatter) for id in ids])


def format_receiver(agent: int, formatter: Formatter) -> str:
    return "any" if agent == ANY_RECEIVER else formatter.agent(agent)


ID = Field("id", "the correlation id, as original sender#sequence number", format=format_id)


class AppMessage(Message):
    """An application message. It keeps its `id` across retries and hops, and `to` is its final receiver."""

    id: Id
    to: int
    text: str
    born: int = 0  # creation time in µs, by the true clock
    expires: int = 0  # µs by the sender's clock; 0: never
    topic: str = ""
    parts: int = 1  # the number of parts, if it was split
    told: bool = False  # whether the Events pane reports it: messages from commands, and each endpoint's first

    display = MessageDisplay(
        "Message",
        ID,
        Field("topic", "the topic of a publication or a request", optional=True),
        Field("body", "the payload", "text"),
        Field(
            "to",
            "the final receiver; any: a free worker, or all subscribers",
            format=format_receiver,
            summary=False,
        ),
        Field("parts", "the number of parts into which the order was split", when=lambda message: message.parts > 1),
        Field("expires", "the time after which it is dropped", format="time", when=lambda message: message.expires),
        Field("createdAt", "when the original sender created it", "born", "time", summary=False),
        Field("reported", "whether the Events pane follows this message", "told", summary=False),
    )

    def convert_to[M: AppMessage](self, kind: type[M]) -> M:
        """Return a copy as an instance of `kind`."""
        return kind(**asdict(self))

    def has_expired(self, now: int) -> bool:
        return self.expires != 0 and now > self.expires

    def is_valid(self, now: int, agent_count: int) -> bool:
        """Check that the fields are plausible at time `now` (µs), in a run that has had `agent_count` agents."""
        return (
            0 <= self.id[0] < agent_count
            and ANY_RECEIVER <= self.to < agent_count
            and 0 <= self.born <= now
            and 0 < self.parts <= MAX_PARTS
            and len(self.text) + len(self.topic) <= 3 * MAX_TEXT_CHARS
        )

    def display_text(self, formatter: Formatter) -> str:
        return format_id(self.id, formatter)


class Letter(AppMessage):
    """A one-way message: a direct message, a publication, or a task sent to a queue."""

    display = MessageDisplay(
        "Message",
        *AppMessage.display.fields,
        rule="Drop it if it has expired, or if the broker's queue is full. Otherwise send an ack, unless "
        "delivery is at most once. The final receiver processes it, and skips a duplicate unless delivery "
        "is at least once. A broker or pipeline stage forwards it once.",
        name="message",
    )


class Returned(AppMessage):
    """An undeliverable part of an order, returned to the order's sender."""

    display = MessageDisplay(
        "Undeliverable",
        *AppMessage.display.fields,
        short_label="Returned",
        rule="Send an ack, and move the whole order to the dead letters, once.",
        name=("undeliverable message", "returned"),
    )


class Question(AppMessage):
    """A request. The `Answer` serves as its ack."""

    display = MessageDisplay(
        "Request",
        *AppMessage.display.fields,
        rule="Send a response unless the request has expired. For a duplicate, repeat the stored response, "
        "unless delivery is at least once.",
        name="request",
    )


class Answer(Message):
    """The response to a `Question`."""

    id: Id
    text: str

    display = MessageDisplay(
        "Response",
        ID,
        Field("body", "the answer", "text"),
        rule="Stop retrying the request, and cache the answer if the cache is on.",
        name="response",
    )


class Task(AppMessage):
    """A message from a queue to a worker. `Done` serves as its ack."""

    display = MessageDisplay(
        "DeliverTask",
        *AppMessage.display.fields,
        rule="Run the task after those that are already waiting. Unless delivery is at least once, skip a "
        "duplicate, and report it again if it is done.",
        name="task",
    )


class Receipt(Message):
    """The ack of a message."""

    id: Id

    display = MessageDisplay(
        "Ack",
        ID,
        rule="Stop retransmitting the message with this id.",
        name="ack",
    )


class ReceiptV2(Receipt):
    """An ack of version 2. It repeats `earlier` acks in case they were lost; version 1 ignores that field."""

    earlier: tuple[Id, ...]

    display = MessageDisplay(
        "AckV2",
        ID,
        Field("alsoAcks", "the previous acks again, in case they were lost", "earlier", format_ids, optional=True),
        rule="Stop retransmitting the message with this id. Version 2 also does so for the repeated acks.",
        name=("ack of version 2", "ack v2"),
    )


class Done(Message):
    """A worker's report that it has finished a task."""

    id: Id

    display = MessageDisplay(
        "TaskDone",
        ID,
        rule="If the task is still assigned, remove it, cancel its visibility timeout, and dispatch the next "
        "queued tasks.",
        name="task done",
    )


class Poll(Message):
    """A broker's question whether a worker is idle, with the tasks that it has assigned to that worker."""

    task_ids: tuple[Id, ...]

    display = MessageDisplay(
        "PollWorker",
        Field("tasks", "the tasks that the worker has not reported as done", "task_ids", format_ids, optional=True),
        short_label="Poll",
        rule="With exactly-once delivery, report again any of these tasks that is done. Otherwise, reply if no task "
        "is running.",
        name="poll",
    )


class Idle(Message):
    """An idle worker's reply to a `Poll`. It repeats the ids, so that it does not apply to later assignments."""

    task_ids: tuple[Id, ...]

    display = MessageDisplay(
        "WorkerIdle",
        Field("tasks", "the tasks of the poll", "task_ids", format_ids, optional=True),
        short_label="Idle",
        rule="Free the prefetch slots of these tasks, and dispatch the next queued tasks. These tasks are requeued "
        "only at their visibility timeout.",
        name=("worker idle", "idle"),
    )


class Bundle(Message):
    """A batch of messages in one transmission."""

    letters: tuple[AppMessage, ...]

    display = MessageDisplay(
        "Batch",
        Field("messages", "the ids of the messages in this transmission", "letters"),
        rule="Handle each message as if it had arrived alone.",
        name="batch",
    )


class Frame(Bundle):
    """A transmission of version 2: one or more messages with their CRC-32. Version 1 cannot read it."""

    checksum: int

    display = MessageDisplay(
        "Frame",
        *Bundle.display.fields,
        Field("crc32", "the checksum of the messages", "checksum", lambda value, _: f"{value:08x}"),
        rule="If the checksum matches, handle each message as if it had arrived alone. Otherwise send no ack, so "
        "that the sender retries. Version 1 cannot read a frame.",
        name="frame",
    )


def checksum_of(letters: tuple[AppMessage, ...]) -> int:
    """Return the checksum that a `Frame` with these messages must have."""
    return crc32(msgpack.encode(letters))


class Connect(Message):
    """A connection request, or its confirmation."""

    display = MessageDisplay(
        "Connect",
        rule="Confirm a connection request. On the confirmation, add the connection to the pool and send the "
        "waiting batch.",
        name=("connection request", "connect"),
    )


class WhoKnows(Message):
    """A service discovery query for agents that can answer requests about `topic`."""

    topic: str

    display = MessageDisplay(
        "DiscoverService",
        Field("topic", "the topic for which the sender needs a responder"),
        short_label="Discover",
        rule="Reply if this endpoint serves the topic.",
        name=("service query", "query"),
    )


class IKnow(Message):
    """A positive reply to `WhoKnows`."""

    topic: str

    display = MessageDisplay(
        "ServiceAvailable",
        Field("topic", "a topic that the sender serves"),
        short_label="Available",
        rule="If requests are waiting for this topic, remember the sender as its responder, and send them to it.",
        name=("service offer", "offer"),
    )


class Subscriptions(Message):
    """All of the sender's topics and patterns, such as `news/*`. The version with the highest `number` applies."""

    number: int
    topics: tuple[str, ...]

    display = MessageDisplay(
        "Subscribe",
        Field("topics", "all topics and patterns to which the sender subscribes"),
        Field("subscriptionVersion", "increases with each change of the subscriptions", "number"),
        rule="Replace the sender's subscriptions, unless a later version is stored.",
        name="subscription",
    )
