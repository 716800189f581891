"""The edges of the recent window of the meters."""

import pytest

from engine.base.duration import SECOND
from engine.runtime.observers.meters import Meters
from tests.support.engine import puppet_run


def meters_with_values(**values_by_second: dict[int, float]):
    """Return meters with a window of ten seconds, whose distributions received values at the given seconds."""
    clock = puppet_run().calendar
    meters = Meters(10.0, clock)
    for name, values in values_by_second.items():
        for second, value in values.items():
            clock.now = second * SECOND
            meters.observe(name, value)
    return meters


@pytest.mark.parametrize(("now", "count", "lowest"), [(10 * SECOND - 1, 3, 1.0), (10 * SECOND, 2, 2.0)])
def test_a_recent_distribution_includes_the_first_step_of_the_window_and_no_earlier_one(now, count, lowest):
    recent = meters_with_values(wait={0: 1.0, 1: 2.0, 9: 3.0}).recent_distribution(["wait"], now)
    assert (recent.count, recent.lowest, recent.highest) == (count, lowest, 3.0)


def test_a_recent_distribution_merges_only_the_named_distributions():
    meters = meters_with_values(read={1: 4.0}, write={1: 2.0}, other={1: 9.0})
    recent = meters.recent_distribution(["read", "write", "unknown"], SECOND)
    assert (recent.count, recent.lowest, recent.highest, recent.mean) == (2, 2.0, 4.0, 3.0)


def test_the_totals_before_the_window_are_those_at_the_end_of_the_previous_step():
    meters = Meters(10.0)
    for second in range(1, 13):
        meters.end_step(second * SECOND - 1, {"success": (second, 2 * second)})
    assert meters.window_start(12 * SECOND) == 3 * SECOND
    assert meters.totals_before_window("success", 12 * SECOND - 1) == (2, 4)
    assert meters.totals_before_window("success", 12 * SECOND) == (3, 6)


def test_a_recent_distribution_follows_a_restore_within_the_same_step():
    meters = meters_with_values(wait={0: 1.0, 1: 2.0, 2: 3.0})
    assert meters.recent_distribution(["wait"], 2 * SECOND).total == 6.0
    meters.load(meters_with_values(wait={1: 5.0}).state())
    assert meters.recent_distribution(["wait"], 2 * SECOND).total == 5.0
