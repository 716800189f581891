"""Writes the numbers and the limits in the reason for a pool size, so that a reader can repeat the calculation."""

from collections.abc import Callable
from fractions import Fraction
from math import floor

from engine.base.plural import plural
from engine.base.viewdata.formatting import format_decimal
from scenarios.scaling.protocol.autoscaler.policies import affordable_size, spare_budget

MAX_PLACES = 9


def round_for_size(value: Fraction, places: int, size_for: Callable[[Fraction], object]) -> Fraction:
    """Round `value` to `places` decimals, or to as many more as `size_for` needs to return the same size.

    Sizes are rounded up, so a repeating decimal that gives a whole size must be rounded down.
    """
    size = size_for(value)
    for count in range(places, MAX_PLACES):
        if size_for(round(value, count)) == size:
            return round(value, count)
    scale = 10 ** (places + 2)
    return Fraction(floor(value * scale), scale)


def format_number(value: Fraction) -> str:
    text = format_decimal(float(value), MAX_PLACES)
    return text.rstrip("0") if "." in text else text


def format_percent(share: Fraction) -> str:
    return f"{format_number(100 * share)}%"


def rate_limit_reason(size: int, earlier: int, period: float) -> str:
    """Derive the largest allowed `size` from the `earlier` one of `period` seconds ago."""
    step = "twice" if size == 2 * earlier else f"{size - earlier} more than"
    return f"the rate limit is {size} ({step} the {plural(earlier, 'worker')} of {period:g}s ago)"


def budget_reason(budget: Fraction, time_left: Fraction, period: Fraction, low: int) -> str:
    """Derive the result of `affordable_size` from its arguments."""
    if time_left <= 0:
        return f"the budget expired at the horizon, so the minimum of {low} applies"
    period = min(period, time_left)
    spare = round_for_size(spare_budget(budget, time_left, low), 0, lambda seconds: seconds // period)
    calculation = f"minimum {low} + {format_number(spare)} spare worker-seconds ÷ {format_number(period)}s"
    return f"the budget allows {affordable_size(budget, time_left, period, low)} ({calculation})"
