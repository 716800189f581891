"""Place the agents of a propagation on a ring: down its left half, and up its right half.

The two sides of a partition each take one half, so a partition into the first and the second half moves no agent.
"""

from collections.abc import Sequence
from functools import lru_cache
from math import cos, pi, sin, sqrt
from typing import NamedTuple

from engine.base.tone import Health
from engine.base.viewdata.main_view import RingMember
from engine.base.viewdata.panes import Layout, NetworkNode
from widgets.kit.routing import Point
from widgets.kit.text import cells, clean, clip
from widgets.messages.traffic.placement import Placement, place
from widgets.messages.traffic.ways import Way, way_between

_NAME_WIDTH_DIVISOR = 5  # the names on each side take at most a fifth of the width
_LABEL_WIDTH_DIVISOR = 4  # with their versions, at most a quarter
_MARK_DISTANCE = 2  # columns between two marks in one row, and between a mark and the middle
_OUTLINE_POINTS = 360
_MAX_UNCROWDED_AGENTS = 20
_POSITIONS_MIN_HEIGHT = 10


class RingPlaces(NamedTuple):
    """The cells of a ring. `marks` has the agents that share each cell, and `wall` is the column of a partition.

    Each name is followed by `version_width` free cells.
    """

    width: int
    marks: dict[Point, tuple[RingMember, ...]]
    placement: Placement
    wall: int | None
    version_width: int = 0

    def way(self, source: int, target: int) -> Way | None:
        """Return the way between two agents, or None if they have no marks of their own."""
        return way_between(self.placement, source, target, self.width)

    def inwards(self, agent: int) -> int:
        """Return 1 for an agent in the left half, and -1 for one in the right half."""
        return 1 if 2 * self.placement.positions[agent][0] < self.width - 1 else -1


def partition_sides(members: Sequence[RingMember]) -> list[Sequence[RingMember]]:
    """Return the two sides of a partition, or else all agents as one. One divider cannot show more than two sides."""
    groups = dict.fromkeys([member.group for member in members])
    if len(groups) != 2:
        return [members]
    return [[member for member in members if member.group == group] for group in groups]


def is_crowded(members: Sequence[RingMember]) -> bool:
    """Return whether a ring has too many agents to draw all their messages legibly."""
    return len(members) > _MAX_UNCROWDED_AGENTS


@lru_cache(maxsize=4)
def arrange(members: tuple[RingMember, ...], width: int, height: int, version_width: int = 0) -> RingPlaces:
    """Place `members` in `height` rows of `width` cells. The outermost agent of a row has its name beside it.

    A crowded ring has names only if each agent has its own row. The names leave `version_width` cells free if there
    is room for that.
    """
    sides = partition_sides(members)
    half = (len(members) + 1) // 2
    left, right = sides if len(sides) > 1 else (members[:half], members[half:])
    name_width = min(max([cells(clean(member.name)) for member in members]), width // _NAME_WIDTH_DIVISOR)
    if is_crowded(members) and max(len(left), len(right)) > height:
        name_width = 0
    if not name_width or name_width + version_width > width // _LABEL_WIDTH_DIVISOR:
        version_width = 0
    middle = (width - 1) // 2
    radius = middle - name_width - version_width - 1 - bool(version_width)  # a filled label has a margin
    marks: dict[Point, tuple[RingMember, ...]] = {}
    names: dict[int, tuple[int, int, str]] = {}
    inner_sides: dict[int, int] = {}
    for side, inwards in ((left, 1), (right[::-1], -1)):
        slots = _slots(len(side), radius, height)
        outermost = {y: distance for distance, y in sorted(slots)}
        innermost = {y: distance for distance, y in sorted(slots, reverse=True)}
        for number, (distance, y) in enumerate(slots):
            group = tuple(side[number * len(side) // len(slots) : (number + 1) * len(side) // len(slots)])
            x = middle - inwards * distance
            marks[x, y] = group[::inwards]
            if distance == innermost[y]:  # the others have a mark on that side
                inner_sides |= {member.agent: inwards for member in group}
            if name_width and len(slots) == len(side) and distance == outermost[y]:
                name = clip(clean(group[0].name), name_width)
                names[group[0].agent] = (x - 1 - cells(name) - version_width if inwards > 0 else x + 2), y, name
    positions = {member.agent: cell for cell, group in marks.items() for member in group}
    placement = Placement(positions, names, (), {}, False, inner_sides=inner_sides)
    return RingPlaces(width, marks, placement, middle if len(sides) > 1 else None, version_width)


@lru_cache(maxsize=4)
def arrange_at(
    members: tuple[RingMember, ...], positions: tuple[tuple[float, float], ...], width: int, height: int
) -> RingPlaces | None:
    """Place `members` at their own `positions`. Return None if they are crowded or partitioned, or lack positions."""
    has_room = height >= _POSITIONS_MIN_HEIGHT and not is_crowded(members)
    if not has_room or len(positions) != len(members) or len({member.group for member in members}) > 1:
        return None
    by_agent = {member.agent: position for member, position in zip(members, positions, strict=True)}
    nodes = tuple([NetworkNode(member.agent, member.name, Health.UP) for member in members])
    placement = place(Layout(version=0, positions=by_agent, edges=()), nodes, width, height)
    return RingPlaces(width, {placement.positions[member.agent]: (member,) for member in members}, placement, wall=None)


def _slots(agents: int, radius: int, height: int) -> list[Point]:
    """Return the distance from the middle and the row of each mark of a half, from the top.

    If there are fewer marks than `agents`, the agents share them.
    """
    if agents <= height:
        return [
            (max(_MARK_DISTANCE, round(radius * sqrt(1 - ((2 * row + 1) / height - 1) ** 2))), row)
            for row in _rows(agents, height)
        ]
    outline = _outline(radius, height)
    marks = min(agents, len(outline))
    return [outline[(2 * number + 1) * len(outline) // (2 * marks)] for number in range(marks)]


def _rows(agents: int, height: int) -> list[int]:
    """Return a row for each agent of a half.

    If not all can have a blank row between them, those at the top and the bottom are closer, as on a circle.
    """
    shares = [(2 * number + 1) / (2 * agents) for number in range(agents)]
    rows = [int(height * (1 - cos(pi * share)) / 2) for share in shares]
    is_round = height < 2 * agents - 1 and len(set(rows)) == agents
    return rows if is_round else [int(share * height) for share in shares]


def _outline(radius: int, height: int) -> list[Point]:
    """Return the cells of half an ellipse, from the top, with a gap between those of one row."""
    outline: list[Point] = []
    for step in range(_OUTLINE_POINTS + 1):
        angle = pi * step / _OUTLINE_POINTS
        x, y = round(radius * sin(angle)), round((height - 1) * (1 - cos(angle)) / 2)
        is_apart = not outline or y != outline[-1][1] or abs(x - outline[-1][0]) >= _MARK_DISTANCE
        if x >= _MARK_DISTANCE and is_apart:
            outline.append((x, y))
    return outline
