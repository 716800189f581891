"""Draw a wait-for graph: agents around a rectangle, joined by arrows. Edges on a cycle are heavy, others light.

Agents that wait for the same holders share one line, which has an arrowhead at each holder.
"""

from collections.abc import Sequence
from math import ceil

from engine.base.plural import plural
from engine.base.tone import Health
from engine.base.viewdata.main_view import CycleStatus, WaitGraph, WaitNode
from widgets.kit import glyphs
from widgets.kit.legend import LegendEntry, put_title
from widgets.kit.routing import Point, draw_lines
from widgets.kit.sheet import Sheet
from widgets.kit.text import cells, clean, clip, format_count, shorten
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.kinds.wait_graph.layout import RANKS, EdgeBundle, LabelArea, Place, route_edges
from widgets.main_view.shared.renderer import (
    Renderer,
    Width,
)

MIN_WIDTH = 28
_MAX_NAME_WIDTH = 10
_MAX_LABEL_WIDTH = 10
_STATE_WIDTH = 11  # reserved on each side of the graph, so that it keeps its place when the states change
_MIN_INNER_WIDTH = 12  # between the two columns of nodes; the states are dropped before it gets narrower
_MAX_INNER_WIDTH = 32
_MIN_PITCH_FOR_STATES = 3  # rows per node; closer nodes need the room of the states for their edges
_OUTER_LANES = 3  # columns for edges on each side of a graph without states
_MIN_HEIGHT_FOR_GAP = 10  # for a blank line below the title
_CYCLE_GLYPH = "↻"
_INKS: dict[CycleStatus, str] = {"none": "dim", "cycle": "warn", "deadlock": "bad"}


def natural_width(part: WaitGraph, height: int) -> int:
    """Return the width of the widest graph with the states beside it."""
    return _MAX_INNER_WIDTH + 2 * (_label_width(part) + _STATE_WIDTH)


