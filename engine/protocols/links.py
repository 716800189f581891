"""FIFO perfect links: exactly-once, in-order delivery over a network that loses, duplicates and reorders messages.

See C. Cachin, R. Guerraoui and L. Rodrigues, Introduction to Reliable and Secure Distributed Programming, 2011,
sections 2.4 and 3.9.
"""

from collections.abc import Hashable
from typing import Any, Protocol

from msgspec import Struct, field

from engine.base.duration import SECOND
from engine.declarations.display import Field, MessageDisplay
from engine.declarations.messages import Message, Wrapped
from engine.protocols.sequences import Resequencer

SEND_AGAIN = "send again"
"""The name of the retransmission timer."""


class Wire(Protocol):
    """The part of an agent's context that links use.

    Attributes:
        timers: The agent's running timers, by name.
    """

    timers: Any

    def send(self, to: int, message: Any) -> int:
        """Send a message, which may be lost."""

    def set_timer(self, name: Hashable, delay: int) -> None:
        """Call the agent's `on_timer(name)` after `delay` µs."""


class Numbered(Wrapped, frozen=True):
    """A message with its sequence number on the link, counted from 1.

    Attributes:
        number: The sequence number. A retransmission has the same one.
    """

    number: int

    display = MessageDisplay(
        "",
        Field("linkSeq", "the sequence number on this link", "number"),
        rule="Acknowledge the message, discard a duplicate, and deliver messages in the order of their sequence "
        "numbers.",
    )


class Arrived(Message):
    """A cumulative ack of all messages up to the number `last`.

    Attributes:
        last: The highest sequence number up to which every message has arrived.
    """

    last: int

    display = MessageDisplay(
        "LinkAck",
        Field("upTo", "the sender has received every message up to this sequence number", "last"),
        rule="Stop retransmitting the messages up to this sequence number.",
    )


class Links(Struct):
    """An agent's exactly-once, in-order links to all other agents.

    The agent must pass on two kinds of message and one timer:

        durable = ("links",)                          # otherwise a crash loses unacknowledged messages

        self.links = Links()                          # in __init__
        self.links.send(self.ctx, to, message)        # in place of self.ctx.send(to, message)

        def on_numbered(self, sender, numbered):
            for message in self.links.take(self.ctx, sender, numbered):
                self.on_message(sender, message)

        def on_arrived(self, sender, arrived):
            self.links.settle(sender, arrived)

        def on_timer(self, name):                     # and in on_restart, since a crash stops the timers
            self.links.send_again(self.ctx)
    """

    patience: int = SECOND
    """The retransmission timeout in µs."""

    sent: dict[int, int] = field(default_factory=dict)
    """The number of messages sent to each agent."""

    waiting: dict[int, dict[int, Any]] = field(default_factory=dict)
    """The unacknowledged messages to each agent, by sequence number."""

    order: dict[int, Resequencer[Any]] = field(default_factory=dict)
    """The reorder buffer for each sender."""

    def send(self, wire: Wire, to: int, message: Any) -> None:
        """Send `message` to the agent `to`. It is delivered after all earlier messages to that agent."""
        number = self.sent[to] = self.sent.get(to, 0) + 1
        self.waiting.setdefault(to, {})[number] = message
        wire.send(to, Numbered(message, number))
        if SEND_AGAIN not in wire.timers:
            wire.set_timer(SEND_AGAIN, self.patience)

    def take(self, wire: Wire, sender: int, numbered: Numbered) -> list[Any]:
        """Acknowledge a received message, and return all messages from `sender` that can now be delivered in order."""
        order = self.order.setdefault(sender, Resequencer())
        ready = order.add_and_release(numbered.number, numbered.content) if numbered.number > order.last else []
        wire.send(sender, Arrived(order.last))
        return ready

    def settle(self, sender: int, arrived: Arrived) -> None:
        """Discard the messages that `arrived` acknowledges."""
        waiting = self.waiting.get(sender, {})
        for number in [one for one in waiting if one <= arrived.last]:
            del waiting[number]

    def send_again(self, wire: Wire) -> None:
        """Retransmit all unacknowledged messages, and restart the timer if there are any."""
        for to, waiting in self.waiting.items():
            for number, message in waiting.items():
                wire.send(to, Numbered(message, number))
        if any(self.waiting.values()):
            wire.set_timer(SEND_AGAIN, self.patience)
