"""Draw an organization chart from the top down, with each agent's progress and the messages on the links."""

from collections import Counter
from itertools import accumulate
from typing import NamedTuple

from engine.base.tone import Health
from engine.base.viewdata.main_view import OrgChart, OrgNode
from widgets.kit.glyphs import HEALTH, HEALTH_TONE, OMITTED, PARTITION, PROGRESS_REMAINING, shade
from widgets.kit.legend import LegendEntry, put_title
from widgets.kit.sheet import Sheet
from widgets.kit.text import clean, first_fitting, format_count
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.shared.numbering import put_numbers
from widgets.main_view.shared.renderer import (
    Height,
    Primary,
    Renderer,
    Width,
)

MIN_WIDTH = 24
_MAX_LEAF_WIDTH = 20
_MAX_BAR_WIDTH = 14
_SPACINGS = ((3, 5), (3, 4), (3, 3), (3, 2), (2, 2), (2, 1), (1, 1))  # lines per node and per link, best first
_PREFERRED_SPACING = (2, 2)
_JUNCTIONS = {  # by the directions that a cell of a horizontal line connects: up, down, left and right
    "udlr": "┼", "udl": "┤", "udr": "├", "ud": "│", "ulr": "┴", "ul": "╯", "ur": "╰",
    "dlr": "┬", "dl": "╮", "dr": "╭", "lr": "─",
}  # fmt: skip
_FORKS = frozenset(glyph for arms, glyph in _JUNCTIONS.items() if "u" in arms and arms != "ud")  # below a parent


class _Place(NamedTuple):
    """The middle column and the first line of a node, and the cells that its texts may take."""

    x: int
    y: int
    width: int


def preferred_height(part: OrgChart) -> int:
    """Return the number of lines in which every level has its progress bars."""
    return 1 + _height(1 + max(_depths(part).values(), default=0), _PREFERRED_SPACING) + bool(part.more)


