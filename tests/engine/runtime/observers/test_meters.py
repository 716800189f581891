"""Meters: counters, gauges, rates, percentiles in bounded memory, and samples over time."""

import math
import pickle
from itertools import pairwise

import pytest
from hypothesis import given
from hypothesis import strategies as st

from engine.base.distribution import Distribution
from engine.base.duration import SECOND
from engine.runtime.observers.meters import FIRST_INTERVAL_US, RATE_BUCKETS, SERIES_POINTS, Meters, Series
from scenarios.launch import launch


def test_counters_and_gauges() -> None:
    meters = Meters()
    assert meters.value("calls") == 0
    assert meters.count("calls") == 1
    assert meters.count("calls", 4) == 5
    assert meters.value("calls") == 5
    meters.gauge("load", 0.5)
    meters.gauge("load", 0.25)
    assert meters.gauges == {"load": 0.25}


def test_a_record_is_created_once_and_follows_a_checkpoint() -> None:
    sim = launch("gossip", {"agents": 3}, 1)
    before = sim.checkpoint()
    sim.meters.records[list].append("first")
    after = sim.checkpoint()
    sim.meters.records[list].append("second")
    assert sim.meters.records[list] == ["first", "second"]
    sim.restore(after)
    assert sim.meters.records[list] == ["first"]
    sim.restore(before)
    assert sim.meters.records[list] == []


def test_percentiles_by_name() -> None:
    meters = Meters()
    assert meters.percentile("wait", 0.5) is None
    meters.observe("wait", 1.5)
    assert meters.percentile("wait", 0.5) == 1.5
    meters.observe("wait", 0.5)
    assert [round(meters.percentile("wait", share) or 0, 1) for share in (0.5, 0.95)] == [0.5, 1.5]


@pytest.mark.integration
@given(st.lists(st.floats(0.0, 1e9), min_size=1, max_size=60), st.floats(0.0, 1.0))
def test_percentiles_are_within_two_per_cent(values: list[float], share: float) -> None:
    distribution = Distribution()
    for value in values:
        distribution.add(value)
    found = distribution.percentile(share)
    exact = sorted(values)[max(0, math.ceil(share * len(values)) - 1)]
    assert found is not None
    assert abs(found - exact) <= 0.016 * exact + 1e-6
    assert distribution.percentile(0.0) is not None
    assert min(values) <= found <= max(values)


@pytest.mark.integration
@given(st.lists(st.floats(0.0, 1e6), min_size=2, max_size=40), st.randoms())
def test_the_order_of_values_does_not_matter(values: list[float], random: object) -> None:
    one, other = Distribution(), Distribution()
    for value in values:
        one.add(value)
    for value in reversed(values):
        other.add(value)
    for share in (0.0, 0.5, 0.9, 0.99, 1.0):
        assert one.percentile(share) == other.percentile(share)


def test_percentiles_of_empty_and_constant_distributions() -> None:
    distribution = Distribution()
    assert distribution.percentile(0.5) is None
    assert distribution.mean is None
    for _ in range(10):
        distribution.add(3.0)
    assert distribution.percentile(0.01) == distribution.percentile(0.99) == distribution.mean == 3.0


@pytest.mark.integration
def test_a_distribution_stays_small() -> None:
    distribution = Distribution()
    for number in range(100_000):
        distribution.add(1.0001**number)
    assert len(distribution.buckets) < 1_500
    assert distribution.count == 100_000


@pytest.mark.parametrize("value", [-0.001, math.nan, math.inf])
def test_a_distribution_rejects_invalid_values(value: float) -> None:
    distribution = Distribution()
    with pytest.raises(ValueError, match="finite, non-negative values"):
        distribution.add(value)
    assert distribution.count == 0


def test_a_rate_covers_the_last_ten_seconds() -> None:
    meters = Meters()
    assert meters.rate("calls", 0) == 0.0
    for second in range(30):
        meters.tick("calls", second * SECOND, amount=4 if second < 15 else 2)
    assert meters.rate("calls", 30 * SECOND - 1) == pytest.approx(2.0, rel=1e-6)
    assert meters.rate("calls", 90 * SECOND) == 0.0
    assert meters.rate("others", 5 * SECOND) == 0.0
    assert len(meters._recent["calls"]) <= RATE_BUCKETS


