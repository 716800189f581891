"""Formats a metric's value and its value in another run with the same digits and the same unit."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator
from functools import lru_cache
from itertools import product
from typing import NamedTuple

from engine.base.viewdata.formatting import NO_VALUE
from engine.base.viewdata.panes import MetricView
from widgets.kit.digits import MULTIPLES
from widgets.kit.text import clean
from widgets.metrics.values import append_unit, value_forms

DIVIDER = " │ "  # between the run's value and the value without the fault
SAME = "same"  # instead of a value without the fault that equals the run's
_NUMBER = re.compile(r"(-?[0-9][0-9,]*(?:\.([0-9]+))?)(%?)")

Pair = tuple[str, str]


class PairForms(NamedTuple):
    """The ways to write two values, the most informative first.

    `coarse` are the shortest. They may hide the difference or mix two formats, so they are a last resort.
    """

    precise: tuple[Pair, ...]
    coarse: tuple[Pair, ...] = ()


class _Number(NamedTuple):
    value: float
    decimals: int
    suffix: str

    @property
    def known_decimals(self) -> float:
        """The decimals that can be written without inventing a digit. `format_metric` omits only zeros."""
        if not self.decimals:
            return math.inf
        is_small = 0 < abs(self.value) < 0.01  # it has two significant digits
        return max(self.decimals, 1 - math.floor(math.log10(abs(self.value)))) if is_small else self.decimals

    def format(self, places: int, size: float = 1, letter: str = "") -> str:
        """Return the number in multiples of `size`. One that would read as zero is written as `<0.01`."""
        if self.value > 0 and not round(self.value / size, places):
            return f"<{10**-places:.{places}f}{letter}{self.suffix}"
        return f"{self.value / size:z,.{places}f}{letter}{self.suffix}"


def control_forms(metric: MetricView) -> PairForms:
    """Return the ways to write the metric's value and its value without the fault."""
    is_same = metric.control == metric.value != NO_VALUE
    return pair_forms(metric.value, SAME if is_same else metric.control, metric.unit)


@lru_cache(maxsize=256)
def pair_forms(own: str, other: str, unit: str) -> PairForms:
    """Return the ways to write two formatted values of one metric. They lose digits first, and then their units."""
    own, other = clean(own), clean(other)
    first, second = _parse(own), _parse(other)
    separate = list(product(value_forms(own), value_forms(other)))
    if own == other == NO_VALUE:
        return PairForms(tuple([(text, text) for text in value_forms(own)]))
    if first is None or second is None or first.suffix != second.suffix:
        return PairForms(_with_and_without_unit(separate, unit))
    exact, *rounded = _in_one_format(first, second)
    precise = [pair for pair in rounded if _is_precise(pair) and (pair[0] != pair[1] or own == other)]
    coarse = [(own, other), *rounded, separate[-1]]
    return PairForms(_with_and_without_unit([exact, *precise], unit), _with_and_without_unit(coarse, unit))


def _parse(text: str) -> _Number | None:
    match = None if text == NO_VALUE else _NUMBER.fullmatch(text)
    return match and _Number(float(match[1].replace(",", "")), len(match[2] or ""), match[3])


def _in_one_format(first: _Number, second: _Number) -> Iterator[Pair]:
    """Yield both numbers with all their digits, and then with ever fewer."""
    decimals = int(min(max(first.decimals, second.decimals), first.known_decimals, second.known_decimals))
    for places in range(decimals, -1, -1):
        yield first.format(places), second.format(places)
    for (size, letter), places in product(MULTIPLES, (1, 0)):
        if max(abs(first.value), abs(second.value)) >= size:
            yield first.format(places, size, letter), second.format(places, size, letter)


def _is_precise(pair: Pair) -> bool:
    """Return whether one of two rounded numbers has two significant digits, and none has lost them all."""
    digits = [len(re.sub(r"\D", "", text).lstrip("0")) for text in pair]
    return max(digits) > 1 and not any(text.startswith("<") for text in pair)


def _with_and_without_unit(pairs: list[Pair], unit: str) -> tuple[Pair, ...]:
    with_unit = [(append_unit(own, unit), append_unit(other, unit)) for own, other in pairs]
    with_one_unit = [(append_unit(own, unit), other) for own, other in pairs]
    return tuple(dict.fromkeys([*with_unit, *with_one_unit, *pairs]))
