"""Operations on symbols that JSONPath and JSONata have in common."""

import operator
import re
from collections.abc import Callable
from typing import Any

from scenarios.workflow.protocol.asl.analysis import formulas
from scenarios.workflow.protocol.asl.analysis.formulas import Formula, Not, Pattern, Test
from scenarios.workflow.protocol.asl.analysis.slots import Slot
from scenarios.workflow.protocol.asl.analysis.symbols import (
    NUMBER,
    TEXT,
    UNKNOWN,
    Encoding,
    Record,
    Symbol,
    join,
    literal_of,
    why_absent,
    with_field,
)

ORDERINGS: dict[str, Callable[[Any, Any], Any]] = {
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
}


def compare(left: Symbol, relation: str, right: Symbol) -> Formula:
    """Return the test for a comparison in a filter or in JSONata, such as `<=`. Equality is `=` or `==`."""
    if relation not in ORDERINGS:
        equality = formulas.relation(left, right, operator.eq, TEXT)
        return Not(equality) if relation == "!=" else equality

    def holds(first: Any, second: Any) -> bool | None:
        try:
            return bool(ORDERINGS[relation](first, second))
        except TypeError:
            return None

    return formulas.relation(left, right, holds, NUMBER)


def contains(text: Symbol, part: str) -> Test:
    """Return the test that `text` contains `part`."""
    candidates = (part, Pattern(("", part)), formulas.OTHER_TEXT)
    return Test(text, lambda value: part in value if isinstance(value, str) else None, candidates)


def first_word(pattern: str) -> str:
    """Return the first literal text in a regular expression. No other text is tried as a match."""
    return next(iter(re.findall(r"(?<![\\\w\[-])[\w @-]+", pattern)), "")


def split(text: Symbol, separator: str) -> Symbol:
    """Return the array of the parts of `text`."""
    parts = text.decoded(Encoding("parts", separator))
    parts.expect([])
    return parts


def any_member(value: Symbol) -> Symbol:
    """Return a field of `value` for a wildcard or a computed name."""
    if isinstance(value, Slot) and value.shape.fields:
        return join([value.member(next(iter(value.members or value.shape.fields))), UNKNOWN])
    member = value.member("key")
    return UNKNOWN if why_absent(member) else member


def index_of(symbol: Symbol) -> int | None:
    """Return the literal index that `symbol` is, if it is a plausible one."""
    value = literal_of(symbol)
    return value if type(value) is int and abs(value) < 1_000 else None


def merge(first: Symbol, second: Symbol) -> Symbol:
    """Return an object with the fields of both, in which those of `second` win."""
    if not isinstance(second, Record) or second.base:
        return join([second, first])
    for name, value in second.fields.items():
        first = with_field(first, [name], value)
    return first
