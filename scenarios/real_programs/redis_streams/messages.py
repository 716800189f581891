"""The messages that show what happened to an entry."""

from engine.base.viewdata.main_view import MessageKind
from engine.declarations.messages import Message


class EntryMessage(Message, frozen=True):
    stream: str
    id: str


class Add(EntryMessage, frozen=True):
    fields: str


class Deliver(EntryMessage, frozen=True):
    group: str


class Redeliver(EntryMessage, frozen=True):
    group: str
    deliveries: int


class Ack(EntryMessage, frozen=True):
    group: str


KINDS = (
    MessageKind("add", "○", "blue"),
    MessageKind("deliver", "●", "accent"),
    MessageKind("redeliver", "▲", "warn"),
    MessageKind("ack", "■", "good"),
)
