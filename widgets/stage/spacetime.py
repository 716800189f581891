"""The space-time diagram (Lamport, CACM 21(7), 1978): a lane an agent, time to the right up to now, messages as lines.

Folded silence lies on a lighter ground, and says its length on the axis. A message that is selected is lit, with all
that led to it.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence

from msgspec import Struct
from msgspec.structs import astuple

from engine.duration import SECOND, brief_duration
from engine.views.passages import Passage
from engine.views.stage import MessageKind, SpaceTime, TimeLane
from widgets.kit.glyphs import CROWN, FOLD, HEALTH, HEALTH_TONE
from widgets.kit.sheet import Dots, Sheet
from widgets.kit.text import clean, clip, seconds
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.stage.folding import FoldedAxis
from widgets.stage.numbering import put_numbers
from widgets.stage.tracks import Track, Tracks, arrange

LEAST_WIDTH = 40
NAME, NOTE = 12, 14  # most columns for names at the left, and for what there is to say of an agent at the right
LEAST_NOTE = 10  # columns that this always has
STOPS = 0.5  # the part of its way after which a lost message is lost
AGES = (0.45, 0.75)  # of the way to the left edge, from which on messages are fainter
AGAIN = 0.3  # of the width, after which a kind that goes on being sent is named again
STEPS = (0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 20.0, 50.0, 100.0, 200.0, 500.0)
TICK = 10  # columns between times on the axis at least
CROWD = 400  # messages, beyond which only those of one agent are drawn
BROAD = 90  # and up to which fresh ones are two dots thick
GONE = ("lost", "cut", "dropped")


class SpaceTimeLayout(Struct, frozen=True):
    """What goes where: `left` columns for names, then `across` up to now, and the rest for notes."""

    part: SpaceTime
    left: int
    across: int
    axis: FoldedAxis
    tracks: Tracks
    kinds: dict[str, MessageKind]
    passages: Sequence[Passage]  # those that are drawn

    def column(self, moment: int) -> int:
        """Of the sheet, in which a moment is; one left of the names' end is not shown."""
        return self.left + math.floor(self.axis.at(moment) / 2)

    def along(self, moment: int) -> float:
        """The dot of a lane from which on it shows what began at a moment; what was so from the start has all of it."""
        return max(0.0, min(self.axis.now, self.axis.at(moment))) if moment else 0.0

    def height(self, agent: int) -> int:
        """The row of dots of an agent's lane."""
        return 4 * self.tracks.row_of[agent] + 1


class Flight(Struct, frozen=True):
    """A message as it is drawn, in dots: from where to where, and the part of the way that it has come; there a glyph,
    where it has one."""

    of: Passage
    x0: float
    y0: float
    x1: float
    y1: float
    part: float
    glyph: str
    ink: str

    def cell(self, back: float = 0.0) -> tuple[int, int]:
        """Column and row of its head, or of what lies a part of the way behind it."""
        part = self.part * (1 - back)
        return int(self.x0 + (self.x1 - self.x0) * part) >> 1, int(self.y0 + (self.y1 - self.y0) * part) >> 2


