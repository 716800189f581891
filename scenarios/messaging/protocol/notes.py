"""The notes that messaging agents record, and their text in the Events pane."""

from engine.base.plural import plural
from engine.base.tone import Tone
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note, Quiet
from scenarios.common.key_events import Recurring
from scenarios.messaging.protocol.messages import ANY_RECEIVER, ID, AppMessage, Id, Question, format_receiver


class Sent(Note):
    """A new message to one receiver, or to any free worker."""

    id: Id
    to: int

    display = NoteDisplay(ID, Field("to", "the receiver", format=format_receiver))


class Transmission(Note):
    """A transmission of one or more messages: a first attempt or a retry."""

    to: AgentId
    letters: int

    display = NoteDisplay(Field("messages", "the messages that it carries", "letters"))


class Retried(Note):
    """A sender transmits a message again, because its ack has not arrived in time."""

    id: Id
    to: AgentId
    event_text = "A sender gets no ack in time, and retries."
    tone = "dim"

    display = NoteDisplay(ID)


class Delivered(Note):
    """The first delivery of a message, or the completion of a task."""

    letter: AppMessage
    to: AgentId
    writer: AgentId

    display = NoteDisplay(
        Field("id", "the message's correlation id", "letter"), Field("from", "the original sender", "writer", "agent")
    )

    @property
    def message(self) -> AppMessage:
        """The delivered message. The field keeps its released name, because trace files contain it."""
        return self.letter

    @property
    def id(self) -> Id:
        return self.message.id

    def get_event_text(self) -> str:
        message = self.message
        if not message.told:
            return "A worker completes a task." if message.to == ANY_RECEIVER else "A new message is delivered."
        if message.to == ANY_RECEIVER:
            return "{to} completes a task from {writer}."
        if message.topic and not isinstance(message, Question):
            return "{to} receives “{message.text}” from {writer} on {message.topic}."
        return "{to} receives “{message.text}” from {writer}."

    def get_key_event(self) -> str:
        return "✉ delivered: {writer} → {to}" if self.message.told else ""

    def get_tone(self) -> Tone:
        return "good" if self.message.told else "dim"


class Duplicate(Note):
    """A repeated delivery. `acted` is whether the receiver processed the message again."""

    id: Id
    to: int
    acted: bool

    display = NoteDisplay(
        ID,
        Field("to", "the receiver", format="agent"),
        Field("processedAgain", "the receiver processed it again", "acted"),
    )

    def get_event_text(self) -> str:
        return f"{{who}} receives a duplicate, and {'processes it again' if self.acted else 'discards it'}."

    def get_tone(self) -> Tone:
        return "warn" if self.acted else "plain"


class Executed(Quiet):
    """A worker has run a task. `is_repeat` is whether the same worker has run it before."""

    id: Id
    is_repeat: bool


class Answered(Note):
    """The response to a request. `remembered` is whether it came from the cache."""

    id: Id
    born: int
    remembered: bool
    text: str
    told: bool

    display = NoteDisplay(
        ID,
        Field("requestedAt", "when the request was created", "born", "time"),
        Field("cached", "the response came from the cache", "remembered"),
        hidden=("told",),
    )

    def get_event_text(self) -> str:
        if self.remembered:
            return "{who} answers a request from its cache, without a message: “{text}”."
        return "{who} gets the response “{text}”." if self.told else ""


class Expired(Note):
    """A message has outlived its time to live. `to` is its next hop, and `receiver` the final one."""

    id: Id
    to: int
    receiver: int
    event_text = "{who} drops a message whose time to live has expired."
    tone = "warn"

    display = NoteDisplay(
        ID,
        Field("nextHop", "the agent that it was being sent to", "to", "agent"),
        Field("receiver", "the final receiver", format=format_receiver),
    )


class GivenUp(Recurring):
    """A dead letter: `peer`, the next hop, has not acked the last attempt."""

    id: Id
    to: int
    peer: AgentId
    tries: int
    key_event = "✉ no ack from {peer}"
    tone = "warn"

    display = NoteDisplay(
        ID,
        Field("to", "the final receiver", format="agent"),
        Field("nextHop", "the agent that did not ack", "peer", "agent"),
        Field("attempts", "how often it was sent", "tries"),
        label="dead-letter",
    )

    def get_event_text(self) -> str:
        attempts = plural(self.tries, "attempt")
        return f"{{who}} dead-letters a message: no ack from {{peer}} after {attempts}. It may still have arrived."


class Redelivered(Recurring):
    id: Id
    worker: AgentId
    event_text = "{who} requeues a task: {worker} did not ack it within the visibility timeout."
    key_event = "↺ task of {worker} requeued"
    tone = "warn"

    display = NoteDisplay(ID)


class Full(Note):
    waiting: int
    event_text = "The queue of {who} is full with {waiting} tasks. Producers must retry later."
    key_event = "▣ {who} is full"
    tone = "warn"

    display = NoteDisplay(Field("queued", "the tasks in the queue", "waiting"), label="queue-full")


class Connected(Note):
    """A connection has been opened."""

    to: int

    display = NoteDisplay(Field("to", "the other end of the connection", format="agent"))


class Subscribed(Note):
    """A command adds a subscription."""

    topic: str
    event_text = "{who} subscribes to {topic}."
    key_event = "✉ {who} subscribes"
    tone = "accent"


class Unsubscribed(Note):
    """A command cancels a subscription."""

    topic: str
    event_text = "{who} unsubscribes from {topic}."
    key_event = "✉ {who} unsubscribes"
    tone = "accent"


class Discovered(Note):
    topic: str
    peer: AgentId
    event_text = "{who} discovers that {peer} serves {topic}."
