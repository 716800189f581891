"""The envelope for requests, replies, acknowledgements, floods, topics and expiring messages."""

from typing import Any, Literal

from msgspec import Struct

from engine.declarations.display import Field, MessageDisplay


class Envelope(Struct, frozen=True):
    """A message body with the headers that engine/runtime/messaging.py needs.

    `correlation` matches a reply or an ack to its request, and identifies the copies of one flood. `origin` is the
    agent that started a flood, `hops` how often it may still be forwarded, and `expires` the expiry time in µs.
    """

    purpose: Literal["request", "reply", "acked", "ack", "topic", "flood", "expiring"]
    body: Any
    correlation: int = 0
    topic: str = ""
    origin: int = 0
    hops: int = 0
    expires: int = 0


ENVELOPE_DISPLAYS = {
    "request": MessageDisplay(
        "",
        Field("requestId", "matches the reply to this request; a retry has the same id", "correlation"),
        rule="Handle the request, even if it is a retry, and reply with the same request id.",
    ),
    "reply": MessageDisplay(
        "",
        Field("inReplyTo", "the id of the request that this message answers", "correlation"),
        rule="Ignore the reply unless its request is still pending. Otherwise cancel the retry timer.",
    ),
    "acked": MessageDisplay(
        "",
        Field("messageId", "matches the ack to this message; a retransmission has the same id", "correlation"),
        rule="Send an ack, and discard the message if its id has been seen before.",
    ),
    "ack": MessageDisplay(
        "Ack",
        Field("messageId", "the id of the acknowledged message", "correlation"),
        rule="If the message is still unacknowledged, stop retransmitting it.",
    ),
    "topic": MessageDisplay("", Field("topic", "the topic to which the message was published")),
    "flood": MessageDisplay(
        "",
        Field("origin", "the agent that started the flood", format="agent"),
        Field("ttl", "how many more times the message may be forwarded", "hops"),
        Field("floodId", "identifies the copies of one flood", "correlation", summary=False),
        rule="Discard a copy of a known flood. Otherwise forward it to the other neighbours if its ttl is above 0.",
    ),
    "expiring": MessageDisplay(
        "",
        Field("expires", "the latest time of delivery", format="time"),
        rule="Drop the message if it has expired.",
    ),
}
"""The headers and the receiver's rule for each purpose. Only an ack has a label, because it has no body."""
