"""Place the agents and their names in the cells of the network drawing. Callers should cache the result."""

import math
from collections.abc import Iterable, Mapping
from functools import lru_cache
from itertools import takewhile
from typing import NamedTuple

from msgspec.structs import replace

from engine.base.viewdata.panes import Layout, NetworkNode
from widgets.kit.routing import Point
from widgets.kit.text import cells, clean, clip

_MIN_NAMED_FRACTION = 0.5  # if fewer names fit, none is drawn, because a few scattered names are confusing
_MAX_TEXT_FRACTION = 0.2  # no names are drawn if they would cover more of the drawing
_MAX_CLUSTER_FRACTION = 0.42  # of the drawing that cluster members may cover
CELL_ASPECT = 2.0  # a cell is about twice as high as wide
_MARGIN_DIVISOR = 5  # names beside a ring take at most a fifth of the width on each side
_SMALL_RING = 16  # up to this many agents, a name that does not fit outside the ring goes inside
_MAX_FULL_NAMES = 8  # with more agents, the common prefix of their names is removed


class Placement(NamedTuple):
    """The cells of the agents and the texts. `shared_cells` lists the agents of each cell that holds several."""

    positions: dict[int, Point]
    names: dict[int, tuple[int, int, str]]  # column, row, text
    cluster_labels: tuple[tuple[int, int, str], ...]
    shared_cells: dict[Point, tuple[int, ...]]
    is_clustered: bool
    gaps: tuple[int, ...] = ()  # the columns that separate the sides of a partition
    walls: frozenset[Point] = frozenset()  # the cells that show a partition
    inner_sides: Mapping[int, int] = {}  # 1 or -1 for an agent whose messages all pass on its right or its left


EMPTY_PLACEMENT = Placement({}, {}, (), {}, False)
"""The placement of a pane that has no drawing."""


