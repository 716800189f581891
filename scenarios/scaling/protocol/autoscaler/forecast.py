"""Load forecasting by exponential smoothing with a trend and a season (Holt 1957, Winters 1960)."""

import statistics
from itertools import pairwise

# The weight of the newest sample in each component: Winters' α, β and γ, and Holt's α and β without a season.
LEVEL_WEIGHT = 0.3
TREND_WEIGHT = 0.05
SEASON_WEIGHT = 0.3
HOLT_LEVEL_WEIGHT = 0.5
HOLT_TREND_WEIGHT = 0.1
MIN_RATE = 0.01  # seasonal factors are undefined for a rate of zero
MAX_OVERSHOOT = 2.0  # a forecast is capped at this multiple of the highest rate seen


class Forecast:
    """Predicts a rate from regular samples. Until it has seen a full season, it predicts the recent average."""

    def __init__(self, season: int = 0) -> None:
        """`season` is the number of samples in one period. A value below 2 means no seasonality."""
        self.season = season if season >= 2 else 0
        self.samples = 0
        self.highest = MIN_RATE
        self.latest = 0.0  # smoothed over a few samples
        self._initial_samples: list[float] = []  # they initialize the level, trend and season
        self._level = self._trend = 0.0
        self._seasonal_factors: list[float] = []  # relative to the level

    def update(self, rate: float) -> None:
        """Add the rate measured since the last sample."""
        rate = max(rate, MIN_RATE)
        self.latest = rate if not self.samples else (self.latest + rate) / 2
        self.samples += 1
        self.highest = max(self.highest, rate)
        if not self.is_initialized:
            self._initial_samples.append(rate)
            if self.is_initialized:
                self._initialize()
        elif self.season and self._level + self._trend == 0:  # the seasonal factor is undefined, so start again
            self._initial_samples = [rate]
        else:
            self._smooth(rate)

    def predict(self, steps: int) -> list[float]:
        """Return the predicted rates of the next `steps` samples."""
        if not self.is_initialized:
            return [max(self.latest, 0.0)] * steps
        rates = [self._level + step * self._trend for step in range(1, steps + 1)]
        if self.season:
            rates = [rate * self._seasonal_factors[step % self.season] for step, rate in enumerate(rates)]
        return [min(MAX_OVERSHOOT * self.highest, max(0.0, rate)) for rate in rates]

    @property
    def is_initialized(self) -> bool:
        """Whether there are enough samples for the model."""
        return len(self._initial_samples) >= max(2, self.season)

    def _initialize(self) -> None:
        first = self._initial_samples
        self._level = statistics.mean(first)
        self._trend = statistics.mean([after - before for before, after in pairwise(first)])
        self._seasonal_factors = [rate / self._level for rate in first] if self.season else []

    def _smooth(self, rate: float) -> None:
        """Apply Holt's equations for level and trend, and Winters' for a multiplicative season."""
        before = self._level
        expected = self._level + self._trend
        if self.season:
            factor = self._seasonal_factors.pop(0)
            self._seasonal_factors.append(SEASON_WEIGHT * rate / expected + (1 - SEASON_WEIGHT) * factor)
            self._level = LEVEL_WEIGHT * (rate / factor) + (1 - LEVEL_WEIGHT) * expected
            self._trend = TREND_WEIGHT * (self._level - before) + (1 - TREND_WEIGHT) * self._trend
        else:
            self._level = HOLT_LEVEL_WEIGHT * rate + (1 - HOLT_LEVEL_WEIGHT) * expected
            self._trend = HOLT_TREND_WEIGHT * (self._level - before) + (1 - HOLT_TREND_WEIGHT) * self._trend
