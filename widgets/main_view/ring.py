"""Draw the agents of a propagation as a ring that shows which are informed or down, and the latest infections."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Sequence
from functools import lru_cache
from itertools import accumulate, pairwise
from math import cos, hypot, pi, sin
from typing import NamedTuple

from engine.base.tone import Health
from engine.base.viewdata.main_view import Hearing, RingMember, Spread
from engine.base.viewdata.panes import Layout, NetworkNode
from widgets.kit.glyphs import HEALTH, LOST, shade
from widgets.kit.legend import LegendEntry, put_legend
from widgets.kit.routing import Point, Router
from widgets.kit.sheet import Sheet
from widgets.kit.text import cells, format_count
from widgets.kit.viewport import CAUSE_INK, Hotspot, Viewport
from widgets.main_view import infections
from widgets.messages.traffic.placement import Placement, place, with_selected_name

MIN_WIDTH = 24
MIN_HEIGHT = 8
INFORMED = "●"
UNINFORMED = "○"
_LEGEND = (LegendEntry(INFORMED, "accent!", "informed"), LegendEntry(UNINFORMED, "dim", "not yet"))
_DOWN_LEGEND = LegendEntry(LOST, "bad", "down")
_FROZEN_LEGEND = LegendEntry(HEALTH[Health.FROZEN], "warn", "frozen")
_INFECTION_LEGEND = LegendEntry(infections.SAMPLE, infections.INK, "infects")
_MAX_ALWAYS_NAMED = 20  # this many names fit into any ring
_MIN_HEIGHT_FOR_NAMES = 15  # for rings of more agents than that
_OUTLINE_POINTS = 360


class _Ring(NamedTuple):
    """The positions of a ring's marks. `marks` maps the first agent of each mark to all the agents that share it."""

    marks: dict[int, tuple[RingMember, ...]]
    nodes: tuple[NetworkNode, ...]
    placing: Placement


