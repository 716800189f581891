"""Choose the lanes that get a row of their own in the table."""

from collections.abc import Sequence
from enum import IntEnum
from typing import NamedTuple

from engine.base.viewdata.passages import Lane
from widgets.messages.traffic.readings import Reading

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


def choose_rows(rows: Sequence[LaneRow], height: int) -> tuple[list[LaneRow], list[LaneRow]]:
    """Return the rows that fit in `height` in their given order, and the others, for which one row is left.

    The lanes give way from the last one on, so that the others stay in place.
    """
    if len(rows) <= height:
        return list(rows), []
    chosen = sorted(_ranked(rows, height)[: max(0, height - 1)])
    return [rows[index] for index in chosen], [row for index, row in enumerate(rows) if index not in chosen]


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
