"""Builds the table of the default main view, which shows the agents' attributes that change."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import cache, partial
from typing import TYPE_CHECKING

from engine.base.errors import abbreviate
from engine.base.tone import Tone
from engine.base.viewdata.main_view import TableCell, TextTable
from engine.base.viewdata.panes import Item
from engine.declarations.agent import Agent, flat_state
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.runtime.trace.value_text import ValueFormatter, is_shown
from engine.views.parts.collection_text import CollectionText
from engine.views.state import state_of, value_item

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_AGENTS = 24
DEFAULT_WIDTH = 120  # of a main view whose size is unknown
MARGINS = 7  # columns of the main view that the table cannot use for names and values
GAP = 2  # columns between two values
MIN_COLUMN_WIDTH = 10
EMPTY = "none"  # the text of a value without contents
WRAP_WIDTH = 36  # an only agent's attribute moves to the next row before it gets fewer columns

Row = tuple[TableCell, ...]
Values = dict[str, Callable[[int], str]]
"""For each attribute of an agent, a function that returns its text for a width."""


class AttributeTable:
    """The attributes of one run that have been seen to differ from those of a new agent.

    A column stays once it has appeared, and shrinks only to make room, so that the table moves little as values change.
    """

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._initial: dict[str, dict[str, Item]] = {}  # by agent name and attribute
        self._changed: set[tuple[str, str]] = set()  # (role, attribute)
        self._widths: dict[tuple[str, str], int] = {}  # of the longest text so far, by role and column

    def build(self, width: int = 0) -> TextTable | None:
        """Return the rows of each role for a main view of `width` columns; None if no agent has an attribute."""
        sim = self._sim
        present = sim.present()
        by_role: dict[str, list[tuple[Agent, tuple[Item, ...]]]] = {}
        for agent in map(sim.agent, present[:MAX_AGENTS]):
            self._note_changes(agent)
            by_role.setdefault(agent.role, []).append((agent, state_of(sim, agent)))
        if not any(items for states in by_role.values() for _, items in states):
            return None
        name_width = max(map(len, [*by_role, *[sim.names[agent] for agent in present[:MAX_AGENTS]]]))
        room = max(MIN_COLUMN_WIDTH, (width or DEFAULT_WIDTH) - MARGINS - name_width)
        rows = [row for role, states in by_role.items() for row in self._role_rows(role, states, room)]
        rows = rows or [(TableCell((("No attribute of an agent has changed yet.", "dim"),)),)]
        return TextTable("", tuple(rows), others=max(0, len(present) - MAX_AGENTS))

    def _role_rows(self, role: str, states: list[tuple[Agent, tuple[Item, ...]]], room: int) -> Iterator[Row]:
        """Yield the headings of `role` and a row for each of its agents, unless it has nothing to show.

        Declared fields are always shown. A role with one agent has the names beside the values, and may wrap.
        If the columns of a role do not fit, the empty ones give up their width.
        """
        names = dict.fromkeys(
            item.name
            for _, items in states
            for item in items
            if item.meaning or not item.attribute or (role, item.attribute) in self._changed
        )
        values = [self._values(agent, [item for item in items if item.name in names]) for agent, items in states]
        is_alone = len(states) == 1
        wanted = {}
        for name in names:
            longest = max([len(one[name](room)) for one in values if name in one])
            longest = self._widths[role, name] = max(longest, self._widths.get((role, name), 0))
            wanted[name] = len(name) + 1 + longest if is_alone else max(len(name), longest)
        if is_alone:
            for number, line in enumerate(_wrap(wanted, room)):
                cells = self._value_cell(states[0][0], values[0], _share(line, room), has_names=True)
                yield TableCell() if number else self._name_cell(states[0][0]), cells
        elif names:
            if sum(wanted.values()) + GAP * (len(wanted) - 1) > room:
                empty = [name for name in names if all(one[name](room) == EMPTY for one in values if name in one)]
                wanted |= {name: max(len(name), len(EMPTY)) for name in empty}
            widths = _share(wanted, room)
            headings = "".join([abbreviate(name, width).ljust(width + GAP) for name, width in widths.items()])
            yield TableCell(((role, "dim"),)), TableCell(((headings.rstrip(), "dim"),))
            for (agent, _), own in zip(states, values, strict=True):
                yield self._name_cell(agent), self._value_cell(agent, own, widths, has_names=False)

    def _values(self, agent: Agent, items: Sequence[Item]) -> Values:
        formatter, state = ValueFormatter.for_agent(self._sim, agent.id), flat_state(agent)
        values: Values = {}
        for item in items:
            if item.is_many and not item.is_summarized:
                contents = CollectionText(formatter, state[item.attribute], formatter.format_of(item.attribute))
                values[item.name] = cache(contents.fit)
            elif item.parts and not item.is_summarized:  # a record
                values[item.name] = partial(abbreviate, formatter.text(state[item.attribute]))
            else:
                values[item.name] = partial(abbreviate, item.text)
        return values

    def _name_cell(self, agent: Agent) -> TableCell:
        return TableCell(key=agent.name, agent=agent.id, health=self._sim.health(agent.id))

    def _value_cell(self, agent: Agent, values: Values, widths: dict[str, int], *, has_names: bool) -> TableCell:
        """Return one cell with the `values` in columns of `widths`, because each role has columns of its own."""
        tone: Tone = "plain" if self._sim.lifecycle.is_alive(agent.id) else "dim"
        pieces: list[tuple[str, Tone]] = []
        for name, width in widths.items():
            label = f"{name} " if has_names else ""
            room = max(1, width - len(label))
            pieces += [(label, "dim"), ((values[name](room) if name in values else "").ljust(room + GAP), tone)]
        pieces[-1] = pieces[-1][0].rstrip(), tone
        return TableCell(tuple(pieces))

    def _note_changes(self, agent: Agent) -> None:
        if agent.name not in self._initial:
            self._initial[agent.name] = self._initial_items(agent)
        initial = self._initial[agent.name]
        items = self._items(agent.id, agent)
        self._changed.update([(agent.role, name) for name, item in items.items() if item != initial.get(name)])

    def _initial_items(self, agent: Agent) -> dict[str, Item]:
        """Return the attributes of a new agent like `agent`, or none if that cannot be created.

        Another instance of the scenario creates it, so that a `create` with side effects cannot change the run.
        """
        try:
            return self._items(agent.id, type(self._sim.scenario)(self._sim.params).create(agent.name, agent.role))
        except SCENARIO_ERRORS:
            return {}

    def _items(self, agent_id: int, agent: Agent) -> dict[str, Item]:
        formatter = ValueFormatter.for_agent(self._sim, agent_id)
        shown = [(name, value) for name, value in flat_state(agent).items() if is_shown(name, value)]
        return {name: value_item(formatter, name, value) for name, value in shown}


def _wrap(wanted: dict[str, int], room: int) -> list[dict[str, int]]:
    """Divide the columns, which want the widths `wanted`, into rows of `room` characters."""
    rows: list[dict[str, int]] = []
    free = 0
    for name, width in wanted.items():
        needed = min(width, WRAP_WIDTH)
        if needed > free or not rows:
            rows.append({})
            free = room
        rows[-1][name] = width
        free -= needed + GAP
    return rows


def _share(wanted: dict[str, int], room: int) -> dict[str, int]:
    """Return the widths of the columns in `room` characters. The wide ones share what the narrow ones leave."""
    widths = dict(wanted)
    room += GAP
    for position, name in enumerate(sorted(wanted, key=wanted.__getitem__)):
        widths[name] = min(wanted[name], max(MIN_COLUMN_WIDTH, room // (len(wanted) - position) - GAP))
        room -= widths[name] + GAP
    return widths
