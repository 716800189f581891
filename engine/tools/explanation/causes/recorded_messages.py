"""Records which messages each fault withheld in the user's run, and what the run's messages mention."""

from collections.abc import Collection, Iterable, Iterator
from itertools import chain
from typing import Literal, NamedTuple

from msgspec import Struct
from msgspec.structs import astuple

from engine.base.duration import NEVER
from engine.declarations.labels import label_of
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE, SENT, SOURCE, TARGET, TIME, Event, Kind
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.tools.explanation.shared.disturbances import DisturbanceLog, Verb
from engine.tools.explanation.shared.message_fates import is_between_agents
from engine.tools.explanation.shared.trace_queries import texts_of
from engine.views.causal_chains import refers_to

MAX_SEARCHED_EVENTS = 1_000  # for the items of a note
MAX_DEPTH = 3  # such as an envelope, its message, and a list in that
MAX_ENTRIES = 16  # of a list in a message

_WITHHOLDING: frozenset[Verb] = frozenset({"dropped", "intercepted", "queued", "delayed"})

Route = tuple[int, int, str]
"""The sender, the receiver and the label of a message."""


class MissingMessage(NamedTuple):
    """A message that did not arrive in time. An `unsent` one does not exist in the run, so `event` is from a replay."""

    event: Event
    fate: Verb | Literal["unsent", "held"]
    is_about_item: bool = False
    """Whether it mentions an item of the note, such as its task, and the replay delivers such a message."""

    @property
    def label(self) -> str:
        return label_of(self.event[MESSAGE])


class RecordedMessages:
    """Records the messages of `sim`, an unchanged replay of the user's run, from its present position on.

    Call `read` after every few events, because the trace keeps only the latest ones, and `read_end` at the end. From
    now on, `sim` keeps all faults that have ended.
    """

    def __init__(self, sim: Simulation) -> None:
        self.withheld: dict[int, list[MissingMessage]] = {}
        """The messages that each fault dropped, intercepted, queued or delayed, by its `start_event`."""
        self.last_sent: dict[Route, int] = {}
        """The time (µs) at which each kind of message was last sent on each link."""
        self.start = sim.now
        """The time (µs) at which the record starts."""
        self._stops: list[FaultSpan] = []  # the crashes and departures
        self._sim = sim
        self._events_read = sim.events
        sim.fault_log.spans.max_ended = NEVER
        self._disturbances = DisturbanceLog(sim, with_earlier_faults=True)

    def read(self) -> None:
        """Record the events since the previous call."""
        for index, event in enumerate(self._sim.trace.ring.after(self._events_read), self._events_read + 1):
            if event[KIND] == Kind.COMMAND:
                self._disturbances.on_command(index, event)
            else:
                self._add(index, event)
        self._events_read = self._sim.events

    def read_end(self) -> None:
        """Record the messages that are still in flight. Call this once, after the last step."""
        sim = self._sim
        for event in sim.calendar:
            if event[KIND] in IN_FLIGHT and event[SENT] < sim.now:
                self._add(sim.events, event)
        self._stops = sim.fault_log.spans.between(0, sim.now, *DOWN_KINDS, FaultKind.DEPARTURE)

    def is_for_absent_agent(self, message: Event) -> bool:
        """Return whether the receiver of `message` was down or had left when that was due."""
        return any(span.target == message[TARGET] and is_in_effect(span, message[TIME]) for span in self._stops)

    def items_of(self, note: Noted) -> frozenset[str]:
        """Return the texts of `note` that recent messages mention, such as a task or a block. Call this at the end."""
        sim = self._sim
        texts = texts_of(note).difference(sim.names)
        recent = [event for _, event in sim.trace.ring.newest(MAX_SEARCHED_EVENTS)]
        return frozenset([text for text in texts if any_mentions(recent, [text])])

    def _add(self, index: int, event: Event) -> None:
        if is_between_agents(event):
            route = route_of(event)
            self.last_sent[route] = max(event[SENT], self.last_sent.get(route, 0))
            found = self._disturbances.disturbance_of(index, event)
            if found is not None and found.verb in _WITHHOLDING:
                self.withheld.setdefault(found.fault, []).append(MissingMessage(event, found.verb))


def route_of(message: Event) -> Route:
    return message[SOURCE], message[TARGET], label_of(message[MESSAGE])


def is_in_effect(span: FaultSpan, time: int) -> bool:
    """Return whether an agent has the fault `span` at `time` (µs). An agent that has left stays away."""
    return span.start.time < time and (time < span.end_time or span.kind is FaultKind.DEPARTURE)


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
