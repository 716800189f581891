"""Choose the ticks of an axis, and format their labels."""

import math

SIGNIFICANT_DIGITS = 12  # further digits of a float are rounding errors


def ticks(low: float, high: float, max_ticks: int) -> list[float]:
    """Return at most `max_ticks` round values from `low` to `high`.

    They are multiples of 1, 2 or 5 times a power of ten. If two are allowed, zero is never the only one.
    """
    span = high - low
    if span <= 0 or max_ticks < 1 or not math.isfinite(span):
        return [low]
    power = 10.0 ** math.floor(math.log10(span / max_ticks))
    longest = min(span, max(-low, high)) * (1 + 1e-9)  # a longer step may give no tick besides zero
    steps = [power * factor for factor in (0.5, 1, 2, 5, 10, 20) if power * factor <= longest]
    step = next((step for step in steps if span / step <= max_ticks - 1), steps[-1])
    first = math.ceil(low / step - 1e-9)
    last = math.floor(high / step + 1e-9)
    stride = 1 if last - first < max_ticks else 2
    return [index * step for index in range(first, last + 1, stride)][:max_ticks]


def labels(values: list[float], percent: bool = False) -> list[str]:
    """Format evenly spaced tick `values` with the decimals that they need, or as percentages."""
    if percent:
        return [f"{100 * value:.{SIGNIFICANT_DIGITS}g}%" for value in values]
    if not values:
        return []
    step = values[1] - values[0] if len(values) > 1 else abs(values[0]) or 1.0
    largest = max(abs(value) for value in values)
    if largest >= 1e6 or step < 1e-4:
        return [_with_fewest_digits(value, step) for value in values]
    places = next((n for n in range(6) if all(_is_at(round(value, n), value, step) for value in values)), 6)
    return [f"{value:,.{places}f}" for value in values]


def _with_fewest_digits(value: float, step: float) -> str:
    """Format a tick with three significant digits, or with more if it needs them."""
    forms = (f"{value:.{digits}g}" for digits in range(3, SIGNIFICANT_DIGITS))
    return next((form for form in forms if _is_at(float(form), value, step)), f"{value:.{SIGNIFICANT_DIGITS}g}")


def _is_at(shown: float, value: float, step: float) -> bool:
    """Return whether `shown` is the tick `value`, apart from the rounding errors of floats."""
    return abs(shown - value) <= step / 1_000
