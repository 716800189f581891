"""Signed statements, such as votes, that every node should have.

Any node can forward a statement, because the signature proves its origin. Nodes recover lost statements by comparing
checksums with a peer (anti-entropy, Demers et al. 1987).
"""

from typing import ClassVar

from engine.declarations.display import Field, MessageDisplay
from engine.declarations.messages import Message
from engine.protocols.authentication import Authenticated
from engine.protocols.wellformed import Number

CHECKSUM_SIZE = 7  # bytes of each signature that enter the checksum


class Statement(Authenticated):
    """The base class of signed messages about an epoch."""

    signer: Number
    epoch: Number
    signed: ClassVar[bool] = True
    written_by: ClassVar[str] = "signer"


class GetStatements(Message):
    """A request for all statements from `epoch` on, unless the receiver's checksum for them matches."""

    epoch: Number
    checksum: Number

    display = MessageDisplay(
        "SyncRequest",
        Field("votesFromEpoch", "the sender wants the votes or log entries from this epoch on", "epoch"),
        Field(
            "hashOfKnownVotes",
            "a hash of those that it has",
            "checksum",
            format=lambda value, _: f"{value & 0xFFFF:04x}",
        ),
        short_label="Sync",
        rule="If the own checksum for these epochs differs, send all signed votes or log entries of them "
        "(anti-entropy).",
        name=("sync request", "sync"),
    )


class Statements[S: Statement](dict[int, dict[bytes, S]]):
    """A node's statements, by epoch and content. A second signature on the same content adds nothing."""

    def add(self, statement: S) -> None:
        """Store a statement whose signature has been verified."""
        self.setdefault(statement.epoch, {})[statement.content()] = statement

    def holds(self, statement: S) -> bool:
        """Return whether a statement with the same content is stored."""
        return statement.content() in self.get(statement.epoch, ())

    def prune(self, epoch: int) -> None:
        """Discard the statements before `epoch`."""
        for old in [stored for stored in self if stored < epoch]:
            del self[old]

    def from_epoch(self, epoch: int) -> list[S]:
        """Return the statements from `epoch` on, in epoch order."""
        return [
            statement
            for stored in sorted([stored for stored in self if stored >= epoch])
            for statement in self[stored].values()
        ]

    def make_sync_request(self, since: int) -> GetStatements:
        """Return an anti-entropy request for the epochs from `since` on."""
        checksum = 0
        for statement in self.from_epoch(since):
            checksum ^= int.from_bytes(statement.auth[:CHECKSUM_SIZE])
        return GetStatements(since, checksum)

    def answer_sync_request(self, request: GetStatements) -> list[S]:
        """Return the statements to send for `request`: none if the checksums match."""
        return [] if request == self.make_sync_request(request.epoch) else self.from_epoch(request.epoch)
