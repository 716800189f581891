"""Place a few agents in two arcs, with their names on the outside and a hub between them.

An agent keeps its place during a partition, and while others join and leave.
"""

import math
from collections.abc import Sequence

from engine.base.viewdata.panes import NetworkView
from widgets.kit.routing import Point
from widgets.kit.text import cells, clean, shorten
from widgets.messages.traffic.placement import Placement, name_text

MIN_GAP = 14
"""The fewest columns between the two arcs."""
_MIN_HEIGHT = 3
_NAME_DIVISOR = 7  # the names beside an arc have at least a seventh of the width
_BULGE = 0.3  # of the distance between the arcs, by which the middle of an arc is further out than its ends
_WALL_DISTANCE = 3  # columns between an arc and the wall in front of its agents that are cut off


def rows_in_orbit(view: NetworkView) -> int:
    """Return the rows that the agents of the start need, with one agent of each arc in a row."""
    return max(1, math.ceil(len(_founding_spokes(view)) / 2))


def _founding_spokes(view: NetworkView) -> list[int]:
    return [agent for agent in range(view.founders) if agent not in view.hubs]


def place_in_orbit(view: NetworkView, width: int, height: int) -> Placement | None:
    """Place the agents of the view's layout. Return None if they or their names do not fit."""
    hubs = [agent for agent in view.hubs if agent in view.layout.positions]
    founders = _founding_spokes(view)
    # There is room for a label and for a newcomer's name, or every agent would move when one appears.
    margin = max([width // _NAME_DIVISOR, *[cells(clean(view.names[agent])) for agent in founders]]) + 3
    if rows_in_orbit(view) > height or width - 2 * margin < MIN_GAP or height < _MIN_HEIGHT:
        return None
    slots = _slots(rows_in_orbit(view), width, height, margin)
    # A founder's seat is its id, and a hub is not on an arc.
    seats = {agent: view.newcomer_seats.get(agent, agent) for agent in view.layout.positions if agent not in hubs}
    numbers = {agent: seat - sum([hub < seat for hub in hubs]) for agent, seat in seats.items()}
    if max(numbers.values(), default=0) >= len(slots):
        return None
    positions = {agent: slots[number] for agent, number in numbers.items()}
    texts = {node.id: name_text(node) for node in view.nodes}
    names = {}
    for agent, (x, y) in positions.items():
        if text := shorten(texts.get(agent, ""), min(x, width - 1 - x) - 1):
            names[agent] = (x - 1 - cells(text), y, f"{text} ") if 2 * x < width else (x + 1, y, f" {text}")
    inner_sides = {agent: 1 if 2 * x < width else -1 for agent, (x, _) in positions.items()}
    x = width // 2
    for agent, y in zip(hubs, ((height - 1) // 2, height - 1), strict=False):  # a standby is below its leader
        positions[agent] = x, y
        if (text := texts.get(agent, "")) and agent == hubs[0]:
            names[agent] = x - cells(text) // 2, y - 1, text
        elif text:
            names[agent] = x + 1, y, f" {text}"
    walls = _walls(view, positions, hubs, width, height)
    return Placement(positions, names, (), {}, False, walls=walls, inner_sides=inner_sides)


def _slots(per_arc: int, width: int, height: int, margin: int) -> list[Point]:
    """Return `per_arc` cells of the left arc and then of the right one, from the top, and then those for newcomers."""
    step = min((height - 1) // (per_arc - 1), math.ceil(height / per_arc)) if per_arc > 1 else 0
    top = (height - 1 - step * (per_arc - 1)) // 2
    first_rows = [top + step * number for number in range(per_arc)]

    def cell(row: int, *, is_left: bool) -> Point:
        from_middle = (2 * row + 1) / height - 1
        x = margin + round(_BULGE * (width - 2 * margin) * (1 - math.sqrt(1 - from_middle**2)))
        return x if is_left else width - 1 - x, row

    other_rows = [row for row in range(height) if row not in first_rows]
    return [
        *[cell(row, is_left=is_left) for is_left in (True, False) for row in first_rows],
        *[cell(row, is_left=is_left) for row in other_rows for is_left in (True, False)],
    ]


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
