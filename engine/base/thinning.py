"""Reduces a time series to fewer values without losing its peaks and dips."""

from collections.abc import Iterable
from functools import lru_cache
from itertools import pairwise
from math import isfinite, isinf, isnan, nan


def thin(values: tuple[float, ...], count: int) -> tuple[float, ...]:
    """Return one value for each of `count` equal intervals of a series, or the series itself if it is no longer.

    An interval gives its highest value, or its lowest if that is a dip: lower than the intervals on both sides. If it
    has both a peak and a dip, the dip takes the place of the interval before. With a mean or with every nth value, a
    short outage would appear and disappear as the intervals grow. An interval without a finite value gives NaN.
    """
    if len(values) <= count:
        return values
    if len(values) % count == 0 and never_falls(values):  # most metrics are counts
        step = len(values) // count
        return values[step - 1 :: step]
    return _extremes(values, count)


def never_falls(values: tuple[float, ...]) -> bool:
    """Return whether all values are finite, and none is lower than the one before."""
    return _are_finite(values) and sorted(values) == list(values)


def _are_finite(values: Iterable[float]) -> bool:
    return all(map(isfinite, values))


@lru_cache(maxsize=256)  # most frames draw the same series as the frame before
def _extremes(values: tuple[float, ...], count: int) -> tuple[float, ...]:
    lows, highs = _pair_limits(values) if len(values) == 2 * count else _limits(values, count)
    lows.append(nan)  # a comparison with NaN is false
    highs.append(nan)
    thinned = highs[:-1]
    for index in range(1, count):
        if lows[index] < lows[index - 1] and not lows[index] > lows[index + 1]:
            is_peak = highs[index] > highs[index - 1] and not highs[index] < highs[index + 1]
            thinned[index - 1 if is_peak else index] = lows[index]
    return tuple(thinned)


def _limits(values: tuple[float, ...], count: int) -> tuple[list[float], list[float]]:
    """Return the lowest and the highest finite value of each of `count` equal intervals, or NaN without one."""
    ends = [-(-len(values) * index // count) for index in range(count + 1)]
    intervals = [sorted(values[start:end]) for start, end in pairwise(ends)]
    if not _are_finite(values):
        intervals = [one if _are_finite(one) else sorted(filter(isfinite, one)) or [nan] for one in intervals]
    return [interval[0] for interval in intervals], [interval[-1] for interval in intervals]


def _pair_limits(values: tuple[float, ...]) -> tuple[list[float], list[float]]:
    """Return the `_limits` of each two values. A run halves all its series often, and this is several times faster."""
    if any(map(isinf, values)):
        return _limits(values, len(values) // 2)
    pairs = list(zip(values[::2], values[1::2], strict=True))
    lows = [first if first < second or isnan(second) else second for first, second in pairs]
    return lows, [first if first > second or isnan(second) else second for first, second in pairs]


def thin_to_latest(values: tuple[float, ...], count: int) -> tuple[float, ...]:
    """Return `thin(values, count)`, but end with the latest value, which is the one that is printed beside a chart.

    A peak or a dip in the last interval takes the place of the interval before.
    """
    if len(values) <= count or count < 2:
        return values[max(0, len(values) - count) :]
    *earlier, before, last = thin(values, count)
    latest = values[-1]
    level = latest if isfinite(latest) else 0.0
    is_extreme = abs(last - level) > (abs(before - level) if isfinite(before) else 0.0)
    return (*earlier, last if is_extreme else before, latest)
