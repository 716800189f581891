"""Draw polls as a table: a row per poll with the newest last, a column per voter, and the outcome."""

from collections import Counter
from collections.abc import Sequence
from string import ascii_letters

from engine.base.viewdata.main_view import MatrixCell, Poll, Polls
from widgets.kit.glyphs import OMITTED
from widgets.kit.sheet import Sheet
from widgets.kit.text import Line, cells, clean, clip, format_count, line_cells
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.shared.renderer import (
    Renderer,
    Width,
)

MIN_WIDTH = 36
_GAP = 2  # columns between the fields of a row
_MIN_OUTCOME_WIDTH = 15
_MIN_TEXT_WIDTH = 44  # reserved for everything but the votes, so that the neighbouring part does not jump


def natural_width(part: Polls, height: int) -> int:
    """Return the width at which all names and outcomes are shown in full."""
    fields = zip((*part.heads, ""), *[(poll.group, poll.name, poll.words) for poll in part.polls], strict=True)
    text_width = sum([max(map(cells, texts)) + _GAP for texts in fields])
    return max(_MIN_TEXT_WIDTH, text_width) + len(part.voters) * (max(map(cells, part.voters), default=0) + 1)


def draw(part: Polls, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the latest polls that fit."""
    sheet = Sheet(width, height)
    title = clip(clean(part.title), width)
    sheet.put(0, 0, title, "title!")
    if not part.polls or not part.voters:
        sheet.put(0, 1, "no votes yet", "dim")
        return Picture(sheet.lines(), [])
    shown = part.polls[-max(1, height - 2) :]
    hidden = len(part.polls) - len(shown)
    _draw_legend(sheet, part.legend, b"".join([poll.votes for poll in shown]), cells(title))
    group_head, name_head = map(clean, part.heads)
    group_width = max([cells(group_head), *[cells(clean(poll.group)) for poll in shown]])
    name_width = max([cells(name_head), *[cells(clean(poll.name)) for poll in shown]])
    left = group_width + _GAP + name_width + _GAP
    voter_width, headings = _voter_columns(part.voters, width - left - _GAP - _MIN_OUTCOME_WIDTH)
    if any(part.heads) and height > 2:
        sheet.put(0, 1, f"{group_head:{group_width + _GAP}}{name_head}", "dim")
    elif hidden and height > 2:  # without a count, because the view holds only the latest polls
        sheet.put(0, 1, clip(f"{OMITTED} earlier", left - 1), "dim")
    prefix = clean(part.voters[0]).removesuffix(headings[0]) if headings else ""
    if len(prefix) == 1:  # keep the v of v1, v2 and v3
        sheet.put(left - 1, 1, prefix, "dim")
    for index, heading in enumerate(headings):
        sheet.put(left + index * voter_width, 1, heading, "dim")
    items = []
    group = ""
    for y, poll in enumerate(shown, 2 if height > 2 else 1):
        if poll.group != group:
            group = poll.group
            sheet.put(0, y, clean(group), "chosen!" if group == viewport.selected else "title!")
            items.append(Hotspot(y, 0, cells(clean(group)), group))
        sheet.put(group_width + _GAP, y, clean(poll.name), "plain" if poll.agent >= 0 else "title!")
        x = left + _draw_votes(sheet, part, poll, left, y, voter_width) + _GAP
        sheet.put(x, y, clip(clean(poll.words), width - x), f"{poll.tone}!" if poll.tone == "good" else poll.tone)
    return Picture(sheet.lines(), items, hidden > 0)


def _voter_columns(voters: tuple[str, ...], room: int) -> tuple[int, list[str]]:
    """Return the width of a voter's column and the headings: full names, their numbers, or none.

    The width is 0 if the voters do not fit into `room` cells.
    """
    short = [clean(name).rpartition("-")[2] for name in voters]
    short = [name.lstrip(ascii_letters) or name for name in short]
    for names in ([clean(name) for name in voters], short):
        voter_width = max(map(cells, names)) + 1
        if voter_width * len(voters) <= room:
            return voter_width, names
    if len(voters) > room:
        return 0, []
    return 1, short if max(map(cells, short)) == 1 else []


def _draw_votes(sheet: Sheet, part: Polls, poll: Poll, x: int, y: int, voter_width: int) -> int:
    """Draw the votes of `poll`, or their counts if `voter_width` is 0. Return the width used."""
    if voter_width:
        for index, vote in enumerate(poll.votes):
            cell = part.legend[vote]
            sheet.put(x + index * voter_width, y, cell.glyph, cell.tone)
        return voter_width * len(poll.votes)
    start = x
    for vote, count in sorted(Counter(poll.votes).items(), reverse=True):
        text = f"{part.legend[vote].glyph} {format_count(count)} "
        sheet.put(x, y, text, part.legend[vote].tone)
        x += cells(text)
    return x - start


def _draw_legend(sheet: Sheet, legend_cells: Sequence[MatrixCell], votes: bytes, title_width: int) -> None:
    """Draw the legend. If it does not fit, prefer the entries in `votes`, and later ones, which are harder to guess.

    Unused entries stay, because a legend that followed each vote would flicker.
    """
    entries: dict[int, Line] = {}
    room = sheet.width - title_width - 1 if title_width else sheet.width + _GAP  # the first gap may be cut off
    for index in sorted(range(len(legend_cells)), key=lambda index: (index not in votes, -index)):
        entry: Line = [
            ("  ", "plain"),
            (legend_cells[index].glyph, legend_cells[index].tone),
            (f" {clean(legend_cells[index].meaning)}", "dim"),
        ]
        room -= line_cells(entry)
        if room >= 0:
            entries[index] = entry
    legend = [piece for index in sorted(entries) for piece in entries[index]]
    x = sheet.width - line_cells(legend)
    for text, ink in legend:
        sheet.put(x, 0, text, ink)
        x += cells(text)


RENDERER = Renderer(Polls, draw, Width(MIN_WIDTH, natural=natural_width))
