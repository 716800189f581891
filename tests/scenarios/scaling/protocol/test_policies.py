"""The scaling policies, checked against the Kubernetes documentation and by hand."""

import pickle
from fractions import Fraction

import pytest
from hypothesis import given
from hypothesis import strategies as st

from engine.base.duration import SECOND
from scenarios.scaling.protocol.autoscaler.formula import SizeFormula
from scenarios.scaling.protocol.autoscaler.policies import (
    Autoscaler,
    RateLimiter,
    RatePolicy,
    ScalingBehaviour,
    Stabiliser,
    affordable_size,
)
from scenarios.scaling.protocol.params import ScalingParams

MINUTE = 60 * SECOND
SHRINK = (RatePolicy("pods", 4, MINUTE), RatePolicy("percent", 10, MINUTE))


@pytest.mark.parametrize(
    ("current", "metric", "target", "wanted"),
    [
        (3, 200, 100, 6),
        (4, 50, 100, 2),
        (50, 90, 75, 60),
        (10, 110, 100, 10),  # just within the tolerance
        (10, 111, 100, 12),
        (10, 90, 100, 10),
        (10, 89, 100, 9),
        (7, 0, 100, 0),
        (1, 700, 100, 7),
        (3, 70, 70, 3),
    ],
)
def test_the_ratio_with_its_tolerance(current: int, metric: int, target: int, wanted: int) -> None:
    assert SizeFormula(Fraction(target)).desired_size(current, 0, Fraction(metric)) == wanted


def test_starting_workers_count_as_idle() -> None:
    target = Fraction(7, 10)
    assert SizeFormula(target).desired_size(4, 0, Fraction(1)) == 6
    assert SizeFormula(target).desired_size(4, 2, Fraction(1)) == 6, "those two are enough"
    assert SizeFormula(target).desired_size(4, 4, Fraction(1)) == 8, "no fewer, before they have begun"
    assert SizeFormula(target).desired_size(10, 1, Fraction(1)) == 15
    assert SizeFormula(target).desired_size(4, 2, Fraction(7, 10)) == 6, "within the tolerance nothing changes"
    assert SizeFormula(target).desired_size(4, 2, Fraction(3, 10)) == 2
    assert SizeFormula(target).desired_size(0, 3, Fraction(0)) == 3
    assert SizeFormula(target).desired_size(0, 0, Fraction(0)) == 1


def test_shrinking_by_four_or_by_a_tenth_each_minute() -> None:
    scaler = Autoscaler(ScalingBehaviour(down=SHRINK, down_window=0))
    sizes = [80]
    while sizes[-1] > 10:
        sizes.append(scaler.decide_size(len(sizes) * MINUTE, sizes[-1], 10, 1, 100))
    assert sizes == [80, 72, 64, 57, 51, 45, 40, 36, 32, 28, 24, 20, 16, 12, 10]


def test_more_frequent_decisions_do_not_shrink_the_pool_faster() -> None:
    scaler = Autoscaler(ScalingBehaviour(down=SHRINK, down_window=0))
    size, at = 80, {}
    for second in range(0, 16 * 60, 5):
        size = scaler.decide_size(second * SECOND, size, 10, 1, 100)
        at[second] = size
    assert [at[minute * 60] for minute in range(14)] == [72, 64, 57, 51, 45, 40, 36, 32, 28, 24, 20, 16, 12, 10]
    assert at[55] == 72


def test_growing_as_kubernetes_does_by_default() -> None:
    scaler = Autoscaler()
    sizes = [1]
    while sizes[-1] < 100:
        sizes.append(scaler.decide_size(15 * SECOND * len(sizes), sizes[-1], 1000, 1, 100))
    assert sizes == [1, 5, 10, 20, 40, 80, 100]


def test_growth_within_a_period_counts_against_the_limit() -> None:
    limiter = RateLimiter()
    limiter.record_size_change(0, 4)
    assert limiter.limit_size(10 * SECOND, 5, 100) == 5
    assert limiter.limit_size(15 * SECOND, 5, 100) == 10, "a change exactly one period ago is past"
    limiter.record_size_change(10 * SECOND, -3)
    assert limiter.limit_size(14 * SECOND, 2, 100) == 5, "it began with 1"


def test_a_pool_shrinks_to_the_highest_recommendation_of_the_window() -> None:
    stabiliser, sizes = Stabiliser(), {}
    size = 10
    for second in range(0, 331, 15):
        size = stabiliser.stabilise(second * SECOND, size, 10 if second == 0 else 4).size
        sizes[second] = size
    assert [sizes[at] for at in (0, 15, 150, 300, 315, 330)] == [10, 10, 10, 4, 4, 4]


def test_a_pool_grows_to_the_lowest_recommendation_of_its_window() -> None:
    stabiliser = Stabiliser(up_window=30 * SECOND, down_window=0)
    assert stabiliser.stabilise(0, 4, 4).size == 4
    assert stabiliser.stabilise(15 * SECOND, 4, 8).size == 4
    assert stabiliser.stabilise(29 * SECOND, 4, 9).size == 4
    assert stabiliser.stabilise(30 * SECOND, 4, 9).size == 8, "the four is as old as the window"


def test_without_policies_there_is_no_limit() -> None:
    limiter = RateLimiter(ScalingBehaviour(up=(), down=()))
    assert limiter.limit_size(0, 1, 500) == 500
    assert limiter.limit_size(0, 500, 1) == 1


