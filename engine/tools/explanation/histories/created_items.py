"""Finds the item, such as a request or a task, that a command has just created."""

from itertools import chain
from typing import NamedTuple

from engine.runtime.events import CAUSE
from engine.runtime.observers.meters import UserCommand
from engine.simulation import Simulation
from engine.tools.explanation.histories.item_entries import ItemEntries, Mention, mention_in_message, mention_in_note
from engine.tools.explanation.shared.message_fates import messages_in_flight
from engine.tools.explanation.shared.trace_queries import notes_of_event


class CreatedItem(NamedTuple):
    """The `name` of an item, its first `mention`, and the `command` that created it."""

    name: str
    mention: Mention
    command: UserCommand

    def exists_in(self, sim: Simulation) -> bool:
        """Return whether `sim` has executed the command. A rewind or an undo can take that back."""
        return self.command in sim.series.latest_commands


def item_created_by(sim: Simulation, command: UserCommand) -> CreatedItem | None:
    """Return the first item that the event of `command` names and no earlier event does, or None."""
    index = command.index
    noted = (mention_in_note(sim, note) for note in notes_of_event(sim.trace.notes, index))
    sent = (mention_in_message(sim, event) for event in messages_in_flight(sim) if event[CAUSE] == index)
    mention = next(filter(None, chain(noted, sent)), None)
    if mention is None:
        return None
    entries = ItemEntries(sim, mention)
    events = [*[note.index for note in entries.notes], *[message.event[CAUSE] for message in entries.messages]]
    return CreatedItem(entries.item, mention, command) if min(events, default=index) >= index else None
