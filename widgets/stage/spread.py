"""A rumour's course, made of the agents that have heard it: why it doubles is there to be seen, the tree gets wider."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator
from itertools import pairwise
from typing import NamedTuple

from engine.duration import brief_duration
from engine.views.stage import Curve, Hearing, Spread
from widgets.kit.sheet import Dots, Sheet
from widgets.kit.text import clean
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.stage.numbering import put_numbers
from widgets.stage.plot import labels, ticks

LEAST_WIDTH = 40
GUTTER = 7  # columns for the shares
LABEL = 14  # columns that it takes to say how many have heard
CROWD = 8  # agents a line, from which on they are dots
STANDS = 1.25  # times as much time as it took are shown, once all have heard
FRESH = 0.06  # of the time shown, for which who has just heard is bright
SPANS = tuple([step * 10**power for power in range(-1, 4) for step in (1, 1.2, 1.5, 2, 2.5, 3, 4, 5, 6, 8)])  # s
SHARES = (0.0, 0.25, 0.5, 0.75, 1.0)
DOTTED = 2  # dots from one to the next of a theory's
MICROS = 1_000_000

Items = dict[tuple[int, int], Hotspot]
"""What can be selected, by its line and column."""


class Axes(NamedTuple):
    """Where moments and places in the order stand, in dots from the upper left."""

    start: int  # µs
    span: int
    agents: int
    across: int
    down: int

    def x(self, moment: float) -> int:
        """How far to the right a moment is."""
        return int((moment - self.start) / self.span * (self.across - 2))

    def y(self, place: float) -> int:
        """How far down the agent is that heard after so many others."""
        return int(self.down - 2 - place / max(1, self.agents - 1) * (self.down - 4))


def draw(part: Spread, width: int, height: int, viewport: Viewport) -> Picture:
    """The course in at most `height` lines of at most `width` cells."""
    sheet = Sheet(width, height)
    rows, across = height - 2, width - GUTTER
    if rows < 3 or across < 10:
        return Picture(sheet.lines(), [])
    axes = _axes(part, 2 * across, 4 * rows)
    _draw_ground(sheet, part, axes, rows, across)
    _draw_cuts(sheet, part, axes, rows, across)
    dots = Dots(across, rows)
    place = {one.agent: number for number, one in enumerate(part.hearings)}
    chain = _tellers(part, place, viewport.selected)
    items: Items = {}
    if part.agents > CROWD * rows:
        _draw_crowd(sheet, dots, part, axes, place, items)
    else:
        _draw_telling(dots, part, axes, place)
    _draw_way(dots, axes, place, chain)
    if part.theory is not None:
        _draw_theory(dots, part.theory, axes, part.agents)
    dots.onto(sheet, GUTTER, 0)
    if part.agents <= CROWD * rows:
        _draw_agents(sheet, part, axes, items)
    _draw_tellers(sheet, part, axes, place, chain, items)
    _number(sheet, part, axes, place, viewport)
    _draw_now(sheet, part, axes, rows, across)
    _name_cuts(sheet, part, axes, across)
    return Picture(sheet.lines(), list(items.values()))


def _axes(part: Spread, across: int, down: int) -> Axes:
    start = part.hearings[0].time if part.hearings else part.now
    wanted = 1.15 * (part.now - start)
    if len(part.hearings) >= part.agents:  # the picture waits a while, and stands
        wanted = min(wanted, STANDS * (part.hearings[-1].time - start))
    # Until half have heard, their count needs room beside now. That is not taken back: the axis would go to and fro.
    half = part.hearings[(part.agents - 1) // 2].time if 2 * len(part.hearings) >= part.agents > 0 else part.now
    wanted = max(wanted, 1.04 * (half - start) * min(1.4, across / max(1, across - 2 * LABEL)))
    span = next((round(one * MICROS) for one in SPANS if one * MICROS >= wanted), round(wanted) + 1)
    return Axes(start, span, part.agents, across, down)


def _tellers(part: Spread, place: dict[int, int], name: str) -> list[Hearing]:
    """An agent, who told it, who had told that one, and so on to the first."""
    one = next((one for one in part.hearings if one.name == name), None) if name else None
    found: list[Hearing] = []
    while one is not None and one not in found:
        found.append(one)
        one = part.hearings[place[one.teller]] if one.teller in place else None
    return found


def _draw_ground(sheet: Sheet, part: Spread, axes: Axes, rows: int, across: int) -> None:
    """Shares at the left, dotted lines across, times below."""
    for share in SHARES:
        row = axes.y(share * (part.agents - 1)) // 4
        for x in range(0, across, 3):
            sheet.put(GUTTER + x, row, "·", "faint~3")
        if share in (0.0, 0.5, 1.0):
            sheet.put(0, row, f"{100 * share:3.0f} %", "dim")
    sheet.put(GUTTER, rows, "─" * across, "faint")
    moments = ticks(axes.start / MICROS, (axes.start + axes.span) / MICROS, max(3, across // 8))
    for moment, label in zip(moments, labels(moments), strict=True):
        x, label = axes.x(moment * MICROS) // 2, f"{label}s"
        sheet.put(GUTTER + x, rows, "┴", "faint")
        sheet.put(GUTTER + min(x, across - len(label)), rows + 1, label, "dim")


def _draw_telling(dots: Dots, part: Spread, axes: Axes, place: dict[int, int]) -> None:
    """A line from whoever told to whoever heard, fainter with each step from the first. Lifelines last until an agent's
    last telling."""
    depth: dict[int, int] = {}
    last: dict[int, int] = {}
    for one in part.hearings:
        depth[one.agent] = depth.get(one.teller, -1) + 1
        last[one.teller] = max(last.get(one.teller, 0), one.told)
    for one in part.hearings:
        if one.agent in last:
            y, level = axes.y(place[one.agent]), min(4, 2 + depth[one.agent] // 2)
            dots.line(axes.x(one.time), y, axes.x(last[one.agent]), y, f"accent~{level}", 1, 1 + (level > 2))
        if one.teller in place:
            _draw_step(dots, axes, place, one, f"accent~{1 + min(2, depth[one.agent] // 3)}", 2)


def _draw_crowd(sheet: Sheet, dots: Dots, part: Spread, axes: Axes, place: dict[int, int], items: Items) -> None:
    """Agents that share their lines with many others are an edge above a tinted ground. Some of those who heard just
    now have a line from whoever told them, and one at each rise can be selected."""
    times = [one.time for one in part.hearings]
    fresh = _fresh_since(part, axes)
    newest = part.hearings[bisect_left(times, fresh) :]
    for one in newest[:: 1 + len(newest) // max(1, int(FRESH * axes.across / 3))]:
        if one.teller in place:
            _draw_step(dots, axes, place, one, "accent~2", 2)
    below, offered = axes.y(0), 0
    for x in range(min(axes.across, axes.x(part.now) + 1)):
        moment = axes.start + (x + 1) * axes.span / (axes.across - 2)
        heard = bisect_left(times, moment)
        top = axes.y(max(0, heard - 1))
        dots.line(x, below, x, top, "title!" if moment >= fresh else "accent!", 5)
        below = top
        if x % 2 and heard:
            left, y = GUTTER + x // 2, int(top) // 4
            sheet.ground(left, y + 1, 1, axes.down // 4 - y - 1, "accent~4")
            if heard > offered:  # along a level stretch it is the same one
                items[y, left], offered = Hotspot(y, left, 1, part.hearings[heard - 1].name), heard


def _fresh_since(part: Spread, axes: Axes) -> float:
    """From when on who has heard has just heard; nobody has, once the picture stands."""
    return part.now - FRESH * axes.span if part.now <= axes.start + axes.span else part.now + 1


def _draw_way(dots: Dots, axes: Axes, place: dict[int, int], chain: list[Hearing]) -> None:
    """How the news came to the selected agent."""
    for heard, told in pairwise(chain):
        _draw_step(dots, axes, place, heard, "chosen!", 9)
        y = axes.y(place[told.agent])
        dots.line(axes.x(told.time), y, axes.x(heard.told), y, "chosen!", 9)


def _draw_step(dots: Dots, axes: Axes, place: dict[int, int], one: Hearing, ink: str, rank: int) -> None:
    dots.line(axes.x(one.told), axes.y(place[one.teller]), axes.x(one.time), axes.y(place[one.agent]), ink, rank)


def _draw_theory(dots: Dots, theory: Curve, axes: Axes, agents: int) -> None:
    """What a theory expects, dotted, also of the time to come."""
    points = [
        (axes.x(moment * MICROS), axes.y(max(0.0, share * agents - 1)))
        for moment, share in zip(theory.xs, theory.ys, strict=True)
    ]
    ahead = 0.0  # how far the next dot is
    for (x0, y0), (x1, y1) in pairwise(points):
        length = max(abs(x1 - x0), abs(y1 - y0))
        while ahead < length and x0 < axes.across:
            part = ahead / length
            dots.dot(x0 + (x1 - x0) * part, y0 + (y1 - y0) * part, "plain")
            ahead += DOTTED
        ahead -= length


def _draw_agents(sheet: Sheet, part: Spread, axes: Axes, items: Items) -> None:
    """The agents, of which one in each cell can be selected. Who has just heard is bright."""
    fresh, roomy = _fresh_since(part, axes), axes.down >= 4 * 0.9 * part.agents
    for number, one in enumerate(part.hearings):
        x, y = _cell(axes, one, number)
        if x < sheet.width:
            items[y, x] = Hotspot(y, x, 1, one.name)
            if one.down:
                sheet.put(x, y, "✕", "bad!")
            elif one.time >= fresh:
                sheet.put(x, y, "◉", "title!")
            else:
                sheet.put(x, y, "●" if roomy or number == 0 else "•", "accent!")


def _draw_tellers(
    sheet: Sheet, part: Spread, axes: Axes, place: dict[int, int], chain: list[Hearing], items: Items
) -> None:
    """The selected agent and its tellers, with their names."""
    fresh = _fresh_since(part, axes)
    cells = [_cell(axes, one, place[one.agent]) for one in chain]
    for one, (x, y) in zip(chain, cells, strict=True):
        items[y, x] = Hotspot(y, x, 1, one.name)
        sheet.put(x, y, "✕" if one.down else "◉" if one.time >= fresh else "●", "chosen!")
    taken = {(x, y) for y, x in items}
    for one, (x, y) in zip(chain, cells, strict=True):
        _name(sheet, x, y, clean(one.name), taken)


def _number(sheet: Sheet, part: Spread, axes: Axes, place: dict[int, int], viewport: Viewport) -> None:
    """The numbers of what led to the selection, at the agents that it came to, or as near as there is room."""
    heard = [(number, place[cause.way[-1]]) for number, cause in viewport.numbered if cause.way[-1] in place]
    put_numbers(sheet, [(number, *_cell(axes, part.hearings[at], at)) for number, at in heard])


def _cell(axes: Axes, one: Hearing, number: int) -> tuple[int, int]:
    """Where an agent stands."""
    return GUTTER + axes.x(one.time) // 2, axes.y(number) // 4


def _name(sheet: Sheet, x: int, y: int, name: str, taken: set[tuple[int, int]]) -> None:
    """Write a name beside an agent, or above it, where none of `taken` is in the way."""
    for start, row in ((x - len(name) - 1, y), (x + 2, y), (max(GUTTER, x - len(name) + 1), y - 1)):
        cells = {(at, row) for at in range(start - 1, start + len(name) + 1)}
        if row >= 0 and GUTTER <= start <= sheet.width - len(name) and not cells & taken:
            sheet.put(start, row, name, "chosen!")
            taken |= cells
            return


def _stretches(part: Spread, axes: Axes, across: int) -> Iterator[tuple[int, int, bool]]:
    """The partitions that are in sight: from which column to which, and whether they are healed."""
    for start, end in part.cuts:
        left, right = (axes.x(moment) // 2 for moment in (start, part.now if end < 0 else end))
        if right >= 0 and left < across:
            yield max(0, left), min(across, max(right, left + 1)), end >= 0


def _draw_cuts(sheet: Sheet, part: Spread, axes: Axes, rows: int, across: int) -> None:
    """Partitions as a tinted stretch of time, hatched on the axis."""
    for left, right, _ in _stretches(part, axes, across):
        sheet.ground(GUTTER + left, 0, right - left, rows, "bad~4")
        sheet.put(GUTTER + left, rows, "╱" * (right - left), "bad")


def _name_cuts(sheet: Sheet, part: Spread, axes: Axes, across: int) -> None:
    """Where they begin and end, in words where there is room, below what stands there already."""
    for left, right, healed in _stretches(part, axes, across):
        _put_below(sheet, GUTTER + left, "╱╱ cut" if right - left > 6 else "╱", "bad!")
        if healed and right < across:
            _put_below(sheet, GUTTER + right, "✓ heal" if right + 6 <= across else "✓", "good!")


def _put_below(sheet: Sheet, x: int, words: str, ink: str) -> None:
    """In the first of three lines that is free there; else at the foot of the picture, where it covers no figure."""
    free = (y for y, row in enumerate(sheet.cells[:3]) if set(row[x : x + len(words) + 1]) <= set(" ·│"))
    sheet.put(x, next(free, sheet.height - 3), words, ink)


def _draw_now(sheet: Sheet, part: Spread, axes: Axes, rows: int, across: int) -> None:
    """The line where now is, with how many of those who are up have heard; once all have, how long that took."""
    heard, down = len(part.hearings), sum([one.down for one in part.hearings])
    x = axes.x(part.now) // 2
    for y in range(rows if x < across else 0):
        if sheet.cells[y][GUTTER + x] in " ·":
            sheet.put(GUTTER + x, y, "│", "faint")
    words, ink = f"now {heard - down:,} of {part.agents - down:,}", "title!"
    if 1 < part.agents <= heard:
        last = part.hearings[-1].time
        words, ink = f"all {heard - down:,} after {brief_duration(last - axes.start)}", "good!"
        x = axes.x(last) // 2
    y = max(0, axes.y(max(0, heard - 1)) // 4)
    if x + len(words) + 2 <= across:
        sheet.put(GUTTER + x + 2, y, words, ink)
    elif x > len(words):
        sheet.put(GUTTER + x - len(words) - 1, max(0, y - 1), words, ink)
