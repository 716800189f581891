"""A histogram that gives percentiles in bounded memory."""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterable, Sequence
from functools import cache
from itertools import accumulate
from typing import Any

_SUB_BUCKETS = 64  # histogram buckets per power of two, for an error below 0.8%
_SUB_BUCKET_BITS = _SUB_BUCKETS.bit_length()

_Ranks = tuple[Sequence[int], Sequence[int]]
"""The buckets of a distribution in ascending order, and the number of values up to the end of each."""
_NO_RANKS: _Ranks = (), ()


class Distribution:
    """A histogram of non-negative values with buckets under 1.6% wide. It gives percentiles in bounded memory."""

    __slots__ = ("_ranks", "buckets", "count", "highest", "lowest", "total")

    def __init__(self) -> None:
        self.buckets: dict[int, int] = {}
        self.count = 0
        self.total = 0.0
        self.lowest = self.highest = 0.0
        self._ranks = _NO_RANKS

    @classmethod
    def of(cls, values: Iterable[float]) -> Distribution:
        """Return the distribution of `values`. For many values, this is much faster than `add`."""
        distribution, ordered = cls(), sorted(values)
        micros = [int(value * 1_000_000) for value in ordered]
        while distribution.count < len(ordered):
            bucket = _bucket_of(ordered[distribution.count])
            end = bisect_left(micros, _bucket_start(bucket + 1), distribution.count + 1)
            distribution.buckets[bucket], distribution.count = end - distribution.count, end
        if ordered:
            distribution.total, distribution.lowest, distribution.highest = math.fsum(ordered), ordered[0], ordered[-1]
        return distribution

    def __getstate__(self) -> tuple[None, dict[str, Any]]:
        """Return the state without the cache, so that a checkpoint does not depend on what has been read."""
        return None, {name: getattr(self, name) for name in self.__slots__} | {"_ranks": _NO_RANKS}

    def add(self, value: float) -> None:
        """Count `value`, which is finite and not negative."""
        if not 0.0 <= value < math.inf:
            raise ValueError(f"a distribution takes only finite, non-negative values, not {value}")
        if value < self.lowest or not self.count:
            self.lowest = value
        if value > self.highest:
            self.highest = value
        self.count += 1
        self.total += value
        bucket = _bucket_of(value)
        self.buckets[bucket] = self.buckets.get(bucket, 0) + 1

    def remove(self, value: float) -> None:
        """Take back a `value` that was added. `lowest` and `highest` remain bounds of the other values."""
        bucket = _bucket_of(value)
        self.count -= 1
        self.total -= value
        self.buckets[bucket] -= 1
        if not self.buckets[bucket]:
            del self.buckets[bucket]
        self._ranks = _NO_RANKS

    def merge(self, other: Distribution) -> None:
        """Count the values of `other`, which is not empty."""
        if not self.count:
            self.buckets, self.count, self.total = dict(other.buckets), other.count, other.total
            self.lowest, self.highest = other.lowest, other.highest
            return
        self.lowest = min(self.lowest, other.lowest)
        self.highest = max(self.highest, other.highest)
        self.count += other.count
        self.total += other.total
        buckets = self.buckets
        for bucket, count in other.buckets.items():
            buckets[bucket] = buckets.get(bucket, 0) + count

    def percentile(self, share: float) -> float | None:
        """Return the percentile `share` (0 to 1) by nearest rank, or None if there are no values."""
        if not self.count:
            return None
        buckets, ranks = self._current_ranks()
        index = bisect_left(ranks, share * self.count)
        if index == len(buckets):
            return self.highest
        return min(max(_bucket_midpoint(buckets[index]), self.lowest), self.highest)

    def percentile_with(self, share: float, count: int, value_at: Callable[[int], float]) -> float:
        """Return the `percentile` that adding `count` ascending values would give. It asks for only a few of them."""
        buckets, ranks = self._current_ranks()
        needed = share * (self.count + count)
        first, end = max(0, int(needed) - self.count - 1), min(count, int(needed))  # a rank is from 0 to `self.count`
        below = bisect_left(range(count), needed, first, end, key=lambda index: self.rank(value_at(index)) + index + 1)
        own = bisect_left(ranks, needed - below)
        bucket = min([*buckets[own : own + 1], _bucket_of(value_at(below))]) if below < count else buckets[own]
        lowest = min(self.lowest, value_at(0)) if self.count else value_at(0)
        return min(max(_bucket_midpoint(bucket), lowest), max(self.highest, value_at(count - 1)))

    def rank(self, value: float) -> int:
        """Return the number of values up to the end of the bucket of `value`."""
        buckets, ranks = self._current_ranks()
        index = bisect_right(buckets, _bucket_of(value))
        return ranks[index - 1] if index else 0

    def _current_ranks(self) -> _Ranks:
        buckets, ranks = self._ranks
        if not ranks or ranks[-1] != self.count:  # values have been added
            if len(buckets) != len(self.buckets):
                buckets = sorted(self.buckets)
            self._ranks = buckets, list(accumulate(map(self.buckets.__getitem__, buckets)))
        return self._ranks

    @property
    def mean(self) -> float | None:
        """The arithmetic mean; None while there are no values."""
        return self.total / self.count if self.count else None

    def histogram(self, bins: int) -> list[float]:
        """Return the counts in `bins` equal-width bins from the minimum to the maximum.

        A bucket that spans several bins is divided among them.
        """
        counts = [0.0] * bins
        if self.highest <= self.lowest:
            counts[0] = float(self.count)
            return counts
        scale = bins / (self.highest - self.lowest)
        for bucket, count in self.buckets.items():
            middle = _bucket_midpoint(bucket)
            half = _bucket_width(bucket) / 2
            left = min(bins - 1e-9, max(0.0, (middle - half - self.lowest) * scale))
            right = min(float(bins), max(left + 1e-9, (middle + half - self.lowest) * scale))
            for bin_index in range(int(left), min(bins, int(right) + 1)):
                counts[bin_index] += count * max(0.0, min(right, bin_index + 1) - max(left, bin_index)) / (right - left)
        return counts


def _bucket_of(value: float) -> int:
    micro = int(value * 1_000_000)
    if micro < _SUB_BUCKETS:
        return micro
    shift = micro.bit_length() - _SUB_BUCKET_BITS
    return shift * _SUB_BUCKETS + (micro >> shift)


@cache
def _bucket_start(bucket: int) -> int:
    """Return the lowest value of `bucket`, in millionths."""
    shift, rest = divmod(bucket - _SUB_BUCKETS, _SUB_BUCKETS)
    return bucket if shift < 1 else (rest + _SUB_BUCKETS) << shift


@cache
def _bucket_midpoint(bucket: int) -> float:
    start, end = _bucket_start(bucket), _bucket_start(bucket + 1)
    return (start if end == start + 1 else (start + end) / 2) / 1_000_000


def _bucket_width(bucket: int) -> float:
    return (_bucket_start(bucket + 1) - _bucket_start(bucket)) / 1_000_000
