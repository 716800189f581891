"""Conditions on symbols. A test lists the values that are worth trying, so that a solver can make it true or false."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any, NamedTuple

from engine.base.duration import SECOND
from scenarios.workflow.protocol.asl.analysis.slots import Slot
from scenarios.workflow.protocol.asl.analysis.symbols import (
    NUMBER,
    TEXT,
    Composite,
    Known,
    Symbol,
    join,
    leaves,
    literal_of,
)
from scenarios.workflow.protocol.asl.scope import MISSING
from scenarios.workflow.protocol.asl.timestamps import format_timestamp, parse_timestamp
from scenarios.workflow.protocol.asl.values import is_number

MAX_NESTED_CONDITIONS = 5
OTHER_TEXT = "other"

_DAY = 86_400 * SECOND


class Pattern(NamedTuple):
    """A value to try: the slot's own text in place of the first gap between these `pieces`."""

    pieces: Sequence[str]


class Test(NamedTuple):
    """A test of one symbol. `holds` returns None for a value that makes the test fail with an error.

    If the test compares two slots, it sets `partner` to `partner_value` and varies only the first.
    """

    symbol: Symbol
    holds: Callable[[Any], bool | None]
    candidates: Sequence[Any]
    partner: Symbol | None = None
    partner_value: Any = None


class Combination(NamedTuple):
    """A conjunction, which `needs_all` of its parts, or a disjunction."""

    parts: Sequence[Formula]
    needs_all: bool


class Not(NamedTuple):
    """A negation."""

    part: Formula


Formula = Test | Combination | Not


class Conditional(Composite):
    """A value that is `then` if `formula` holds, and `otherwise` if it does not. Create it with `conditional`."""

    def __init__(self, formula: Formula, then: Symbol, otherwise: Symbol) -> None:
        self.formula = formula
        self.then = then
        self.otherwise = otherwise

    def options(self) -> Sequence[Symbol]:
        return self.then, self.otherwise

    def derive(self, step: Callable[[Symbol], Symbol]) -> Symbol:
        return conditional(self.formula, step(self.then), step(self.otherwise))


def conditional(formula: Formula, then: Symbol, otherwise: Symbol) -> Symbol:
    """Return a value that depends on `formula`. The dependence is dropped where conditions pile up."""
    symbol = Conditional(formula, then, otherwise)
    options = leaves(symbol)
    return symbol if len(options) <= 2**MAX_NESTED_CONDITIONS else join(options)


def predicate(formula: Formula) -> Symbol:
    """Return the truth value of `formula`."""
    return conditional(formula, Known(True), Known(False))


def is_true(symbol: Symbol) -> Formula:
    """Return the test that `symbol` counts as true."""
    return Test(symbol, lambda value: value is not MISSING and bool(value), (True, False, MISSING))


def exists(symbol: Symbol) -> Formula:
    """Return the test that `symbol` has a value."""
    return Test(symbol, lambda value: value is not MISSING, (MISSING,))


def relation(left: Symbol, right: Symbol, holds: Callable[[Any, Any], bool | None], example: Any) -> Formula:
    """Return the test that `holds` for two symbols, whose values are like `example` unless one is a literal."""
    if not _has_slots(left) and _has_slots(right):
        return relation(right, left, lambda second, first: holds(first, second), example)
    literal = MISSING if _has_slots(right) else literal_of(right)
    value = example if literal is MISSING else literal
    if value is not None and not isinstance(value, (dict, list)) and value != "":
        usual = NUMBER if is_number(value) else value
        left.expect(usual)
        right.expect(usual)
    partner = right if _has_slots(right) else None
    return Test(left, lambda candidate: holds(candidate, value), _neighbours(value), partner, value)


def _has_slots(symbol: Symbol) -> bool:
    return any(isinstance(leaf, Slot) for leaf in leaves(symbol))


def _neighbours(value: Any) -> list[Any]:
    """Return `value`, and values on both sides of it."""
    if isinstance(value, bool):
        return [value, not value]
    if is_number(value):
        return [value, value + 1, value - 1, value + 0.001, value - 0.001]
    if (time := parse_timestamp(value)) is not None:
        with suppress(OverflowError):
            return [value, *[format_timestamp(time + offset) for offset in (_DAY, -_DAY, SECOND, -SECOND)]]
    return [value, OTHER_TEXT, f"{value}-2", ""] if isinstance(value, str) else [value, TEXT]
