"""The network layout during a partition: each side gets its own part of the width, with gaps between the sides."""

from collections.abc import Callable, Collection, Mapping, Sequence
from itertools import accumulate, pairwise
from math import atan2, cos, fsum, pi, sin, sqrt

from msgspec.structs import replace

from engine.base.viewdata.panes import Layout, Side
from engine.views.placement.clusters import cluster_label
from engine.views.placement.shapes import FAR, NEAR, Point

MAX_SIDES = 4
"""With more sides, each would be too narrow to read."""
_GAP = 0.1  # of the width
_MIN_WEIGHT = 0.16  # the minimum weight of a side, as a share of the width
_RING_OPENING = 0.16  # the empty share of a right angle at each end of an opened ring


def partitioned_layout(
    layout: Layout, groups: Sequence[Collection[int]], version: int, name_of: Callable[[int], str] = str
) -> Layout:
    """Return `layout` with the `groups` separated, keeping their left-to-right order.

    A ring is opened; other shapes are narrowed.
    """
    positions = layout.positions
    order = sorted(groups, key=lambda group: (fsum(positions[agent][0] for agent in group) / len(group), min(group)))
    weights = [max(_MIN_WEIGHT, len(group) / len(positions)) for group in order]
    room = (FAR - NEAR - _GAP * (len(order) - 1)) / fsum(weights)
    ends = list(accumulate(weight * room + _GAP for weight in weights))
    places: dict[int, Point] = {}
    sides = []
    for number, group in enumerate(order):
        left = NEAR + ends[number] - weights[number] * room - _GAP
        right = NEAR + ends[number] - _GAP
        opens = {0: 1, len(order) - 1: -1}.get(number, 0) if len(order) > 1 else 1
        if layout.is_round:
            places |= _ring_positions(positions, group, left, right, opens)
        else:
            places |= _squeeze_horizontally(positions, group, left, right)
        sides.append(Side(frozenset(group)))
    members = {agent: number for number, group in enumerate(order) for agent in group}
    return replace(
        layout,
        version=version,
        positions={agent: places[agent] for agent in positions},
        clusters=tuple(_split_clusters(layout, members, name_of)),
        sides=tuple(sides),
        gaps=tuple([round(NEAR + end - _GAP / 2, 6) for end in ends[:-1]]),
    )


def _squeeze_horizontally(
    positions: Mapping[int, Point], group: Collection[int], left: float, right: float
) -> dict[int, Point]:
    """Return the positions of `group`, scaled horizontally to fit between `left` and `right`."""
    low = min(positions[agent][0] for agent in group)
    span = max(positions[agent][0] for agent in group) - low
    return {
        agent: (
            round(left + (right - left) * ((positions[agent][0] - low) / span if span else 0.5), 6),
            positions[agent][1],
        )
        for agent in group
    }


def _ring_positions(
    positions: Mapping[int, Point], group: Collection[int], left: float, right: float, opens: int
) -> dict[int, Point]:
    """Place `group` evenly on its own ring, which `opens` to the right (1), to the left (-1) or not at all (0)."""
    wide, tall = (right - left) / (1 if opens else 2), (FAR - NEAR) / 2
    centre = {1: right, -1: left, 0: (left + right) / 2}[opens]
    half = pi if not opens else pi / 2 * (1 - _RING_OPENING)
    middle = pi if opens > 0 else 0.0
    turned = {agent: _angle(positions[agent], middle) for agent in group}
    order = sorted(group, key=lambda agent: (turned[agent], agent))
    steps = 4 * max(90, len(order))
    angles = [middle - half + 2 * half * step / steps for step in range(steps + 1)]
    outline = [(wide * cos(angle), tall * sin(angle)) for angle in angles]
    # The drawing is about twice as wide as high.
    lengths = [sqrt(4 * (x1 - x0) ** 2 + (y1 - y0) ** 2) for (x0, y0), (x1, y1) in pairwise(outline)]
    reached = [0.0, *accumulate(lengths)]
    placed, at = {}, 0
    for number, agent in enumerate(order):
        goal = reached[-1] * (number + 0.5) / len(order)
        while reached[at + 1] < goal:
            at += 1
        placed[agent] = round(centre + outline[at][0], 6), round(0.5 + outline[at][1], 6)
    return placed


def _angle(position: Point, middle: float) -> float:
    """Return the angle of `position` around the centre, relative to `middle`, from -π to π."""
    angle = atan2(position[1] - 0.5, position[0] - 0.5) - middle
    return atan2(sin(angle), cos(angle))


def _split_clusters(
    layout: Layout, side_of: Mapping[int, int], name_of: Callable[[int], str]
) -> list[tuple[str, tuple[int, ...]]]:
    """Return the clusters of `layout`, splitting those that span several sides."""
    clusters = []
    for label, members in layout.clusters:
        parts: dict[int, list[int]] = {}
        for agent in members:
            parts.setdefault(side_of[agent], []).append(agent)
        clusters += [
            (label if len(parts) == 1 else cluster_label(part, name_of), tuple(part)) for part in parts.values()
        ]
    return clusters


def merge_lone_agents(groups: Sequence[Sequence[int]], sides: Mapping[int, str]) -> list[list[int]]:
    """Merge the groups of one agent, such as the leaves of a star, by their side of the partition.

    The drawing then has the sides that the status line counts. If those are too many, all lone agents form one group.
    """
    connected = [list(group) for group in groups if len(group) > 1]
    alone = [group[0] for group in groups if len(group) == 1]
    by_side: dict[str, list[int]] = {}
    for agent in alone:
        by_side.setdefault(sides.get(agent, ""), []).append(agent)
    merged = sorted([*connected, *by_side.values()], key=min)
    return [*connected, alone] if len(merged) > MAX_SIDES and alone else merged