def draw(part: OrgChart, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the levels that fit, and count the agents below them. Agents are selectable by name."""
    sheet = Sheet(width, height)
    put_title(sheet, part.title, _legend(part))
    if not part.nodes or height < 2 or width < 1:
        return Picture(sheet.lines(), [])
    depths = _depths(part)
    nodes = _visible_nodes(part, depths, width, height - 1)
    hidden = part.more + len(part.nodes) - len(nodes)
    levels = 1 + max(depths[node.id] for node in nodes)
    room = height - 1 - bool(hidden)
    node_height, link_height = next((one for one in _SPACINGS if _height(levels, one) <= room), _SPACINGS[-1])
    places = _arrange(nodes, depths, width, node_height + link_height)
    paths = _draw_links(sheet, nodes, places, node_height, link_height)
    items = [_draw_node(sheet, node, places[node.id], node_height, viewport.selected) for node in nodes]
    _draw_messages(sheet, part, {node.id: node.parent for node in nodes}, paths)
    if hidden:
        sheet.put(0, 1 + _height(levels, (node_height, link_height)), f"{OMITTED} {format_count(hidden)} more", "dim")
    names = {node.id: item for node, item in zip(nodes, items, strict=True)}
    steps = [(number, names[cause.way[-1]]) for number, cause in viewport.numbered if cause.way[-1] in names]
    put_numbers(sheet, [(number, item.x + item.width + 1, item.y) for number, item in steps])
    return Picture(sheet.lines(), [item for item in items if item.y < height])


def _legend(part: OrgChart) -> list[LegendEntry]:
    """Return the entries of the scenario, after that of a broken link if there is one."""
    is_broken = not all(node.is_linked for node in part.nodes[1:])
    entries = [LegendEntry(kind.glyph, kind.tone, kind.meaning) for kind in part.legend]
    return [LegendEntry(PARTITION, "bad", "no link"), *entries] if is_broken else entries


# Layout


def _height(levels: int, spacing: tuple[int, int]) -> int:
    return levels * spacing[0] + (levels - 1) * spacing[1]


def _depths(part: OrgChart) -> dict[int, int]:
    depths: dict[int, int] = {}
    for node in part.nodes:
        depths[node.id] = depths.get(node.parent, -1) + 1
    return depths


def _visible_nodes(part: OrgChart, depths: dict[int, int], width: int, height: int) -> list[OrgNode]:
    """Return the upper levels that fit with one column per leaf. The level below the root is cut off if necessary."""
    nodes = list(part.nodes)
    for deepest in range(max(depths.values()), 0, -1):
        nodes = [node for node in nodes if depths[node.id] <= deepest]
        has_footer = bool(part.more) or len(nodes) < len(part.nodes)
        leaves = len(nodes) - len({node.parent for node in nodes[1:]})
        if leaves <= width and _height(deepest + 1, _SPACINGS[-1]) + has_footer <= height:
            return nodes
    return nodes[: 1 + width]


def _arrange(nodes: list[OrgNode], depths: dict[int, int], width: int, level_height: int) -> dict[int, _Place]:
    """Give every leaf the same width, and put each parent in the middle above its leaves."""
    leaves: Counter[int] = Counter()
    for node in reversed(nodes):
        leaves[node.id] = leaves[node.id] or 1
        leaves[node.parent] += leaves[node.id]
    total = leaves[nodes[0].id]
    leaf_width = max(1, min(_MAX_LEAF_WIDTH, width // total))
    next_left = {nodes[0].parent: (width - total * leaf_width) // 2}
    places = {}
    for node in nodes:
        left = next_left[node.id] = next_left.get(node.parent, 0)
        span = leaves[node.id] * leaf_width
        next_left[node.parent] = left + span
        places[node.id] = _Place(left + (span - 1) // 2, 1 + depths[node.id] * level_height, max(1, span - 1))
    return places


# Drawing


def _draw_links(
    sheet: Sheet, nodes: list[OrgNode], places: dict[int, _Place], node_height: int, link_height: int
) -> dict[int, list[tuple[int, int]]]:
    """Draw the lines between the levels. Return the cells from each node's parent down to it, by node."""
    children: dict[int, list[OrgNode]] = {}
    for node in nodes[1:]:
        children.setdefault(node.parent, []).append(node)
    paths = {}
    for parent, members in children.items():
        x, top = places[parent].x, places[parent].y + node_height
        bus = top + (link_height - 1) // 2
        columns = {places[member.id].x for member in members}
        first, last = min(x, *columns), max(x, *columns)
        for column in range(first, last + 1):
            arms = "u" * (column == x) + "d" * (column in columns) + "l" * (column > first) + "r" * (column < last)
            sheet.put(column, bus, _JUNCTIONS[arms], "faint")
        stem = [(x, y) for y in range(top, bus)]
        for cell in stem:
            sheet.put(*cell, "│", "faint")
        for member in members:
            end = places[member.id].x
            step = 1 if end >= x else -1
            drop = [(end, y) for y in range(bus + 1, top + link_height)]
            paths[member.id] = [*stem, *((column, bus) for column in range(x, end + step, step)), *drop]
            if not member.is_linked:
                for cell in drop or [(end, bus)]:
                    sheet.put(*cell, PARTITION, "bad")
            else:
                for cell in drop:
                    sheet.put(*cell, "│", "faint" if member.progress is None else member.tone)
    return paths


def _draw_node(sheet: Sheet, node: OrgNode, place: _Place, height: int, selected: str) -> Hotspot:
    """Draw a node's name, and its progress bar and status if there is room. Return the name as a selectable item."""
    is_healthy = node.health == Health.UP
    name_ink = "chosen!" if node.name == selected else "title"
    name, text = clean(node.name), clean(node.text)
    badge = (node.badge, "warn") if is_healthy else (HEALTH[node.health], HEALTH_TONE[node.health])
    gauge = ("·", "faint") if node.progress is None else (shade(max(0.01, node.progress)), node.tone)
    if height == 1 and not badge[0]:
        badge = gauge
    spaced = (f"{badge[0]} " if badge[0] else "", badge[1])
    number = name[len(name.rstrip("0123456789")) :] or name
    label = first_fitting((name, number), place.width - len(badge[0]), "")
    # The space after a badge may use the gap between two nodes.
    pieces = [spaced, (label, name_ink)] if label else [badge if badge[0] else ("●", name_ink)]
    item = _put_centred(sheet, place, place.y, pieces)
    if height > 1:
        with_text = height == 2 and node.progress is not None and place.width >= _MAX_BAR_WIDTH + len(text)
        bar = _bar(node, min(_MAX_BAR_WIDTH, place.width - (place.width > 4))) if place.width > 1 else [gauge]
        _put_centred(sheet, place, place.y + 1, bar)
        if with_text:
            sheet.put(place.x + _MAX_BAR_WIDTH // 2 + 2, place.y + 1, text, node.tone)
    if height > 2 and node.progress is not None and len(text) <= place.width:
        _put_centred(sheet, place, place.y + 2, [(text, node.tone)])
    return Hotspot(place.y, item[0], item[1], node.name)


def _bar(node: OrgNode, width: int) -> list[tuple[str, str]]:
    """Return the progress bar or, for a node without work, its status."""
    if node.progress is None:
        text = clean(node.text)
        return [(text, "dim") if len(text) <= width else ("·", "faint")]
    filled = int(node.progress * width)
    return [("█" * filled, node.tone), (PROGRESS_REMAINING * (width - filled), f"{node.tone}~3")]


def _put_centred(sheet: Sheet, place: _Place, y: int, pieces: list[tuple[str, str]]) -> tuple[int, int]:
    """Write `pieces` around the node's middle column, and return their first column and their width."""
    length = sum(len(text) for text, _ in pieces)
    left = max(0, place.x - length // 2 + (length % 2 == 0 and length < place.width))
    for (text, ink), x in zip(pieces, accumulate((len(text) for text, _ in pieces), initial=left), strict=False):
        sheet.put(x, y, text, ink)
    return left, length


def _draw_messages(
    sheet: Sheet, part: OrgChart, parents: dict[int, int], paths: dict[int, list[tuple[int, int]]]
) -> None:
    """Draw each message on its link, and colour the part of the link that it has passed.

    A message is never drawn on the fork below a parent. All of that parent's messages pass it, so it would flicker.
    """
    heads = []
    for message in part.messages:
        if parents.get(message.target) == message.source:
            path, towards_child = paths[message.target], 1
        elif parents.get(message.source) == message.target:
            path, towards_child = paths[message.source][::-1], -1
        else:
            continue
        kind = part.legend[message.kind]
        index = round(message.position * (len(path) - 1))
        x, y = path[index]
        if len(path) > 1 and y < sheet.height and sheet.cells[y][x] in _FORKS:
            index += towards_child
        *passed, head = path[: index + 1]
        for x, y in passed if kind.tone != "dim" else ():
            if y < sheet.height:
                sheet.put(x, y, sheet.cells[y][x], kind.tone)
        heads.append((head, kind))
    for (x, y), kind in heads:
        sheet.put(x, y, kind.glyph, f"{kind.tone}!")


RENDERER = Renderer(
    OrgChart, draw, Width(MIN_WIDTH), height=Height(preferred=preferred_height), primary=Primary(spans_width=True)
)
