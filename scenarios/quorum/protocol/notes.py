"""The notes of clients and nodes, and their text in the Events pane."""

from typing import Literal

from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AgentId, Note, Quiet
from scenarios.common.key_events import Recurring
from scenarios.quorum.protocol.versions import Version, Versions, format_versions

Source = Literal["write", "read repair", "anti-entropy", "handoff"]
"""The way in which a version reached a replica."""


# Clients


class GetStarted(Quiet):
    """A client has sent the requests of a get."""

    key: str


class Got(Note):
    """A get has returned `versions` after `latency` µs."""

    key: str
    versions: Versions
    latency: int

    @property
    def result(self) -> str:
        if len(self.versions) > 1:
            return f"siblings {format_versions(self.versions)}"
        return format_versions(self.versions, "not found (deleted)") or "not found"

    event_text = "{who} gets {key}: {result}."

    display = NoteDisplay(Field("latency", "from the request to its result", format="duration"), label="get-done")


class Wrote(Note):
    """A put or delete has been acknowledged after `latency` µs."""

    key: str
    value: str | None
    timestamp: int
    latency: int
    version: Version
    tone = "good"

    display = NoteDisplay(
        Field("timestamp", "the client's clock at the write", format="time"),
        Field("latency", "from the request to its acknowledgement", format="duration"),
        label="put-done",
    )

    def get_event_text(self) -> str:
        return "{who} deletes {key}." if self.value is None else "{who} puts {key} = {value}."


class TimedOut(Recurring):
    call: str
    key: str
    replies: int
    needed: int
    event_text = "{who} cannot {call} {key}: {replies} of {needed} required replies arrived."
    key_event = "◷ {who} has no quorum"
    tone = "warn"


class LateReply(Note):
    event_text = "{who} received a reply after its timeout. If the network is slow, raise timeout."
    tone = "warn"


# Nodes


class Stored(Quiet):
    """A replica's versions of a key have changed."""

    key: str
    versions: Versions


class Repaired(Note):
    key: str
    source: Source
    event_text = "{who} updates {key} by {source}."
    tone = "accent"


class HintStored(Note):
    key: str
    replica: AgentId
    event_text = "{who} stores {key} with a hint for {replica}."


class HandedOff(Note):
    key: str
    replica: AgentId
    event_text = "{who} hands {key} off to {replica}."
    tone = "accent"


class Purged(Note):
    key: str
    timestamp: int
    tombstones: Versions
    event_text = "{who} purges the tombstone of {key}, whose grace period has ended."

    display = NoteDisplay(Field("timestamp", "the client's clock at the deletion", format="time"))


class Discarded(Quiet):
    """A replica without the key has not stored `tombstones`, because their grace period had already ended."""

    key: str
    tombstones: Versions
