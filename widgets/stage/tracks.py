"""Which agents have a lane of a space-time diagram, and where. With too many of them the rest share one."""

from __future__ import annotations

from itertools import zip_longest
from math import ceil
from typing import NamedTuple

from engine.views.stage import SpaceTime, TimeLane
from engine.views.tone import Health

MOST_LANES = 10  # in a picture of usual height; beyond that nobody can follow a line
GAP = 1.2  # lanes that the sides of a partition are pulled apart


class Track(NamedTuple):
    """A lane in its row; without an agent it is that of `rest` others."""

    row: int
    lane: TimeLane | None
    rest: int = 0


class Tracks(NamedTuple):
    """The lanes, the row of each agent, also of those that share one, and the rows between the sides of a partition."""

    shown: tuple[Track, ...]
    row_of: dict[int, int]
    torn: tuple[int, int] | None = None  # the first, and the one after the last


def arrange(part: SpaceTime, rows: int, selected: str) -> Tracks:
    """Spread the lanes over so many rows, the side of the first agent above all others."""
    first = part.lanes[0].group
    sides = [side for side in (_side(part, first, True), _side(part, first, False)) if side]
    room = min(rows - (len(sides) > 1), max(MOST_LANES, rows // 2))
    kept = {lane.id for lane in part.lanes}
    if len(part.lanes) > room:
        kept = _most_telling(part.lanes, max(1, room - len(sides)), selected)
    entries: list[tuple[float, list[TimeLane], bool]] = []
    place = 0.5
    for side in sides:
        if sum([lane.id not in kept for lane in side]) == 1:  # it would have the shared lane for itself
            kept.update([lane.id for lane in side])
        for lane in side:
            if lane.id in kept:
                entries.append((place, [lane], False))
                place += 1
        if rest := [lane for lane in side if lane.id not in kept]:
            entries.append((place, rest, True))
            place += 1
        place += GAP
    scale = rows / (place - GAP - 0.5)
    top, span = scale / 2, entries[-1][0] - 0.5
    if ceil(scale) * span < rows:  # rather no margins than lanes that are unevenly apart
        scale = ceil(scale)
        top = (rows - scale * span) // 2
    shown, row_of = [], {}
    for place, lanes, is_rest in entries:
        row = min(rows - 1, int(top + (place - 0.5) * scale))
        shown.append(Track(row, None, len(lanes)) if is_rest else Track(row, lanes[0]))
        row_of.update({lane.id: row for lane in lanes})
    if len(sides) < 2:
        return Tracks(tuple(shown), row_of)
    above, below = max(row_of[lane.id] for lane in sides[0]), min(row_of[lane.id] for lane in sides[1])
    margin = int(below - above > 3)  # for what the messages do before they are stopped
    return Tracks(tuple(shown), row_of, (above + 1 + margin, below - margin))


def _side(part: SpaceTime, group: int, of_it: bool) -> list[TimeLane]:
    return [lane for lane in part.lanes if (lane.group == group) is of_it]


def _most_telling(lanes: tuple[TimeLane, ...], room: int, selected: str) -> set[int]:
    """Who has a lane where not all can: whoever is selected or leads, some who are not well, then by turns the first of
    all and those after who leads, so that there are some of each kind."""
    leader = next((at for at, lane in enumerate(lanes) if lane.leads), 0)
    after = [*lanes[leader + 1 :], *lanes[:leader]]
    ill = [lane for lane in lanes if lane.health != Health.UP]
    ranked = [lane for lane in lanes if lane.name == selected or lane.leads] + ill[: max(1, room // 3)]
    ranked += [lane for pair in zip_longest(lanes, after) for lane in pair if lane is not None]
    return set(list(dict.fromkeys(lane.id for lane in ranked))[:room])
