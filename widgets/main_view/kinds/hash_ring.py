"""Draw a hash ring with its tokens and keys, and beside it a table of each node's copies."""

from bisect import bisect_left
from functools import lru_cache
from math import acos, cos, sin, tau
from typing import NamedTuple

from engine.base.tone import Health
from engine.base.viewdata.main_view import CopyStatus, HashRing, KeyCopy, RingNode
from widgets.kit import glyphs
from widgets.kit.legend import LegendEntry, put_title
from widgets.kit.sheet import Dots, Sheet
from widgets.kit.text import cells, clean, clip, format_count, shorten
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.shared.legend import drawn_entries
from widgets.main_view.shared.renderer import (
    Height,
    Primary,
    Renderer,
    Width,
    leave_spare_lines,
)

MIN_WIDTH = 24
PREFERRED_HEIGHT = 12
_MIN_RING_ROWS, _MAX_RING_ROWS = 5, 15
_LABEL_WIDTH = 4  # on each side of the ring
_MIN_TABLE_WIDTH = 36  # the ring is dropped before the table gets narrower than this
_MAX_NAME_WIDTH = 8
_SHARE_WIDTH = 6
_MIN_COLUMN_WIDTH, _MAX_COLUMN_WIDTH = 8, 22
_MIN_NOTE_WIDTH = 10
_TOKEN, _KEY = "■", "◆"
_MARKS: dict[CopyStatus, LegendEntry] = {
    "latest": LegendEntry("●", "good", "latest"),
    "stale": LegendEntry("○", "warn", "stale"),
    "hint": LegendEntry("◇", "violet", "hint"),
}


class _Mark(NamedTuple):
    """A token or a key on the ring."""

    position: float
    glyph: str
    label: str
    ink: str
    node: int | None = None  # None for a key


