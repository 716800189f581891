"""The messages of the gossip protocol."""

from engine.declarations.display import Field, MessageDisplay
from engine.declarations.messages import Message
from scenarios.knowledge.protocol.facts import Statement


class Digest(Message):
    """The highest version that the sender has from each source. The receiver answers with what is newer."""

    versions: dict[int, int]
    is_reply: bool = False

    display = MessageDisplay(
        "Digest",
        Field("versions", "the highest version that the sender has from each source", format="agent: _"),
        Field("isReply", "it answers a digest, and gets no digest back", "is_reply", optional=True),
        rule="Send the statements that are newer than these versions. If the sender has newer ones and this is "
        "not a reply, send the own digest back.",
        name="digest",
    )


class Deltas(Message):
    """The statements that a digest lacks, in the order of their versions."""

    statements: tuple[Statement, ...]

    display = MessageDisplay(
        "Deltas",
        Field("statements", "the asserted and retracted facts that the receiver lacks"),
        rule="Store the new statements, resolve contradictions by trust, and update the inferred facts.",
        name=("missing changes", "changes"),
    )
