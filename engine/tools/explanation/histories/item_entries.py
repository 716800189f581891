"""Finds the notes and the messages that are about one item, such as a request or a task."""

from contextlib import suppress
from typing import Any, NamedTuple

from engine.base.viewdata.panes import NarrationLine
from engine.declarations.describe import kind_of_type
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.item_roles import ImpliesNote
from engine.declarations.items import NO_NAMES, ItemNames, about_of, item_names
from engine.declarations.notes import Note
from engine.runtime.events import CAUSE, MESSAGE, SENT, SOURCE, TARGET, Event
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.tools.explanation.shared.message_fates import (
    SentMessage,
    is_between_agents,
    messages_in_flight,
    sent_messages,
)
from engine.tools.explanation.shared.trace_queries import line_of, notes_of_event


class Mention(NamedTuple):
    """A message or a note that names an item, with its `author` and the index of the `event` that produced it."""

    payload: Any
    author: int
    event: int


def mention_in_line(sim: Simulation, line: NarrationLine) -> Mention | None:
    """Return the note of a `line` of Events, if the trace still has it and it names an item."""
    for note in () if line.is_summary else notes_of_event(sim.trace.notes, line.index):
        own = line_of(sim, note)
        if own and line.text.startswith((own.text, f"{own.text.removesuffix('.')} (")):  # Events may add a count
            return mention_in_note(sim, note)
    return None


def mention_in_note(sim: Simulation, note: Noted) -> Mention | None:
    """Return `note`, if it names an item."""
    return _checked(sim, Mention(note.data, note.agent, note.index))


def first_mention_of(sim: Simulation, item: str) -> Mention | None:
    """Return the first note in the trace that is about `item`, such as `request 6 of c-2`."""
    for note in sim.trace.notes:
        if item_names(note.data, sim.name_of(note.agent), sim.name_of).items[:1] == (item,):
            return Mention(note.data, note.agent, note.index)
    return None


def mention_in_message(sim: Simulation, event: Event | None) -> Mention | None:
    """Return the message of `event`, if it has one that names an item."""
    if event is None or not is_between_agents(event):
        return None
    return _checked(sim, Mention(naming_payload(sim, event), event[SOURCE], event[CAUSE]))


def naming_payload(sim: Simulation, event: Event) -> Any:
    """Return what names the items of the message in `event`: the note that it implies, or else the message itself."""
    message = event[MESSAGE]
    if isinstance(message, ImpliesNote):
        cause = sim.trace.raw_event(event[CAUSE])
        with suppress(*SCENARIO_ERRORS):  # a fault may have edited either message
            if (note := message.implied_note(cause and cause[MESSAGE], event[TARGET])) is not None:
                return note
    return message


def _checked(sim: Simulation, mention: Mention) -> Mention | None:
    """Return `mention` if it leads to a history.

    The toolbox's messages name their items in every scenario, but without notes they would tell only part of the story.
    """
    is_named = bool(item_names(mention.payload, sim.name_of(mention.author), sim.name_of).items)
    return mention if is_named and any(about_of(note.data) for note in reversed(sim.trace.notes)) else None


class ItemEntries:
    """The `notes` and `messages` about the `item` that `mention` names first, if the trace has them.

    The notes include those that the messages imply.
    """

    def __init__(self, sim: Simulation, mention: Mention) -> None:
        self._sim = sim
        # By payload and author, since a multicast has one payload. The value keeps it alive, so its id stays unique.
        self._names: dict[tuple[int, int], tuple[ItemNames, Any]] = {}
        self.all_notes = list(sim.trace.notes)
        aliased = self._items_by_alias()
        name = self._names_in(mention.payload, mention.author).items[0]
        self.item = next(iter(aliased.get(name, ())), name)
        self._wanted = {self.item, *[alias for alias, items in aliased.items() if self.item in items]}
        self.notes: list[Noted] = [note for note in self.all_notes if self._is_about_item(note.data, note.agent)]
        self.messages: list[SentMessage] = sent_messages(sim, self._carries_item)
        for event in [message.event for message in self.messages]:
            if isinstance(note := naming_payload(sim, event), Note):
                self.notes.append(Noted(0, event[CAUSE], event[SENT], event[SOURCE], kind_of_type(type(note)), note))

    def _items_by_alias(self) -> dict[str, dict[str, None]]:
        sim = self._sim
        events = [*filter(is_between_agents, sim.trace.ring), *messages_in_flight(sim)]
        named = [self._names_in(event[MESSAGE], event[SOURCE]) for event in events]
        named += [self._names_in(note.data, note.agent) for note in self.all_notes]
        aliased: dict[str, dict[str, None]] = {}
        for items, aliases in named:
            for alias in aliases:
                aliased.setdefault(alias, {}).update(dict.fromkeys(items))
        return aliased

    def _names_in(self, payload: Any, author: int) -> ItemNames:
        key = id(payload), author
        known = self._names.get(key)
        if known is None:
            known = self._names[key] = item_names(payload, self._sim.name_of(author), self._sim.name_of), payload
        return known[0]

    def _is_about_item(self, payload: Any, author: int) -> bool:
        names = self._names_in(payload, author)
        return names is not NO_NAMES and not self._wanted.isdisjoint((*names.items, *names.aliases))

    def _carries_item(self, event: Event) -> bool:
        return self._is_about_item(naming_payload(self._sim, event), event[SOURCE])
