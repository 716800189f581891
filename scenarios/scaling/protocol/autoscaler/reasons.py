"""The reason for a recommended pool size, as a calculation that a reader can repeat."""

from __future__ import annotations

from collections.abc import Callable
from fractions import Fraction
from functools import partial
from math import ceil, floor

from engine.base.plural import plural
from engine.base.viewdata.formatting import format_decimal
from scenarios.scaling.protocol.autoscaler.policies import (
    TOLERANCE,
    affordable_size,
    assumed_metric,
    size_for_queue,
    size_for_rate,
    spare_budget,
)

MAX_PLACES = 9


def _rounded(value: Fraction, places: int, size_for: Callable[[Fraction], object]) -> Fraction:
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


def _percent(share: Fraction) -> str:
    return f"{_decimal(100 * share)}%"


def utilization_reason(
    utilization: Fraction, target: Fraction, size: int, *, reports: int, missing: int, starting: int
) -> str:
    """Derive the recommended `size` from the mean `utilization` of `reports` workers.

    Another `missing` workers have not reported theirs, and `starting` workers are not ready yet.
    """
    assumed = assumed_metric(utilization, target)

    def size_for(mean: Fraction) -> int:
        return ceil((mean * reports + assumed * missing) / target)

    unreported = ""
    if unknown := missing if assumed else missing + starting:
        verb = "counts" if unknown == 1 else "count"
        unreported = f"; {plural(unknown, 'worker')} without a report {verb} as {'busy' if assumed else 'idle'}"
    if size_for(utilization) != size:  # the tolerance, or the workers without a report, cancelled the change
        is_close = abs(utilization / target - 1) <= TOLERANCE
        verdict = f"is within the tolerance of target {_percent(target)}" if is_close else "requires no change"
        return f"reported utilization {_percent(round(utilization, 2))} {verdict}{unreported}"
    load = f"reported utilization {_percent(_rounded(utilization, 2, size_for))} × {plural(reports, 'worker')}"
    if assumed and missing:
        load = f"({load} + {_percent(assumed)} × {missing:,})"
    return f"{load} ÷ target {_percent(target)} rounds up to {size}{unreported}"


def queue_reason(tasks: int, target: Fraction) -> str:
    """Derive the size from the number of queued or running tasks, and the `target` for each worker."""
    size = size_for_queue(tasks, target)
    return f"{plural(tasks, 'task')} in the system ÷ target {_decimal(target)} per worker rounds up to {size}"


def forecast_reason(rate: Fraction, service: Fraction, target: Fraction, backlog: int, period: Fraction) -> str:
    """Derive the size for `rate` tasks/s of `service` seconds each, and for `backlog` tasks in `period` seconds."""

    def sizes_for(seconds: Fraction) -> tuple[int, int]:
        return size_for_rate(rate, seconds, target), size_for_rate(backlog / period, seconds, Fraction(1))

    size, extra = sizes_for(service)
    service = _rounded(service, 2, sizes_for)
    rate = _rounded(rate, 1, partial(size_for_rate, service=service, target=target))
    load = f"forecast {_decimal(rate)} tasks/s × {_decimal(service)}s each"
    text = f"{load} ÷ target {_percent(target)} rounds up to {size}"
    if extra:  # without a comma, at which the status line could cut the sum short
        text += f" plus {extra} to clear a backlog of {plural(backlog, 'task')} in {_decimal(period)}s"
    return text


def rate_limit_reason(size: int, earlier: int, period: float) -> str:
    """Derive the largest allowed `size` from the `earlier` one of `period` seconds ago."""
    step = "twice" if size == 2 * earlier else f"{size - earlier} more than"
    return f"the rate limit is {size} ({step} the {plural(earlier, 'worker')} of {period:g}s ago)"


def budget_reason(budget: Fraction, time_left: Fraction, period: Fraction, low: int) -> str:
    """Derive the result of `affordable_size` from its arguments."""
    if time_left <= 0:
        return f"the budget expired at the horizon, so the minimum of {low} applies"
    period = min(period, time_left)
    spare = _rounded(spare_budget(budget, time_left, low), 0, lambda seconds: seconds // period)
    calculation = f"minimum {low} + {_decimal(spare)} spare worker-seconds ÷ {_decimal(period)}s"
    return f"the budget allows {affordable_size(budget, time_left, period, low)} ({calculation})"
