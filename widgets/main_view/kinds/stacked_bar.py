"""Draw a stacked bar: the title and the segments, below a line with the threshold and the sides of a partition."""

from collections.abc import Sequence
from itertools import accumulate, groupby, pairwise
from math import fsum, inf
from typing import NamedTuple

from engine.base.tone import Health
from engine.base.viewdata.main_view import BarSegment, StackedBar
from widgets.agents.summary import side_badge
from widgets.kit.glyphs import CURSOR, HEALTH
from widgets.kit.sheet import Sheet
from widgets.kit.text import cells, clean, clip, first_fitting, fit
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.shared.renderer import Height, Renderer, Width

MIN_WIDTH = 24
HEIGHT = 2
_MARKS_ROW, _BAR_ROW = range(HEIGHT)
_BRACKET = "─"
_THRESHOLD = "▼"
_SIDE_BORDER = "╱"
_MIN_WIDTH_FOR_GAP = 3  # of a segment


class _Span(NamedTuple):
    """The columns of a segment, and its share of the total."""

    segment: BarSegment
    left: int
    right: int
    share: float


def draw(part: StackedBar, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the title and the bar across `width` cells."""
    sheet = Sheet(width, HEIGHT)
    title = clip(clean(part.title), width // 3)
    sheet.put_text(0, _BAR_ROW, title, "title!")
    left = cells(title) + 2 * bool(title)
    spans = _spans(part.segments, left, width)
    if not spans:
        sheet.put(left, _BAR_ROW, "·" * width, "faint")
    shows_shares = len({_percent(span.share) for span in spans}) > 1
    items = []
    for span in spans:
        label = _label(span, int(span.share * (width - left)) - 1, shows_share=shows_shares)
        size = _draw_segment(sheet, span, label, is_selected=span.segment.name == viewport.selected)
        if size and span.segment.agent >= 0 and height >= HEIGHT:
            items.append(Hotspot(_BAR_ROW, span.left, size, span.segment.name))
    sides = [list(group) for side, group in groupby(spans, lambda span: span.segment.side) if side]
    for side in sides:
        _draw_bracket(sheet, side)
    if part.threshold is not None:
        _draw_threshold(sheet, part.threshold, left)
    for side in sides:
        _draw_side_label(sheet, side)
    if len(spans) > 1 and not shows_shares and sheet.is_free(0, _MARKS_ROW, left):
        sheet.put(0, _MARKS_ROW, first_fitting([f"{_percent(spans[0].share)} each"], left - 1, ""), "dim")
    _draw_note(sheet, clean(part.note))
    return Picture(sheet.lines()[HEIGHT - min(height, HEIGHT) :], items)


def _spans(segments: Sequence[BarSegment], left: int, right: int) -> list[_Span]:
    """Divide the columns among the segments, side by side. Faulty agents come first, so that their total shows."""
    ordered = sorted([one for one in segments if 0 < one.value < inf], key=lambda one: (one.side, not one.is_faulty))
    total = fsum([segment.value for segment in ordered])
    shares = [segment.value / total for segment in ordered]
    edges = [_edge(share, left, right) for share in (0.0, *accumulate(shares))]
    return [
        _Span(segment, start, end, share)
        for segment, (start, end), share in zip(ordered, pairwise(edges), shares, strict=True)
    ]


def _edge(share: float, left: int, right: int) -> int:
    """Return the column after a segment that starts at `left` and has this share."""
    return left + round(round((right - left) * share, 6))


def _percent(share: float) -> str:
    return f"{100 * share:.3g}%"


def _label(span: _Span, width: int, *, shows_share: bool) -> str:
    """Return the longest label of a segment that fits into `width` cells."""
    segment = span.segment
    sign = HEALTH[Health.BYZANTINE] if segment.is_faulty else ""
    name, mark = f"{sign} {clean(segment.name)}".strip(), sign + clean(segment.mark)
    with_share = [f" {name} {_percent(span.share)} ", f" {mark}: {_percent(span.share)} "] if shows_share else []
    return first_fitting([*with_share[: 1 + bool(segment.mark)], name, mark, sign], width, "")


def _draw_segment(sheet: Sheet, span: _Span, label: str, *, is_selected: bool) -> int:
    """Draw a segment, and return its width without the gap after it."""
    size = span.right - span.left
    size -= size >= _MIN_WIDTH_FOR_GAP and span.right < sheet.width
    colour = f"@{span.segment.agent}" if span.segment.agent >= 0 else "blue"
    text = fit(label, size, "center")
    if is_selected and text.startswith(" "):  # the segment keeps its colour, which is the key to the agent's shapes
        text = CURSOR + text[1:]
    sheet.put_text(span.left, _BAR_ROW, text, f"{colour}{'!' * is_selected}/reverse")
    return size


def _draw_threshold(sheet: Sheet, threshold: float, left: int) -> None:
    """Mark the column in which the shares from the left add up to `threshold`."""
    x = max(left, min(sheet.width, _edge(threshold, left, sheet.width)) - 1)
    text = first_fitting(
        [f" {_percent(threshold)} of the total ", f" {_percent(threshold)} "], max(x, sheet.width - x) // 2, ""
    )
    sheet.put(x, _MARKS_ROW, f"{_THRESHOLD} ", "title!")
    sheet.put(x - len(text) if x >= len(text) else x + 1, _MARKS_ROW, text, "title!")


def _draw_note(sheet: Sheet, note: str) -> None:
    """Write as many of the note's last clauses as fit at the right."""
    clauses = note.split(" · ")
    for first in range(len(clauses)):
        text = " · ".join(clauses[first:])
        if sheet.is_free(sheet.width - cells(text) - 2, _MARKS_ROW, cells(text) + 2):
            sheet.put_text(sheet.width - cells(text), _MARKS_ROW, text, "dim")
            return


def _draw_bracket(sheet: Sheet, side: Sequence[_Span]) -> None:
    """Draw a bracket above the segments of one side, and a border after them."""
    left, right = side[0].left, side[-1].right
    if right - left < _MIN_WIDTH_FOR_GAP:
        return
    if right < sheet.width:
        right -= 1
        sheet.put(right, _BAR_ROW, _SIDE_BORDER, "bad!")
    sheet.put(left, _MARKS_ROW, f"╭{_BRACKET * (right - left - 2)}╮", "dim")


def _draw_side_label(sheet: Sheet, side: Sequence[_Span]) -> None:
    """Write a side's label on its bracket, near the middle, with its share if that fits."""
    left, right, label = side[0].left, side[-1].right, clean(side[0].segment.side)
    row = sheet.cells[_MARKS_ROW]
    for share in (f" {_percent(fsum([span.share for span in side]))} ", ""):
        size = len(label) + len(share)
        free = [x for x in range(left, right - size) if row[x : x + size] == [_BRACKET] * size]
        if free:
            x = min(free, key=lambda x: abs(2 * x + size - left - right))
            sheet.put(x, _MARKS_ROW, *side_badge(label, len(label)))
            sheet.put(x + len(label), _MARKS_ROW, share, "title!")
            return


def owner_of(part: StackedBar, key: str) -> int | None:
    """Return the id of the agent of the segment `key`, or None."""
    return next((segment.agent for segment in part.segments if segment.name == key), None)


RENDERER = Renderer(
    StackedBar,
    draw,
    Width(MIN_WIDTH),
    height=Height(minimum=lambda _: HEIGHT, as_footer=HEIGHT),
    owner_of=owner_of,
)
