"""Choose the lanes that get a row of their own, and group them under headings such as `clients ⇄ replicas`."""

from __future__ import annotations

from collections.abc import Sequence
from enum import IntEnum
from itertools import groupby
from typing import NamedTuple

from msgspec.structs import replace

from engine.base.viewdata.passages import Lane
from widgets.messages.traffic.readings import Reading, combine

_MAIN_STEPS = 6  # the first lanes of a protocol, which never give their rows to headings
_RARE_MESSAGES = 3  # a new minor type with so few messages displaces no other
_LARGE_SHARE = 1 / 3


class LaneRow(NamedTuple):
    """A lane and its numbers."""

    lane: Lane
    reading: Reading


class _Rank(IntEnum):
    """Why a lane should have a row, from the best reason to the worst."""

    STEP = 0
    CHANGED_BACKGROUND = 1
    BACKGROUND = 2
    MINOR = 3
    OLD = 4


def under_headings(rows: Sequence[LaneRow]) -> list[list[LaneRow]]:
    """Group the adjacent rows that are between the same roles, in either direction."""
    return [list(group) for _, group in groupby(rows, key=lambda row: {row.lane.senders, row.lane.receivers})]


def has_room_for_headings(rows: Sequence[LaneRow], height: int) -> bool:
    """Return whether the main steps, their headings and a row for the other lanes fit in `height` rows."""
    steps = [row for row in rows if not (row.lane.is_background or row.lane.is_minor)]
    main_steps = (steps or rows)[:_MAIN_STEPS]
    return _height_of(main_steps, has_headings=True) + 1 <= height


def merge_routes(rows: Sequence[LaneRow]) -> list[LaneRow]:
    """Return one row for each label, for a table that does not name the roles."""
    by_label: dict[str, list[LaneRow]] = {}
    for row in rows:
        by_label.setdefault(row.lane.label, []).append(row)
    merged = []
    for alike in by_label.values():
        moving = tuple([message for row in alike for message in row.lane.moving])
        merged.append(LaneRow(replace(alike[0].lane, moving=moving), combine([row.reading for row in alike])))
    return merged


def choose_rows(rows: Sequence[LaneRow], height: int, *, has_headings: bool) -> tuple[list[LaneRow], list[LaneRow]]:
    """Return the rows that fit in `height` in their given order, and the others, for which one row is left.

    The lanes give way from the last one on, so that the others stay in place.
    """
    if _height_of(rows, has_headings=has_headings) <= height:
        return list(rows), []
    chosen: list[int] = []
    for index in _ranked(rows, height):
        extended = sorted([*chosen, index])
        if len(extended) >= height:
            break
        if _height_of([rows[one] for one in extended], has_headings=has_headings) < height:
            chosen = extended
    return [rows[index] for index in chosen], [row for index, row in enumerate(rows) if index not in chosen]


def _height_of(rows: Sequence[LaneRow], *, has_headings: bool) -> int:
    return len(rows) + (len(under_headings(rows)) if has_headings else 0)


def _ranked(rows: Sequence[LaneRow], height: int) -> list[int]:
    """Return the indexes of the rows, best first.

    The busiest lane comes first, and the first lanes keep half of the rows. The other rows go to those that a fault
    has changed: steps that appeared, one that stopped, and a lane with a large share of the losses.
    """
    ranked = sorted(range(len(rows)), key=lambda index: _rank(rows[index]))
    steps = [index for index in ranked if not rows[index].lane.is_background]
    kept = ranked[: min((height + 1) // 2, max(0, height - 2))]
    appeared = [index for index in steps if rows[index].reading.is_new and not _is_rare(rows[index].lane)]
    stopped = [index for index in steps if rows[index].reading.has_stopped][:1]
    many = _LARGE_SHARE * sum([len(row.reading.missed) for row in rows])
    losing = [index for index in ranked if len(rows[index].reading.missed) > many][:1]
    counts = [len(row.reading.counted) for row in rows]
    most = max(counts)
    busiest = [index for index in ranked if counts[index] == most > 0][:1]
    active = [index for index in kept if counts[index] or rows[index].reading.has_stopped]
    return list(dict.fromkeys([*busiest, *appeared[:1], *active, *stopped, *kept, *losing, *appeared, *ranked]))


def _is_rare(lane: Lane) -> bool:
    return lane.is_minor and len(lane.ended) <= _RARE_MESSAGES


def _rank(row: LaneRow) -> _Rank:
    lane, reading = row
    if not reading.is_recent and not reading.has_stopped:
        return _Rank.OLD
    if lane.is_minor:
        return _Rank.MINOR
    if not lane.is_background:
        return _Rank.STEP
    is_changed = reading.has_stopped or reading.is_new or reading.missed
    return _Rank.CHANGED_BACKGROUND if is_changed else _Rank.BACKGROUND
