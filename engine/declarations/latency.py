"""The rules by which a latency includes the work that still waits. The metrics and the verdicts all use them.

An unfinished unit counts with its age, which is a lower bound on its latency. In a healthy run, the unfinished units
are younger than the finished ones, so they count only if they raise the result.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from engine.base.distribution import Distribution
from engine.base.duration import SECOND

if TYPE_CHECKING:
    from engine.simulation import Simulation

MIN_OPEN_EFFECT = 1.1  # the factor by which unfinished work must raise a mean

OpenArrivals = Callable[[Any], Sequence[int]]
"""A function `(sim)` that returns the arrival times (µs) of the units that have no latency yet."""


def raises_mean(finished: float, with_open: float) -> bool:
    """Return whether the mean `with_open` units replaces the mean of the `finished` ones."""
    return with_open > MIN_OPEN_EFFECT * finished


def mean_with_open(sim: Simulation, mean: float | None, count: float, arrivals: Sequence[int]) -> float | None:
    """Return the mean latency in seconds of `count` finished units, which have that `mean`, and of the open ones."""
    if not arrivals:
        return mean
    finished, ages = mean or 0.0, (len(arrivals) * sim.now - sum(arrivals)) / SECOND
    with_open = (finished * count + ages) / (count + len(arrivals))
    return with_open if raises_mean(finished, with_open) else mean


def percentile_of(
    sim: Simulation, finished: Distribution | None, share: float, arrivals: Sequence[int]
) -> float | None:
    """Return the percentile `share` of the `finished` latencies, with the ages of the open units if those raise it."""
    finished = finished or Distribution()
    value, now, ordered = finished.percentile(share), sim.now, sorted(arrivals)
    if not ordered or (now - ordered[0]) / SECOND <= (value or 0.0):
        return value
    with_open = finished.percentile_with(share, len(ordered), lambda index: (now - ordered[-1 - index]) / SECOND)
    return with_open if with_open > (value or 0.0) else value


def percentile_with_open(sim: Simulation, name: str, share: float, arrivals: Sequence[int]) -> float | None:
    """Return the percentile `share` (0 to 1) of the distribution `name` in `sim.meters`, and of the open units."""
    return percentile_of(sim, sim.meters.distributions.get(name), share, arrivals)


def distribution_with_open(
    sim: Simulation, finished: Distribution, share: float, arrivals: Sequence[int]
) -> Distribution:
    """Return the values of which `percentile_of` is the percentile."""
    if percentile_of(sim, finished, share, arrivals) == finished.percentile(share):
        return finished
    with_open = Distribution.of([(sim.now - arrival) / SECOND for arrival in arrivals])
    if finished.count:
        with_open.merge(finished)
    return with_open
