"""The label, value and unit of a metric as text, for the table and the charts."""

from math import isfinite

from engine.base.viewdata.formatting import NO_VALUE, WHOLE_RUN
from engine.base.viewdata.panes import MetricView
from widgets.kit.digits import with_fewer_digits
from widgets.kit.text import clean

MAX_SYMBOL_LENGTH = 2  # a unit this short, such as s or /s, always follows its value
MIN_LABEL_WIDTH = 6  # a value does not shorten its label further
NO_DATA = ("no data", "n/a")


def unit_of(metric: MetricView) -> str:
    """Return the metric's unit, or "" while it has no value."""
    return clean(metric.unit) if {metric.value, metric.rival} - {NO_VALUE, ""} else ""


def long_unit(metric: MetricView) -> str:
    """Return the metric's unit if it is a word, which `with_unit` leaves out."""
    unit = unit_of(metric)
    return unit if len(unit) > MAX_SYMBOL_LENGTH else ""


def period_mark(metric: MetricView) -> str:
    """Return a blank and `so far` if the value covers the whole run."""
    return f" {WHOLE_RUN}" if metric.cumulative else ""


def full_label(metric: MetricView) -> str:
    """Return the metric's label and its `period_mark`."""
    return clean(metric.label) + period_mark(metric)


def value_forms(value: str) -> list[str]:
    """Return a formatted value without its unit, at several lengths, longest first."""
    return list(NO_DATA) if value == NO_VALUE else with_fewer_digits(clean(value))


def with_unit(metric: MetricView, value: str) -> str:
    """Return a formatted value of `metric` with its unit, if that is a symbol."""
    return NO_DATA[0] if value == NO_VALUE else append_unit(clean(value), metric.unit)


def append_unit(value: str, unit: str) -> str:
    """Return a number with its unit if that is a symbol, as in `5s`, `5/s` or `5 tx`. Other text is unchanged."""
    unit = clean(unit)
    if len(unit) > MAX_SYMBOL_LENGTH or not value.rstrip("kMG")[-1:].isdigit():
        return value
    gap = " " if len(unit) > 1 and unit.isalpha() else ""
    return f"{value}{gap}{unit}"


def theory_texts(metric: MetricView) -> tuple[str, ...]:
    """Return the theoretical value, or else that the run has left its conditions, longest first; empty without one."""
    if metric.theory:
        return (clean(metric.theory),)
    return ("no longer applies", "n/a") if any(map(isfinite, metric.theory_series)) else ()
