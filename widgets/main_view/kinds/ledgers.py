"""Draw each agent's ledger: one row per agent and one column per transaction, newest at the right."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Sequence
from itertools import groupby, pairwise
from math import ceil
from string import digits
from typing import TYPE_CHECKING, NamedTuple

from engine.base.duration import SECOND, brief_duration
from engine.base.viewdata.main_view import Ledgers, Share
from widgets.kit.axis import ticks
from widgets.kit.glyphs import OMITTED
from widgets.kit.sheet import Sheet
from widgets.kit.text import clean, clip
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.shared.numbering import put_numbers
from widgets.main_view.shared.pictures import indent, join_vertically, used_height
from widgets.main_view.shared.renderer import (
    Parts,
    Primary,
    Renderer,
    Width,
)

if TYPE_CHECKING:
    from widgets.main_view.layout import MainViewLayout

MIN_WIDTH = 40
_SIDEBAR_WIDTH = 46  # or a third of the width, if that is more
_MIN_WIDTH_FOR_SIDEBAR = 76
_MIN_HEIGHT_FOR_ROW_BELOW = 20
_MIN_HEIGHT_FOR_TIERS = 32
MAX_NAME_WIDTH = 12
COLUMN_WIDTHS = (6, 4, 3, 2, 1)  # per transaction, including the gap after it
MIN_GROUPED_ROWS = 3  # when agents have to share rows
MAX_ROW_HEIGHT = 3
SIDE_NOTES_WIDTH = 13  # the right margin that replaces the axis in a low pane
SIDE_NOTES_MIN_PANE_WIDTH = 60
TICK_SPACING = 8  # approximate columns between labels on the axis


class LedgerRow(NamedTuple):
    """The row of one agent, or of several with identical ledgers. `key` identifies it in a selection."""

    name: str
    key: str
    agent: int
    cells: bytes
    agents: int = 1


def draw(part: Ledgers, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the ledgers in at most `height` lines of `width` cells."""
    sheet = Sheet(width, height)
    # This must not depend on how many ledgers differ at the moment, or the axis would flicker.
    needed = len(part.rows) if len(part.rows) < height else MIN_GROUPED_ROWS
    room = height - 1 - (needed < height - 1)  # rows have priority over the axis
    if room < 1:
        return Picture(sheet.lines(), [])
    rows = _rows(part, room)
    # The total height and the left margin do not depend on the grouping either.
    body_height = min(room, len(part.rows) * max(1, min(MAX_ROW_HEIGHT, room // max(1, len(part.rows)))))
    tops = [1 + ceil(body_height * position / len(rows)) for position in range(len(rows))] + [1 + body_height]
    names_width = MAX_NAME_WIDTH if len(part.rows) > room else max([len(row.name) for row in rows], default=0)
    left = min(MAX_NAME_WIDTH, names_width) + 1
    has_axis = 1 + body_height < height
    has_side_notes = not has_axis and width >= SIDE_NOTES_MIN_PANE_WIDTH
    body_width = width - left - (SIDE_NOTES_WIDTH if has_side_notes else 0)
    pitch = next((pitch for pitch in COLUMN_WIDTHS if pitch * len(part.times) <= body_width), 1)
    first = max(0, len(part.times) - body_width // pitch)
    shown_agents = sum([row.agents for row in rows])
    count_text = f"  {shown_agents} of {len(part.rows)} shown" if shown_agents < len(part.rows) else ""
    sheet.put(width - len(count_text), 0, count_text, "dim")
    _draw_legend(sheet, part, width - len(count_text))
    items = []
    for row, (top, bottom) in zip(rows, pairwise(tops), strict=True):
        sheet.put(0, top, clip(row.name, left - 1), "chosen!" if row.key == viewport.selected else "title")
        items.append(Hotspot(top, 0, min(len(row.name), left - 1), row.key))
        for state, run in groupby(enumerate(row.cells[first:]), key=lambda entry: entry[1]):
            cell = part.legend[state]
            columns = [column for column, _ in run]
            text = (cell.glyph * max(1, pitch - 1)).ljust(pitch) * len(columns)
            for y in range(top, bottom):
                sheet.put(left + pitch * columns[0], y, text, cell.tone)
    for y in range(1, 1 + body_height) if first else ():
        sheet.put(left, y, OMITTED, "dim")
    shown = part.times[first:]
    row_of = {row.agent: top for row, top in zip(rows, tops, strict=False)}
    numbers = []
    for number, cause in viewport.numbered:  # mark each step at the last transaction submitted before it
        x = left + pitch * max(0, bisect_left(shown, cause.sent) - 1)
        if cause.way[0] in row_of and shown and cause.sent >= shown[0]:
            numbers.append((number, x, row_of[cause.way[0]]))
    if not has_axis and pitch > 1:
        _draw_outage_boundaries(sheet, part, left, pitch, shown)
    if has_side_notes:
        _draw_side_notes(sheet, part, shown, has_marks=pitch > 1)
    put_numbers(sheet, numbers)
    _draw_time_axis(sheet, part, left, pitch, first, 1 + body_height)
    return Picture(sheet.lines(), items)


def _rows(part: Ledgers, room: int) -> list[LedgerRow]:
    """Return one row per agent. If they exceed `room`, group identical ledgers and drop the smallest groups."""
    marks = dict.fromkeys(part.down, "✕ ") | dict.fromkeys(part.frozen, "◐ ")
    rows = [
        LedgerRow(marks.get(agent, "") + clean(name), name, agent, cells)
        for name, agent, cells in zip(part.rows, part.row_ids, part.cells, strict=True)
    ]
    if len(rows) <= room:
        return rows
    by_ledger: dict[bytes, list[LedgerRow]] = {}
    for row in sorted(rows, key=lambda row: row.agent in marks):  # name a group after a running agent
        by_ledger.setdefault(row.cells, []).append(row)
    groups = sorted(sorted(by_ledger.values(), key=len, reverse=True)[:room], key=lambda group: group[0].agent)
    return [group[0]._replace(name=_group_name(group, len(rows)), agents=len(group)) for group in groups]


def _group_name(group: Sequence[LedgerRow], total: int) -> str:
    """Name agents that share a row, as in `node-1,2,4`. If that does not fit, count them."""
    first, *rest = group
    if not rest:
        return first.name
    if len(group) == total:
        return f"all {total:,}"
    prefix = first.key.rstrip(digits)
    name = ",".join([first.name, *[clean(row.key).removeprefix(prefix) for row in rest]])
    return name if len(name) <= MAX_NAME_WIDTH else f"{len(group):,} of {total:,}"


def _draw_legend(sheet: Sheet, part: Ledgers, width: int) -> None:
    """Draw each transaction state's glyphs and count, with shorter labels if `width` requires it."""
    entries = [(_state_glyphs(part, share), f"{share.count:,} {share.text}", share) for share in part.shares]
    gap = 3

    def is_too_wide() -> bool:
        return sum([len(glyphs) + 1 + len(label) + gap for glyphs, label, _ in entries]) - gap > width

    if is_too_wide():
        entries = [(glyphs, label.partition(", ")[0], share) for glyphs, label, share in entries]
    if is_too_wide():
        gap = 2
    # Drop the states with a count of zero, earliest first, because the later counts often change from and to zero.
    for entry in [entry for entry in entries if not entry[2].count]:
        if is_too_wide():
            entries.remove(entry)
    x = 0
    for index, (glyphs, label, share) in enumerate(entries):
        label_x = x + len(glyphs) + 1
        if label_x + len(label) + 2 * (index < len(entries) - 1) > width:
            sheet.put(max(0, x - gap + 1), 0, OMITTED, "dim")
            break
        sheet.put(x, 0, glyphs, share.tone)
        sheet.put(label_x, 0, label, f"{share.tone}!")
        x = label_x + len(label) + gap


def _state_glyphs(part: Ledgers, share: Share) -> str:
    """Return the glyphs of the cells that `share` counts. One state can have several, such as `░▒`."""
    glyphs = dict.fromkeys([cell.glyph for cell in part.legend if cell.meaning == share.text])
    return "".join(glyphs) if len(glyphs) > 1 else share.glyph


def _draw_outage_boundaries(sheet: Sheet, part: Ledgers, left: int, pitch: int, times: Sequence[int]) -> None:
    """Mark the start and the end of each outage in the gaps between the transactions submitted at `times`."""
    for outage in part.outages:
        for time, glyph, ink in ((outage.end, "✓", "good!"), (outage.start, "╱", f"{outage.tone}!")):
            if times and time >= times[0]:
                for y in range(1, sheet.height):
                    sheet.put(left + pitch * bisect_left(times, time) - 1, y, glyph, ink)


def _draw_side_notes(sheet: Sheet, part: Ledgers, times: Sequence[int], *, has_marks: bool) -> None:
    """Explain the marks of the visible outages in the right margin, and give the range of the submission `times`."""
    if not times:
        return
    span = f"{times[0] // SECOND}–{ceil(times[-1] / SECOND)}s"
    notes = [(f"sent {span}" if len(f"sent {span}") < SIDE_NOTES_WIDTH else span, "dim")]
    outages = [outage for outage in part.outages if outage.end < 0 or outage.end >= times[0]]
    if outages and has_marks:
        healed = [("✓ heal", "good")] if any(outage.end >= 0 for outage in outages) else []
        notes = [(f"╱ {clean(outages[-1].text)}", outages[-1].tone), *healed, *notes]
    for y, (text, ink) in enumerate(notes, 1):
        sheet.put(sheet.width - SIDE_NOTES_WIDTH + 1, y, clip(text, SIDE_NOTES_WIDTH - 1), ink)


def _draw_time_axis(sheet: Sheet, part: Ledgers, left: int, pitch: int, first: int, y: int) -> None:
    """Draw the submission times, and tint the transactions that were submitted during an outage."""
    shown = part.times[first:]
    sheet.put(left, y, "─" * (sheet.width - left), "faint")
    for outage in part.outages:
        start = left + pitch * bisect_left(shown, outage.start)
        end = left + pitch * (len(shown) if outage.end < 0 else bisect_left(shown, outage.end))
        sheet.set_background(start, 1, end - start, y - 1, f"{outage.tone}~4")
        label = f"╱╱ {outage.text}"
        if end - start > len(label):
            sheet.put(start, y, label, f"{outage.tone}!")
        if outage.end >= 0:
            sheet.put(end, y, "✓ heal", "good!")
    if not shown or y >= sheet.height:
        return
    seconds = ticks(shown[0] // SECOND, shown[-1] / SECOND, 2 + pitch * len(shown) // TICK_SPACING)
    # A tick goes before the first transaction submitted after it. Of several ticks there, the latest wins.
    for column, second in {bisect_left(shown, tick * SECOND): tick for tick in seconds}.items():
        x = left + pitch * column
        label = f"┴{brief_duration(round(second * SECOND))}"
        if x + len(label) <= sheet.width and not "".join(sheet.cells[y][x - 1 : x + len(label) + 1]).strip("─ "):
            sheet.put(x, y, label, "dim")


def _arrange(layout: MainViewLayout, part: Ledgers, others: Parts, height: int) -> Picture | None:
    """Put the block tree beside the ledgers in a wide, low pane, and all parts in tiers in a high one."""
    if not others or layout.shows_details:
        return None
    sidebar, width = others[0], layout.width
    rules = layout.rules(sidebar)
    is_low = rules.height.minimum(sidebar) <= height < _MIN_HEIGHT_FOR_ROW_BELOW
    if rules.width.fits_sidebar and width >= _MIN_WIDTH_FOR_SIDEBAR and is_low:
        return layout.with_sidebar(part, sidebar, max(min(_SIDEBAR_WIDTH, 2 * width // 5), width // 3), height)
    if height < _MIN_HEIGHT_FOR_TIERS:
        return None
    above = indent(layout.draw(part, width, 2 * height // 5, 0))
    above = above._replace(lines=[*above.lines[: used_height(above)], []])
    return join_vertically(above, layout.below_primary(others, height - len(above.lines), 1))


RENDERER = Renderer(Ledgers, draw, Width(MIN_WIDTH), primary=Primary(arrange=_arrange, spans_width=True))
