"""Formats a metric's value and its value in another run with the same digits and the same unit."""

import math
import re
from collections.abc import Iterator
from functools import lru_cache
from itertools import product
from typing import NamedTuple

from engine.base.viewdata.formatting import NO_VALUE
from engine.base.viewdata.panes import MetricView
from widgets.kit.digits import MULTIPLES, FormattedNumber, parse_number
from widgets.kit.text import clean
from widgets.metrics.values import append_unit, value_forms

DIVIDER = " │ "  # between the run's value and the value without the fault
SAME = "same"  # instead of a value without the fault that equals the run's
WIDE_RATIO = 1.25

Pair = tuple[str, str]


class PairForms(NamedTuple):
    """The ways to write two values, the most informative first.

    `coarse` are the shortest. They may hide the difference or mix two formats, so they are a last resort.
    """

    precise: tuple[Pair, ...]
    coarse: tuple[Pair, ...] = ()


def differ_widely(own: str, other: str) -> bool:
    """Return whether two formatted values differ by more than luck usually makes them."""
    first, second = parse_number(own), parse_number(other)
    if first is None or second is None:
        return own != other
    low, high = sorted([abs(first.value), abs(second.value)])
    return high > WIDE_RATIO * low


def control_forms(metric: MetricView) -> PairForms:
    """Return the ways to write the metric's value and its value without the fault."""
    is_same = metric.control == metric.value != NO_VALUE
    return pair_forms(metric.value, SAME if is_same else metric.control, metric.unit)


@lru_cache(maxsize=256)
def pair_forms(own: str, other: str, unit: str) -> PairForms:
    """Return the ways to write two formatted values of one metric. They lose digits first, and then their units."""
    own, other = clean(own), clean(other)
    first, second = parse_number(own), parse_number(other)
    separate = list(product(value_forms(own), value_forms(other)))
    if own == other == NO_VALUE:
        return PairForms(tuple([(text, text) for text in value_forms(own)]))
    if first is None or second is None or first.suffix != second.suffix:
        return PairForms(_with_and_without_unit(separate, unit))
    exact, *rounded = _in_one_format(first, second)
    precise = [pair for pair in rounded if _is_precise(pair) and (pair[0] != pair[1] or own == other)]
    coarse = [(own, other), *rounded, separate[-1]]
    return PairForms(_with_and_without_unit([exact, *precise], unit), _with_and_without_unit(coarse, unit))


def _known_decimals(number: FormattedNumber) -> float:
    """Return the decimals that can be written without inventing a digit. `format_metric` omits only zeros."""
    if not number.decimals:
        return math.inf
    is_small = 0 < abs(number.value) < 0.01  # it has two significant digits
    return max(number.decimals, 1 - math.floor(math.log10(abs(number.value)))) if is_small else number.decimals


def _format(number: FormattedNumber, places: int, size: float = 1, letter: str = "") -> str:
    """Return `number` in multiples of `size`. One that would read as zero is written as `<0.01`."""
    if number.value > 0 and not round(number.value / size, places):
        return f"<{10**-places:.{places}f}{letter}{number.suffix}"
    return f"{number.value / size:z,.{places}f}{letter}{number.suffix}"


def _in_one_format(first: FormattedNumber, second: FormattedNumber) -> Iterator[Pair]:
    """Yield both numbers with all their digits, and then with ever fewer."""
    decimals = int(min(max(first.decimals, second.decimals), _known_decimals(first), _known_decimals(second)))
    for places in range(decimals, -1, -1):
        yield _format(first, places), _format(second, places)
    for (size, letter), places in product(MULTIPLES, (1, 0)):
        if max(abs(first.value), abs(second.value)) >= size:
            yield _format(first, places, size, letter), _format(second, places, size, letter)


def _is_precise(pair: Pair) -> bool:
    """Return whether one of two rounded numbers has two significant digits, and none has lost them all."""
    digits = [len(re.sub(r"\D", "", text).lstrip("0")) for text in pair]
    return max(digits) > 1 and not any(text.startswith("<") for text in pair)


def _with_and_without_unit(pairs: list[Pair], unit: str) -> tuple[Pair, ...]:
    with_unit = [(append_unit(own, unit), append_unit(other, unit)) for own, other in pairs]
    return tuple(dict.fromkeys([*with_unit, *pairs]))
