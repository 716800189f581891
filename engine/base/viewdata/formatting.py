"""Formats the values of metrics and parameters for display."""

import math
from collections.abc import Mapping
from typing import Any

NO_VALUE = "–"
"""Shown for a metric that has no value."""
NO_FAULT = "no fault"  # the label of a control run
WITHOUT = "without"  # and of one that omits only the latest faults
NOT_READY = "…"  # the value of a control run that has not caught up
CATCHING_UP = "catching up"  # explains that value
UNKNOWN = "?"  # and of one that has failed
WHOLE_RUN = "so far"
"""Follows the label of a value that covers the whole run."""


def format_metric(value: Any, *, percent: bool = False) -> str:
    """Format a metric's `value` with three or four digits, or as `–` if it has none.

    For a value per agent, show the largest and its agent, or `–` if all are zero.
    """
    if value is None:
        return NO_VALUE
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, Mapping):
        if not any(value.values()):
            return NO_VALUE
        largest = max(value, key=lambda name: (value[name], name))
        return f"{largest} {format_metric(value[largest], percent=percent)}"
    if percent:
        return format_percent(value)
    if isinstance(value, int):
        return f"{value:,}"
    if not isinstance(value, float):
        return str(value)
    if not math.isfinite(value):
        return NO_VALUE
    return f"{value:.2g}" if 0 < abs(value) < 0.01 else format_decimal(value, 2)


def format_setting(value: Any) -> str:
    """Format the `value` of a parameter as a user would type it after `-p NAME=`."""
    if isinstance(value, bool):
        return "yes" if value else "no"
    return f"{value:g}" if isinstance(value, float) else str(value)


def format_decimal(value: float, places: int = 1) -> str:
    """Format `value` with `places` decimals, or with none if they are all zero: `2.5`, `1,204`."""
    return f"{value:z,.{places}f}".removesuffix("." + "0" * places)


def format_percent(share: float) -> str:
    """Format a share of 1 as a percentage with at most one decimal: `12.5%`, `100%`."""
    return f"{format_decimal(100 * share)}%"
