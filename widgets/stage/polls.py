"""Polls: a row for each that was asked for, a column for each voter, and what has come of it; the newest at the end."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from engine.views.stage import MatrixCell, Poll, Polls
from widgets.kit.glyphs import FOLD
from widgets.kit.sheet import Sheet
from widgets.kit.text import Line, cells, clean, clip, count, line_cells
from widgets.kit.viewport import Hotspot, Picture, Viewport

LEAST_WIDTH = 36
GAP = 2  # columns between the parts of a row
WORDS = 16  # columns for what has come of a poll, at least
AROUND = 44  # columns for all but the votes, unless more are needed: so what stands beside it does not jump


def natural_width(part: Polls, height: int) -> int:
    """The columns that it has a use for."""
    fields = zip(*[(poll.group, poll.name, poll.words) for poll in part.polls], strict=True)
    around = sum([max(map(cells, texts)) + GAP for texts in fields])
    return max(AROUND, around) + len(part.voters) * (max(map(cells, part.voters), default=0) + 1)


def draw(part: Polls, width: int, height: int, viewport: Viewport) -> Picture:
    """The latest polls in at most `height` lines of at most `width` cells."""
    sheet = Sheet(width, height)
    title = clip(clean(part.title), width)
    sheet.put(0, 0, title, "title!")
    if not part.polls:
        sheet.put(0, 1, "none yet", "dim")
        return Picture(sheet.lines(), [])
    shown = part.polls[-max(1, height - 2) :]
    hidden = len(part.polls) - len(shown)
    more = f"{FOLD} {count(hidden)} before" if hidden else ""
    _draw_legend(sheet, part.legend, width, cells(title), more)
    groups = max([cells(clean(poll.group)) for poll in shown])
    names = max([cells(clean(poll.name)) for poll in shown])
    left = groups + GAP + names + GAP
    each, heads = _columns(part.voters, width - left - WORDS)
    for at, head in enumerate(heads):
        sheet.put(left + at * each, 1, head, "dim")
    items, group = [], ""
    for y, poll in enumerate(shown, 2 if height > 2 else 1):
        if poll.group != group:
            group = poll.group
            sheet.put(0, y, clean(group), "chosen!" if group == viewport.selected else "title!")
            items.append(Hotspot(y, 0, cells(clean(group)), group))
        sheet.put(groups + GAP, y, clean(poll.name), f"@{poll.agent}!" if poll.agent >= 0 else "title!")
        x = left + _draw_votes(sheet, part, poll, left, y, each) + GAP
        sheet.put(x, y, clip(clean(poll.words), width - x), f"{poll.tone}!" if poll.tone == "good" else poll.tone)
    return Picture(sheet.lines(), items, hidden > 0)


def _columns(voters: tuple[str, ...], room: int) -> tuple[int, list[str]]:
    """The columns of each voter and their heads: names, what tells them apart, or none; 0 where they have no room."""
    for names in ([clean(one) for one in voters], [clean(one).rpartition("-")[2] for one in voters]):
        each = max(map(cells, names)) + 1
        if each * len(voters) <= room:
            return each, names
    return (1 if len(voters) <= room else 0), []


def _draw_votes(sheet: Sheet, part: Polls, poll: Poll, x: int, y: int, each: int) -> int:
    """The votes, or of too many voters how many there are of each sort; the columns that it takes."""
    if each:
        for at, vote in enumerate(poll.votes):
            cell = part.legend[vote]
            sheet.put(x + at * each, y, cell.glyph, cell.tone)
        return each * len(poll.votes)
    start = x
    for vote, many in sorted(Counter(poll.votes).items(), reverse=True):
        text = f"{part.legend[vote].glyph} {count(many)} "
        sheet.put(x, y, text, part.legend[vote].tone)
        x += cells(text)
    return x - start


def _draw_legend(sheet: Sheet, marks: Sequence[MatrixCell], width: int, taken: int, more: str) -> None:
    legend: Line = [(f"  {more}", "dim")] if more else []
    for cell in marks:
        entry: Line = [("  ", "plain"), (cell.glyph, cell.tone), (f" {clean(cell.meaning)}", "dim")]
        if taken + 1 + line_cells(legend) + line_cells(entry) <= width:
            legend += entry
    x = width - line_cells(legend)
    for text, ink in legend:
        sheet.put(x, 0, text, ink)
        x += cells(text)
