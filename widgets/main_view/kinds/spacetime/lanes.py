"""Choose which agents have a lane in a sequence diagram, and in which row. With too many, the rest share one."""

from itertools import zip_longest
from typing import NamedTuple

from engine.base.tone import Health
from engine.base.viewdata.main_view import SpaceTime, TimeLane

_MAX_LANE_SPACING = 3  # in rows


class Track(NamedTuple):
    """A lane and its row. If `lane` is None, the row is shared by `merged_count` agents."""

    row: int
    lane: TimeLane | None
    merged_count: int = 0


class Tracks(NamedTuple):
    """The lanes, the row of every agent including those that share a lane, and the row that marks a partition."""

    shown: tuple[Track, ...]
    row_of: dict[int, int]
    gap: int | None = None


def arrange(part: SpaceTime, rows: int, selected: str) -> Tracks:
    """Spread the lanes evenly over `rows` rows. In a partition, the first agent's side is above all others."""
    first_side = [lane for lane in part.lanes if lane.group == part.lanes[0].group]
    other_sides = [lane for lane in part.lanes if lane.group != part.lanes[0].group]
    sides = [first_side, other_sides] if other_sides else [first_side]
    if rows < 2 * len(sides) + 1:  # no room to separate the sides
        sides = [list(part.lanes)]
    room = rows - (len(sides) - 1)
    visible = {lane.id for lane in part.lanes}
    if len(part.lanes) > room:
        visible = _most_relevant_agents(part.lanes, room - len(sides), selected)
    entries = [_assign_lanes(side, visible) for side in sides]
    spacing = max(1, min(_MAX_LANE_SPACING, (rows - 1) // max(1, sum(map(len, entries)) - 1)))
    shown: list[Track] = []
    row_of: dict[int, int] = {}
    row = 0
    gap = None
    for side in entries:
        if shown:
            row += spacing == 1
            gap = row - 1
        for lanes in side:
            shown.append(Track(row, lanes[0]) if len(lanes) == 1 else Track(row, None, len(lanes)))
            row_of.update({lane.id: row for lane in lanes})
            row += spacing
    return Tracks(tuple(shown), row_of, gap)


def _assign_lanes(side: list[TimeLane], visible: set[int]) -> list[list[TimeLane]]:
    """Give each `visible` agent its own lane, and all others one lane together."""
    rest = [lane for lane in side if lane.id not in visible]
    if len(rest) <= 1:
        return [[lane] for lane in side]
    return [*[[lane] for lane in side if lane.id in visible], rest]


def _most_relevant_agents(lanes: tuple[TimeLane, ...], room: int, selected: str) -> set[int]:
    """Return the ids of the `room` agents that get their own lanes.

    The selected agent and the leaders come first, and then some unhealthy agents. The rest alternate between the first
    agents and those after the leader, so that every role is represented.
    """
    leader = next((index for index, lane in enumerate(lanes) if lane.leads), 0)
    after_leader = [*lanes[leader + 1 :], *lanes[:leader]]
    unhealthy = [lane for lane in lanes if lane.health != Health.UP]
    ranked = [lane for lane in lanes if lane.name == selected or lane.leads] + unhealthy[: max(1, room // 3)]
    ranked += [lane for pair in zip_longest(lanes, after_leader) for lane in pair if lane is not None]
    return set(list(dict.fromkeys(lane.id for lane in ranked))[:room])
