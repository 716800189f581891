"""The messages of the security scenario, and the records that they carry."""

from collections.abc import Iterable
from typing import Literal

from msgspec import Struct

from engine.base.plural import plural
from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.declarations.messages import Message
from engine.declarations.notes import AgentId
from scenarios.security.protocol.crypto.macaroons import Macaroon

BROKER, AUTHORITY, AUDITOR = 0, 1, 2
FIRST_MEMBER = 3  # the id of the first worker, or of the first party

Operation = Literal["read", "write", "delete"]
Stage = Literal["input", "total"]


class Certificate(Struct, frozen=True, array_like=True):
    """The authority's statement that these public keys belong to `subject`. A reissue has the next `serial`."""

    subject: AgentId
    serial: int
    signing_key: bytes
    static_key: bytes
    signature: bytes = b""

    def display_text(self, formatter: Formatter) -> str:
        return f"{formatter.agent(self.subject)}, serial {self.serial}"


# The bodies of requests and responses. They travel as bytes, so the adversary learns only what it can decode.


class Task(Struct, frozen=True, array_like=True, tag=True):
    """An operation on a patient's record. `expires` is in µs on the client's clock."""

    nonce: int
    operation: Operation
    record: int
    value: int
    expires: int
    token: Macaroon | None

    @property
    def text(self) -> str:
        return f"{self.operation} r{self.record}" + (f" = {self.value}" if self.operation == "write" else "")

    def display_text(self, formatter: Formatter) -> str:
        return self.text


class Share(Struct, frozen=True, array_like=True, tag=True):
    """Shares of a number and of a vote: either of the sender's own, or of the totals."""

    nonce: int
    stage: Stage
    number: int
    vote: int

    @property
    def text(self) -> str:
        return f"{self.stage} share"

    def display_text(self, formatter: Formatter) -> str:
        return self.text


class Result(Struct, frozen=True, array_like=True, tag=True):
    """The answer to the request with this `nonce`. `value` is what a read found."""

    nonce: int
    denial: str = ""
    value: int | None = None

    @property
    def text(self) -> str:
        return "a result" if self.value is None else f"the value {self.value}"

    def display_text(self, formatter: Formatter) -> str:
        return f"denied: {self.denial}" if self.denial else self.text


Body = Task | Share | Result


class Signed(Struct, frozen=True, array_like=True):
    """The payload of a request or response. Without `signatures`, it has only the body."""

    body: Body
    certificate: Certificate | None = None
    signature: bytes = b""


# Packets pass through the broker, which can read and change every field.


HANDSHAKE_STEPS = {1: "1 of 3: e", 2: "2 of 3: e, ee, s, es", 3: "3 of 3: s, se", 4: "confirmation"}
"""The tokens of each message of Noise XX, by its `counter`."""


def _format_size(data: bytes, _: Formatter) -> str:
    return plural(len(data), "byte")


def format_serials(serials: Iterable[tuple[int, int]], formatter: Formatter) -> str:
    """Format the pairs of a revocation list."""
    return formatter.text([f"{formatter.agent(subject)} before serial {serial}" for subject, serial in serials])


SOURCE = Field("from", "the claimed sender, which the broker can change", "source", "agent")
TARGET = Field("to", "the final receiver", "target", "agent")
SESSION = Field(
    "session",
    "the id of the encrypted session",
    format=lambda value, _: f"{value:x}",
    when=lambda message: message.session,
    summary=False,
)
SIGNATURE = Field("signature", "an Ed25519 signature of the contents", summary=False)


class Packet(Message):
    source: AgentId
    target: AgentId
    session: int  # 0 without encryption
    counter: int  # the number of a handshake message from 1, or the nonce of a transport message
    data: bytes

    display = MessageDisplay(
        "Packet",
        SOURCE,
        TARGET,
        Field("ciphertext", "the encrypted body", "data", _format_size, when=lambda message: message.session),
        Field(
            "plaintext",
            "the body, which the broker can read",
            "data",
            _format_size,
            when=lambda message: not message.session,
        ),
        Field(
            "nonce",
            "counts the messages of the session, so each is encrypted differently",
            "counter",
            when=lambda message: message.session,
        ),
        SESSION,
    )


