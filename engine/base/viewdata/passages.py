"""Messages and causal steps, as diagrams draw them."""

from enum import Enum, auto
from typing import Any, Literal, Protocol

from msgspec import Struct

from engine.base.duration import NEVER
from engine.base.tone import Tone

Fate = Literal["arrived", "moving", "held", "lost", "cut", "dropped"]
"""A message's outcome: delivered, in flight, queued for a frozen agent, lost, blocked by a partition, or dropped by the
receiver.
"""
DROPPED = frozenset({"lost", "cut", "dropped"})
"""The fates of a message that its receiver never handles."""
LANE_EVENTS = 2048
"""The lanes have the messages of this many of the latest events."""


class MessageSummary(Protocol):
    """A message as a label and a list of fields, which are formatted only when a pane draws them."""

    @property
    def message(self) -> Any: ...

    @property
    def label(self) -> str: ...

    @property
    def short_label(self) -> str: ...

    @property
    def item(self) -> str: ...

    @property
    def fields(self) -> tuple[str, ...]: ...

    @property
    def details(self) -> tuple[str, ...]: ...

    @property
    def text(self) -> str: ...


class Passage(Struct, frozen=True):
    """A message between two agents, in flight or completed.

    Attributes:
        sent: The time at which it was sent, in µs.
        due: The time of its delivery or loss.
        source: The id of the sender.
        target: The id of the receiver.
        kind: The kind of message.
        fate: What became of it, such as `arrived` or `lost`.
        index: The index of its delivery or loss event; 0 while it is in flight.
        cause: The event during which it was sent.
        number: Identifies it in commands.
        label: The name to display; by default its kind.
        summary: For a view that also shows its fields.
        is_past: It was dropped by a fault that has ended, or because its receiver had shut itself down.
    """

    sent: int
    due: int
    source: int
    target: int
    kind: str
    fate: Fate = "arrived"
    index: int = 0
    cause: int = 0
    number: int = 0
    label: str = ""
    summary: MessageSummary | None = None
    is_past: bool = False


class Lane(Struct, frozen=True):
    """The latest messages of one kind from one role to another."""

    kind: str
    label: str
    words: str  # the plain name of the label
    short_words: str  # for a pane in which that does not fit
    senders: str  # their role, such as `replicas`
    receivers: str
    meaning: str = ""  # of a label that is an abbreviation
    tone: Tone = "accent"
    is_background: bool = False  # such as heartbeats
    is_minor: bool = False  # the scenario declares message kinds, but not this one
    is_resent: bool = True  # whether the protocol ever retries such a message
    ended: tuple[Passage, ...] = ()  # delivered, dropped or held, oldest first
    moving: tuple[Passage, ...] = ()
    held: tuple[Passage, ...] = ()  # those of `ended` that a hold or a freeze still keeps


class StopMessages(Struct, frozen=True):
    """The messages that the stop with this `number` is about: those that were sent during these `events`."""

    number: int
    events: frozenset[int]


class Hindrance(Enum):
    """A kind of reason for which a message is lost, held, late or not sent."""

    DOWN = auto()
    REMOVED = auto()  # by the command `leave`
    FROZEN = auto()
    PARTITION = auto()
    LOSS = auto()
    DELAY = auto()
    BYZANTINE = auto()
    DROP_COMMAND = auto()
    HOLD_COMMAND = auto()
    DISCARDED = auto()  # the message had expired, or a Byzantine receiver ignored it


class ActiveCause(Struct, frozen=True):
    """An `obstacle`, and the `texts` that name it, the longest first, such as `c-02 is down`."""

    obstacle: Hindrance
    texts: tuple[str, ...]


class DelayFault(Struct, frozen=True):
    """A fault that has delayed messages `since` a time (µs): those of one `sender`, on some `links`, or else all."""

    since: int
    sender: int | None = None
    links: frozenset[tuple[int, int]] | None = None

    def applies_to(self, message: Passage) -> bool:
        is_on_link = self.links is None or (message.source, message.target) in self.links
        return message.sent >= self.since and is_on_link and self.sender in (None, message.source)


class DeliveryFaults(Struct, frozen=True):
    """The active faults that keep messages from arriving in time."""

    changed_at: int = 0  # the time (µs) of the last fault or repair of any kind
    active_since: int = NEVER  # the start of the oldest active fault that is not part of the setup
    down: frozenset[int] = frozenset()
    frozen: frozenset[int] = frozenset()
    removed: frozenset[int] = frozenset()  # by the command `leave`
    lossy_links: frozenset[tuple[int, int]] = frozenset()  # (sender, receiver) of those with their own loss rate
    is_network_lossy: bool = False  # whether the other links lose messages
    has_recovered: bool = False  # whether the control run has shown that the faults no longer do harm
    causes: tuple[ActiveCause, ...] = ()
    delays: tuple[DelayFault, ...] = ()


class Lie(Struct, frozen=True):
    """The `time` (µs) at which a Byzantine `sender` last altered or forged a message with this `label`."""

    time: int
    sender: int
    receiver: int
    label: str
    how: Literal["altered", "forged"]


class Cause(Struct, frozen=True):
    """A step of a causal trace: a message or an agent's own action. Steps are numbered from 1, where they began."""

    time: int  # when it took effect
    way: tuple[int, ...]  # the agents along its path, ending with the receiver or the actor
    sent: int  # when it began
    index: int = 0  # of its event; 0 while it is in flight
    number: int = 0  # of the message, if it is one
    thing: str = ""  # the key of its item in the main view, if it is neither a message nor an agent
    label: str = ""  # of the message, if it is one
    is_proof: bool = False  # a step of a proof, which the main view shows even if no message is involved
