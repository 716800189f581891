"""Estimates and confidence intervals, compared with SciPy."""

import statistics as standard

import pytest
from scipy import stats

from engine.base.quantiles import interpolated_quantile
from engine.tools.sweep import statistics
from engine.tools.sweep.statistics import Estimate


@pytest.mark.parametrize("degrees", [1, 2, 3, 4, 9, 10, 99, 400, 401, 5_000])
def test_the_t_critical_value_matches_scipy(degrees: int) -> None:
    assert statistics.t_critical(degrees) == pytest.approx(stats.t.ppf(0.975, degrees), rel=1e-9)


def test_a_mean_has_students_interval() -> None:
    values = [4.1, 5.0, 5.5, 7.2]
    estimate = statistics.mean(values)
    low, high = stats.t.interval(0.95, 3, loc=standard.fmean(values), scale=stats.sem(values))
    assert (estimate.value, estimate.low, estimate.high) == pytest.approx((5.45, low, high))
    assert statistics.mean([3.0]) == Estimate(3.0, 3.0, 3.0, 1)


@pytest.mark.parametrize(("count", "runs"), [(0, 10), (3, 10), (10, 10), (480, 1000)])
def test_a_proportion_has_wilsons_interval(count: int, runs: int) -> None:
    estimate = statistics.proportion(count, runs)
    expected = stats.binomtest(count, runs).proportion_ci(0.95, method="wilson")
    assert (estimate.low, estimate.high) == pytest.approx((expected.low, expected.high))
    assert estimate.value == count / runs


def test_pairs_that_all_agree_leave_room_for_a_difference() -> None:
    estimate = statistics.difference_of_proportions([0.0] * 8)
    margin = 1.959964 * 2**0.5 / 10  # the discordant shares are 1/10 each
    assert (estimate.value, estimate.low, estimate.high) == pytest.approx((0.0, -margin, margin))


def test_quantiles_are_interpolated() -> None:
    assert [interpolated_quantile([1.0, 2.0, 4.0], share) for share in (0.0, 0.25, 0.5, 1.0)] == [1.0, 1.5, 2.0, 4.0]
    assert interpolated_quantile([3.0], 0.9) == 3.0
