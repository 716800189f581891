"""Draw a state graph: a box for each state, with the executions that are in it on its lower border.

A graph that is larger than the pane scrolls to the selected state, or else to the state in focus.
"""

from collections import Counter
from functools import lru_cache

from engine.base.viewdata.main_view import GraphEdge, GraphNode, GraphToken, StateGraph
from widgets.kit.legend import LegendEntry, put_legend, put_title
from widgets.kit.sheet import Sheet
from widgets.kit.text import Line, cells, clean, clip_line, fit, line_cells
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.kinds.graph import layout as graph_layout
from widgets.main_view.kinds.graph.layout import GraphLayout, Shape
from widgets.main_view.kinds.graph.routing import DOWN, LEFT, RIGHT, UP, Box, GraphLink, opposite
from widgets.main_view.shared.legend import drawn_entries
from widgets.main_view.shared.renderer import (
    MIN_PRIMARY_HEIGHT,
    Height,
    Primary,
    Renderer,
    Width,
    leave_spare_lines,
)

MIN_WIDTH = 24
MIN_LABEL_WIDTH = 4

CRITICAL_INK = "accent"
ERROR_INK = "bad~2"
TOKEN_GLYPHS = {"running": "●", "queued": "○", "waiting": "◷", "retrying": "↻"}
GRAPH_LEGEND = (
    LegendEntry("━", CRITICAL_INK, "critical path"),
    LegendEntry("┄", ERROR_INK, "on error"),
    LegendEntry("N╮", "dim", "entered N times"),
)
UNREACHED_LEGEND = (LegendEntry("┈▷", "dim", "never reached"),)
RUNNING_LEGEND = LegendEntry(f"{TOKEN_GLYPHS['running']}N", "plain", "execution N is running")
WAITING_LEGEND = LegendEntry(f"{TOKEN_GLYPHS['waiting']}N", "plain", "execution N is waiting")
STATUS_LEGEND = [LegendEntry(glyph, "plain", status) for status, glyph in TOKEN_GLYPHS.items() if status != "running"]
_HEADING_ROWS = 2  # the title with the legend of the graph, and the legend of the executions

_ARROWHEADS = {RIGHT: "▶", DOWN: "▼", LEFT: "◀", UP: "▲"}
_HOLLOW_ARROWHEADS = {RIGHT: "▷", DOWN: "▽", LEFT: "◁", UP: "△"}
# Indexed by a bit for each arm: right 1, down 2, left 4, up 8.
_LIGHT_LINES = " ─│╭──╮┬│╰│├╯┴┤┼"
_HEAVY_LINES = " ━┃┏━━┓┳┃┗┃┣┛┻┫╋"
_DASHED_LINES = _LIGHT_LINES.replace("─", "┄").replace("│", "┆")
_HORIZONTAL, _VERTICAL = 0b0101, 0b1010


def _shape(part: StateGraph) -> Shape:
    return Shape(
        tuple([max(MIN_LABEL_WIDTH, cells(clean(node.label)), cells(node.kind)) for node in part.nodes]),
        tuple([node.is_error_path for node in part.nodes]),
        tuple([GraphLink(edge.source, edge.target, edge.is_error) for edge in part.edges]),
    )


def natural_height(part: StateGraph) -> int:
    """Return the lines in which the title and the graph are not cramped."""
    return _HEADING_ROWS + graph_layout.natural_height(_shape(part)) + len(part.captions)


