"""The ways to compute a metric over the recent window, which the Metrics pane shows instead of the whole run.

The window is `Scenario.rate_window` long and slides in ten steps. Only a run with `record` keeps its data.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from engine.declarations.latency import OpenArrivals, distribution_with_open, mean_with_open, percentile_of

if TYPE_CHECKING:
    from engine.base.distribution import Distribution
    from engine.declarations.decorators import MetricSpec
    from engine.simulation import Simulation


class Percentile:
    """The percentile `share` (0 to 1) of the recent values of the distributions `names` in `sim.meters`.

    It includes the ages of the units that `open_arrivals` returns.
    """

    def __init__(self, share: float, *names: str, open_arrivals: OpenArrivals | None = None) -> None:
        self.share = share
        self.names = names
        self.open_arrivals = open_arrivals

    def __call__(self, sim: Simulation) -> float | None:
        return percentile_of(sim, self._finished(sim), self.share, self._arrivals(sim))

    def distribution(self, sim: Simulation) -> Distribution:
        """Return the values of which this is the percentile."""
        return distribution_with_open(sim, self._finished(sim), self.share, self._arrivals(sim))

    def _arrivals(self, sim: Simulation) -> Sequence[int]:
        return self.open_arrivals(sim) if self.open_arrivals else ()

    def _finished(self, sim: Simulation) -> Distribution:
        """Return the values in the window. The percentiles of one distribution share the result until it changes."""
        meters = sim.meters
        totals = [(one.count, one.total) for name in self.names if (one := meters.distributions.get(name))]
        key = sim.restores, meters.window_start(sim.now), totals
        cached = sim.view_cache.get(self.names)
        if cached is None or cached[0] != key:
            cached = sim.view_cache[self.names] = key, meters.recent_distribution(self.names, sim.now)
        distribution: Distribution = cached[1]
        return distribution


class Ratio:
    """The growth of one running total in the window, divided by the growth of another.

    `totals(sim)` returns both since the start of the run, such as the busy time and the available time.
    """

    def __init__(self, totals: Callable[[Simulation], tuple[float, float]]) -> None:
        self.totals = totals

    @classmethod
    def of_counters(cls, numerator: str, *denominator: str) -> Ratio:
        """Return the ratio of one counter in `sim.meters` to the sum of others."""
        return cls(lambda sim: (sim.meters.value(numerator), sum(map(sim.meters.value, denominator))))

    @classmethod
    def mean_of(cls, name: str) -> Ratio:
        """Return the mean of the distribution `name` in `sim.meters`."""

        def totals(sim: Simulation) -> tuple[float, float]:
            distribution = sim.meters.distributions.get(name)
            return (distribution.total, distribution.count) if distribution else (0, 0)

        return cls(totals)


class MeanLatency(Ratio):
    """A ratio of seconds to finished units, which includes the ages of the units that `open_arrivals` returns."""

    def __init__(self, totals: Callable[[Simulation], tuple[float, float]], open_arrivals: OpenArrivals) -> None:
        super().__init__(totals)
        self.open_arrivals = open_arrivals


Recent = Ratio | Callable[[Any], float | None]  # not `Simulation`, which `inspect.signature` could not resolve
"""A `Ratio`, a `Percentile`, or any function of the run that covers the time since `sim.meters.window_start`."""


def recent_value(sim: Simulation, spec: MetricSpec) -> float | None:
    """Return the metric's value over the recent window; None if the window has no samples."""
    if not isinstance(spec.recent, Ratio):
        return None if spec.recent is None else spec.recent(sim)
    numerator, denominator = spec.recent.totals(sim)
    old_numerator, old_denominator = sim.meters.totals_before_window(spec.name, sim.now)
    growth = denominator - old_denominator
    value = (numerator - old_numerator) / growth if growth > 0 else None
    if isinstance(spec.recent, MeanLatency):
        return mean_with_open(sim, value, growth, spec.recent.open_arrivals(sim))
    if value is not None and spec.is_share and 0 <= numerator <= denominator:
        # A part of a whole stays between none and all of it, although work that is counted when it ends may predate
        # the window. Other ratios, such as a profit margin, have no bounds.
        return min(1.0, max(0.0, value))
    return value


def recent_values(sim: Simulation) -> dict[str, float | None]:
    """Return the `recent_value` of each metric that declares one, by name."""
    return {spec.name: recent_value(sim, spec) for spec in sim.scenario.metrics if spec.recent}
