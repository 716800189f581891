"""Failure detectors, which suspect an agent from the arrival times of its heartbeats.

`TimeoutDetector` uses a fixed limit. `PhiAccrualDetector` (N. Hayashibara et al., The φ Accrual Failure Detector, SRDS
2004) learns the distribution of heartbeat intervals: at φ = 1, one suspicion in ten is wrong, and at φ = 2, one in a
hundred.

Times are integer microseconds on the observer's clock. The arithmetic uses only + − × ÷, √ and the engine's portable
functions, so that every machine suspects at the same microsecond.
"""

import math
from collections import deque
from typing import Literal, Protocol

from engine.base.portable_math import exp, ln

LN_10 = 2.302585092994046
HIGHEST_PHI = 1000.0  # the cap on φ
_HALF_LN_2_PI = 0.9189385332046727
_SERIES_TO = 2.0  # standard deviations up to which the series converges fast, and beyond which the fraction does
_TERMS = 60


class Detector(Protocol):
    """The interface of a failure detector."""

    def heartbeat(self, now: int) -> None:
        """Record a heartbeat that arrived at `now` (µs)."""

    def suspicion(self, now: int) -> float:
        """Return the suspicion level at `now`; 0 means none."""

    def suspects(self, now: int) -> bool:
        """Return whether the suspicion level has reached the threshold at `now`."""


class TimeoutDetector:
    """A failure detector that suspects an agent after a fixed time without a heartbeat.

    Keep one for each observed agent. Call `heartbeat` when a heartbeat arrives, and `suspects` from a timer.
    """

    def __init__(self, timeout: int, now: int) -> None:
        """Start monitoring at `now`. `timeout` is the longest tolerated silence in µs, at least 1."""
        if timeout < 1:
            raise ValueError(f"a timeout must be at least 1us; {timeout} was given")
        self.timeout = timeout
        self.last = now

    def heartbeat(self, now: int) -> None:
        """Record a heartbeat at `now` (µs). One that is older than the latest is ignored."""
        self.last = max(self.last, now)

    def suspicion(self, now: int) -> float:
        """Return the time since the last heartbeat, as a fraction of the timeout."""
        return max(0, now - self.last) / self.timeout

    def suspects(self, now: int) -> bool:
        """Return whether the time since the last heartbeat exceeds the timeout."""
        return now - self.last > self.timeout


class PhiAccrualDetector:
    """A failure detector that suspects an agent when φ = −log₁₀ P(the next heartbeat is even later) reaches a
    threshold.

    It fits the last `window` heartbeat intervals with a normal distribution, as in the paper, or an exponential one, as
    in Cassandra (Lakshman and Malik 2010).
    """

    def __init__(
        self,
        expected: int,
        now: int,
        *,
        threshold: float = 8.0,
        window: int = 100,
        least_deviation: int = 0,
        distribution: Literal["normal", "exponential"] = "normal",
    ) -> None:
        """Start monitoring at `now`. `expected` is the assumed heartbeat interval until some have arrived.

        `least_deviation` keeps perfectly regular heartbeats from making the detector oversensitive. All times are in
        µs.
        """
        if expected < 1:
            raise ValueError(f"heartbeats must be at least 1us apart; {expected} was given")
        if window < 1:
            raise ValueError(f"a window must hold at least 1 interval; {window} was given")
        self.threshold = threshold
        self.window = window
        self.least_deviation = least_deviation
        self.distribution = distribution
        self.last = now
        # The first guess, with a quarter of it for its deviation, weighs as much as two heartbeats.
        quarter = expected // 4
        self.intervals: deque[int] = deque([expected - quarter, expected + quarter])
        self.total = 2 * expected
        self.squares = (expected - quarter) ** 2 + (expected + quarter) ** 2

    def heartbeat(self, now: int) -> None:
        """Record a heartbeat at `now` (µs). One that is older than the latest is ignored."""
        interval = now - self.last
        if interval <= 0:
            return
        self.last = now
        self.intervals.append(interval)
        self.total += interval
        self.squares += interval * interval
        if len(self.intervals) > self.window:
            oldest = self.intervals.popleft()
            self.total -= oldest
            self.squares -= oldest * oldest

    @property
    def mean(self) -> float:
        """The mean interval, in µs."""
        return self.total / len(self.intervals)

    @property
    def deviation(self) -> float:
        """The standard deviation of the intervals, in µs, but at least `least_deviation`."""
        count = len(self.intervals)
        variance = (count * self.squares - self.total * self.total) / (count * count)
        return max(math.sqrt(variance), float(self.least_deviation))

    def phi(self, now: int) -> float:
        """Return −log₁₀ of the probability that a heartbeat arrives at `now` or later; at most 1000."""
        silence = now - self.last
        if silence <= 0:
            return 0.0
        if self.distribution == "exponential":
            return min(HIGHEST_PHI, silence / (self.mean * LN_10))
        deviation = self.deviation
        if deviation <= 0.0:
            return HIGHEST_PHI if silence > self.mean else 0.0
        return min(HIGHEST_PHI, -ln_normal_tail((silence - self.mean) / deviation) / LN_10)

    def suspicion(self, now: int) -> float:
        """Return φ at `now`."""
        return self.phi(now)

    def suspects(self, now: int) -> bool:
        """Return whether φ has reached the threshold at `now`."""
        # Before the mean has passed φ is at most log₁₀ 2; that saves most of the arithmetic.
        if self.threshold > 1.0 and (now - self.last) * len(self.intervals) <= self.total:
            return False
        return self.phi(now) >= self.threshold


def ln_normal_tail(x: float) -> float:
    """Return ln P(X > x) for a standard normal X.

    It uses a power series near 0 and Laplace's continued fraction in the tail. The relative error of the probability is
    below 1e-12 for |x| ≤ 5, and below 1e-9 beyond.
    """
    if x < -_SERIES_TO:
        upper = ln_normal_tail(-x)
        return ln(1.0 - exp(upper)) if upper > -700.0 else 0.0
    if x <= _SERIES_TO:
        term = total = x
        for n in range(1, _TERMS):
            term *= x * x / (2 * n + 1)
            total += term
        return ln(0.5 - exp(-0.5 * x * x - _HALF_LN_2_PI) * total)
    fraction = x
    for n in range(_TERMS, 0, -1):
        fraction = x + n / fraction
    return -0.5 * x * x - _HALF_LN_2_PI - ln(fraction)
