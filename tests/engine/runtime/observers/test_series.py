"""The gaps in time series, and the series that is sampled on first access."""

import math

import pytest

from engine.runtime.observers.meters import SERIES_POINTS, ReplayedSeries, Series


def test_a_missing_recent_or_theoretical_value_is_a_gap_and_zero_is_not():
    series = Series()
    for now, sample in enumerate(({}, {"a": 0.0}, {}, {"a": 2.0})):
        series.add(now, {}, expected=sample, recent=sample)
    for column in (series.expected, series.recent):
        assert column["a"] == pytest.approx([math.nan, 0.0, math.nan, 2.0], nan_ok=True)


def test_downsampling_keeps_the_same_samples_of_every_column():
    series = Series()
    for now in range(SERIES_POINTS):
        series.add(now, {"a": now}, now.to_bytes(2), {"a": now}, {"a": now})
    kept = list(range(0, SERIES_POINTS, 2))
    assert series.times == series.values["a"] == series.expected["a"] == series.recent["a"] == kept
    assert list(map(int.from_bytes, series.states)) == kept


def test_a_replayed_series_repeats_the_run_once_on_first_access():
    sampled = Series()
    sampled.add(5, {"a": 1.0})
    replays = [sampled]
    series = ReplayedSeries(replays.pop)
    assert not hasattr(series, "unknown") and replays
    assert (series["a"], series.times) == ((1.0,), [5])
