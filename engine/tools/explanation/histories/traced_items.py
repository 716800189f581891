"""Lists the items that have a history, such as requests and tasks, so that a user can ask for one by its name."""

from typing import ClassVar

from msgspec import Struct

from engine.declarations.display import MessageDisplay
from engine.declarations.items import about_of, item_names
from engine.runtime.events import MESSAGE, SOURCE
from engine.simulation import Simulation
from engine.tools.explanation.histories.item_entries import Mention
from engine.tools.explanation.shared.message_fates import is_between_agents, messages_in_flight


class _NamedItem(Struct, frozen=True):
    """A payload that names one item. A real message may not do, because a history is that of its first item."""

    name: str

    display: ClassVar[MessageDisplay] = MessageDisplay("item", about="{name}")


def traced_items(sim: Simulation) -> list[str]:
    """Return the names of the items in the trace and in flight, without their aliases, roughly the oldest first.

    A scenario whose notes name no item has no histories, although the toolbox's messages name items in every scenario.
    """
    notes = [(note.data, note.agent) for note in sim.trace.notes if about_of(note.data)]
    if not notes:
        return []
    events = [*filter(is_between_agents, sim.trace.ring), *messages_in_flight(sim)]
    messages = {(id(event[MESSAGE]), event[SOURCE]): (event[MESSAGE], event[SOURCE]) for event in events}
    named = [item_names(payload, sim.name_of(author), sim.name_of) for payload, author in (*notes, *messages.values())]
    aliases = {alias for names in named for alias in names.aliases}
    return list(dict.fromkeys([item for names in named for item in names.items if item not in aliases]))


def mention_of_item(name: str) -> Mention:
    """Return a mention that leads to the history of the item `name`, and to none of its steps."""
    return Mention(_NamedItem(name), author=0, event=0)
