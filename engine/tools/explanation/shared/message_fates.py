"""The messages in the trace and in flight, each with what a fault did to it. Nothing is replayed."""

from collections.abc import Callable, Iterator
from typing import Any, Literal

from msgspec import Struct

from engine.base.duration import NEVER
from engine.declarations.message_words import words_of
from engine.runtime.events import (
    CAUSE,
    IN_FLIGHT,
    KIND,
    MESSAGE,
    NOBODY,
    NUMBER,
    SENT,
    SOURCE,
    TARGET,
    TIME,
    Event,
    Kind,
)
from engine.runtime.observers.fault_kinds import MESSAGE_FAULTS
from engine.simulation import Simulation
from engine.tools.explanation.shared.disturbances import Disturbance, DisturbanceLog, Verb
from engine.tools.explanation.shared.trace_queries import first_traced_event

Fate = Literal["delivered", "in flight", "lost", "intercepted", "held", "delayed", "duplicated", "edited"]

_FATES: dict[Verb, Fate] = {
    "dropped": "lost",
    "intercepted": "intercepted",
    "queued": "held",
    "delayed": "delayed",
    "duplicated": "duplicated",
    "edited": "edited",
}
_DELIVERIES = (Kind.DELIVER, Kind.ENVELOPE)


class SentMessage(Struct):
    """A message that an agent sent, however many events it took.

    Attributes:
        event: The event that decided its fate.
        index: The index of that event. For a message in flight, it is that of the event that sent it.
        fate: What became of it.
        fault: The event that started the fault which caused that fate or delays it in flight, or 0.
        arrival: The time (µs) of its first delivery, or None.
    """

    event: Event
    index: int
    fate: Fate
    fault: int = 0
    arrival: int | None = None

    @property
    def label(self) -> str:
        return words_of(self.event[MESSAGE])

    @property
    def is_affected(self) -> bool:
        """Whether it was lost, or did not arrive as it was sent."""
        return self.fate not in ("delivered", "in flight")


def sent_messages(sim: Simulation, is_wanted: Callable[[Event], bool], since: int = 0) -> list[SentMessage]:
    """Return the messages in the trace or in flight for which `is_wanted` is true, in the order of sending.

    Events before the time `since` (µs) are skipped.
    """
    reader = _FateReader(sim)
    for index, event in enumerate(sim.trace.ring, first_traced_event(sim)):
        if event[TIME] >= since and is_between_agents(event) and is_wanted(event):
            reader.add_past(index, event)
    for event in filter(is_wanted, messages_in_flight(sim)):
        reader.add_in_flight(event)
    return sorted(reader.messages, key=lambda message: message.event[CAUSE])


def messages_in_flight(sim: Simulation) -> Iterator[Event]:
    """Yield the pending events that carry a message from one agent to another."""
    return (event for event in sim.calendar if event[KIND] in IN_FLIGHT and is_between_agents(event))


def is_between_agents(event: Event) -> bool:
    """Return whether `event` is a message from one agent to another. A held timer has its agent at both ends."""
    return event[KIND] <= Kind.HELD and event[SOURCE] not in (NOBODY, event[TARGET]) and event[TARGET] != NOBODY


class _FateReader:
    """Turns events into `messages`. The release of a held message and a network's copy are second events of one."""

    def __init__(self, sim: Simulation) -> None:
        self.messages: list[SentMessage] = []
        spans = sim.fault_log.spans
        self._log = DisturbanceLog(sim, with_earlier_faults=True)
        self._commands = {span.target: span.start.event for span in spans.between(0, NEVER, *MESSAGE_FAULTS.values())}
        self._has_copies = sim.network.duplicated > 0
        self._by_sending: dict[tuple[int, int, Any], list[SentMessage]] = {}

    def add_past(self, index: int, event: Event) -> None:
        message = self._earlier_message(event)
        if message is not None:  # a checkpoint can turn one payload into two objects, and the log compares identities
            event = (*event[:MESSAGE], message.event[MESSAGE], event[CAUSE], event[SENT])
        found = self._log.disturbance_of(index, event)
        is_delivery = event[KIND] in _DELIVERIES
        if message is None:
            message = self._add(SentMessage(event, index, "delivered"))
            self._set_fate(message, index, event, found)
        elif message.arrival is None and not (is_delivery and message.fate == "held"):
            self._set_fate(message, index, event, found)
        elif message.arrival is not None and is_delivery and message.fate == "delivered":
            self._set_fate(message, index, event, Disturbance("duplicated", found.fault if found else 0))
        if is_delivery and message.arrival is None:
            message.arrival = event[TIME]

    def add_in_flight(self, event: Event) -> None:
        if self._earlier_message(event) is None:
            fault = self._log.delaying_fault(event) if event[KIND] in _DELIVERIES else 0
            self._add(SentMessage(event, event[CAUSE], "in flight", fault))

    def _set_fate(self, message: SentMessage, index: int, event: Event, found: Disturbance | None) -> None:
        message.event, message.index = event, index
        message.fate = _FATES[found.verb] if found else "delivered"
        message.fault = self._commands.get(event[NUMBER], found.fault) if found else 0

    def _add(self, message: SentMessage) -> SentMessage:
        self.messages.append(message)
        self._by_sending.setdefault(_sending_of(message.event), []).append(message)
        return message

    def _earlier_message(self, event: Event) -> SentMessage | None:
        for message in self._by_sending.get(_sending_of(event), ()):
            is_waiting = message.fate == "held" and message.arrival is None
            if (is_waiting or self._has_copies) and message.event[MESSAGE] == event[MESSAGE]:
                return message
        return None


def _sending_of(event: Event) -> tuple[int, int, Any]:
    return event[CAUSE], event[TARGET], type(event[MESSAGE])
