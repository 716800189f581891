"""Reads the messages of one diagram from the trace and from the calendar."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec.structs import replace

from engine.base.viewdata.main_view.phase_diagram import PhaseArrow
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE, SENT, SOURCE, TARGET, TIME, Event
from engine.views.messages.traffic import FATES, to_passage

if TYPE_CHECKING:
    from engine.simulation import Simulation


class Sent(NamedTuple):
    """A message, its event, and the index of that in the trace, which is 0 while it is in flight."""

    message: Any
    event: Event
    position: int

    @property
    def source(self) -> int:
        return self.event[SOURCE]

    @property
    def time(self) -> int:
        """The time (µs) at which it was sent."""
        return self.event[SENT]

    @property
    def has_arrived(self) -> bool:
        return bool(self.position) and FATES[self.event[KIND]] == "arrived"


class Traffic:
    """The messages that were sent from the time `start` (µs) on."""

    def __init__(self, sim: Simulation, start: int) -> None:
        self._by_type: defaultdict[type, list[tuple[int, Event]]] = defaultdict(list)
        for entry in sim.trace.ring.newest():
            if entry[1][TIME] < start:
                break
            self._by_type[type(entry[1][MESSAGE])].append(entry)
        for event in sim.calendar:
            if event[KIND] in IN_FLIGHT:
                self._by_type[type(event[MESSAGE])].append((0, event))
        self._start = start

    def of(self, kind: type, test: Callable[[Any], object] = lambda message: True) -> list[Sent]:
        """Return the messages of the class `kind` that pass `test`, in the order in which they were sent."""
        sent = [
            Sent(event[MESSAGE], event, index)
            for index, event in self._by_type.get(kind, ())
            if event[SENT] >= self._start and event[KIND] in FATES and test(event[MESSAGE])
        ]
        return sorted(sent, key=lambda one: one.time)


def arrows(messages: Iterable[Sent], tag_of: Callable[[Any], str] = lambda message: "") -> tuple[PhaseArrow, ...]:
    """Return an arrow for each sender and receiver: the first copy that arrived, or else the latest one."""
    best: dict[tuple[int, int], Sent] = {}
    arrivals: Counter[tuple[tuple[int, int], int]] = Counter()  # by link and time of sending
    for one in messages:
        link = one.source, one.event[TARGET]
        arrivals[link, one.time] += one.has_arrived
        if link not in best or not best[link].has_arrived:
            best[link] = one
    return tuple([_arrow(one, tag_of(one.message), arrivals[link, one.time]) for link, one in sorted(best.items())])


def _arrow(sent: Sent, tag: str, arrivals: int) -> PhaseArrow:
    passage = to_passage(sent.event, sent.position)
    is_yet_to_be_lost = passage.fate == "lost" and not sent.position
    return PhaseArrow(replace(passage, fate="moving") if is_yet_to_be_lost else passage, tag, arrivals > 1)
