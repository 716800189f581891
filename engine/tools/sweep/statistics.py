"""Estimates with 95% confidence intervals."""

import math
from collections.abc import Sequence
from functools import lru_cache
from statistics import NormalDist

from msgspec import Struct

CONFIDENCE = 0.95
MIN_SERIES_DEGREES = 400  # above this many degrees of freedom, a series in 1/n is accurate to nine digits
_Z = NormalDist().inv_cdf((1 + CONFIDENCE) / 2)


class Estimate(Struct, frozen=True):
    """A value with its 95% confidence interval, from `runs` independent samples.

    The mean of one sample has `low == high`.
    """

    value: float
    low: float
    high: float
    runs: int


def mean(values: Sequence[float]) -> Estimate:
    """Return the mean of `values`, with Student's t interval."""
    runs = len(values)
    average = math.fsum(values) / runs
    if runs == 1:
        return Estimate(average, average, average, 1)
    variance = math.fsum((value - average) ** 2 for value in values) / (runs - 1)
    margin = t_critical(runs - 1) * math.sqrt(variance / runs)
    return Estimate(average, average - margin, average + margin, runs)


def proportion(count: float, runs: int) -> Estimate:
    """Return `count / runs`, with Wilson's score interval (E. B. Wilson, 1927).

    `count` may be a sum of shares between 0 and 1. These vary less than zeros and ones, so the interval still holds.
    """
    share = count / runs
    correction = _Z * _Z / runs
    centre = (share + correction / 2) / (1 + correction)
    margin = _Z * math.sqrt(share * (1 - share) / runs + correction / (4 * runs)) / (1 + correction)
    return Estimate(share, max(0.0, min(share, centre - margin)), min(1.0, max(share, centre + margin)), runs)


def difference_of_proportions(differences: Sequence[float]) -> Estimate:
    """Return the mean of paired differences between -1 and 1, with the interval of Bonett and Price (2012).

    Student's interval is empty if all pairs agree, which is likely for a rare outcome. This one adds a pair that
    differs in each direction.
    """
    adjusted = [*differences, -1.0, 1.0]
    centre = math.fsum(adjusted) / len(adjusted)
    margin = _Z * math.sqrt(math.fsum((value - centre) ** 2 for value in adjusted)) / len(adjusted)
    average = math.fsum(differences) / len(differences)
    low, high = min(average, centre - margin), max(average, centre + margin)
    return Estimate(average, max(-1.0, low), min(1.0, high), len(differences))


@lru_cache(maxsize=4_096)
def t_critical(degrees: int) -> float:
    """Return the two-sided 95% critical value of Student's t distribution with `degrees` degrees of freedom."""
    if degrees > MIN_SERIES_DEGREES:  # Abramowitz & Stegun 26.7.5
        first = (_Z**3 + _Z) / 4
        second = (5 * _Z**5 + 16 * _Z**3 + 3 * _Z) / 96
        third = (3 * _Z**7 + 19 * _Z**5 + 17 * _Z**3 - 15 * _Z) / 384
        return _Z + first / degrees + second / degrees**2 + third / degrees**3
    low, high = 0.0, math.pi / 2  # bisect the angle whose tangent is t/√n
    for _ in range(60):
        middle = (low + high) / 2
        if _t_probability(middle, degrees) < CONFIDENCE:
            low = middle
        else:
            high = middle
    return math.tan(low) * math.sqrt(degrees)


def _t_probability(angle: float, degrees: int) -> float:
    """Return P(|T| ≤ t) for t = tan(angle)·√degrees (Abramowitz & Stegun 26.7.3 and 26.7.4)."""
    sine, cosine = math.sin(angle), math.cos(angle)
    odd = degrees % 2
    term = cosine if odd else 1.0
    total = term if degrees > 1 else 0.0
    for step in range(2 + odd, degrees - 1, 2):
        term *= cosine * cosine * (step - 1) / step
        total += term
    return 2 / math.pi * (angle + sine * total) if odd else sine * total