class Handshake(Packet):
    """A message of Noise XX, which has three, or the responder's confirmation as the fourth."""

    display = MessageDisplay(
        "NoiseHandshake",
        SOURCE,
        TARGET,
        Field(
            "step",
            "the message of the XX pattern, and the keys and exchanges in it",
            "counter",
            lambda value, _: HANDSHAKE_STEPS[value],
        ),
        Field("size", "the keys and the encrypted payload", "data", _format_size, summary=False),
        SESSION,
        short_label="Handshake",
        rule="The broker forwards it. The receiver continues the handshake, checks the peer's certificate if "
        "signatures are on, and sends the next message. It logs a failure as a denial.",
        name="handshake",
    )


class Call(Packet):
    """A request: a task or a share."""

    display = MessageDisplay(
        "Request",
        *Packet.display.fields,
        rule="The broker forwards it. The receiver decrypts it and checks its signature, as far as those are on, "
        "and logs a failure. A worker then checks expiry, replay and permission, and executes the task; a party "
        "stores the share.",
        name="request",
    )


class Response(Packet):
    """The result of a call."""

    display = MessageDisplay(
        "Response",
        *Packet.display.fields,
        rule="The broker forwards it. The receiver decrypts it and checks its signature, as far as those are on. "
        "If its nonce is that of the pending request, the request is complete.",
        name="response",
    )


class Nack(Packet):
    """The responder's report that it has the session of a request, but could not decrypt the request."""

    display = MessageDisplay(
        "Nack",
        *Packet.display.fields,
        rule="The broker forwards it. If it decrypts and names the latest request, the receiver keeps its session "
        "and resends the request at once. After a second nack in a row, it waits for its timeout.",
        name=("negative ack", "nack"),
    )


# The authority and the auditor talk to the other agents directly.


class RevocationList(Message):
    """The lowest valid serial number of each agent that has had a certificate revoked."""

    serials: tuple[tuple[int, int], ...]
    signature: bytes

    display = MessageDisplay(
        "RevocationList",
        Field("revoked", "each agent's certificates below this serial number are invalid", "serials", format_serials),
        SIGNATURE,
        short_label="Revocations",
        rule="If the authority has signed the list, reject the revoked certificates from now on. An older list "
        "undoes no revocation.",
        name=("revocation list", "revocations"),
    )


class TreeHead(Struct, frozen=True):
    """The size and the root of an audit log (RFC 6962, section 3.5)."""

    size: int
    root: bytes

    def display_text(self, formatter: Formatter) -> str:
        return f"{plural(self.size, 'entry')}, root {formatter.text(self.root)}"


class AuditRequest(Message):
    size: int  # of the last tree head that the auditor has seen

    display = MessageDisplay(
        "GetTreeHead",
        Field("knownTreeSize", "the size of the audit log at the last audit", "size"),
        short_label="GetHead",
        rule="Reply with a signed tree head of the audit log, a consistency proof from that size, and the new "
        "entries with their inclusion proofs.",
        name=("audit request", "audit"),
    )


class AuditReply(Message):
    """A signed tree head, its consistency proof from `old_size`, and each newer entry with its inclusion proof."""

    old_size: int
    head: TreeHead
    certificate: Certificate
    signature: bytes
    consistency: tuple[bytes, ...]
    entries: tuple[tuple[bytes, tuple[bytes, ...]], ...]

    display = MessageDisplay(
        "SignedTreeHead",
        Field("treeSize", "the number of entries in the audit log", "head.size"),
        Field("rootHash", "the root of its Merkle tree", "head.root"),
        Field(
            "newEntries",
            "the entries since the last audit, each with an inclusion proof",
            "entries",
            lambda value, _: f"{len(value[0])} bytes, proof of {len(value[1])} hashes",
            count=True,
        ),
        Field("oldTreeSize", "the size at the last audit", "old_size", summary=False),
        Field(
            "consistencyProof",
            "the hashes that prove that the old log is a prefix of the new",
            "consistency",
            count=True,
            summary=False,
        ),
        Field("certificate", "of the log's owner", summary=False),
        SIGNATURE,
        short_label="TreeHead",
        rule="Verify the signature, the consistency proof and each inclusion proof. Raise an alarm if the log "
        "has changed or withholds entries, and store the new tree head (RFC 6962).",
        name=("signed tree head", "tree head"),
    )
