"""The reason for a recommended pool size, with numbers from which a reader can compute that size."""

from __future__ import annotations

from collections.abc import Callable
from fractions import Fraction
from functools import partial
from math import floor

from engine.base.plural import plural
from engine.base.viewdata.formatting import format_decimal
from scenarios.scaling.policies import size_for_rate

MAX_PLACES = 9


def _rounded(value: Fraction, places: int, size_for: Callable[[Fraction], int]) -> Fraction:
    """Round `value` to `places` decimals, or to as many more as `size_for` needs to return the same size.

    Sizes are rounded up, so a repeating decimal that gives a whole size must be rounded down.
    """
    size = size_for(value)
    for count in range(places, MAX_PLACES):
        if size_for(round(value, count)) == size:
            return round(value, count)
    scale = 10 ** (places + 2)
    return Fraction(floor(value * scale), scale)


def _decimal(value: Fraction) -> str:
    text = format_decimal(float(value), MAX_PLACES)
    return text.rstrip("0") if "." in text else text


def utilization_reason(
    utilization: Fraction, reports: int, unknown: int, target: Fraction, size_for: Callable[[Fraction], int]
) -> str:
    """Describe the mean `utilization` of `reports` workers. Another `unknown` workers have not reported theirs."""
    percent = _decimal(100 * _rounded(utilization, 2, size_for))
    others = f" ({unknown:,} more without a report)" if unknown else ""
    return f"reported utilization {percent}% on {plural(reports, 'worker')}{others}, target {_decimal(100 * target)}%"


def queue_reason(tasks: int, target: Fraction) -> str:
    """Describe the number of queued or running tasks, and the `target` for each worker."""
    return f"{plural(tasks, 'task')} in the system, target {_decimal(target)} per worker"


def forecast_reason(rate: Fraction, service: Fraction, target: Fraction, lookahead: float, extra: int) -> str:
    """Describe `rate` tasks/s of `service` seconds each within `lookahead` seconds, and `extra` workers."""
    service = _rounded(service, 2, partial(size_for_rate, rate, target=target))
    rate = _rounded(rate, 1, partial(size_for_rate, service=service, target=target))
    load = f"{_decimal(rate)} tasks/s of {_decimal(service)}s each within {lookahead:g}s"
    backlog = f", plus {plural(extra, 'worker')} for the backlog" if extra else ""
    return f"forecast {load}, target {_decimal(100 * target)}%{backlog}"