def natural_width(height: int) -> int:
    """Return the columns of a ring that looks round in `height` rows, with room for its legend."""
    return max(36, 5 * height // 2 + 4)


def draw(sheet: Sheet, part: Spread, viewport: Viewport, *, shows_total: bool) -> list[Hotspot]:
    """Draw the legend in the first row of `sheet` and the ring below it. Return the agents that can be selected.

    The sides of a partition always count their informed agents. An undivided ring does so only if it `shows_total`.
    """
    width, height = sheet.width, sheet.height - 1
    ring = _arrange(part.members, width, height)
    selected = next((member.agent for member in part.members if member.name == viewport.selected), None)
    placing = with_selected_name(ring.placing, ring.nodes, selected, width, height)
    informed = {hearing.agent for hearing in part.hearings}
    body = Sheet(width, height)
    for x in placing.gaps:
        for y in range(height):
            body.put(x, y, "╱", "bad!")
    for agent, (x, y, name) in placing.names.items():
        body.put(x, y, name, "chosen!" if agent == selected else "dim")
    for first, members in ring.marks.items():
        glyph, ink = _agent_mark(members, informed)
        body.put(
            *placing.positions[first], glyph, CAUSE_INK if any(member.agent == selected for member in members) else ink
        )
    if shows_total or len(_partition_sides(part.members)) > 1:
        _draw_counts(body, part.members, informed)
    points = {member.agent: placing.positions[first] for first, members in ring.marks.items() for member in members}
    if viewport.causes or (viewport.selected and viewport.selected_here):
        _draw_path(body, part, points, placing, viewport)
    else:
        infections.draw(body, part, points)
    legend = [
        *_LEGEND,
        *[_DOWN_LEGEND] * any(member.down for member in part.members),
        *[_FROZEN_LEGEND] * any(member.frozen for member in part.members),
        _INFECTION_LEGEND,
    ]
    put_legend(sheet, legend, 0, 0, min(width, (width + sum([entry.width for entry in legend])) // 2))
    sheet.paste(body, 0, 1)
    return [
        Hotspot(placing.positions[first][1] + 1, placing.positions[first][0], 1, members[0].name)
        for first, members in ring.marks.items()
    ]


def propagation_path(part: Spread, name: str) -> list[Hearing]:
    """Return the deliveries by which an update reached the agent with this name, starting at its origin."""
    by_agent = {hearing.agent: hearing for hearing in part.hearings}
    hearing = next((hearing for hearing in part.hearings if hearing.name == name), None)
    path: list[Hearing] = []
    while hearing is not None and hearing not in path:
        path.append(hearing)
        hearing = by_agent.get(hearing.teller)
    return path[::-1]


def _partition_sides(members: Sequence[RingMember]) -> list[list[RingMember]]:
    """Split the agents into the side of the first one and, in a partition, all others."""
    first_side = [member for member in members if member.group == members[0].group]
    others = [member for member in members if member.group != members[0].group]
    return [first_side, others] if others else [first_side]


@lru_cache(maxsize=4)
def _arrange(members: tuple[RingMember, ...], width: int, height: int) -> _Ring:
    """Place the agents clockwise from the top. The sides of a partition each take half of the ring."""
    sides = _partition_sides(members)
    arcs = [(0.0, 2 * pi)] if len(sides) == 1 else [(2 * pi - 0.1, pi + 0.1), (0.1, pi - 0.1)]
    capacity = (width + 2 * height) // len(sides)
    marks: dict[int, tuple[RingMember, ...]] = {}
    positions: dict[int, tuple[float, float]] = {}
    for side, arc in zip(sides, arcs, strict=True):
        group_size = -(-len(side) // capacity)
        groups = [tuple(side[index : index + group_size]) for index in range(0, len(side), group_size)]
        marks |= {group[0].agent: group for group in groups}
        points = _points_on_ellipse(len(groups), arc, width / (2 * height), is_closed=len(sides) == 1)
        positions |= {group[0].agent: point for group, point in zip(groups, points, strict=True)}
    nodes = tuple([NetworkNode(first, group[0].name, Health.UP) for first, group in marks.items() if len(group) == 1])
    is_named = (height >= _MIN_HEIGHT_FOR_NAMES or len(members) <= _MAX_ALWAYS_NAMED) and len(nodes) == len(members)
    if is_named and len(members) > _MAX_ALWAYS_NAMED:  # leave the first and the last row to the names
        margin = 1 / (height - 1)
        positions = {agent: (x, margin + y * (1 - 2 * margin)) for agent, (x, y) in positions.items()}
    layout = Layout(0, positions, (), 0, is_round=True, gaps=(0.5,) if len(sides) > 1 else ())
    return _Ring(marks, nodes, place(layout, nodes if is_named else (), width, height))


def _points_on_ellipse(
    number: int, arc: tuple[float, float], aspect: float, *, is_closed: bool
) -> list[tuple[float, float]]:
    """Return equidistant points on an arc, as shares of width and height. Angles run clockwise from the top."""
    start, end = arc
    angles = [start + (end - start) * step / _OUTLINE_POINTS for step in range(_OUTLINE_POINTS + 1)]
    outline = [(0.5 + sin(angle) / 2, 0.5 - cos(angle) / 2) for angle in angles]
    lengths = [0.0, *accumulate(hypot(aspect * (b[0] - a[0]), b[1] - a[1]) for a, b in pairwise(outline))]
    offset = 0.0 if is_closed else 0.5
    return [outline[bisect_left(lengths, lengths[-1] * (index + offset) / number)] for index in range(number)]


def _agent_mark(members: Sequence[RingMember], informed: set[int]) -> tuple[str, str]:
    running = [member for member in members if not member.down]
    if not running:
        return LOST, "bad!"
    if all(member.frozen for member in running):
        return HEALTH[Health.FROZEN], "warn!"
    share = sum([member.agent in informed for member in running]) / len(running)
    if len(members) > 1:
        return shade(share), "accent" if share else "dim"
    return (INFORMED, "accent!") if share else (UNINFORMED, "dim")


def _draw_counts(sheet: Sheet, members: Sequence[RingMember], informed: set[int]) -> None:
    """Count the running agents that are informed: in the middle of the ring, or of each side of a partition."""
    sides = _partition_sides(members)
    middles = [sheet.width // 2] if len(sides) == 1 else [sheet.width * 3 // 10, sheet.width * 7 // 10]
    for side, middle in zip(sides, middles, strict=True):
        running = [member.agent for member in side if not member.down]
        text = f"{format_count(len(informed.intersection(running)))} of {format_count(len(running))}"
        if sheet.is_free(middle - cells(text) // 2, sheet.height // 2, cells(text)):
            sheet.put(middle - cells(text) // 2, sheet.height // 2, text, "title!")
            for x in (middle - cells(text) // 2 - 1, middle - cells(text) // 2 + cells(text)):
                if sheet.is_free(x, sheet.height // 2, 1):
                    sheet.put(x, sheet.height // 2, " ", "title!")  # keeps the lines away from the digits


def _draw_path(sheet: Sheet, part: Spread, points: dict[int, Point], placing: Placement, viewport: Viewport) -> None:
    """Draw the numbered path of the update to the selected agent."""
    if viewport.causes:
        steps = [(str(number), cause.way[0], cause.way[-1]) for number, cause in viewport.numbered]
    else:
        path = enumerate(propagation_path(part, viewport.selected), 1)
        steps = [(str(number), hearing.teller, hearing.agent) for number, hearing in path]
    steps = [step for step in steps if step[2] in points]
    if not steps:
        return
    written = [(x, y) for y, inks in enumerate(sheet.inks) for x, ink in enumerate(inks) if ink != "plain"]
    occupied = [(x, y) for x, y in written if sheet.cells[y][x] != "╱"]
    router = Router(sheet.width, sheet.height, occupied, placing.gaps)
    unrouted = []
    for label, sender, agent in steps:
        start, end = points.get(sender), points[agent]
        bundle = None if start in (None, end) else router.route([(points[sender], end)], label)
        if bundle is None:
            unrouted.append((label, end))
            continue
        bundle.draw(sheet, "chosen")
        sheet.put(*bundle.label_at, label, CAUSE_INK)
        sheet.put(*bundle.routes[0].tip, bundle.routes[0].head(), "chosen!")
    for label, (x, y) in unrouted:  # such as the origin, which gets its number without an arrow
        beside = [(x + dx, y + dy) for dx, dy in ((0, 1), (0, -1), (2, 0), (-2, 0), (1, 1), (-1, -1))]
        if free := [cell for cell in beside if sheet.is_free(*cell, len(label))]:
            sheet.put(*free[0], label, CAUSE_INK)
