"""Draw the latest infections on a ring of agents: each is a straight line from its sender that fades with age."""

from __future__ import annotations

from collections.abc import Mapping
from math import hypot

from engine.base.viewdata.main_view import Spread
from widgets.kit.routing import Point
from widgets.kit.sheet import Dots, Sheet

SAMPLE = "⠒▶"
INK = "good"
_MAX_LINES = 32  # more would fill the ring
_FADE_PERCENTS = (0, 16, 32, 46, 58, 68, 78)  # of background colour, from new to old
_DOTTED_FROM = 4  # the first step of the fade at which a line is dotted, so that its age shows without colour
_HEAD_DISTANCES = (3, 4, 5, 6)  # dots from the receiver at which the arrowhead may be


def draw(sheet: Sheet, part: Spread, points: Mapping[int, Point]) -> None:
    """Draw the lines between the agents' `points`, on the blank cells of `sheet`. New lines cover old ones."""
    ages = _line_ages(part, points)
    if not ages:
        return
    dots = Dots(sheet.width, sheet.height)
    heads: dict[Point, tuple[str, str]] = {}
    for (start, end), age in reversed(ages.items()):
        step = len(_FADE_PERCENTS) * age // part.fade_time
        ink = f"{INK}~{_FADE_PERCENTS[step]}" if step else INK
        every = 2 if step >= _DOTTED_FROM else 1
        tip, glyph = _arrowhead(sheet, start, end) or (end, "")
        dots.line(*_centre(start), *_centre(tip), ink, rank=len(_FADE_PERCENTS) - step, every=every)
        heads[tip] = glyph, ink
    layer = Sheet(sheet.width, sheet.height)
    dots.draw_on(layer)
    for cell, (glyph, ink) in heads.items():
        layer.put(*cell, glyph, ink)
    sheet.underlay(layer)


def _line_ages(part: Spread, points: Mapping[int, Point]) -> dict[tuple[Point, Point], int]:
    """Return the age in µs of each line, by its ends, newest first. Agents that share their marks share a line."""
    ages: dict[tuple[Point, Point], int] = {}
    for hearing in reversed(part.hearings):
        age = max(0, part.now - hearing.time)
        if age >= part.fade_time or len(ages) == _MAX_LINES:
            break
        start, end = points.get(hearing.teller), points.get(hearing.agent)
        if start is not None and end is not None and start != end:
            ages.setdefault((start, end), age)
    return ages


def _centre(cell: Point) -> tuple[float, float]:
    """Return the middle of a cell in braille dots, which are about square."""
    return 2 * cell[0] + 0.5, 4 * cell[1] + 1.5


def _arrowhead(sheet: Sheet, start: Point, end: Point) -> tuple[Point, str] | None:
    """Return the last blank cell of a line and the arrowhead for it, or None if the cells before `end` are in use."""
    (x0, y0), (x1, y1) = _centre(start), _centre(end)
    dx, dy = x1 - x0, y1 - y0
    glyph = ("▶" if dx > 0 else "◀") if abs(dx) > abs(dy) else ("▼" if dy > 0 else "▲")
    for distance in _HEAD_DISTANCES:
        share = distance / hypot(dx, dy)
        cell = int(x1 - share * dx + 0.5) // 2, int(y1 - share * dy + 0.5) // 4
        if share < 1 and sheet.is_free(*cell, 1):
            return cell, glyph
    return None
