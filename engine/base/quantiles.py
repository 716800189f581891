"""Quantiles of a sample."""

from collections.abc import Sequence
from math import ceil


def quantile[Number: (int, float)](ascending: Sequence[Number], share: float, *, lower: bool = False) -> Number:
    """Return the value at `share` (0 to 1) of a non-empty sorted sample.

    If `share` falls exactly between two values, return the higher one, or with `lower` the lower one (nearest rank).
    """
    rank = share * len(ascending)
    return ascending[max(0, ceil(rank) - 1) if lower else min(len(ascending) - 1, int(rank))]


def interpolated_quantile(values: Sequence[float], share: float) -> float:
    """Return the quantile at `share` of the sorted `values`, with linear interpolation."""
    if len(values) == 1:
        return values[0]
    position = share * (len(values) - 1)
    below = min(int(position), len(values) - 2)
    return values[below] + (values[below + 1] - values[below]) * (position - below)
