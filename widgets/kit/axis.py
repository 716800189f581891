"""Choose the ticks of an axis, and format their labels."""

from __future__ import annotations

import math


def ticks(low: float, high: float, max_ticks: int) -> list[float]:
    """Return at most `max_ticks` round values from `low` to `high`. Their step is 1, 2 or 5 times a power of ten."""
    span = high - low
    if span <= 0 or max_ticks < 1 or not math.isfinite(span):
        return [low]
    step = 10.0 ** math.floor(math.log10(span / max_ticks))
    for factor in (1, 2, 5, 10, 20):
        if span / (step * factor) <= max_ticks - 1 or factor == 20:
            step *= factor
            break
    first = math.ceil(low / step - 1e-9)
    last = math.floor(high / step + 1e-9)
    return [index * step for index in range(first, last + 1)][:max_ticks]


def labels(values: list[float], percent: bool = False) -> list[str]:
    """Format evenly spaced tick `values` with the same number of decimals, or as percentages."""
    if percent:
        return [f"{100 * value:.0f}%" for value in values]
    if not values:
        return []
    step = values[1] - values[0] if len(values) > 1 else abs(values[0]) or 1.0
    largest = max(abs(value) for value in values)
    if largest >= 1e6 or step < 1e-4:
        return [f"{value:.3g}" for value in values]
    places = max(0, -math.floor(math.log10(step) + 1e-9))
    return [f"{value:,.{places}f}" for value in values]