def place(layout: Layout, nodes: tuple[NetworkNode, ...], width: int, height: int) -> Placement:
    """Assign a cell to every agent of `layout`. Agents share a cell only if their clusters do not fit otherwise."""
    if width < 1 or height < 1:
        return EMPTY_PLACEMENT
    if layout.clusters:
        return _place_clusters(layout, width, height)
    nodes = without_common_prefix(nodes)
    margin = 1
    if layout.is_round:  # the names go outside the ring
        name_width = max((cells(name_text(replace(node, label=""))) for node in nodes), default=0)
        # Reserve room for a label, or every agent would move when a leader gains or loses its crown.
        reserved = name_width + 2 * (len(nodes) <= _SMALL_RING)
        longest = max([reserved, *[cells(name_text(node)) for node in nodes]])
        margin += min(longest, width // _MARGIN_DIVISOR) if name_width * _MARGIN_DIVISOR < width else 0
    positions = _assign_cells(layout.positions, width, height, margin)
    max_cells = _MAX_TEXT_FRACTION * width * height
    gaps = _partition_gap_columns(layout, width, margin)
    walls = _wall_cells(gaps, height)
    names = _place_names(nodes, positions, walls, width, height, max_cells, outwards=layout.is_round)
    return Placement(positions, names, (), {}, False, gaps, walls)


def with_selected_name(
    placement: Placement, nodes: tuple[NetworkNode, ...], agent: int | None, width: int, height: int
) -> Placement:
    """Return the placement with the name of the selected agent, even if there was no room for it."""
    if agent not in placement.positions or agent in placement.names:
        return placement
    node = next((candidate for candidate in without_common_prefix(nodes) if candidate.id == agent), None)
    options = _name_candidates(name_text(node), placement.positions[agent], width, height) if node else []
    if not options:
        return placement
    taken = set(placement.positions.values())
    best = min(
        options, key=lambda option: sum((option[0] + offset, option[1]) in taken for offset in range(cells(option[2])))
    )
    return placement._replace(names={**placement.names, agent: best})


def nearest_towards(positions: Mapping[int, Point], origin: int, direction: str) -> int | None:
    """Return the agent nearest to agent `origin` in `direction`, preferring those within 45°, or None."""
    x0, y0 = positions[origin]
    unit = {"left": (-1, 0), "right": (1, 0), "up": (0, -1), "down": (0, 1)}[direction]
    best: tuple[bool, float, int] | None = None
    for agent, (x, y) in positions.items():
        dx, dy = x - x0, CELL_ASPECT * (y - y0)
        along = dx * unit[0] + dy * unit[1]
        sideways = abs(dx * unit[1]) + abs(dy * unit[0])
        if along <= 0:
            continue
        score = (sideways > along, along + 2.0 * sideways, agent)
        if best is None or score < best:
            best = score
    return best[2] if best else None


def _partition_gap_columns(layout: Layout, width: int, margin: int = 1) -> tuple[int, ...]:
    """Return the columns of the partition gaps. They use the agents' margin, or a small side would overlap its gap."""
    return tuple([_to_cell((gap, 0.0), width, 1, margin)[0] for gap in layout.gaps])


def _wall_cells(gaps: Iterable[int], height: int) -> frozenset[Point]:
    return frozenset((x, y) for x in gaps for y in range(height))


def without_common_prefix(nodes: tuple[NetworkNode, ...]) -> tuple[NetworkNode, ...]:
    """Return `nodes` without the common prefix of their names, if there are many of them."""
    if len(nodes) <= _MAX_FULL_NAMES:
        return nodes
    names = [node.name for node in nodes]
    common = "".join(
        a for a, _ in takewhile(lambda pair: pair[0] == pair[1], zip(min(names), max(names), strict=False))
    )
    common = common.rstrip("0123456789")
    return tuple([replace(node, name=node.name[len(common) :]) for node in nodes]) if common else nodes


def _to_cell(position: tuple[float, float], width: int, height: int, margin: int = 1) -> Point:
    margin = margin if width > 4 else 0
    x = margin + round(min(1.0, max(0.0, position[0])) * (width - 1 - 2 * margin))
    y = round(min(1.0, max(0.0, position[1])) * (height - 1))
    return x, y


def _assign_cells(
    fractions: Mapping[int, tuple[float, float]], width: int, height: int, margin: int
) -> dict[int, Point]:
    """Put each agent in the free cell nearest to its position, which is given as fractions of the drawing's size."""
    positions: dict[int, Point] = {}
    taken: set[Point] = set()
    for agent, position in sorted(fractions.items()):
        cell = _to_cell(position, width, height, margin)
        if cell in taken and len(taken) < width * height:
            cell = _nearest_free_cell(cell, taken, width, height)
        taken.add(cell)
        positions[agent] = cell
    return positions


def _nearest_free_cell(cell: Point, taken: set[Point], width: int, height: int) -> Point:
    x0, y0 = cell
    for radius in range(1, width + height):
        ring = [
            (abs(dx) + CELL_ASPECT * abs(dy), y0 + dy, x0 + dx)
            for dy in range(-radius, radius + 1)
            for dx in ({-radius, radius} if abs(dy) < radius else range(-radius, radius + 1))
        ]
        for _, y, x in sorted(ring):
            if 0 <= x < width and 0 <= y < height and (x, y) not in taken:
                return x, y
    return cell


def _place_names(
    nodes: Iterable[NetworkNode],
    positions: Mapping[int, Point],
    gap_cells: frozenset[Point],
    width: int,
    height: int,
    max_cells: float,
    *,
    outwards: bool,
) -> dict[int, tuple[int, int, str]]:
    """Place each name beside, below or above its agent, without overlaps. `outwards` prefers the outside of a ring.

    Place only the short labels if the names need more than `max_cells` cells or most of them do not fit.
    """
    nodes = [node for node in nodes if node.id in positions]
    if sum(cells(name_text(node)) for node in nodes) > max_cells:
        return _place_labels(nodes, positions, width, height)
    taken, text_cells = {*positions.values(), *gap_cells}, set(gap_cells)
    names: dict[int, tuple[int, int, str]] = {}
    labels: dict[int, tuple[int, int, str]] = {}
    for node in nodes:
        spot = _fit_name(name_text(node), positions[node.id], taken, text_cells, width, height, outwards=outwards)
        if spot is None and outwards and len(nodes) <= _SMALL_RING:
            spot = _fit_name(name_text(node), positions[node.id], taken, text_cells, width, height)
        if spot is not None:
            names[node.id] = spot
        elif node.label and not node.label.isdigit():  # a digit would be mistaken for a name
            spot = _fit_name(clip(clean(node.label), 2), positions[node.id], taken, text_cells, width, height)
            if spot is not None:
                labels[node.id] = spot
    if len(names) >= _MIN_NAMED_FRACTION * len(nodes):
        return names | labels
    return _place_labels(nodes, positions, width, height)


def _place_labels(
    nodes: Iterable[NetworkNode], positions: Mapping[int, Point], width: int, height: int
) -> dict[int, tuple[int, int, str]]:
    """Place only the short labels that the scenario gives its agents."""
    taken, text_cells = set(positions.values()), set[Point]()
    labels: dict[int, tuple[int, int, str]] = {}
    for node in nodes:
        if node.label:
            spot = _fit_name(clip(clean(node.label), 2), positions[node.id], taken, text_cells, width, height)
            if spot is not None:
                labels[node.id] = spot
    return labels


def name_text(node: NetworkNode) -> str:
    """Return an agent's label and name. The label is omitted if it has a digit or the name starts with it."""
    name = clip(clean(node.name), 16)
    is_redundant = name.lower().startswith(node.label.lower()) or any(map(str.isdigit, node.label))
    return name if is_redundant else f"{clip(clean(node.label), 2)} {name}"


def _name_candidates(
    text: str, cell: Point, width: int, height: int, *, outwards: bool = False
) -> list[tuple[int, int, str]]:
    """Return the (column, row, padded text) options for `text` around `cell`, best first.

    With `outwards`, leave out the options that face the centre.
    """
    x, y = cell
    size = cells(text)
    around = [
        (x + 1, y, f" {text}"),
        (x - 1 - size, y, f"{text} "),
        (x - size // 2, y + 1, text),
        (x - size // 2, y - 1, text),
    ]
    if outwards:
        around = [around[2 * x < width], around[3 if 2 * y < height else 2]]
    return [
        (left, row, padded)
        for left, row, padded in around
        if 0 <= row < height and left >= 0 and left + cells(padded) <= width
    ]


def _fit_name(
    text: str,
    cell: Point,
    taken: set[Point],
    text_cells: set[Point],
    width: int,
    height: int,
    *,
    outwards: bool = False,
) -> tuple[int, int, str] | None:
    """Reserve and return the best free place for `text` that touches no other text or agent, or return None."""
    for left, row, padded in _name_candidates(text, cell, width, height, outwards=outwards):
        size = cells(padded)
        beside = {(left - 1, row), (left + size, row)} - {cell}
        if not (beside.isdisjoint(text_cells) and beside.isdisjoint(taken)):
            continue
        further = {(left - 2, row), (left + size + 1, row)} - text_cells
        follows_agent = not outwards and (left - 2, row) in further & taken
        if follows_agent or (outwards and row != cell[1] and further & taken):  # it would be read as that agent's name
            continue
        span = [(left + offset, row) for offset in range(size)]
        if taken.isdisjoint(span):
            taken.update(span)
            text_cells.update(span)
            return left, row, padded
    return None


def _place_clusters(layout: Layout, width: int, height: int) -> Placement:
    """Place each cluster as a disc around its members' mean position, with gaps between discs if they fit."""
    clusters = [
        (label, [member for member in members if member in layout.positions]) for label, members in layout.clusters
    ]
    clusters = [(label, members) for label, members in clusters if members]
    total = sum(len(members) for _, members in clusters)
    capacity = max(1, int(_MAX_CLUSTER_FRACTION * width * height))
    agents_per_cell = max(1, math.ceil(total / capacity))
    step = 2 if agents_per_cell == 1 and 2 * total <= capacity else 1
    centres = [_to_cell(_mean_position(layout.positions, members), width, height) for _, members in clusters]

    taken: dict[Point, int] = {}  # the cluster number of each used cell, or -1 for a label
    cluster_labels: list[tuple[int, int, str]] = []
    for (label, members), (x, y) in zip(clusters, centres, strict=True):
        radius = math.sqrt(math.ceil(len(members) / agents_per_cell) * step / (CELL_ASPECT * math.pi))
        text = clip(clean(label), max(4, int(4 * radius) + 4))
        size = cells(text)
        left = min(max(0, x - size // 2), max(0, width - size))
        row = max(0, min(height - 1, round(y - radius - 1)))
        span = [(left + offset, row) for offset in range(-1, size + 1)]
        if size <= width and not any(cell in taken for cell in span):
            taken.update((cell, -1) for cell in span)
            cluster_labels.append((left, row, text))

    offsets = _offsets_by_distance(width, height, step)
    positions: dict[int, Point] = {}
    shared_cells: dict[Point, tuple[int, ...]] = {}
    waiting = [
        (
            number,
            [members[offset : offset + agents_per_cell] for offset in range(0, len(members), agents_per_cell)],
            iter(offsets),
        )
        for number, (_, members) in enumerate(clusters)
    ]
    turn = 0
    while waiting:
        unfinished = []
        for number, groups, nearest in waiting:
            cell = _next_free_cell(centres[number], nearest, taken, number, width, height)
            if cell is None:
                cell = _any_free_cell(centres[number], offsets, taken, width, height)
            taken[cell] = number
            group = groups[turn]
            for member in group:
                positions[member] = cell
            shared_cells[cell] = shared_cells.get(cell, ()) + tuple(group)
            if turn + 1 < len(groups):
                unfinished.append((number, groups, nearest))
        waiting = unfinished
        turn += 1
    shared = {cell: group for cell, group in shared_cells.items() if len(group) > 1}
    gaps = _partition_gap_columns(layout, width)
    return Placement(positions, {}, tuple(cluster_labels), shared, True, gaps, _wall_cells(gaps, height))


@lru_cache(maxsize=4)
def _offsets_by_distance(width: int, height: int, step: int) -> list[tuple[float, int, int]]:
    """Return the (squared distance, dy, dx) of every offset in each `step`-th column, nearest first."""
    return sorted(
        ((dx / CELL_ASPECT) ** 2 + dy * dy, dy, dx)
        for dy in range(-height, height + 1)
        for dx in range(-width, width + 1)
        if dx % step == 0
    )


def _mean_position(positions: Mapping[int, tuple[float, float]], members: list[int]) -> tuple[float, float]:
    return (
        math.fsum(positions[m][0] for m in members) / len(members),
        math.fsum(positions[m][1] for m in members) / len(members),
    )


def _next_free_cell(
    centre: Point, nearest: Iterable[tuple[float, int, int]], taken: dict[Point, int], own: int, width: int, height: int
) -> Point | None:
    x0, y0 = centre
    for _, dy, dx in nearest:
        x, y = x0 + dx, y0 + dy
        if not (0 <= x < width and 0 <= y < height) or (x, y) in taken:
            continue
        beside = ((x - 1, y), (x + 1, y), (x, y - 1), (x, y + 1))
        if all(taken.get(cell, own) in (own, -1) for cell in beside):
            return x, y
    return None


def _any_free_cell(
    centre: Point, offsets: list[tuple[float, int, int]], taken: dict[Point, int], width: int, height: int
) -> Point:
    x0, y0 = centre
    for _, dy, dx in offsets:
        x, y = x0 + dx, y0 + dy
        if 0 <= x < width and 0 <= y < height and (x, y) not in taken:
            return x, y
    return centre