def draw(part: HashRing, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the table, and the ring to its left if both fit."""
    sheet = Sheet(width, height)
    rows = min(height - 1, _MAX_RING_ROWS)
    ring_width = 2 * rows + 2 * (_LABEL_WIDTH + 1)
    left = 0
    if rows >= _MIN_RING_ROWS and width - ring_width > _MIN_TABLE_WIDTH:
        sheet.paste(_ring(part.tokens, _marks(part, 2 * rows), ring_width, rows), 0, 1)
        left = ring_width + 1
    items = _draw_table(sheet, part, left, viewport.selected)
    ring_legend = [LegendEntry(_TOKEN, "plain", "node"), LegendEntry(_KEY, "plain", "key")] if left else []
    put_title(sheet, part.title, drawn_entries([*_MARKS.values(), *ring_legend], sheet))
    return Picture(sheet.lines(), items)


# The ring


def _marks(part: HashRing, room: int) -> tuple[_Mark, ...]:
    """Return at most `room` marks in clockwise order. Tokens are marked only if there is room for all of them."""
    nodes = {node.id: node for node in part.nodes}
    marks = []
    if len(part.tokens) < room and not part.other_nodes:
        for position, owner in part.tokens:
            node = nodes[owner]
            ink = f"@{owner}!" if node.health == Health.UP else glyphs.HEALTH_TONE[node.health]
            glyph = _TOKEN if node.health == Health.UP else glyphs.HEALTH[node.health]
            marks.append(_Mark(position, glyph, node.name, ink, owner))
    marks += [_Mark(key.position, _KEY, key.name, "plain") for key in part.keys[: room - len(marks)]]
    return tuple(sorted(marks, key=lambda mark: mark.position))


@lru_cache(maxsize=4)
def _ring(tokens: tuple[tuple[float, int], ...], marks: tuple[_Mark, ...], width: int, rows: int) -> Sheet:
    """Draw the ring, with each arc in the colour of the token at its clockwise end.

    Each row has room for one label on either side, so marks that are close together move apart, keeping their order.
    """
    sheet = Sheet(width, rows)
    right_side = [acos(1 - (2 * row + 1) / rows) / tau for row in range(rows)]
    positions = [*right_side, *[1 - position for position in reversed(right_side)]]
    slots = _assign_slots([mark.position for mark in marks], positions)
    moved = [(positions[slot], mark.node) for mark, slot in zip(marks, slots, strict=True) if mark.node is not None]
    _draw_arcs(sheet, tuple(moved) or tokens)
    for mark, slot in zip(marks, slots, strict=True):
        x = int(_point(sheet, positions[slot])[0]) // 2
        label = shorten(clean(mark.label), _LABEL_WIDTH)
        y, label_x = (slot, x + 2) if slot < rows else (2 * rows - 1 - slot, x - 1 - cells(label))
        sheet.put(x, y, f"{mark.glyph} ", mark.ink)
        sheet.put_text(label_x, y, label, mark.ink)
    return sheet


def _assign_slots(wanted: list[float], positions: list[float]) -> list[int]:
    """Return a separate index into `positions` near each of the `wanted` positions. Both lists are ascending."""
    slots: list[int] = []
    for index, position in enumerate(wanted):
        distances = [abs(other - position) for other in positions]
        first_free, last_possible = slots[-1] + 1 if slots else 0, len(positions) - len(wanted) + index
        slots.append(min(max(distances.index(min(distances)), first_free), last_possible))
    return slots


def _point(sheet: Sheet, position: float) -> tuple[float, float]:
    """Return the braille dot at `position` on the ring that fills the height of `sheet`."""
    radius = 2 * sheet.height - 0.5
    right, up = round(sin(tau * position), 6), round(cos(tau * position), 6)
    return sheet.width + radius * right, 2 * sheet.height - radius * up


def _draw_arcs(sheet: Sheet, tokens: tuple[tuple[float, int], ...]) -> None:
    dots = Dots(sheet.width, sheet.height)
    steps = 16 * sheet.height
    for step in range(steps):
        position = step / steps
        ink = f"@{tokens[bisect_left(tokens, (position,)) % len(tokens)][1]}" if tokens else "dim"
        dots.dot(*_point(sheet, position), ink)
    dots.draw_on(sheet)


# The table


def _draw_table(sheet: Sheet, part: HashRing, left: int, selected: str) -> list[Hotspot]:
    """Draw a row for each node and a column for each key that fits, and count the others in the last line."""
    name_width = 2 + min(_MAX_NAME_WIDTH, max([cells(clean(node.name)) for node in part.nodes], default=0))
    first_column = left + name_width + _SHARE_WIDTH + 2
    room = max(0, sheet.width - first_column)
    keys = part.keys[: room // _MIN_COLUMN_WIDTH]
    column_width = min(_MAX_COLUMN_WIDTH, room // max(1, len(keys)))
    hidden_keys = len(part.keys) - len(keys) + part.other_keys
    lines = sheet.height - 2
    if hidden_keys or part.other_nodes or len(part.nodes) > lines:
        lines -= 1
    nodes = part.nodes[: max(0, lines)]
    row_height = 2 if 2 * len(nodes) <= lines else 1

    items = []
    sheet.put(left + name_width, 1, "share".rjust(_SHARE_WIDTH), "dim")
    if not part.keys:
        sheet.put(first_column, 1, "no keys yet", "dim")
    for column, key in enumerate(keys):
        x, name = first_column + column * column_width, shorten(clean(key.name), column_width - 1)
        sheet.put_text(x, 1, name, "chosen!" if key.key and key.key == selected else "title!")
        if key.key:
            items.append(Hotspot(1, x, cells(name), key.key))
    for row, node in enumerate(nodes):
        y = 2 + row * row_height
        items.append(_draw_node(sheet, node, left, y, name_width, selected))
        for column, copy in enumerate(node.copies[: len(keys)]):
            _draw_copy(sheet, copy, first_column + column * column_width, y, column_width - 1, row_height)
    hidden = {"keys": hidden_keys, "nodes": len(part.nodes) - len(nodes) + part.other_nodes}
    if counts := [f"{noun}: {format_count(count)} more" for noun, count in hidden.items() if count]:
        sheet.put(left, 2 + len(nodes) * row_height, f"{glyphs.OMITTED} {', '.join(counts)}", "dim")
    return items


def _draw_node(sheet: Sheet, node: RingNode, x: int, y: int, width: int, selected: str) -> Hotspot:
    name = shorten(clean(node.name), width - 2)
    if node.health != Health.UP:
        sheet.put(x, y, glyphs.HEALTH[node.health], glyphs.HEALTH_TONE[node.health])
    sheet.put_text(x + 2, y, name, "chosen!" if node.name == selected else f"@{node.id}!")
    sheet.put(x + width, y, f"{node.share:.0%}".rjust(_SHARE_WIDTH), "dim")
    return Hotspot(y, x + 2, cells(name), node.name)


def _draw_copy(sheet: Sheet, copy: KeyCopy | None, x: int, y: int, width: int, height: int) -> None:
    if copy is None:
        return
    mark = _MARKS[copy.status]
    sheet.put(x, y, mark.sample, mark.ink)
    ink = mark.ink if copy.status != "latest" else "plain" if copy.text else "dim"
    sheet.put_text(x + 2, y, clip(clean(copy.text) or "none", width - 2), ink)
    if height > 1 and width - 2 >= _MIN_NOTE_WIDTH:
        sheet.put_text(x + 2, y + 1, clip(clean(copy.note), width - 2), "dim")


RENDERER = Renderer(
    HashRing,
    draw,
    Width(MIN_WIDTH),
    height=Height(preferred=lambda _: PREFERRED_HEIGHT),
    primary=Primary(spans_width=True, room_below=leave_spare_lines),
)
