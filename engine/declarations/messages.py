"""The base classes of messages. Messages are immutable, because the sender and the receiver share one object."""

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

    Choose a name whose handler is not a hook of `Agent`, such as `LockRequest` instead of `Request`. A message class
    cannot be called `Start`, `Restart`, `Crash`, `Timer`, `Misbehave` or `Message`. One called `Request`, `Reply`,
    `NoReply`, `Acknowledged`, `Unacknowledged`, `Topic` or `Reseed` runs as long as nothing calls that hook, as
    `ctx.request` calls `on_request`. Type checkers reject its handler, so `swarmscope check` asks for another name.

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
