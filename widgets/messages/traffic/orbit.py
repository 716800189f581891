"""Place a few agents in two arcs, with their names on the outside and a hub between them.

An agent keeps its place during a partition, and while others join and leave.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

from engine.base.viewdata.panes import NetworkView
from widgets.kit.routing import Point
from widgets.kit.text import cells, clean
from widgets.messages.traffic.placement import Placement, name_text

MIN_GAP = 14
"""The fewest columns between the two arcs."""
_MIN_HEIGHT = 3
_BULGE = 0.3  # of the distance between the arcs, by which the middle of an arc is further out than its ends
_WALL_DISTANCE = 3  # columns between an arc and the wall in front of its agents that are cut off


def rows_in_orbit(view: NetworkView) -> int:
    """Return the rows that the agents need, with one agent of each arc in a row."""
    return math.ceil((len(view.layout.positions) - len(view.hubs)) / 2)


def place_in_orbit(view: NetworkView, width: int, height: int) -> Placement | None:
    """Place the agents of the view's layout. Return None if they or their names do not fit."""
    hubs = [agent for agent in view.hubs if agent in view.layout.positions]
    spokes = sorted(view.layout.positions.keys() - set(hubs))
    # There is room for a label, or every agent would move when a leader gains or loses its crown.
    margin = max([cells(clean(view.names[agent])) for agent in spokes], default=0) + 3
    if rows_in_orbit(view) > height or width - 2 * margin < MIN_GAP or height < _MIN_HEIGHT:
        return None
    per_arc = height if view.has_newcomers else max(1, rows_in_orbit(view))
    slots = _slots(per_arc, width, height, margin, is_ring=not hubs and 0 < len(view.layout.edges) <= len(spokes))
    if view.has_newcomers:
        rows = [*range(0, per_arc, 2), *range(1, per_arc, 2)]  # so that a few agents are spread out
        positions = _assign_by_id(spokes, [slots[row + arc] for row in rows for arc in (0, per_arc)])
    else:
        positions = dict(zip(spokes, slots, strict=False))
    texts = {node.id: name_text(node) for node in view.nodes}
    names = {
        agent: (x - 1 - cells(text), y, f"{text} ") if 2 * x < width else (x + 1, y, f" {text}")
        for agent, (x, y) in positions.items()
        if (text := texts.get(agent))
    }
    inner_sides = {agent: 1 if 2 * x < width else -1 for agent, (x, _) in positions.items()}
    x = width // 2
    for agent, y in zip(hubs, ((height - 1) // 2, height - 1), strict=False):  # a standby is below its leader
        positions[agent] = x, y
        if (text := texts.get(agent)) and agent == hubs[0]:
            names[agent] = x - cells(text) // 2, y - 1, text
        elif text:
            names[agent] = x + 1, y, f" {text}"
    walls = _walls(view, positions, hubs, width, height)
    return Placement(positions, names, (), {}, False, walls=walls, inner_sides=inner_sides)


def _slots(per_arc: int, width: int, height: int, margin: int, *, is_ring: bool) -> list[Point]:
    """Return the cells of the left arc and then the right one, each from the top. A ring continues from the bottom."""
    step = (height - 1) // (per_arc - 1) if per_arc > 1 else 0
    top = (height - 1 - step * (per_arc - 1)) // 2
    left = []
    for number in range(per_arc):
        from_middle = (2 * number + 1) / per_arc - 1
        inset = _BULGE * (width - 2 * margin) * (1 - math.sqrt(1 - from_middle**2))
        left.append((margin + round(inset), top + step * number))
    right = [(width - 1 - x, y) for x, y in left]
    return [*left, *(reversed(right) if is_ring else right)]


def _assign_by_id(agents: Sequence[int], slots: Sequence[Point]) -> dict[int, Point]:
    """Give each agent the slot of its id. Where that is taken by an older agent, give it the next free one."""
    owners: dict[int, int] = {}
    for agent in agents:
        owners.setdefault(agent % len(slots), agent)
    for agent in sorted(set(agents) - set(owners.values())):
        free = next(slot for offset in range(len(slots)) if (slot := (agent + offset) % len(slots)) not in owners)
        owners[free] = agent
    return {agent: slots[slot] for slot, agent in owners.items()}


def _walls(
    view: NetworkView, positions: dict[int, Point], hubs: Sequence[int], width: int, height: int
) -> frozenset[Point]:
    """Return the cells of a wall in front of each agent that a partition separates from the hub or the largest side."""
    sides = [side.members for side in view.layout.sides]
    if not sides:
        return frozenset()
    main_side = max(sides, key=lambda side: (bool(hubs) and hubs[0] in side, len(side), -min(side)))
    cut_off = positions.keys() - main_side
    middle = width // 2
    walls: set[Point] = set()
    for is_left in (True, False):
        arc = {agent for agent, (x, _) in positions.items() if agent not in hubs and (x < middle) == is_left}
        if not arc & cut_off:
            continue
        inner = min([positions[agent][0] for agent in arc], key=lambda x: abs(x - middle))
        x = middle if not hubs and arc == cut_off else inner + (_WALL_DISTANCE if is_left else -_WALL_DISTANCE)
        for y in range(height):
            if min(sorted(arc), key=lambda agent: abs(positions[agent][1] - y)) in cut_off:
                walls.add((x, y))
    return frozenset(walls)
