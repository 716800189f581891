"""Finds the messages that an agent lacked because of a fault, by comparing the run with a replay that repairs it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from itertools import chain
from typing import Literal, NamedTuple

from msgspec import Struct
from msgspec.structs import astuple

from engine.declarations.labels import label_of
from engine.declarations.notes import Note, agent_id_fields
from engine.runtime.events import CAUSE, IN_FLIGHT, KIND, MESSAGE, NOBODY, SENT, SOURCE, TARGET, TIME, Event, Kind
from engine.runtime.execution.matching import ARRIVING
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.tools.explanation.faults import FaultLog, Verb
from engine.views.causal_chains import refers_to

MAX_SEARCHED_EVENTS = 1_000
MAX_DEPTH = 3  # such as an envelope, its message, and a list in that
MAX_ENTRIES = 16  # of a list in a message

_WITHHOLDING: frozenset[Verb] = frozenset({"dropped", "queued", "delayed"})
_SILENCING = frozenset({FaultKind.CRASH, FaultKind.FREEZE, FaultKind.DEPARTURE})


class MissingMessage(NamedTuple):
    """A message that did not arrive in time. If it is `unsent`, the `event` is from the replay."""

    event: Event
    fate: Verb | Literal["unsent"]
    is_about_item: bool = False
    """Whether it names an item of the note, such as its task, and the replay delivers one like it."""

    @property
    def label(self) -> str:
        return label_of(self.event[MESSAGE])


class RealEvents:
    """Records the commands and the withheld messages of `sim` from its position on. Call `read` after each step."""

    def __init__(self, sim: Simulation) -> None:
        self.commands: dict[int, Event] = {}
        """The user's commands by event index."""
        self.withheld: dict[int, list[MissingMessage]] = {}
        """By the event index of a fault, the messages that it dropped, queued or delayed."""
        self.faults: dict[int, list[FaultSpan]] = {}
        """The spans of the user's faults that were active during the record, by the event index of their command."""
        self.start = sim.now
        """The time (µs) at which the record starts."""
        self._sim = sim
        self._known = sim.events
        self._log = FaultLog(sim, with_earlier_faults=True)

    def read(self) -> None:
        """Record the events since the previous call."""
        for index, event in enumerate(self._sim.trace.ring.after(self._known), self._known + 1):
            if event[KIND] == Kind.COMMAND:
                self._log.on_command(index, event)
                if index in self._log.texts:
                    self.commands[index] = event
            elif event[KIND] <= Kind.HELD:
                self._add(index, event)
        self._known = self._sim.events

    def read_end(self) -> None:
        """Record the faults, and the messages that are still in flight. Call this once, after the last step."""
        sim = self._sim
        for event in sim.calendar:
            if event[KIND] in IN_FLIGHT and event[SENT] < sim.now:
                self._add(sim.events, event)
        for span in sim.fault_log.spans.between(self.start, sim.now):
            if span.start.command is not None:
                self.faults.setdefault(span.start.event, []).append(span)

    def items_of(self, note: Noted) -> frozenset[str]:
        """Return the texts of `note` that recent messages mention, such as a task or a block. Call this at the end."""
        sim = self._sim
        texts = texts_of(note).difference(sim.names)
        recent = [event for _, event in sim.trace.ring.newest(MAX_SEARCHED_EVENTS)]
        return frozenset([text for text in texts if any_mentions(recent, [text])])

    def _add(self, index: int, event: Event) -> None:
        if _is_between_agents(event):
            found = self._log.disturbance_of(index, event)
            if found is not None and found.verb in _WITHHOLDING:
                self.withheld.setdefault(found.fault, []).append(MissingMessage(event, found.verb))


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
    fault: Sequence[FaultSpan],
    withheld: Sequence[MissingMessage],
    replayed: Mapping[int, Event],
) -> list[MissingMessage]:
    """Return the messages that `fault` prevented and that concern the author of `note`, the likeliest cause first.

    `note` has the `named` agents and the `items`. `withheld` has what the fault did in the run, and `replayed` the
    events of a replay without it, by index. A message counts only if that replay delivers one of its type on its link.
    """

    def has_item(event: Event) -> bool:
        return any_mentions([event], items)

    delivered = _concerning(note, replayed)
    counts = Counter(map(_route_of, delivered))
    routes_of_items = {_route_of(event) for event in delivered if has_item(event)}
    found = [one for one in reversed(withheld) if _route_of(one.event) in counts]
    silent = {span.agent: span for span in fault if span.kind in _SILENCING}
    found += [
        MissingMessage(event, "unsent")
        for event in delivered
        if (span := silent.get(event[SOURCE])) and span.start.time < event[SENT] < min(span.end_time, note.time)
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


def _route_of(event: Event) -> tuple[int, int, str]:
    return event[SOURCE], event[TARGET], label_of(event[MESSAGE])
