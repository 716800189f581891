"""Whether a metric has clearly moved since a fault."""

import math

import pytest

from engine.runtime.baseline import level_of

STEADY = [1.0, 1.05, 0.95, 1.0, 1.02, 1.0]
NOISY = [1.0, 3.0, 0.5, 2.5, 0.8, 2.0]


@pytest.mark.parametrize(
    ("samples", "value", "traits", "has_moved"),
    [
        (STEADY, 1.2, {}, False),
        (STEADY, 2.0, {}, True),
        (STEADY, 2.0, {"min_change": 1.5}, False),
        (STEADY, None, {}, True),
        ([math.nan, *STEADY], None, {}, False),
        (NOISY, 3.5, {}, False),
        (NOISY, 0.1, {}, True),
        ([3.0] * 6, 4, {"is_recent": False}, True),
        ([1.0, 2.0, 3.0, 3.0, 4.0, 5.0], 40, {"is_recent": False}, False),
        ([1.0] * 6, 0.85, {"is_share": True}, True),
        ([0.5] * 6, 0.42, {"is_share": True}, False),
    ],
)
def test_a_change_must_exceed_chance_and_normal_growth(samples, value, traits, has_moved):
    level = level_of(samples[-1], samples[:-1])
    assert level.has_moved(value, **{"is_recent": True, "is_share": False, "min_change": 0.0, **traits}) == has_moved


def test_a_metric_with_few_samples_has_no_level():
    assert level_of(1.0, [math.nan] * 9 + [1.0]) is None
