"""Finds the messages that an agent lacked because of a fault, by comparing the run with a replay that repairs it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping
from itertools import chain
from typing import Literal, NamedTuple

from msgspec import Struct
from msgspec.structs import astuple

from engine.base.commands.vocabulary import Hold
from engine.declarations.labels import label_of
from engine.declarations.notes import Note, agent_id_fields
from engine.runtime.events import CAUSE, IN_FLIGHT, KIND, MESSAGE, NOBODY, SENT, SOURCE, TARGET, TIME, Event, Kind
from engine.runtime.execution.matching import ARRIVING
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.tools.explanation.shared.disturbances import FaultLog, Verb
from engine.tools.explanation.shared.faults import Fault
from engine.views.causal_chains import refers_to

MAX_SEARCHED_EVENTS = 1_000
MAX_DEPTH = 3  # such as an envelope, its message, and a list in that
MAX_ENTRIES = 16  # of a list in a message

_WITHHOLDING: frozenset[Verb] = frozenset({"dropped", "intercepted", "queued", "delayed"})
_SILENCING = frozenset({FaultKind.CRASH, FaultKind.FREEZE, FaultKind.DEPARTURE, FaultKind.BYZANTINE})

Route = tuple[int, int, str]
"""The sender, the receiver and the label of a message."""


class MissingMessage(NamedTuple):
    """A message that did not arrive in time. If it is `unsent`, the `event` is from the replay."""

    event: Event
    fate: Verb | Literal["unsent", "held"]
    is_about_item: bool = False
    """Whether it names an item of the note, such as its task, and the replay delivers one like it."""

    @property
    def label(self) -> str:
        return label_of(self.event[MESSAGE])


class RealEvents:
    """Records the withheld messages of `sim` from its position on. Call `read` after each step."""

    def __init__(self, sim: Simulation) -> None:
        self.withheld: dict[int, list[MissingMessage]] = {}
        """By the event index of a fault, the messages that it dropped, queued or delayed."""
        self.last_sent: dict[Route, int] = {}
        """The time (µs) at which each kind of message was last sent on each link."""
        self.start = sim.now
        """The time (µs) at which the record starts."""
        self.stops: list[FaultSpan] = []
        """The crashes and departures during the record."""
        self._sim = sim
        self._known = sim.events
        self._log = FaultLog(sim, with_earlier_faults=True)

    def read(self) -> None:
        """Record the events since the previous call."""
        for index, event in enumerate(self._sim.trace.ring.after(self._known), self._known + 1):
            if event[KIND] == Kind.COMMAND:
                self._log.on_command(index, event)
            elif event[KIND] <= Kind.HELD:
                self._add(index, event)
        self._known = self._sim.events

    def read_end(self) -> None:
        """Record the messages that are still in flight. Call this once, after the last step."""
        sim = self._sim
        for event in sim.calendar:
            if event[KIND] in IN_FLIGHT and event[SENT] < sim.now:
                self._add(sim.events, event)
        self.stops = sim.fault_log.spans.between(0, sim.now, *DOWN_KINDS, FaultKind.DEPARTURE)

    def is_for_absent_agent(self, message: Event) -> bool:
        """Return whether the receiver of `message` was down or had left when that was due."""
        return any(span.target == message[TARGET] and _is_in_effect(span, message[TIME]) for span in self.stops)

    def items_of(self, note: Noted) -> frozenset[str]:
        """Return the texts of `note` that recent messages mention, such as a task or a block. Call this at the end."""
        sim = self._sim
        texts = texts_of(note).difference(sim.names)
        recent = [event for _, event in sim.trace.ring.newest(MAX_SEARCHED_EVENTS)]
        return frozenset([text for text in texts if any_mentions(recent, [text])])

    def _add(self, index: int, event: Event) -> None:
        if _is_between_agents(event):
            route = _route_of(event)
            self.last_sent[route] = max(event[SENT], self.last_sent.get(route, 0))
            found = self._log.disturbance_of(index, event)
            if found is not None and found.verb in _WITHHOLDING:
                self.withheld.setdefault(found.fault, []).append(MissingMessage(event, found.verb))


def _is_in_effect(span: FaultSpan, time: int) -> bool:
    return span.start.time < time and (time < span.end_time or span.kind is FaultKind.DEPARTURE)


def texts_of(note: Noted) -> frozenset[str]:
    """Return the fields of `note` that are text."""
    return frozenset([value for _, value in note.data.items() if value and isinstance(value, str)])


def named_agents(sim: Simulation, note: Noted) -> frozenset[int]:
    """Return the agents in the fields of `note`."""
    id_fields = agent_id_fields(type(note.data)) if isinstance(note.data, Note) else ()
    ids = [value for name, value in note.data.items() if name in id_fields]
    return frozenset([*ids, *[sim.ids[text] for text in texts_of(note) if text in sim.ids]])


def missing_messages(
    note: Noted,
    named: frozenset[int],
    items: frozenset[str],
    fault: Fault,
    start: int,
    real: RealEvents,
    replayed: Mapping[int, Event],
) -> list[MissingMessage]:
    """Return the messages that `fault` prevented and that concern the author of `note`, the likeliest cause first.

    `note` has the `named` agents and the `items`. `replayed` has the events of a replay that lacks the fault from
    `start` (µs) on, by index. A message counts only if that replay delivers one of its type on its link.
    """

    def has_item(event: Event) -> bool:
        return any_mentions([event], items)

    delivered = _concerning(note, replayed)
    counts = Counter(map(_route_of, delivered))
    routes_of_items = {_route_of(event) for event in delivered if has_item(event)}
    found = [
        _with_true_fate(one, fault)
        for one in reversed(real.withheld.get(fault[0].start.event, ()))
        if one.event[TIME] >= start and _route_of(one.event) in counts
    ]
    silent = {span.agent: span for span in fault if span.kind in _SILENCING}
    found += [
        MissingMessage(event, "unsent")
        for event in delivered
        if (span := silent.get(event[SOURCE])) and _is_in_effect(span, event[SENT]) and event[SENT] < note.time
        if span.kind is not FaultKind.BYZANTINE or real.last_sent.get(_route_of(event), -1) < span.start.time
    ]
    found = [
        one._replace(is_about_item=_route_of(one.event) in routes_of_items and has_item(one.event)) for one in found
    ]

    def rank(message: MissingMessage) -> tuple[bool, bool, bool, bool, int]:
        event = message.event
        ends = {event[SOURCE], event[TARGET]}
        return (
            not named <= {note.agent, *ends},
            not message.is_about_item,
            note.agent not in ends,
            event[TARGET] != note.agent,
            -counts[_route_of(event)],
        )

    return sorted(found, key=rank)


def _with_true_fate(message: MissingMessage, fault: Fault) -> MissingMessage:
    """Return `message` with the fate that suits `fault`. A message that has waited is not slow when it arrives."""
    if isinstance(fault[0].start.command, Hold):
        return message._replace(fate="held")
    fates: dict[FaultKind, Verb] = {FaultKind.FREEZE: "queued", FaultKind.BYZANTINE: "intercepted"}
    return message._replace(fate=fates.get(fault[0].kind, message.fate))


def any_mentions(events: Iterable[Event], items: Collection[str]) -> bool:
    """Return whether a message among `events` has one of `items` in a field. An item can be the end of a hash."""
    messages = {id(event[MESSAGE]): event[MESSAGE] for event in events if items and event[KIND] <= Kind.HELD}
    texts = chain.from_iterable(map(_texts_in, messages.values()))
    return any(refers_to(item, text) for text in texts for item in items)


def _texts_in(value: object, depth: int = MAX_DEPTH) -> Iterator[str]:
    """Yield the texts and the hashes in `value`, down to `depth` levels of records and collections."""
    if isinstance(value, str | bytes):
        yield value if isinstance(value, str) else value.hex()
    elif depth and isinstance(value, Struct | tuple | list):
        for part in astuple(value) if isinstance(value, Struct) else value[:MAX_ENTRIES]:
            yield from _texts_in(part, depth - 1)


def _concerning(note: Noted, events: Mapping[int, Event]) -> list[Event]:
    """Return the delivered messages that the author of `note` sent, that it received in time, or that led to those."""
    found: list[Event] = []
    causes: set[int] = set()
    for index, event in reversed(list(events.items())):  # an effect precedes its cause
        if event[KIND] in ARRIVING and _is_between_agents(event):
            if event[SOURCE] == note.agent:
                found.append(event)
            elif index in causes or (event[TARGET] == note.agent and event[TIME] <= note.time):
                found.append(event)
                causes.add(event[CAUSE])
    return found


def _is_between_agents(event: Event) -> bool:
    return NOBODY not in (event[SOURCE], event[TARGET]) and event[SOURCE] != event[TARGET]


def _route_of(event: Event) -> Route:
    return event[SOURCE], event[TARGET], label_of(event[MESSAGE])
