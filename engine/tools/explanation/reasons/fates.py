"""Records the outcomes of the messages that a rule waited for."""

from collections.abc import Collection, Sequence
from enum import Enum, auto
from typing import Any, NamedTuple

from engine.runtime.events import KIND, MESSAGE, SENT, SOURCE, TARGET, TIME, Kind
from engine.runtime.execution.matching import ARRIVING
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.topology.latency import quantiles
from engine.simulation import Simulation
from engine.tools.explanation.shared.faults import faults_by_start
from engine.tools.explanation.shared.message_fates import SentMessage


class MessageOutcome(Enum):
    """The outcome of one message so far."""

    ARRIVED = auto()
    LATE = auto()
    """The message has arrived, but a fault delayed it."""
    IN_FLIGHT = auto()
    SLOW = auto()
    """The message is in flight, and needs longer than the parameters allow."""
    CUT = auto()
    """A partition blocked it."""
    LOST = auto()
    """Its link lost it, or the user dropped it."""
    RECEIVER_DOWN = auto()
    """Its receiver was down or had left."""
    INTERCEPTED = auto()
    """The Byzantine mode of its receiver took it, and may handle it later."""
    DROPPED = auto()
    """The receiver dropped the message for another reason, such as its expiry."""
    QUEUED = auto()
    """The message waits at its receiver, which is frozen, or has just thawed and not handled it yet."""
    HELD = auto()
    """A `hold` command keeps it."""


DELIVERED = (MessageOutcome.ARRIVED, MessageOutcome.LATE)
MISSED = (MessageOutcome.CUT, MessageOutcome.LOST, MessageOutcome.RECEIVER_DOWN, MessageOutcome.DROPPED)
"""The outcomes of messages that will never arrive."""


class MessageFate(NamedTuple):
    """A `message`, when it was `sent` (µs), its `outcome`, and the `fault` that caused that, if any.

    `delay` is the time (µs) that it took to arrive or, if it is in flight, will take.
    """

    message: Any
    sender: int
    receiver: int
    sent: int
    delay: int
    outcome: MessageOutcome
    fault: FaultSpan | None

    @property
    def is_disturbed(self) -> bool:
        """Whether it has neither arrived on time nor is in flight with a usual delay."""
        return self.outcome not in (MessageOutcome.ARRIVED, MessageOutcome.IN_FLIGHT)


class Fates(NamedTuple):
    """The `messages` of one `label` that were sent from the time `since` (µs) on, oldest first.

    `about` says in words which ones were asked for, as in `for seq 7`. `senders` are the agents that should have sent
    one, and `receivers` those that should have got it. If either is empty, every agent counts. `is_complete` is False
    if `since` is later than asked, because the trace begins there.
    """

    label: str
    about: str
    since: int
    is_complete: bool
    senders: Sequence[int]
    receivers: Sequence[int]
    messages: Sequence[MessageFate]

    @property
    def silent(self) -> list[int]:
        """The `senders` that have sent none of the messages."""
        heard = {message.sender for message in self.messages}
        return [sender for sender in self.senders if sender not in heard]

    def with_outcome(self, *outcomes: MessageOutcome) -> list[MessageFate]:
        """Return the messages that have one of the `outcomes`."""
        return [message for message in self.messages if message.outcome in outcomes]


def fates_of(sim: Simulation, messages: Collection[SentMessage]) -> list[MessageFate]:
    """Return the fate of each of the `messages`."""
    faults = faults_by_start(sim)
    usual_delay = quantiles(sim.network.configured.latency)[-1]
    fates = []
    for message in messages:
        event = message.event
        fault = faults[message.fault].first_span if message.fault in faults else None
        delay = (event[TIME] if message.arrival is None else message.arrival) - event[SENT]
        outcome = _outcome(sim, message, fault, is_slow=delay > usual_delay)
        fates.append(MessageFate(event[MESSAGE], event[SOURCE], event[TARGET], event[SENT], delay, outcome, fault))
    return fates


def _outcome(sim: Simulation, message: SentMessage, fault: FaultSpan | None, *, is_slow: bool) -> MessageOutcome:
    event = message.event
    if message.arrival is not None:
        return MessageOutcome.LATE if is_slow and message.fate in ("delayed", "held") else MessageOutcome.ARRIVED
    if message.fate == "in flight":
        return MessageOutcome.SLOW if is_slow and event[KIND] in ARRIVING else MessageOutcome.IN_FLIGHT
    match event[KIND]:
        case Kind.CUT:
            return MessageOutcome.CUT
        case Kind.LOST:
            return MessageOutcome.LOST
        case Kind.HELD if sim.lifecycle.is_frozen(event[TARGET]):
            return MessageOutcome.QUEUED
        case Kind.HELD if fault is not None and fault.kind is FaultKind.FREEZE:
            return MessageOutcome.RECEIVER_DOWN if sim.lifecycle.is_down(event[TARGET]) else MessageOutcome.QUEUED
        case Kind.HELD:
            return MessageOutcome.HELD
    if fault is not None and fault.kind is FaultKind.BYZANTINE:
        return MessageOutcome.INTERCEPTED
    return (
        MessageOutcome.RECEIVER_DOWN
        if fault is not None or event[TARGET] in sim.lifecycle.left
        else MessageOutcome.DROPPED
    )