def draw(part: SpaceTime, width: int, height: int, viewport: Viewport) -> Picture:
    """The diagram in at most `height` lines of at most `width` cells."""
    sheet = Sheet(width, height)
    rows = height - 2
    if rows < 3 or width < LEAST_WIDTH or not part.lanes:
        return Picture(sheet.lines(), [])
    tracks = arrange(part, rows, viewport.selected)
    sample = f"{len(part.lanes)} of {part.agents:,} " if len(part.lanes) < part.agents else ""
    left = max(len(sample), 4 + min(NAME, max(3, *[len(_name(track)) for track in tracks.shown])))
    across = width - left - min(NOTE, max(LEAST_NOTE, width // 10))  # whatever is said, so that now stays put
    axis = FoldedAxis(part, 2 * across)
    kinds, (passages, whose) = {one.kind: one for one in part.kinds}, _followed(part, axis, viewport.selected)
    plan = SpaceTimeLayout(part, left, across, axis, tracks, kinds, passages)
    flights = [flight for one in passages if (flight := _flight(plan, one)) is not None]
    chain = {number: flight for number, one in _causes(part, viewport) if (flight := _flight(plan, one)) is not None}
    _draw_ground(sheet, plan, rows)
    _draw_lines(sheet, plan, flights, chain, rows)
    sheet.put(1, 0, clip(whose, left - 1), "dim")
    sheet.put(0, height - 1, sample, "dim")
    _name_bursts(sheet, plan, flights)
    _draw_ends(sheet, plan, flights, chain)
    for track in tracks.shown:
        _name_lane(sheet, plan, track, viewport.selected)
    return Picture(sheet.lines(), _items(plan, flights))


def _followed(part: SpaceTime, axis: FoldedAxis, selected: str) -> tuple[Sequence[Passage], str]:
    """The messages to draw: in a crowd only those of the agent that is selected or leads; and whose they are, then."""
    passages = part.passages
    if len(passages) > CROWD:  # upkeep that is folded away makes no crowd
        quiet = {one.kind for one in part.kinds if one.quiet}
        passages = tuple([one for one in passages if one.kind not in quiet or not axis.is_folded(one.sent, one.due)])
    if len(passages) <= CROWD:
        return passages, ""
    lane = max(part.lanes, key=lambda lane: (lane.name == selected, lane.leads))
    return [one for one in passages if lane.id in (one.source, one.target)], f"{clean(lane.name)}'s"


def _causes(part: SpaceTime, viewport: Viewport) -> list[tuple[int, Passage]]:
    """What led to what is selected, with its numbers: where that was not asked for, to the message that a key such as
    `message 12` names."""
    if viewport.causes:
        shown = {one.number: one for one in part.passages}
        return [(number, shown[cause.number]) for number, cause in viewport.numbered if cause.number in shown]
    word, _, number = viewport.selected.partition(" ")
    if word != "message" or not number.isdigit():
        return []
    ends = {one.index: one for one in part.passages if one.index}
    one = next((one for one in part.passages if one.number == int(number)), None)
    found: list[Passage] = []
    while one is not None and one not in found:
        found.append(one)
        one = ends.get(one.cause)
    return list(enumerate(found[::-1], 1))


def _flight(plan: SpaceTimeLayout, one: Passage) -> Flight | None:
    """A message as far as it has come; None for one that is not shown."""
    axis, row_of = plan.axis, plan.tracks.row_of
    if one.due < axis.first or row_of.get(one.source) == row_of.get(one.target):
        return None
    if one.source not in row_of or one.target not in row_of:
        return None
    kind = plan.kinds.get(one.kind) or plan.kinds.setdefault(one.kind, MessageKind(one.kind))
    is_gone = one.fate in GONE
    if kind.quiet and axis.is_folded(one.sent, one.due):
        return None
    x0, x1 = axis.at(one.sent), axis.at(one.due)
    y0, y1 = plan.height(one.source), plan.height(one.target)
    stops, torn = 1.0, plan.tracks.torn
    if one.fate == "cut" and torn is not None:
        edge = 4 * torn[0] - 1 if y0 < y1 else 4 * torn[1]
        if edge // 4 in row_of.values():  # a cross on a lane would say that its agent is down
            edge += 1 if y0 < y1 else -1
        stops = max(0.05, min(1.0, (edge - y0) / (y1 - y0)))
    elif one.fate in ("lost", "cut"):
        between = set(range(min(y0, y1) // 4, max(y0, y1) // 4)).difference(row_of.values())  # rows without a lane
        ways = [(4 * row + 1 - y0) / (y1 - y0) for row in sorted(between)]
        stops = min(ways, key=lambda way: abs(way - STOPS), default=STOPS)
    come = (axis.time - one.sent) / max(1, one.due - one.sent)
    way = min(come, stops)
    x, moves = x0 + (x1 - x0) * way, come < stops
    if x < 0:
        return None
    glyph, ink = (kind.glyph, "title!") if moves else ("✕" if is_gone else "", "bad!")
    if x > axis.now + 1 or (moves and x < axis.now - 1):  # sent before a fold: time went by faster than it goes on
        return Flight(one, x0, y0, axis.now, y0 + (y1 - y0) * way, 1.0, glyph, ink)
    if way == stops < 1:  # a part of a stroke is only roughly so long, and would go on beyond the cross
        return Flight(one, x0, y0, x, round(y0 + (y1 - y0) * way), 1.0, glyph, ink)
    return Flight(one, x0, y0, x1, y1, way, glyph, ink)


# --- drawing --------------------------------------------------------------------------------------


def _draw_ground(sheet: Sheet, plan: SpaceTimeLayout, rows: int) -> None:
    """Folded silence, the gap between the sides of a partition, now, and the times below."""
    left, now, axis = plan.left, plan.left + plan.across, plan.axis
    for y in range(1, rows + 1):
        sheet.put(now, y, "│", "faint")
    if plan.tracks.torn is not None:
        first, last = (1 + row for row in plan.tracks.torn)
        since = max(left, plan.column(plan.part.cut))
        for y in range(first, last):
            for x in range(since + (-since - y) % 3, now, 3):
                sheet.put(x, y, "╱", "bad~3")
        sheet.put(3, (first + last) // 2, "cut", "bad!")
    sheet.put(left, rows + 1, "─" * (sheet.width - left), "faint")
    words = f"now {seconds(axis.time)}s"
    ends = min(now, sheet.width - len(words))
    sheet.put(ends, rows + 1, words, "title!")
    for fold in axis.folds:
        start, end = max(left, plan.column(fold.start) + 1), plan.column(fold.end)
        length, words = fold.end - fold.start, f" +{brief_duration(fold.end - fold.start)} "
        if end - start < 2:
            continue
        sheet.ground(start, 1, end - start, rows, "plain~4")
        at = max(left, min((start + end - len(words)) // 2, ends - len(words) - 1))
        if _is_axis(sheet, at, len(words)):
            sheet.put(at, rows + 1, words, "warn!" if length >= SECOND else "dim")
    step = next((step for step in STEPS if axis.width_of(step * SECOND) >= 2 * TICK), STEPS[-1])
    places = max(0, -math.floor(math.log10(step)))
    for start, end in axis.stretches():
        for number in range(math.ceil(start / SECOND / step), math.ceil(end / SECOND / step)):
            label, x = f"┴{number * step:,.{places}f}", plan.column(round(number * step * SECOND))
            if x >= left and _is_axis(sheet, x, len(label)):
                sheet.put(x, rows + 1, label, "dim")


def _is_axis(sheet: Sheet, x: int, width: int) -> bool:
    """Whether nothing but the line of the axis stands in so many cells, and next to them."""
    return not "".join(sheet.cells[-1][max(0, x - 1) : x + width + 1]).strip("─ ")


def _draw_lines(
    sheet: Sheet, plan: SpaceTimeLayout, flights: Sequence[Flight], chain: Mapping[int, Flight], rows: int
) -> None:
    """The lanes and the messages; what led to the selected one lies above all others, which fade."""
    dots, now = Dots(plan.across, rows), 2 * plan.across
    for row, lane, _ in plan.tracks.shown:
        y = 4 * row + 1
        if lane is None:
            dots.stroke(0, y, now, y, "dim~3", 1, 3)
        else:
            _draw_lane(dots, plan, lane, y)
    thick = 2 if sum(one.x1 > (1 - AGES[0]) * now for one in flights) <= BROAD else 1
    for of, x0, y0, x1, y1, way, glyph, _ in map(astuple, flights):
        kind, age = plan.kinds[of.kind], 1 - x1 / now
        level = 2 + (age >= AGES[0]) if chain else (age >= AGES[0]) + (age >= AGES[1])
        ink = f"{kind.tone}~{level}" if level else kind.tone
        if of.fate in GONE:
            dots.stroke(x0, y0, x1, y1, f"bad~{max(1, level)}", 3, 3 if kind.quiet else 1, part=way)
        elif kind.quiet:
            dots.stroke(x0, y0, x1, y1, ink, 2, 3, part=way)
        else:
            dots.stroke(x0, y0, x1, y1, ink, 6 if glyph else 4, thick=1 if level else thick, part=way)
    dots.onto(sheet, plan.left, 1)
    if chain:
        lit = Dots(plan.across, rows)
        for one in chain.values():
            lit.stroke(one.x0, one.y0, one.x1, one.y1, "chosen!", thick=2, part=one.part)
        lit.onto(sheet, plan.left, 1)


def _draw_lane(dots: Dots, plan: SpaceTimeLayout, lane: TimeLane, y: int) -> None:
    """Double since it leads, and sparse wherever it was down."""
    start, now = 0.0, 2.0 * plan.across
    crowned = plan.along(_crowned(plan.part, lane.id)) if lane.leads else now
    outages = [(plan.along(fell), plan.along(rose)) for fell, rose in lane.outages]
    for end, again in (*outages, (now if lane.down < 0 else plan.along(lane.down), now)):
        double = max(start, min(end, crowned))
        dots.stroke(start, y, double, y, f"@{lane.id}~3", 1, 2)
        if double < end:
            dots.stroke(double, y, end, y, f"@{lane.id}~3", thick=2)
        if end < again:
            dots.stroke(end, y, again, y, "bad~3", 1, 6)
        start = again


def _crowned(part: SpaceTime, agent: int) -> int:
    """When a leader last took the lead; 0 where no mark tells."""
    return max([mark.time for mark in part.marks if mark.agent == agent and mark.glyph == CROWN], default=0)


def _draw_ends(sheet: Sheet, plan: SpaceTimeLayout, flights: Sequence[Flight], chain: Mapping[int, Flight]) -> None:
    """Heads of what is on its way, crosses, what agents did, and the numbers of the lit messages at their senders."""
    for one in flights:
        if one.glyph:
            x, y = one.cell()
            sheet.put(plan.left + x, 1 + y, one.glyph, one.ink)
    row_of = {track.lane.id: track.row for track in plan.tracks.shown if track.lane is not None}
    for mark in plan.part.marks:
        if mark.agent in row_of and mark.time >= plan.axis.first:
            sheet.put(plan.column(mark.time), 1 + row_of[mark.agent], mark.glyph, f"{mark.tone}!")
    starts = [(number, int(one.x0) // 2, int(one.y0) // 4) for number, one in chain.items() if one.x0 >= 0]
    put_numbers(sheet, [(number, plan.left + x, 1 + y) for number, x, y in starts])


def _bursts(plan: SpaceTimeLayout, flights: Sequence[Flight]) -> list[tuple[int, int, str]]:
    """The first and the last column of messages of a kind that are on their way together, and that kind; in order."""
    spans: dict[tuple[int, str], int] = {}  # until when each is on its way
    latest: dict[str, int] = {}  # where the latest of each kind begins
    for one in sorted(flights, key=lambda one: (one.of.sent, one.of.number)):
        kind, x = one.of.kind, plan.left + int(one.x0) // 2
        if one.x0 < 0 or plan.kinds[kind].quiet:
            continue
        if kind not in latest or one.of.sent > spans[latest[kind], kind] or x - latest[kind] > AGAIN * plan.across:
            latest[kind] = x
        spans[latest[kind], kind] = max(spans.get((latest[kind], kind), 0), one.of.due)
    return [(x, plan.column(until), kind) for (x, kind), until in spans.items()]


def _name_bursts(sheet: Sheet, plan: SpaceTimeLayout, flights: Sequence[Flight]) -> None:
    """Above each burst its name, where there is room. Names make way for one another, but never so far that they leave
    their own burst: without colours nothing else says which is meant."""
    names, wanted = [], sheet.width + 1
    for first, last, kind in reversed(_bursts(plan, flights)):
        words = f"{plan.kinds[kind].glyph} {clean(kind)}"
        wanted = max(first - len(words) // 2, min(first, wanted - len(words) - 1))
        names.append((wanted, min(max(first, last - 2), sheet.width - len(words)), words, plan.kinds[kind].tone))
    free, named = plan.left, set[str]()
    while names:
        wanted, furthest, words, tone = names.pop()
        at = max(free, wanted)
        ousts = any(other not in named and free <= last <= at + len(words) for _, last, other, _ in names[-1:])
        if at <= furthest and not (ousts and words in named):  # rather each name once than one twice
            sheet.put(at, 0, words, tone)
            named.add(words)
            free = at + len(words) + 1


def _name(track: Track) -> str:
    """What stands before a lane."""
    return f"{track.rest} more" if track.lane is None else clean(track.lane.name)


def _name_lane(sheet: Sheet, plan: SpaceTimeLayout, track: Track, selected: str) -> None:
    """At the left who it is, and how it is; at the right, next to now, what there is to say of it."""
    row, lane, name = 1 + track.row, track.lane, clip(_name(track), plan.left - 4)
    if lane is None:
        sheet.put(1, row, FOLD, "dim")
        sheet.put(3, row, name, "dim")
        return
    if lane.health != "up":
        sheet.put(0, row, HEALTH[lane.health], f"{HEALTH_TONE[lane.health]}!")
    if lane.leads:
        sheet.put(1, row, CROWN, "warn!")
    sheet.put(3, row, name, "chosen!" if lane.name == selected else "bad!" if lane.down >= 0 else f"@{lane.id}!")
    right, note = plan.left + plan.across + 2, clean(lane.note)
    if right + len(note) <= sheet.width:
        sheet.put(right, row, note, lane.tone)


def _items(plan: SpaceTimeLayout, flights: Sequence[Flight]) -> list[Hotspot]:
    """Messages where they end, or as near to it as no other one does, the newest first; then the agents."""
    found: dict[tuple[int, int], Hotspot] = {}
    for one in sorted(flights, key=lambda one: (plan.kinds[one.of.kind].quiet, -one.of.index)):
        for back in (0.0, 0.2, 0.4, 0.6):
            x, y = one.cell(back)
            if x >= 0 and (x, y) not in found:
                found[x, y] = Hotspot(1 + y, plan.left + x, 1, f"message {one.of.number}")
                break
    agents = [
        Hotspot(1 + row, 3, min(plan.left - 4, len(clean(lane.name))), lane.name)
        for row, lane, _ in plan.tracks.shown
        if lane is not None
    ]
    return [*found.values(), *agents]