def draw(part: StateGraph, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the title and as much of the graph as fits in `height` lines of `width` cells."""
    if height <= _HEADING_ROWS or not part.nodes:
        return Picture([], [])
    captions: list[Line] = [
        [(clean(text), tone)] for text, tone in part.captions if height >= MIN_PRIMARY_HEIGHT + len(part.captions)
    ]
    room = height - _HEADING_ROWS - len(captions)
    layout = graph_layout.lay_out(_shape(part), width, room)
    sheet = Sheet(width, min(room, layout.bounds.height))
    dx, dy = _offset(part, layout, sheet, viewport.selected)
    for x, y, glyph, ink in _edge_cells(layout, part.edges):
        sheet.put(x + dx, y + dy, glyph, ink)
    items = []
    hidden = part.more
    for node, placed in zip(part.nodes, layout.boxes, strict=True):
        box = placed._replace(x=placed.x + dx, y=placed.y + dy)
        left, right = max(0, box.x + 1), min(width, box.right)
        hidden += not (box.x >= 0 and box.right < width and box.y >= 0 and box.bottom < sheet.height)
        if left < right:
            _draw_node(sheet, node, box)
        if left < right and 0 <= box.y + 1 < sheet.height:
            items.append(Hotspot(_HEADING_ROWS + box.y + 1, left, right - left, node.key))
    heading = Sheet(width, _HEADING_ROWS)
    total = len(part.nodes) + part.more
    has_unreached = any(node.is_unreached for node in part.nodes) or any(edge.is_unreached for edge in part.edges)
    legend = (*UNREACHED_LEGEND, *GRAPH_LEGEND) if has_unreached else GRAPH_LEGEND
    put_title(heading, f"{part.title}: {total - hidden} of {total:,} states" if hidden else part.title, legend)
    put_legend(heading, _token_legend(part, sheet), 1, 0, width)
    return Picture([clip_line(line, width) for line in (*heading.lines(), *sheet.lines(), *captions)], items)


def _token_legend(part: StateGraph, sheet: Sheet) -> list[LegendEntry]:
    """Explain the marks of the executions. While all of them wait, the example does not say that one is running."""
    tokens = [token for node in part.nodes for token in node.tokens]
    if tokens and all(token.status == "waiting" for token in tokens):
        return [WAITING_LEGEND]
    return [*drawn_entries(STATUS_LEGEND, sheet, top=0), RUNNING_LEGEND]


def _offset(part: StateGraph, layout: GraphLayout, sheet: Sheet, selected: str) -> tuple[int, int]:
    """Return what to add to the layout's coordinates. Without a selection, the view moves in large steps."""
    index = next((index for index, node in enumerate(part.nodes) if node.key == selected), None)
    box, bounds = layout.boxes[part.focus if index is None else index], layout.bounds

    def start(centre: int, first: int, size: int, room: int) -> int:
        if size <= room:
            return first - (room - size) // 2
        step = max(1, room // 3) if index is None else 1
        return first + max(0, min(size - room, (centre - first - room // 2 + step // 2) // step * step))

    return (
        -start(box.x + box.width // 2, bounds.x, bounds.width, sheet.width),
        -start(box.y + 1, bounds.y, bounds.height, sheet.height),
    )


@lru_cache(maxsize=16)
def _edge_cells(layout: GraphLayout, edges: tuple[GraphEdge, ...]) -> list[tuple[int, int, str, str]]:
    """Return the position, glyph and ink of every cell of the edges. Where they overlap, the most used is on top."""
    drawn: dict[tuple[int, int], tuple[str, str]] = {}
    arms: dict[tuple[int, int], int] = {}
    arrowheads = {}
    for edge, route in sorted(
        zip(edges, layout.routes, strict=True),
        key=lambda pair: (pair[0].is_critical, not pair[0].is_unreached, not pair[0].is_error),
    ):
        ink = CRITICAL_INK if edge.is_critical else ERROR_INK if edge.is_error else "dim"
        glyphs = _HEAVY_LINES if edge.is_critical else _DASHED_LINES if edge.is_error else _LIGHT_LINES
        for step in route:
            cell = step.x, step.y
            own = 1 << opposite(step.enters) | 1 << step.leaves
            is_crossing = {own, arms.get(cell)} == {_HORIZONTAL, _VERTICAL}
            if is_crossing and own == _HORIZONTAL:  # the vertical line stays on top, without a junction
                continue
            arms[cell] = own if is_crossing else own | arms.get(cell, 0)
            drawn[cell] = glyphs[arms[cell]], ink
        heads = _HOLLOW_ARROWHEADS if edge.is_unreached else _ARROWHEADS
        arrowheads[route[-1].x, route[-1].y] = heads[route[-1].leaves], ink
    return [(x, y, glyph, ink) for (x, y), (glyph, ink) in (drawn | arrowheads).items()]


def _draw_node(sheet: Sheet, node: GraphNode, box: Box) -> None:
    inner = box.width - 2
    line, side, corners = ("━", "┃", "┏┓┗┛") if node.is_critical else ("─", "│", "╭╮╰╯")
    if node.is_unreached:
        line, side = "┈", "┊"
    border = CRITICAL_INK if node.is_critical else "dim" if node.visits else "faint"
    sheet.put(box.x, box.y, corners[0] + line * inner + corners[1], border)
    sheet.put(box.x, box.y + 1, side + " " * inner + side, border)
    sheet.put(box.x, box.bottom, corners[2] + line * inner + corners[3], border)
    kind = clean(node.kind)[:inner]
    sheet.put(box.x + 1, box.y, kind, "dim" if node.tone == "plain" else node.tone)
    if node.visits and len(kind) + bool(kind) + len(count := str(node.visits)) <= inner:
        sheet.put(box.right - len(count), box.y, count, "dim")
    ink = f"{node.tone}!/accent~2" if node.tokens else node.tone if node.visits else "dim"
    _put_label(sheet, box.x + 1, box.y + 1, fit(clean(node.label), inner, "center"), ink)
    marks = _token_marks(node.tokens, inner)
    x = box.x + 1 + (inner - line_cells(marks)) // 2
    for text, mark_ink in marks:
        sheet.put(x, box.bottom, text, mark_ink)
        x += len(text)


def _put_label(sheet: Sheet, x: int, y: int, label: str, ink: str) -> None:
    """Write a label that may contain characters that are not one cell wide."""
    if label.isascii():
        sheet.put(x, y, label, ink)
        return
    for character in label:
        size = cells(character)
        if size and x >= 0 and x + size <= sheet.width and 0 <= y < sheet.height:
            sheet.cells[y][x : x + size] = [character, ""][:size]
            sheet.inks[y][x : x + size] = [ink] * size
        x += size


def _token_marks(tokens: tuple[GraphToken, ...], room: int) -> Line:
    """Return a mark for each execution. If those do not fit, count the tokens by status, or else all together."""
    if len(tokens) <= room and len({token.number for token in tokens}) == len(tokens):
        marks = [(f"{TOKEN_GLYPHS[token.status]}{token.number}", f"@{token.number}!") for token in tokens]
        if line_cells(marks) <= room:
            return marks
    counts = Counter[str]([token.status for token in tokens])
    marks = [(f"{glyph}×{counts[status]}", "plain!") for status, glyph in TOKEN_GLYPHS.items() if status in counts]
    return marks if line_cells(marks) <= room else clip_line([(f"×{len(tokens)}", "plain!")], room)


RENDERER = Renderer(
    StateGraph,
    draw,
    Width(MIN_WIDTH),
    height=Height(preferred=lambda part: max(MIN_PRIMARY_HEIGHT, natural_height(part)), stretches=True),
    primary=Primary(spans_width=True, room_below=leave_spare_lines),
)