@pytest.mark.integration
@given(
    st.lists(st.tuples(st.integers(1, 20 * SECOND), st.integers(0, 200)), max_size=30),
    st.integers(1, 20),
    st.integers(0, 60),
)
def test_the_bounds_hold_whatever_is_recommended(steps: list[tuple[int, int]], low: int, more: int) -> None:
    scaler, size, now = Autoscaler(), low, 0
    for wait, recommendation in steps:
        now += wait
        size = scaler.decide_size(now, size, recommendation, low, low + more)
        assert low <= size <= low + more
    assert pickle.dumps(pickle.loads(pickle.dumps(scaler)))


def test_sizes_for_a_queue_length_and_for_a_rate() -> None:
    assert SizeFormula(Fraction(7, 10)).size_for(10) == 15
    assert SizeFormula(Fraction(7, 10)).size_for(7) == 10
    assert SizeFormula(Fraction(2)).size_for(0) == 0
    assert SizeFormula(Fraction(7, 10)).size_for_rate(Fraction(7), Fraction(1)) == 10
    assert SizeFormula(Fraction(7, 10)).size_for_rate(Fraction(71, 10), Fraction(1)) == 11


def test_a_budget_saves_for_a_busy_time() -> None:
    assert affordable_size(Fraction(600), Fraction(100), Fraction(10), 2) == 42
    assert affordable_size(Fraction(200), Fraction(100), Fraction(10), 2) == 2
    assert affordable_size(Fraction(50), Fraction(100), Fraction(10), 2) == 2
    assert affordable_size(Fraction(30), Fraction(5), Fraction(10), 2) == 6
    assert affordable_size(Fraction(30), Fraction(0), Fraction(10), 2) == 2


def test_shares_differ_by_one_at_most() -> None:
    params = ScalingParams(teams=3)
    assert [params.manager_share_of_total(10, lead) for lead in (1, 2, 3)] == [4, 3, 3]
    assert [params.manager_share_of_total(2, lead) for lead in (1, 2, 3)] == [1, 1, 0]


@pytest.mark.parametrize(
    ("ready", "missing", "current", "metric", "target", "size"),
    [
        pytest.param(2, 2, 4, 40, 50, 4, id="assumed load never scales up"),
        pytest.param(2, 1, 9, 100, 50, 9, id="high load with a missing report never scales down"),
        pytest.param(8, 1, 2, 10, 50, 2, id="low load with a missing report never scales up"),
        pytest.param(2, 0, 9, 100, 50, 4, id="complete reports always apply"),
        pytest.param(9, 3, 12, 70, 50, 12, id="missing reports count for the tolerance"),
        pytest.param(2, 2, 4, 0, 200, 2, id="a missing report counts as a target above 100%"),
    ],
)
def test_missing_reports_only_damp_a_change(ready, missing, current, metric, target, size) -> None:
    assert (
        SizeFormula(Fraction(target, 100)).desired_size(
            ready, 0, Fraction(metric, 100), missing=missing, current=current
        )
        == size
    )


@pytest.mark.parametrize("sign", [1, -1], ids=["up", "down"])
@pytest.mark.parametrize(
    ("earlier", "now", "wanted", "expected"),
    [
        pytest.param(1, 105, 3, (1, 101, True), id="smaller step"),
        pytest.param(-1, 105, 3, (0, 101, True), id="other direction"),
        pytest.param(4, 105, 3, (3, 105, False), id="larger step"),
        pytest.param(-1, 105, 0, (0, 105, False), id="no change"),
        pytest.param(1, 111, 3, (3, 111, False), id="expired"),
    ],
)
def test_the_latest_of_the_most_cautious_recommendations_applies(sign, earlier, now, wanted, expected) -> None:
    stabiliser = Stabiliser(10, 50) if sign > 0 else Stabiliser(50, 10)
    for time in (100, 101):
        stabiliser.stabilise(time, 5, 5 + sign * earlier)
    result = stabiliser.stabilise(now, 5, 5 + sign * wanted)
    assert (sign * (result.size - 5), result.made_at, result.is_held) == expected


@pytest.mark.parametrize(("low", "high", "wanted", "size"), [(20, 30, 30, 20), (1, 3, 1, 3)])
def test_a_bound_overrides_the_rate_limit_which_then_never_reverses_the_change(low, high, wanted, size) -> None:
    one_worker = (RatePolicy("pods", 1, SECOND),)
    scaler = Autoscaler(ScalingBehaviour(up=one_worker, down=one_worker, down_window=0))
    assert scaler.decide_size(0, 10, wanted, low, high) == size
    assert scaler.decide_size(1, size, wanted, 1, 30) == size


def test_an_autoscaler_keeps_only_the_history_that_can_still_apply() -> None:
    scaler = Autoscaler(ScalingBehaviour(down_window=15 * SECOND))
    for second, current in ((0, 1), (15, 2)):
        scaler.decide_size(second * SECOND, current, 2, 1, 9)
    assert (len(scaler.stabiliser.recommendations), len(scaler.limiter.changes)) == (1, 0)


@pytest.mark.parametrize(("budget", "size"), [(5, 5), (0, 2)])
def test_the_last_second_may_spend_all_of_the_budget(budget: int, size: int) -> None:
    assert affordable_size(Fraction(budget), Fraction(1), Fraction(10), 2) == size
