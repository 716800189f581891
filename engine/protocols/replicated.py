"""A replicated bank, independent of the protocol that orders its requests (Schneider, Implementing Fault-Tolerant
Services Using the State Machine Approach, 1990).

Clients' transfer requests are batched, and each batch becomes a block in one chain. Replicas that execute the same
blocks have the same accounts and send the same replies.
"""

from collections.abc import Sequence
from functools import lru_cache
from hashlib import sha256
from typing import Annotated, ClassVar

from msgspec import Meta, Struct, field, msgpack

from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.protocols.authentication import AUTHENTICATOR, Authenticated
from engine.protocols.ledger import MAX_ADDRESS_LENGTH, Amount, Ledger, Transfer, encode
from engine.protocols.wellformed import Digest, Number

Result = Annotated[str, Meta(max_length=512)]
"""The result of a request: `paid`, or `refused` with the reason."""

Accounts = tuple[tuple[Annotated[str, Meta(max_length=MAX_ADDRESS_LENGTH)], Amount], ...]

REQUEST_NAME = "request {timestamp} of {client}"


class Request(Authenticated):
    """A client's request for a transfer.

    A client's timestamps increase, so each request is executed at most once. Requests are signed because replicas
    forward them.
    """

    transfer: Transfer
    timestamp: Number
    client: Number
    signed: ClassVar[bool] = True
    written_by: ClassVar[str] = "client"

    display = MessageDisplay(
        "REQUEST",
        Field("client", "the client that signed the request (c)", format="agent"),
        Field("timestamp", "orders the client's requests, so that each executes once (t)"),
        Field("op", "the operation to execute (o)", "transfer"),
        AUTHENTICATOR,
        about=REQUEST_NAME,
        rule="If this is the client's last executed request, resend the reply. Queue a newer one and start the "
        "view-change timer. The primary assigns it a sequence number; a backup relays a request from the "
        "client to the primary.",
        subject="{timestamp}",
    )

    def content(self) -> bytes:
        return request_digest(self)

    def display_text(self, formatter: Formatter) -> str:
        return f"{formatter.agent(self.client)} #{self.timestamp}: {formatter.text(self.transfer)}"


Batch = tuple[Request, ...]


@lru_cache(maxsize=16_384)
def request_digest(request: Request) -> bytes:
    """Return the SHA-256 digest of a request."""
    return sha256(b"request %d %d " % (request.client, request.timestamp) + encode(request.transfer)).digest()


@lru_cache(maxsize=16_384)
def digest_of(batch: Batch) -> bytes:
    """Return the SHA-256 digest of a batch, including its clients' signatures. An empty batch is the null request."""
    hasher = sha256(b"batch")
    for request in batch:
        hasher.update(request_digest(request) + sha256(request.auth).digest())
    return hasher.digest()


# --- the chain ------------------------------------------------------------------------------------

GENESIS = sha256(b"genesis").digest()


class Block(Struct, frozen=True):
    """An executed batch. Its id depends on every earlier block in the chain."""

    id: bytes
    seq: int
    parent: bytes
    digest: bytes  # of the batch
    batch: Batch

    @property
    def name(self) -> str:
        """The abbreviated id, for display."""
        return short_digest(self.id)


def short_digest(digest: bytes) -> str:
    """Return the first 16 hex digits of `digest`, for display."""
    return digest[:8].hex()


@lru_cache(maxsize=16_384)
def make_block(seq: int, parent: bytes, batch: Batch) -> Block:
    """Return the block with sequence number `seq` that appends `batch` to the block `parent`."""
    digest = digest_of(batch)
    return Block(sha256(b"block %d " % seq + parent + digest).digest(), seq, parent, digest, batch)


class Executed(Struct, frozen=True):
    """A block that a replica executed, with the view (or term) and the time in µs.

    `by_votes` is true if the replica counted the votes itself, and false if it learned the decision from its peers.
    """

    block: Block
    view: int
    time: int
    by_votes: bool = True

    def display_text(self, formatter: Formatter) -> str:
        return f"seq {self.block.seq:,} in view {self.view}"


# --- the state ------------------------------------------------------------------------------------


class Snapshot(Struct, frozen=True):
    """A replica's whole state after the batch `seq`, for state transfer."""

    seq: Number
    head: Digest  # the last block
    balances: Accounts
    nonces: Accounts
    replies: tuple[tuple[Number, Number, Result], ...]  # client, timestamp and result of its last request

    def digest(self) -> bytes:
        """Return the SHA-256 digest of the snapshot."""
        return _snapshot_digest(self)

    def display_text(self, formatter: Formatter) -> str:
        return f"state after seq {self.seq:,}"


@lru_cache(maxsize=4_096)
def _snapshot_digest(snapshot: Snapshot) -> bytes:
    return sha256(b"state " + msgpack.encode(snapshot)).digest()


class Bank(Struct):
    """The replicated service: accounts, and the last reply to each client."""

    ledger: Ledger = field(default_factory=Ledger)
    replies: dict[int, tuple[int, str]] = {}  # client → timestamp and result of its last request

    def last_timestamp(self, client: int) -> int:
        """Return the timestamp of the last executed request of `client`, or -1 if there is none."""
        return self.replies[client][0] if client in self.replies else -1

    def execute(self, batch: Batch) -> Sequence[Request]:
        """Execute the requests of `batch` that are newer than their client's last request, and return them."""
        executed = []
        for request in batch:
            if request.timestamp > self.last_timestamp(request.client):
                problem = self.ledger.problem(request.transfer)
                if not problem:
                    self.ledger.apply((request.transfer,))
                self.replies[request.client] = (request.timestamp, f"refused: {problem}" if problem else "paid")
                executed.append(request)
        return executed

    def snapshot(self, seq: int, head: bytes) -> Snapshot:
        """Return the current state, labelled with the sequence number `seq` and the block id `head`."""
        balances, nonces = sorted(self.ledger.balances.items()), sorted(self.ledger.nonces.items())
        replies = tuple([(client, *last) for client, last in sorted(self.replies.items())])
        return Snapshot(seq, head, tuple(balances), tuple(nonces), replies)

    def restore(self, snapshot: Snapshot) -> None:
        """Replace the state with that of `snapshot`."""
        self.ledger.balances, self.ledger.nonces = dict(snapshot.balances), dict(snapshot.nonces)
        self.replies = {client: (timestamp, result) for client, timestamp, result in snapshot.replies}
