"""Sorts the messages and notes of the trace by the item that their `about` names."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from engine.declarations.describe import kind_of
from engine.declarations.envelope import Envelope
from engine.declarations.items import about_of, item_names
from engine.declarations.notes import Note
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE, SOURCE, TARGET, TIME
from engine.runtime.trace.trace import Noted
from engine.views.memoize import memoize
from engine.views.messages.traffic import ends_message
from engine.views.phases.traffic import Sent

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_ITEMS = 500
MAX_COPIES = 8  # of one kind of message on one link, and of one kind of note of one agent
WHOLE_RUN = ""  # the item of the messages and notes that have no `about`


@dataclass
class TracedItem:
    """The messages and notes of an item, from the time `start` to the time `end` (µs). A retry does not extend it."""

    start: int
    end: int = 0
    links: dict[tuple[str, int, int], list[Sent]] = field(default_factory=dict)  # by kind, sender and receiver
    notes_by_kind: dict[tuple[int, type], list[Noted[Any]]] = field(default_factory=dict)  # by agent and class

    @property
    def notes(self) -> list[Noted[Any]]:
        """The latest notes of each kind. Of equal ones, there is only the latest."""
        return [note for notes in self.notes_by_kind.values() for note in notes]

    def add_note(self, note: Noted[Any]) -> None:
        notes = self.notes_by_kind.setdefault((note.agent, type(note.data)), [])
        notes[:] = [*[one for one in notes if one.data != note.data], note][-MAX_COPIES:]


class ItemIndex:
    """The items of a run by name. It reads each event once, and keeps an item after retries have filled the trace."""

    def __init__(self) -> None:
        self.items: dict[str, TracedItem] = {}
        self.aliases: dict[str, tuple[str, ...]] = {}
        self.in_flight: list[tuple[TracedItem, Sent]] = []
        self._events = self._notes = 0

    def update(self, sim: Simulation) -> None:
        """Read the events and notes since the previous call, and the messages in flight."""
        events = [*reversed(list(sim.trace.ring.newest(sim.trace.total - self._events)))]
        self.in_flight = []
        for index, event in [*events, *[(0, one) for one in sim.calendar if one[KIND] in IN_FLIGHT]]:
            if ends_message(event, len(sim.names)):
                message = event[MESSAGE]
                sent = Sent(message.body if isinstance(message, Envelope) else message, event, index)
                for item in self._items_of(sim, sent.message, sent.source, sent.time):
                    self._add(item, sent)
        for note in sim.trace.notes.after(self._notes):
            for item in self._items_of(sim, note.data, note.agent, note.time) if isinstance(note.data, Note) else ():
                item.add_note(note)
        self._events, self._notes = sim.trace.total, sim.trace.note_count
        for names in (self.items, self.aliases):
            for name in list(names)[:-MAX_ITEMS]:
                del names[name]

    def _add(self, item: TracedItem, sent: Sent) -> None:
        link = kind_of(sent.message), sent.event[SOURCE], sent.event[TARGET]
        if link not in item.links:
            item.end = max(item.end, sent.event[TIME])
        if not sent.position:
            self.in_flight.append((item, sent))
            return
        copies = item.links.setdefault(link, [])
        copies.append(sent)
        if len(copies) > MAX_COPIES:  # keep the earliest, the latest, and the latest that arrived
            del copies[-3 if copies[-2].has_arrived else -2]

    def _items_of(self, sim: Simulation, payload: Any, author: int, time: int) -> list[TracedItem]:
        found = item_names(payload, sim.name_of(author), sim.name_of)
        names = [one for name in found.items for one in self.aliases.get(name, (name,))]
        self.aliases.update(dict.fromkeys(found.aliases, tuple(names)))
        items = [
            self.items.setdefault(name, TracedItem(time, time))
            for name in (names if about_of(payload) else [WHOLE_RUN])
        ]
        for item in items:
            item.start = min(item.start, time)
        return items


@memoize(lambda sim: sim.restores)
def item_index(sim: Simulation) -> ItemIndex:
    """Return the index of the run, which starts again after a rewind."""
    return ItemIndex()