def draw(part: WaitGraph, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the nodes that fit, preferring those on cycles and those with edges, and the edges between them."""
    sheet = Sheet(width, height)
    frame, shows_states = _choose_frame(part, width, height)
    nodes = _select(part, 2 * (frame.per_column + frame.per_row) if frame.width > 2 * frame.label_width else 0)
    cells_of_nodes = zip(nodes, frame.positions(len(nodes)), strict=True)
    places = {node.id: Place(x, y, 2 + cells(_name(node))) for node, (x, y) in cells_of_nodes}
    edges = tuple([edge for edge in part.edges if edge.source in places and edge.target in places])
    bundles = route_edges(tuple(places.items()), edges, frame, 0 if shows_states else _OUTER_LANES)
    _draw_edges(sheet, bundles)
    items = [_draw_node(sheet, node, places[node.id], viewport.selected) for node in nodes]
    for node in nodes if shows_states else ():
        _draw_state(sheet, node, places[node.id], is_left=places[node.id].x == frame.left)
    for bundle in bundles:
        _draw_label(sheet, bundle, {place.y for place in places.values()})
    hidden_edges = len(edges) - sum([bundle.edges for bundle in bundles])
    _draw_title(sheet, part, len(part.nodes) - len(nodes) + part.others, hidden_edges)
    return Picture(sheet.lines(), items)


def _name(node: WaitNode) -> str:
    return shorten(clean(node.name), _MAX_NAME_WIDTH)


def _label_width(part: WaitGraph) -> int:
    return 2 + max([cells(_name(node)) for node in part.nodes], default=0)


def _choose_frame(part: WaitGraph, width: int, height: int) -> tuple[LabelArea, bool]:
    """Return the rectangle of the nodes, and whether it leaves room for their states on both sides."""
    label_width = _label_width(part)
    top = 2 if height >= max(_MIN_HEIGHT_FOR_GAP, 2 * len(part.nodes)) else 1
    inner_width = min(_MAX_INNER_WIDTH, width - 2 * (label_width + _STATE_WIDTH))
    frame_width = inner_width + 2 * label_width
    frame = LabelArea((width - frame_width) // 2, top, frame_width, height - top, label_width)
    if inner_width >= _MIN_INNER_WIDTH and len(part.nodes) <= 2 * ceil(frame.height / _MIN_PITCH_FOR_STATES):
        return frame, True
    return frame._replace(left=_OUTER_LANES, width=width - 2 * _OUTER_LANES), False


def _select(part: WaitGraph, room: int) -> list[WaitNode]:
    connected = {end for edge in part.edges for end in (edge.source, edge.target)}
    ranked = sorted(part.nodes, key=lambda node: (-RANKS[node.status], node.id not in connected))
    kept = {node.id for node in ranked[:room]}
    return [node for node in part.nodes if node.id in kept]


def _draw_edges(sheet: Sheet, bundles: tuple[EdgeBundle, ...]) -> None:
    """Draw the lines and the arrowheads. Edges on cycles cover the others."""
    for status, ink in _INKS.items():
        for bundle in bundles:
            routes = [branch.route for branch in bundle.branches if branch.status == status]
            tree = [branch.route for branch in bundle.branches]
            draw_lines(sheet, routes, ink, heavy=status != "none", joined_by=tree)
    for bundle in bundles:
        for route, status, is_target in bundle.branches:
            if is_target:
                sheet.put(*route.tip, route.head(), _text_ink(status))


def _text_ink(status: CycleStatus) -> str:
    return "plain" if status == "none" else _INKS[status]


def _draw_node(sheet: Sheet, node: WaitNode, place: Place, selected: str) -> Hotspot:
    if node.health != Health.UP:
        glyph, glyph_ink = glyphs.HEALTH[node.health], str(glyphs.HEALTH_TONE[node.health])
    elif node.status != "none":
        glyph, glyph_ink = _CYCLE_GLYPH, f"{_INKS[node.status]}!"
    else:
        glyph, glyph_ink = glyphs.DOT, f"@{node.id}"
    name_ink = "bad!/reverse" if node.status == "deadlock" else f"@{node.id}!"
    sheet.put(place.x, place.y, f"{glyph} ", glyph_ink)
    sheet.put_text(place.x + 2, place.y, _name(node), "chosen!" if node.name == selected else name_ink)
    return Hotspot(place.y, place.x, place.width, node.name)


def _draw_label(sheet: Sheet, bundle: EdgeBundle, node_rows: set[int]) -> None:
    """Write the label near the middle of a branch: on a horizontal line, or else beside a vertical one."""
    label = clip(clean(bundle.label), _MAX_LABEL_WIDTH)
    if not label:
        return
    width, ink = cells(label), _text_ink(bundle.branches[0].status)
    path = [cell for branch in bundle.branches for cell in _from_middle(branch.route.cells[1:-1])]
    straight = {(x, y) for x, y in path if sheet.cells[y][x] in ("─", "━")}
    for x, y in path:
        left = x - width // 2
        if all((column, y) in straight for column in range(left - 2, left + width + 2)):
            sheet.put_text(left - 1, y, f" {label} ", ink)
            return
    for x, y in path:
        sides = (x + 1, x - width - 2) if 2 * x < sheet.width else (x - width - 2, x + 1)
        for left in sides if y not in node_rows and sheet.cells[y][x] in ("│", "┃", "▲", "▼") else ():
            if sheet.is_free(left, y, width + 2):
                sheet.put_text(left + 1, y, label, ink)
                return


def _from_middle(path: Sequence[Point]) -> list[Point]:
    return [path[index] for index in sorted(range(len(path)), key=lambda index: abs(2 * index + 1 - len(path)))]


def _draw_state(sheet: Sheet, node: WaitNode, place: Place, *, is_left: bool) -> None:
    """Write the state of `node` on the outer side of its column."""
    is_down = node.health in (Health.CRASHED, Health.FAILED)
    text = "down" if is_down else clip(clean(node.state), _STATE_WIDTH - 1)
    x = place.x - 1 - cells(text) if is_left else place.x + place.width + 1
    sheet.put_text(x, place.y, text, "bad" if is_down else node.tone)


def _draw_title(sheet: Sheet, part: WaitGraph, hidden_nodes: int, hidden_edges: int) -> None:
    statuses = {node.status for node in part.nodes}
    legend = [LegendEntry(_CYCLE_GLYPH, _INKS[one], one) for one in ("deadlock", "cycle") if one in statuses]
    if hidden_nodes:
        legend.insert(0, LegendEntry(glyphs.OMITTED, "dim", f"{format_count(hidden_nodes)} more"))
    elif hidden_edges:
        legend.insert(0, LegendEntry(glyphs.OMITTED, "dim", f"{plural(hidden_edges, 'edge')} hidden"))
    arrow = LegendEntry("─▶", "dim", "waits for")
    if cells(clean(part.title)) + sum([entry.width for entry in (*legend, arrow)]) <= sheet.width:
        legend.append(arrow)
    put_title(sheet, part.title, legend)


RENDERER = Renderer(WaitGraph, draw, Width(MIN_WIDTH, natural=natural_width))
