"""The values of the metrics just before a fault, and the test of whether a metric has clearly moved since."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import pairwise
from math import fsum, isfinite, sqrt
from typing import NamedTuple

MIN_CHANGE = 0.3  # relative to the larger of the two values
LARGE_CHANGE = 0.7  # such a fall needs only to leave the range of the samples
MIN_DEVIATIONS = 3.0  # a change must exceed this many standard deviations of the samples before the fault
MIN_SAMPLES = 4


class Level(NamedTuple):
    """A metric's value just before a fault, and how its samples behaved in the time before."""

    value: float
    mean: float
    deviation: float  # the standard deviation
    lowest: float
    was_rising: bool  # they rose and never fell, as a counter or a chain's height does
    had_gaps: bool  # some samples had no value

    def has_moved(self, value: float | None, *, is_recent: bool, is_share: bool, min_change: float) -> bool:
        """Return whether `value` differs from this level by more than chance and normal growth explain.

        A difference of at most `min_change` never counts.
        """
        if value is None:
            return is_recent and not self.had_gaps
        change, larger = abs(value - self.value), max(abs(value), abs(self.value))
        if change <= min_change:
            return False
        if not is_recent and (self.had_gaps or self.was_rising) and value > self.value:
            return False
        if isinstance(value, int) and not self.deviation:
            return True
        if is_recent and value <= self.lowest and change > LARGE_CHANGE * larger:
            return True
        if is_share:  # a fall from 100% to 90% counts as much as a rise from 0% to 10%
            larger = min(larger, 1 - min(value, self.value))
        return min(change, abs(value - self.mean)) > max(MIN_CHANGE * larger, MIN_DEVIATIONS * self.deviation)


class Baseline(NamedTuple):
    """The time (µs) of a fault, and the level of each metric before it by the name of its series."""

    time: int
    levels: Mapping[str, Level]


def level_of(value: float, history: Sequence[float]) -> Level | None:
    """Return the level of a metric that has `value` after the samples `history`; None if there are too few."""
    samples = [*filter(isfinite, history), value]
    if len(samples) <= MIN_SAMPLES or not isfinite(value):
        return None
    offsets = [sample - value for sample in samples]
    mean = fsum(offsets) / len(offsets)
    deviation = sqrt(fsum([(offset - mean) * (offset - mean) for offset in offsets]) / len(offsets))
    was_rising = samples[0] < value and all(earlier <= later for earlier, later in pairwise(samples))
    return Level(value, value + mean, deviation, min(samples), was_rising, had_gaps=len(samples) <= len(history))