def test_an_early_rate_covers_the_time_so_far() -> None:
    meters = Meters()
    meters.tick("calls", 100_000, amount=3)
    assert meters.rate("calls", SECOND // 2) == 6.0


def test_samples_are_downsampled_and_stay_bounded() -> None:
    series = Series()
    taken = 0
    while taken < 5_000:
        now = series.next_time
        series.add(now, {"x": float(now)})
        taken += 1
        assert len(series.times) < SERIES_POINTS
    assert series.interval > FIRST_INTERVAL_US
    assert series.times[0] == 0
    assert {later - earlier for earlier, later in pairwise(series.times)} == {series.interval}
    assert list(series["x"]) == [float(time) for time in series.times]


@pytest.mark.parametrize(
    ("scenario", "params", "interval"),
    [("pow", {"miners": 50}, 1_280_000), ("pow", {"miners": 8}, 10_000), ("gossip", {"agents": 200}, 80_000)],
)
def test_a_run_with_many_agents_starts_with_fewer_samples(scenario, params, interval):
    sim = launch(scenario, params, 1, "", record=True)
    sim.run(until=3)
    assert sim.series.times[:3] == [0, interval, 2 * interval]


def test_a_series_may_start_late_or_stop() -> None:
    series = Series()
    series.add(0, {"a": 1.0})
    series.add(10, {"a": 2.0, "b": 5.0})
    series.add(20, {"a": 3.0})
    assert series["a"] == (1.0, 2.0, 3.0)
    assert series["b"] == (0.0, 5.0, 5.0)
    assert series["c"] == ()
    assert list(series.names()) == ["a", "b"]


def test_identical_commands_between_two_samples_are_marked_once() -> None:
    series = Series()
    series.add(0, {"x": 1.0})
    for now, verb in ((5, "crash"), (6, "crash"), (7, "heal"), (7 + FIRST_INTERVAL_US, "heal")):
        series.mark_command(now, verb)
    assert [(turn.time, turn.verb) for turn in series.command_marks] == [
        (5, "crash"),
        (7, "heal"),
        (7 + FIRST_INTERVAL_US, "heal"),
    ]


def test_a_histogram_counts_each_value_once_in_its_bin() -> None:
    found = Distribution()
    for value in (1.0, 1.0, 2.0, 5.0):
        found.add(value)
    parts = found.histogram(4)
    assert sum(parts) == pytest.approx(4)
    assert parts == pytest.approx([2, 1, 0, 1], abs=0.1)


def test_a_metric_that_starts_late_is_unmeasured_before_and_keeps_its_last_value() -> None:
    series = Series()
    for time, sample in enumerate(({}, {"a": 3.0}, {})):
        series.add(time, sample, recent=sample)
    first, *later = series.measured_samples("a")
    assert math.isnan(first) and later == [3.0, 3.0]
    assert list(map(math.isnan, series.recent["a"])) == [True, False, True]


def test_percentiles_follow_new_values_in_old_and_new_buckets() -> None:
    distribution, medians = Distribution(), []
    for values in ([1.0, 1.0, 8.0], [8.0, 8.0], [0.5] * 6):
        for value in values:
            distribution.add(value)
        medians.append(distribution.percentile(0.5))
    assert medians == pytest.approx([1.0, 8.0, 0.5], rel=0.016)


def test_reading_a_percentile_does_not_change_a_checkpoint() -> None:
    meters = Meters()
    meters.observe("wait", 1.5)
    before = pickle.dumps(meters.state())
    assert meters.percentile("wait", 0.5) == 1.5
    meters.recent_distribution(["wait"], SECOND)
    assert pickle.dumps(meters.state()) == before
    meters.load(pickle.loads(before))
    assert meters.percentile("wait", 0.5) == 1.5


def test_a_histogram_of_equal_values_has_them_all_in_the_first_bin() -> None:
    found = Distribution()
    found.add(2.0)
    found.add(2.0)
    assert found.histogram(3) == [2, 0, 0]


@pytest.mark.parametrize(
    "values", [[], [0.0], [0.5, 0.5], [(index * 7919 % 1000) ** 2 / 1024 for index in range(3000)]]
)
def test_a_distribution_of_many_values_equals_one_that_added_them(values):
    added = Distribution()
    for value in values:
        added.add(value)
    assert Distribution.of(values).__getstate__() == added.__getstate__()


LATENCIES = st.floats(0, 100) | st.sampled_from([0.0, 0.5, 0.501])


@pytest.mark.integration
@given(st.lists(LATENCIES), st.lists(LATENCIES, min_size=1), st.floats(0, 1) | st.sampled_from([0.5, 0.95]))
def test_a_percentile_with_more_values_equals_that_of_all_values(counted, more, share):
    expected = Distribution.of([*counted, *more]).percentile(share)
    assert Distribution.of(counted).percentile_with(share, len(more), sorted(more).__getitem__) == expected
