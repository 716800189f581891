"""Latency distributions as tables of 4,096 quantiles, so that drawing a delay is one lookup.

A table holds the integer microseconds at the middle of each of 4,096 equally likely slices. A long tail therefore ends
at its 1 − 1/8192 quantile.
"""

from array import array
from collections.abc import Sequence
from functools import lru_cache

from msgspec import Struct

from engine.base.commands.values import Constant, Latency, LogNormal, Uniform
from engine.base.portable_math import exp, ln, normal_quantile

SLICES = 4096
MAX_DELAY_US = 10**17  # the longest duration that can be written; sums of many still fit in 64 bits
LOGNORMAL_SIGMA = 0.5  # for `latency_model=lognormal`: 95% of delays are below 2.3 times the median


class FileLatency(Struct, frozen=True):
    """The latencies of a topology file. Delays follow `model`, with the median `default` (µs) where it has none."""

    model: str
    default: int

    def __str__(self) -> str:
        return "default"


class Exponential(Struct, frozen=True):
    """Exponentially distributed delays with `mean` (µs). A scenario can configure it, but no command can."""

    mean: int

    @property
    def median(self) -> int:
        return round(self.mean * ln(2))

    def __str__(self) -> str:
        return "default"


LinkLatency = Latency | FileLatency | Exponential


@lru_cache(maxsize=256)
def quantiles(distribution: LinkLatency) -> Sequence[int]:
    """Return the delay table of `distribution`, in microseconds, ascending.

    It is an array, because every send reads a random entry, and a tuple's integers take five times the processor cache.
    """
    return array("q", _compute_quantiles(distribution))


def _compute_quantiles(distribution: LinkLatency) -> Sequence[int]:
    match distribution:
        case Constant(delay):
            return [delay] * SLICES
        case Uniform(low, high):
            span = high - low
            return [low + span * (2 * i + 1) // (2 * SLICES) for i in range(SLICES)]
        case LogNormal(median, sigma):
            return [min(MAX_DELAY_US, round(median * factor)) for factor in _lognormal_factors(sigma)]
        case Exponential(mean):
            return [round(-mean * ln(1 - (2 * i + 1) / (2 * SLICES))) for i in range(SLICES)]
        case FileLatency(model, default):
            return quantiles(from_model(model, default))
    raise TypeError(f"{distribution!r} is not a distribution of delays")


@lru_cache(maxsize=16)
def _lognormal_factors(sigma: float) -> tuple[float, ...]:
    return tuple([exp(sigma * normal_quantile((2 * i + 1) / (2 * SLICES))) for i in range(SLICES)])


def from_model(model: str, typical: int) -> Latency:
    """Return the distribution for the parameter `latency_model`, with the median `typical` (µs)."""
    if model == "uniform":
        return Uniform(typical // 2, typical + typical // 2)
    return LogNormal(typical, LOGNORMAL_SIGMA) if model == "lognormal" else Constant(typical)


def constant_at_median(distribution: LinkLatency) -> Constant | None:
    """Return the constant latency with the median of a distribution that `from_model` returns, or else None."""
    match distribution:
        case Constant():
            return distribution
        case Uniform(low, high):
            return Constant((low + high + 1) // 2)
        case LogNormal(median):
            return Constant(median)
    return None
