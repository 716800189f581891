"""The statistical tests of the detectors, on samples that can be worked out by hand."""

import math

import pytest

from engine.analysis.outliers import DurationTail, g_statistic, highest_stretch, rising_share, z_score


@pytest.mark.parametrize(
    ("values", "expected"),
    [([5, 10, 10], []), ([20, 1, 40, 5, 40, 10, 5], [40, 5, 40]), ([80, 1, 20], [80])],
    ids=["no excess", "a short dip", "a later and smaller excess"],
)
def test_the_highest_stretch_exceeds_the_reference_the_most(values, expected):
    assert values[highest_stretch(values, 10)] == expected


@pytest.mark.parametrize(
    ("counts", "expected"), [((1, 10, 3, 30), 0), ((0, 10, 0, 10), 0), ((10, 10, 0, 10), 40 * math.log(2))]
)
def test_the_g_statistic_is_zero_only_for_equal_shares(counts, expected):
    assert g_statistic(*counts) == pytest.approx(expected, abs=1e-9)


@pytest.mark.parametrize(("values", "share"), [([1, 2, 3], 1), ([2, 2], 0), ([1, 3, 2, 2], 0.5)])
def test_the_rising_share_counts_all_pairs_and_no_ties(values, share):
    assert rising_share(values) == share


def test_the_z_score_of_equal_peers_uses_the_minimum_spread_widened_for_a_small_sample():
    standard_error = 0.1 * (1 + 3 / 6) * math.sqrt(1 / 3 + 1 / 6)
    assert z_score([200] * 3, [100] * 6) == pytest.approx(math.log(2) / standard_error)


def test_only_a_duration_above_the_median_is_surprising():
    tail = DurationTail([100] * 5)  # two values above the middle one, each with the minimum excess of 0.5
    assert [tail.surprise(100), tail.surprise(300)] == pytest.approx([0, math.log(2) + 2 * math.log(3)])
