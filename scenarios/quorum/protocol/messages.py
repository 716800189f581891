"""The messages between clients and nodes, and among nodes."""

from typing import Literal

from engine.declarations.display import Field, MessageDisplay
from engine.declarations.messages import Message
from scenarios.quorum.protocol.versions import Versions

Phase = Literal["read", "write", "repair"]
RequestId = tuple[int, Phase]
"""The number of an operation, and one of its phases."""

Entries = dict[str, Versions]
"""The versions of several keys."""


# Operations (§4.5)


REQUEST = Field(
    "request", "the number of the client's operation, and its phase", format=lambda value, _: f"{value[0]}/{value[1]}"
)
KEY = Field("key", "the key")
VERSIONS = Field("versions", "each value with the client that wrote it; several are concurrent siblings")
ENTRIES = Field(
    "keys", "the keys whose versions it carries", "entries", lambda value, formatter: formatter.text(list(value))
)


class Read(Message):
    """Asks a node for its versions of a key."""

    request: RequestId
    key: str

    display = MessageDisplay(
        "Get",
        KEY,
        REQUEST,
        rule="Reply with all stored versions of the key, including those that are kept as hints for other nodes "
        "(§4.5).",
        name="get",
        subject="of {key}",
    )


class ReadReply(Message):
    """Answers a `Read`. A node that does not have the key replies with no versions."""

    request: RequestId
    versions: Versions

    display = MessageDisplay(
        "GetReply",
        VERSIONS,
        REQUEST,
        rule="Count the reply. With R replies, reconcile the versions: a get repairs stale replicas and returns, "
        "and a put or delete continues with the write (§4.5).",
        name=("get reply", "reply"),
    )


class Write(Message):
    """Asks a node to store a new version. `hint` is the replica that it stands in for, if any (§4.6)."""

    request: RequestId
    key: str
    versions: Versions
    hint: int | None = None

    display = MessageDisplay(
        "Put",
        KEY,
        VERSIONS,
        Field(
            "hintFor",
            "the unreachable replica that the receiver stands in for",
            "hint",
            "agent",
            when=lambda message: message.hint is not None,
        ),
        REQUEST,
        rule="Store the version, drop those that its vector clock supersedes, and acknowledge. With a hint, keep "
        "it apart for that replica instead (§4.4, §4.6).",
        name="put",
        subject="of {key}",
    )


class ReadRepair(Message):
    """Gives a replica the versions that its `ReadReply` lacked (§5)."""

    request: RequestId
    key: str
    versions: Versions

    display = MessageDisplay(
        "ReadRepair",
        KEY,
        VERSIONS,
        REQUEST,
        rule="Reconcile these versions with the stored ones, and acknowledge (§5).",
        name=("read repair", "repair"),
    )


class WriteAck(Message):
    """Confirms that a `Write` or `ReadRepair` is stored."""

    request: RequestId

    display = MessageDisplay(
        "PutAck",
        REQUEST,
        rule="Count the ack. A write completes with W acks, and a get once the replicas that it repairs have "
        "acknowledged (§4.5).",
        name=("put ack", "ack"),
    )


# Hinted handoff (§4.6)


class Handoff(Message):
    """Delivers the versions that the sender has kept for the receiver."""

    entries: Entries

    display = MessageDisplay(
        "HintedHandoff",
        ENTRIES,
        short_label="Handoff",
        rule="Reconcile these versions with the stored ones, and acknowledge them (§4.6).",
        name=("hinted handoff", "handoff"),
    )


class HandoffAck(Message):
    """Confirms that the entries of a `Handoff` are stored."""

    entries: Entries

    display = MessageDisplay(
        "HandoffAck",
        ENTRIES,
        rule="Delete the hints for these keys, unless they have changed since the handoff (§4.6).",
        name="handoff ack",
    )


# Anti-entropy (§4.7)


class SyncRoot(Message):
    """Starts a comparison with the Merkle root of the keys that both nodes replicate."""

    root: bytes

    display = MessageDisplay(
        "MerkleRoot",
        Field("hash", "the root of the Merkle tree over the keys that both nodes replicate", "root"),
        rule="If the own root differs, reply with the hashes of its 8 branches (§4.7).",
        name="Merkle root",
    )


class SyncBranches(Message):
    """Answers a root that differs with the hashes of its branches."""

    hashes: tuple[bytes, ...]

    display = MessageDisplay(
        "MerkleBranches",
        Field("hashes", "one hash for each eighth of the ring", count=True),
        short_label="Branches",
        rule="Send the own keys in the branches whose hashes differ (§4.7).",
        name=("Merkle branches", "branches"),
    )


class SyncKeys(Message):
    """Carries the sender's keys in the branches that differ."""

    branches: tuple[int, ...]
    entries: Entries

    display = MessageDisplay(
        "SyncKeys",
        ENTRIES,
        Field("branches", "the branches of the Merkle tree that differ"),
        rule="Reconcile these versions with the stored ones, and reply with the keys that the sender lacks or "
        "has in other versions (§4.7).",
        name=("differing keys", "keys"),
    )


class SyncReply(Message):
    """Carries the versions that `SyncKeys` lacked."""

    entries: Entries

    display = MessageDisplay(
        "SyncKeysReply",
        ENTRIES,
        short_label="SyncReply",
        rule="Reconcile these versions with the stored ones (§4.7).",
        name=("reply with keys", "reply"),
    )
