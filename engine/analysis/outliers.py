"""The statistical tests of the detectors. They use the portable logarithm, so findings are the same everywhere."""

import math
from collections.abc import Sequence
from functools import lru_cache

from engine.base.portable_math import ln
from engine.base.quantiles import quantile

_RATIO_STEPS = 32  # ratios are rounded to this many steps per unit, so that their logarithms can be cached
_ONE_SIGMA = 0.84  # the quantile one standard deviation above the mean of a normal distribution
_MIN_SPREAD = 0.1
_MIN_HEAVY_RANGE = 2.5  # the maximum of a heavy-tailed sample, relative to its median
_MIN_TAIL_SCALE = 0.5  # relative to the median, because equal durations say little about rare long ones


def log_ratio(value: int, reference: int) -> float:
    """Return about ln(`value` / `reference`)."""
    return _log_of_steps(max(1, round(_RATIO_STEPS * value / max(1, reference))))


@lru_cache(maxsize=4096)
def _log_of_steps(steps: int) -> float:
    return ln(steps / _RATIO_STEPS)


def highest_stretch(values: Sequence[int], reference: int) -> slice:
    """Return the slice of `values` that exceeds `reference` the most (Page's CUSUM). It is empty if no value does."""
    best, best_excess = slice(0, 0), 0.0
    first, excess = 0, 0.0
    for position, value in enumerate(values):
        excess += log_ratio(value, reference)
        if excess <= 0:
            first, excess = position + 1, 0.0
        elif excess > best_excess:
            best, best_excess = slice(first, position + 1), excess
    return best


def z_score(sample: Sequence[int], ascending: Sequence[int]) -> float:
    """Return by how many standard errors the durations in `sample` exceed those in `ascending`, on a log scale.

    The spread comes from the upper half of `ascending`, and is widened if there are few values to estimate it from.
    """
    median = quantile(ascending, 0.5)
    spread = max(_MIN_SPREAD, log_ratio(quantile(ascending, _ONE_SIGMA), median), log_ratio(ascending[-1], median) / 3)
    spread *= 1 + 3 / len(ascending)
    mean = math.fsum([log_ratio(value, median) for value in sample]) / len(sample)
    return mean / (spread * math.sqrt(1 / len(sample) + 1 / len(ascending)))


class DurationTail:
    """The distribution of durations above their median, estimated from a sorted sample of positive values.

    It is a power law if the sample is skewed to the right even on a log scale, and exponential otherwise.
    """

    def __init__(self, ascending: Sequence[int]) -> None:
        self.median = quantile(ascending, 0.5)
        is_skewed = quantile(ascending, 1 - _ONE_SIGMA) * quantile(ascending, _ONE_SIGMA) > self.median**2
        self._is_heavy = is_skewed and ascending[-1] > _MIN_HEAVY_RANGE * self.median
        upper = ascending[len(ascending) // 2 + 1 :]
        self._count = len(upper)
        self._total_excess = max(math.fsum(map(self._excess, upper)), _MIN_TAIL_SCALE * self._count)

    def _excess(self, duration: int) -> float:
        return log_ratio(duration, self.median) if self._is_heavy else duration / self.median - 1

    def surprise(self, duration: int) -> float:
        """Return about -ln of the probability of at least `duration`, allowing for the size of the sample."""
        if duration <= self.median:
            return 0.0
        return ln(2.0) + self._count * ln(1 + self._excess(duration) / self._total_excess)


def g_statistic(hits: float, trials: float, other_hits: float, other_trials: float) -> float:
    """Return the G-test statistic for the hypothesis that two groups have the same share of hits."""
    share = (hits + other_hits) / (trials + other_trials)
    cells = (
        (hits, trials * share),
        (trials - hits, trials * (1 - share)),
        (other_hits, other_trials * share),
        (other_trials - other_hits, other_trials * (1 - share)),
    )
    return 2 * math.fsum([seen * ln(seen / expected) for seen, expected in cells if seen > 0 and expected > 0])


def rising_share(values: Sequence[int]) -> float:
    """Return the share of all pairs of `values` in which the later value is higher. There must be at least two."""
    rising = sum([later > value for position, value in enumerate(values) for later in values[position + 1 :]])
    return 2 * rising / (len(values) * (len(values) - 1))
