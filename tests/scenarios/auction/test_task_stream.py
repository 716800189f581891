"""The endless stream of tasks, and which of them are discarded."""

from __future__ import annotations

from engine.base.duration import SECOND
from scenarios.auction import task_stream
from scenarios.auction.params import AuctionParams

PARAMS = AuctionParams(continuous=True)


def test_each_task_arrives_within_its_gap_and_the_first_at_once() -> None:
    times = [task_stream.streamed_task(PARAMS, 1, number).released for number in range(1, 6)]
    assert times[0] == 0
    assert [task_stream.task_number_at(PARAMS, time) for time in times] == [1, 2, 3, 4, 5]


def test_only_older_streamed_tasks_are_discarded() -> None:
    tasks = dict.fromkeys(["t-04", "t-05", "x-01"])
    assert list(task_stream.discard_older(tasks, 5)) == ["t-04"]
    assert list(tasks) == ["t-05", "x-01"]


def test_invariants_remember_a_task_for_a_minute_longer_than_markets() -> None:
    now = 1000 * SECOND
    assert task_stream.oldest_kept(PARAMS, now) - task_stream.oldest_checked(PARAMS, now) == 60 / PARAMS.gap
