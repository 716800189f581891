"""The messages of the gossip protocol, and the updates and advertisements that they carry."""

from typing import Annotated, ClassVar

from msgspec import Meta

from engine.base.plural import plural
from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.declarations.messages import Message
from engine.protocols.wellformed import Number
from scenarios.gossip.protocol import precedence, stopping

MAX_TEXT_LENGTH = 1000  # characters
MAX_VERSION = 10**9
MAX_WORD_LENGTH = 100  # characters in a key or a capability
Word = Annotated[str, Meta(min_length=1, max_length=MAX_WORD_LENGTH)]


class Entry(Message):
    """A version of an update, published by the agent `origin`."""

    key: Word
    version: Annotated[int, Meta(ge=1, le=MAX_VERSION)]
    origin: Number
    text: Annotated[str, Meta(max_length=MAX_TEXT_LENGTH)]
    deleted_at: ClassVar[int] = precedence.NOT_DELETED  # only a death certificate has a time

    def newer_than(self, other: Entry | None) -> bool:
        """Return whether this entry supersedes `other`."""
        if other is None:
            return True
        own = precedence.rank(self.version, self.origin, self.deleted_at, self.text)
        return own > precedence.rank(other.version, other.origin, other.deleted_at, other.text)

    def contradicts(self, other: Entry) -> bool:
        """Return whether the entries differ only in their text, which means that one was falsified."""
        return self.text != other.text and self == other.but(text=self.text)

    def display_text(self, formatter: Formatter) -> str:
        return f"{self.key} v{self.version}" + (" deleted" if self.deleted_at >= 0 else "")


class DeathCertificate(Entry):
    """The record that a version was deleted (§2). It supersedes that version, and spreads like an update.

    `deleted_at` is in µs, by the clock of the agent that deleted it.
    """

    deleted_at: Number  # type: ignore[misc]


class Advert(Message):
    """An agent's advertisement of itself. `time` is its start time in µs; a later one replaces an earlier one."""

    agent: Number
    capability: Word
    time: int

    def display_text(self, formatter: Formatter) -> str:
        return f"{formatter.agent(self.agent)} (service: {self.capability})"


MEMBER = Field(
    "memberInfo", "a piggybacked record of one member, by which agents discover each other", "advert", summary=False
)
CARRIED_UPDATES = "update {entries.key} v{entries.version}"


def _count_updates(message: Push | Answer) -> str:
    return f"with {plural(len(message.entries), 'update')}" if message.entries else "without updates"


def _count_known(message: Feedback) -> str:
    return f"({len(message.new):,} new, {len(message.known):,} known)"


class Push(Message):
    """The sender's database (anti-entropy) or hot rumours (rumour mongering). `asks` requests an answer (push-pull)."""

    entries: tuple[Entry, ...]
    advert: Advert
    asks: bool = False

    display = MessageDisplay(
        "Push",
        Field("updates", "the sender's database or its hot rumours, as key and version", "entries"),
        Field("pull", "the sender also wants the receiver's updates (push-pull)", "asks", optional=True),
        MEMBER,
        about=CARRIED_UPDATES,
        rule="Keep each update that is newer than the stored version. For push-pull, reply with the updates that "
        "the sender may lack. In rumour mongering with feedback, report which rumours were already known.",
        name="push",
        subject="with {entries.key} v{entries.version}",
        detail=_count_updates,
    )


class Pull(Message):
    """A request for the updates that are newer than `known`."""

    known: tuple[Entry, ...]
    advert: Advert

    display = MessageDisplay(
        "Pull",
        Field(
            "knownVersions",
            "the versions that the sender already has; rumour mongering lists none",
            "known",
            optional=True,
        ),
        MEMBER,
        rule="Reply with the updates that are newer than the sender's (anti-entropy), or with the hot rumours if "
        "there are any.",
        name="pull",
        detail="",
    )


class Answer(Message):
    """The reply to a pull or push-pull: updates that the requester may lack."""

    entries: tuple[Entry, ...]
    advert: Advert

    display = MessageDisplay(
        "PullReply",
        Field("updates", "the updates that the requester may lack, as key and version", "entries"),
        MEMBER,
        about=CARRIED_UPDATES,
        rule="Keep each update that is newer than the stored version, and raise the sender's reputation. In "
        "rumour mongering with feedback, report which rumours were already known.",
        name="reply",
        subject="with {entries.key} v{entries.version}",
        detail=_count_updates,
    )


class AnswerV2(Answer):
    """An answer of version 2. It also carries the advertisement of its sender; version 1 ignores that field."""

    sender_advert: Advert

    display = MessageDisplay(
        "PullReplyV2",
        *Answer.display.fields,
        Field("senderInfo", "the sender's own member record", "sender_advert", summary=False),
        rule="Handle it as a PullReply. An agent of version 2 also stores the sender's member record.",
        name=("reply of version 2", "reply v2"),
        detail=_count_updates,
    )


class Checksum(Message):
    """The start of an anti-entropy exchange in version 2: a hash of the sender's database. Version 1 cannot read it."""

    value: bytes
    advert: Advert

    display = MessageDisplay(
        "Checksum",
        Field("databaseHash", "a hash of all the sender's updates", "value"),
        MEMBER,
        rule="If the own database has the same hash, reply with no updates. Otherwise reply ChecksumMismatch "
        "(§1.3). Version 1 ignores this message.",
        name="checksum",
        detail="",
    )


class Mismatch(Message):
    """The reply to a checksum that differs from the receiver's. The agents then compare their databases."""

    advert: Advert

    display = MessageDisplay(
        "ChecksumMismatch",
        MEMBER,
        short_label="Mismatch",
        rule="Start a full push, pull or push-pull exchange with the sender.",
        name=("checksum mismatch", "mismatch"),
    )


class Feedback(Message):
    """The receiver's report of which rumours were new to it and which it already had."""

    new: tuple[str, ...]
    known: tuple[str, ...]

    display = MessageDisplay(
        "RumourFeedback",
        Field("new", "the rumours that were new to the sender of this message", optional=True),
        Field("alreadyKnown", "the rumours that it already had", "known", optional=True),
        short_label="Feedback",
        rule=stopping.FEEDBACK_RULE,
        name="feedback",
        detail=_count_known,
    )


class Hello(Message):
    """An announcement that the sender has joined or restarted."""

    advert: Advert

    display = MessageDisplay(
        "Join",
        Field("newMember", "the agent that has joined or restarted", "advert"),
        rule="Add the agent to the partial view, stop distrusting it if it has restarted, and reply with the own "
        "member record.",
        name=("join request", "join"),
        detail="",
    )


class Welcome(Message):
    """The reply to a hello."""

    advert: Advert

    display = MessageDisplay(
        "JoinReply",
        Field("senderInfo", "the sender's member record", "advert"),
        rule="Add the sender to the partial view, and stop sending it Join messages.",
        name="join reply",
        detail="",
    )


class Warn(Message):
    """A first-hand report that a peer does not reply."""

    peer: Number

    display = MessageDisplay(
        "Warning",
        Field("peer", "the peer that did not reply to the sender", format="agent"),
        rule="Avoid the peer if another agent has also warned about it recently. Do not forward the warning.",
        name="warning",
        detail="",
    )
