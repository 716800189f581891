"""The base classes of messages. Messages are immutable, because the sender and the receiver share one object."""

from __future__ import annotations

from typing import Any, ClassVar, dataclass_transform

from msgspec import Struct, field
from msgspec.structs import replace

from engine.declarations.authoring.overrides import check_overrides
from engine.declarations.display import MessageDisplay


@dataclass_transform(frozen_default=True, field_specifiers=(field,))
class Message(Struct, frozen=True):
    """Base class of messages. An agent handles a `RequestVote` in its method `on_request_vote(sender, message)`.

        class RequestVote(Message):
            term: int

    A message is immutable, because the sender and the receiver share one object. `but` returns a changed copy.

    A message class cannot be called `Start`, `Restart`, `Crash`, `Timer`, `Misbehave` or `Message`, because its handler
    would replace a hook. `Request` and `Reply` work with `on_request(self, sender, message)` and
    `on_reply(self, sender, message)`, unless you also use `ctx.request`, which calls these hooks with their own
    arguments. Beside your own `Reply`, write the rule of that name as `swarmscope.Reply`.

    Attributes:
        display: The label, the fields and the receiver's rule. Without it, the screen shows the class name and all
            fields.
    """

    display: ClassVar[MessageDisplay]

    def __init_subclass__(cls, **kwargs: Any) -> None:
        super().__init_subclass__(**kwargs)
        check_overrides(cls)

    def but[M: Message](self: M, **changes: Any) -> M:
        """Return a copy of the message with the fields in `changes` replaced."""
        return replace(self, **changes)


class Wrapped(Message, frozen=True):
    """A message that wraps `content`. The screen shows the content, followed by the wrapper's own fields."""

    content: Any

    def name_in_content(self, agent: int) -> str:
        """Return the name for an `agent` id in the content, or an empty string if it means an agent of the run."""
        return ""
