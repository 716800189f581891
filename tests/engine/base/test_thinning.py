"""Thinning a series keeps its peaks and its dips."""

from math import inf, isnan, nan
from random import Random

import pytest

from engine.base.thinning import thin, thin_to_latest


def test_a_series_that_fits_is_unchanged() -> None:
    assert thin((3.0, 1.0, 2.0), 3) == thin_to_latest((3.0, 1.0, 2.0), 5) == (3.0, 1.0, 2.0)


def test_a_rising_series_keeps_the_end_of_each_interval() -> None:
    assert thin(tuple(map(float, range(10))), 5) == (1, 3, 5, 7, 9)


@pytest.mark.parametrize("outage", [(9.0,), (0.0,), (0.0, 9.0), (9.0, 0.0)])
def test_an_outage_is_kept_wherever_it_is(outage: tuple[float, ...]) -> None:
    for before in range(10, 39):
        values = (4.0,) * before + outage + (4.0,) * (40 - before - len(outage))
        assert set(thin(values, 8)) == {4.0, *outage}, before


def test_a_smaller_outage_is_kept_beside_a_larger_one() -> None:
    values = tuple([{7: 9.0, 18: 0.0, 31: 6.0, 42: 3.0}.get(index, 4.0) for index in range(50)])
    assert thin(values, 10) == (4, 9, 4, 0, 4, 4, 6, 4, 3, 4)


def test_only_an_interval_without_a_finite_value_is_a_gap() -> None:
    first, gap, last = thin((nan, 2.0, nan, nan, inf, 5.0), 3)
    assert (first, isnan(gap), last) == (2.0, True, 5.0)


@pytest.mark.parametrize("extreme", [0.0, 9.0])
def test_the_latest_value_does_not_hide_an_extreme_just_before_it(extreme: float) -> None:
    assert thin_to_latest((4.0,) * 18 + (extreme, 4.5), 4) == (4, 4, extreme, 4.5)


def test_a_series_is_halved_like_one_whose_intervals_are_longer() -> None:
    random = Random(1)
    for _ in range(200):
        values = tuple(random.choices((0.0, 1.0, 2.0, 3.0, nan, inf), (9, 9, 9, 9, 9, 1), k=12))
        doubled = tuple([value for value in values for _ in range(2)])
        assert repr(thin(values, 6)) == repr(thin(doubled, 6))
