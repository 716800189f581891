"""Collects recent transmissions from the trace and the calendar, and groups them by message and hop."""

from collections import defaultdict
from collections.abc import Iterator

from engine.base.viewdata.passages import Passage
from engine.declarations.describe import kind_of
from engine.runtime.events import CAUSE, IN_FLIGHT, KIND, MESSAGE, SENT, SOURCE, TARGET, TIME, Event, Kind
from engine.runtime.trace.trace import Noted
from engine.views.messages.traffic import FATES
from scenarios.messaging.protocol import messages, notes
from scenarios.messaging.queries.run import MessagingRun

MAX_EVENTS = 1_500  # read from the trace per frame
ATTEMPT_TYPES = frozenset({messages.Letter, messages.Question, messages.Returned})
ACK_TYPES = frozenset({messages.Receipt, messages.ReceiptV2, messages.Answer})
TRACKED_TYPES = ATTEMPT_TYPES | ACK_TYPES | {messages.Bundle, messages.Frame, messages.Task, messages.Done}

Hop = tuple[int, int, messages.Id]
"""The sender, the receiver and the id of a message on one link."""
IndexedEvent = tuple[int, Event]
"""The index and the event of a transmission's arrival or loss. The index is 0 while it is in flight."""


class Traffic:
    """The transmissions after `since` (µs) with their earlier attempts, and what the agents noted about them."""

    def __init__(self, sim: MessagingRun, since: int) -> None:
        self.messages: dict[Hop, messages.AppMessage] = {}  # a translator changes the text between two hops
        self.hops: defaultdict[Hop, list[IndexedEvent]] = defaultdict(list)  # attempts and acks, oldest first
        self.tasks: defaultdict[messages.Id, list[IndexedEvent]] = defaultdict(list)  # assignments and reports
        self.troubled: set[Hop] = set()  # with a loss or a retry
        self.abandoned: dict[Hop, tuple[int, notes.GivenUp | notes.Expired]] = {}  # hop → (time, note)
        self.unreadable: set[int] = set()  # the event indexes of frames that arrived at an agent on version 1
        self.processed_again: set[tuple[int, messages.Id]] = set()  # (receiver, id)
        self.truncated: set[Hop] = set()  # whose first attempts are too old to be read from the trace
        pending = in_flight(sim)
        self.since = min([since, *[_creation_time(event) for _, event in pending]])
        ended = []
        for index, event in sim.trace.ring.newest(MAX_EVENTS):
            if event[TIME] < self.since:
                break
            if type(event[MESSAGE]) in TRACKED_TYPES and event[KIND] in FATES:
                ended.append((index, self._dropped_if_unreadable(sim, index, event)))
                if event[TIME] >= since:
                    self.since = min(self.since, _creation_time(event))
        transmissions = _without_released([*reversed(ended), *pending])
        for transmission in transmissions:
            self._add_transmission(transmission)
        first_sent = min([since, *[event[SENT] for _, event in transmissions]])
        for note in notes_since(sim, first_sent, "given-up", "expired", "duplicate", "retried"):
            match note.data:
                case notes.GivenUp(id=id, peer=peer) | notes.Expired(id=id, to=peer):
                    self.abandoned[note.agent, peer, id] = note.time, note.data
                case notes.Duplicate(id=id, to=to, acted=True):
                    self.processed_again.add((to, id))
                case notes.Retried(id=id, to=to) if known := self.hops.get((note.agent, to, id)):
                    if all(note.time <= event[SENT] for _, event in known):
                        self.truncated.add((note.agent, to, id))

    def _dropped_if_unreadable(self, sim: MessagingRun, index: int, event: Event) -> Event:
        """Return `event`, marked as dropped if it delivered a frame that the receiver could not read."""
        is_frame = event[KIND] == Kind.DELIVER and type(event[MESSAGE]) is messages.Frame
        if not is_frame or sim.upgrades.version_of(event[TARGET], event[TIME]) > 1:
            return event
        self.unreadable.add(index)
        return (*event[:KIND], int(Kind.DROPPED), *event[MESSAGE:])

    def _add_transmission(self, transmission: IndexedEvent) -> None:
        index, (_, _, target, source, kind, payload, _, _) = transmission
        for message in payload.letters if isinstance(payload, messages.Bundle) else (payload,):
            is_attempt = type(message) in ATTEMPT_TYPES
            if is_attempt:
                self.messages[source, target, message.id] = message
            elif type(message) not in ACK_TYPES:
                self.tasks[message.id].append(transmission)
                continue
            hop = (source, target, message.id) if is_attempt else (target, source, message.id)
            if (is_attempt and hop in self.hops) or (index and kind != Kind.DELIVER):
                self.troubled.add(hop)
            self.hops[hop].append(transmission)


def _creation_time(event: Event) -> int:
    """Return when the oldest message of a transmission was created, in µs. No attempt is earlier."""
    payload = event[MESSAGE]
    if isinstance(payload, messages.Bundle):
        return min([letter.born for letter in payload.letters], default=event[SENT])
    return payload.born if isinstance(payload, messages.AppMessage) else event[SENT]


def _without_released(transmissions: list[IndexedEvent]) -> list[IndexedEvent]:
    """Omit the record of each hold that has ended, because the released message has a second record."""
    if all(event[KIND] != Kind.HELD for _, event in transmissions):
        return transmissions

    def key_of(event: Event) -> tuple[object, ...]:
        return event[SOURCE], event[TARGET], event[SENT], type(event[MESSAGE]), event[CAUSE]

    latest = {key_of(event): index for index, event in transmissions}
    return [
        (index, event) for index, event in transmissions if event[KIND] != Kind.HELD or latest[key_of(event)] == index
    ]


def in_flight(sim: MessagingRun) -> list[IndexedEvent]:
    """Return the messages and acks that are in flight, in order of arrival."""
    return [(0, event) for event in sim.calendar if type(event[MESSAGE]) in TRACKED_TYPES and event[KIND] in IN_FLIGHT]


def notes_since(sim: MessagingRun, since: int, *kinds: str) -> Iterator[Noted]:
    """Yield the notes of these kinds from time `since` (µs) on, newest first."""
    for note in reversed(sim.trace.notes):
        if note.time < since:
            return
        if note.kind in kinds:
            yield note


def to_passage(index: int, event: Event) -> Passage:
    """Convert an `IndexedEvent` to view data."""
    due, _, target, source, kind, message, cause, sent = event
    return Passage(sent, due, source, target, kind_of(message), FATES[kind] if index else "moving", index, cause)
