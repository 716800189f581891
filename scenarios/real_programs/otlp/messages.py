"""The messages that show a call from one agent to another agent, a tool or a model."""

from engine.base.viewdata.main_view import MessageKind
from engine.declarations.messages import Message


class Call(Message, frozen=True):
    name: str
    span: str


class Reply(Message, frozen=True):
    name: str
    took: str


class Error(Message, frozen=True):
    name: str
    error: str
    took: str


KINDS = (MessageKind("call", "●", "accent"), MessageKind("reply", "○", "good"), MessageKind("error", "▲", "bad"))
