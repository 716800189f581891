"""The moves that shorten the outages of a schedule."""

import pytest

from engine.tools.hunt.schedule import Fault, Schedule
from engine.tools.hunt.shortening import end_earlier, repair_earlier, start_later

SCHEDULE = Schedule(0, {}, (Fault(100, "crash a"), Fault(200, "restart a"), Fault(300, "crash b")), repair_at=400)


def times_of(schedule: Schedule) -> list[int]:
    return [*(fault.at for fault in schedule.faults), schedule.repair_at]


@pytest.mark.parametrize(
    ("moves", "index", "fixed", "moving", "times"),
    [
        (end_earlier, 1, 100, 200, [100, 150, 250, 350]),
        (end_earlier, 3, 300, 400, [100, 200, 300, 350]),
        (repair_earlier, 1, 100, 200, [100, 150, 300, 400]),
        (start_later, 1, 200, 100, [150, 200, 300, 400]),
        (start_later, 3, 400, 300, [100, 200, 350, 400]),
    ],
)
def test_a_move_halves_one_interval(moves, index, fixed, moving, times):
    (move,) = moves(SCHEDULE, index)
    assert (move.fixed, move.moving) == (fixed, moving)
    assert times_of(move.schedule_at((fixed + moving) // 2)) == times


def test_only_a_repair_that_other_faults_follow_moves_earlier_alone():
    faults = (*SCHEDULE.faults, Fault(350, "crash c"), Fault(380, "heal"))
    schedule = SCHEDULE.with_faults(faults)
    assert [index for index in range(1, 6) if list(repair_earlier(schedule, index))] == [1]


def test_only_a_fault_that_a_repair_follows_starts_later():
    schedule = SCHEDULE.with_faults([*SCHEDULE.faults, Fault(350, "crash c"), Fault(380, "heal")])
    assert [index for index in range(1, 6) if list(start_later(schedule, index))] == [1, 4]
