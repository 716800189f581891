"""Shortens the outages of a schedule, by bisecting the time between two consecutive commands."""

import re
from collections.abc import Callable, Iterator
from math import isqrt
from typing import NamedTuple

from msgspec.structs import replace

from engine.base.duration import MILLISECOND, SECOND
from engine.tools.hunt.message_faults import is_on_message
from engine.tools.hunt.schedule import Fault, Schedule

TIME_GRIDS_US = (SECOND, 100 * MILLISECOND, 10 * MILLISECOND, MILLISECOND)
"""Times are rounded to the coarsest grid that keeps the violation."""

PRECISION = 8  # a bisection ends when the longest length that fails is within this fraction of the best one
_REPAIR = re.compile(r"heal|(restart|thaw) .*|\w+ (0%|default)( .*)?|\w+ .* (1x|honest|at never|\+0s|\+0%)")


class Move(NamedTuple):
    """A way to shorten an interval: its end at `moving` goes towards the one at `fixed` (both µs)."""

    fixed: int
    moving: int
    schedule_at: Callable[[int], Schedule]
    """Returns the schedule in which the moving end is at the given time."""


def end_earlier(schedule: Schedule, index: int) -> Iterator[Move]:
    """Yield the move of the command `index` and all later ones. The index after the last fault is the final repair."""
    faults = schedule.faults
    if index < len(faults) and is_on_message(faults[index]):
        return
    end = faults[index].at if index < len(faults) else schedule.repair_at

    def schedule_at(time: int) -> Schedule:
        moved = [Fault(fault.at - end + time, fault.text) for fault in faults[index:]]
        return replace(schedule, faults=(*faults[:index], *moved), repair_at=schedule.repair_at - end + time)

    yield Move(faults[index - 1].at, end, schedule_at)


def repair_earlier(schedule: Schedule, index: int) -> Iterator[Move]:
    """Yield the move of the command `index` alone, if it is a repair that other faults follow."""
    if index < len(schedule.faults) - 1 and _is_repair(schedule.faults[index]):
        yield _move_alone(schedule, index, schedule.faults[index - 1].at)


def start_later(schedule: Schedule, index: int) -> Iterator[Move]:
    """Yield the move of the fault before the command `index`, if that command is a repair."""
    faults = schedule.faults
    if _is_repair(faults[index - 1]) or is_on_message(faults[index - 1]):
        return
    if index == len(faults):
        yield _move_alone(schedule, index - 1, schedule.repair_at)
    elif _is_repair(faults[index]):
        yield _move_alone(schedule, index - 1, faults[index].at)


MOVES = (end_earlier, repair_earlier, start_later)


def bisect_interval(move: Move, shortest: int, try_schedule: Callable[[Schedule], bool]) -> None:
    """Call `try_schedule` with ever better lengths of the interval, of more than `shortest` µs.

    A length may be a thousand times too long, so the bisection uses a logarithmic scale.
    """
    direction = 1 if move.moving > move.fixed else -1
    too_short, enough = shortest, abs(move.moving - move.fixed)
    while enough - too_short > enough // PRECISION:
        middle = move.fixed + direction * isqrt(too_short * enough)
        round_times = [(middle + grid // 2) // grid * grid for grid in TIME_GRIDS_US]
        time = next((time for time in round_times if too_short < direction * (time - move.fixed) < enough), None)
        if time is None:
            return
        if try_schedule(move.schedule_at(time)):
            enough = abs(time - move.fixed)
        else:
            too_short = abs(time - move.fixed)


def _move_alone(schedule: Schedule, index: int, towards: int) -> Move:
    faults, fault = schedule.faults, schedule.faults[index]
    others = [*faults[:index], *faults[index + 1 :]]
    return Move(towards, fault.at, lambda time: schedule.with_faults([*others, Fault(time, fault.text)]))


def _is_repair(fault: Fault) -> bool:
    return _REPAIR.fullmatch(fault.text) is not None
