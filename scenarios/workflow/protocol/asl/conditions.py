"""Compiles the condition of a Choice Rule."""

import operator
import re
from collections.abc import Callable
from typing import Any

from msgspec import Struct

from scenarios.workflow.protocol.asl.fields import Fields
from scenarios.workflow.protocol.asl.paths import Path
from scenarios.workflow.protocol.asl.scope import MISSING, Constant, Expression, Scope
from scenarios.workflow.protocol.asl.settings import (
    BOOLEAN,
    NUMBER,
    STRING,
    TIMESTAMP,
    ValueType,
    read_literal,
    read_setting,
)
from scenarios.workflow.protocol.asl.templates import read_path

_INVALID = Constant(False)
_RELATIONS = {
    "Equals": operator.eq,
    "LessThan": operator.lt,
    "GreaterThan": operator.gt,
    "LessThanEquals": operator.le,
    "GreaterThanEquals": operator.ge,
}
_TYPES = {"String": STRING, "Numeric": NUMBER, "Timestamp": TIMESTAMP, "Boolean": BOOLEAN}


def pattern_pieces(pattern: str) -> list[str]:
    """Return the texts around each `*` of a StringMatches pattern, in which a backslash escapes a character."""
    pieces = [""]
    for token in re.findall(r"\\[\\*]|.", pattern, re.DOTALL):
        if token == "*":
            pieces.append("")
        else:
            pieces[-1] += token[-1]
    return pieces


def matches_pattern(text: str, pattern: str) -> bool:
    """Return whether `text` matches `pattern`, in which `*` is any text."""
    pieces = pattern_pieces(pattern)
    if len(pieces) == 1:
        return text == pieces[0]
    first, *middle, last = pieces
    offset = len(first)
    for piece in middle:
        if (found := text.find(piece, offset)) < 0:
            return False
        offset = found + len(piece)
    return text.startswith(first) and text.endswith(last, offset)


_COMPARISONS: dict[str, tuple[ValueType, Callable[[Any, Any], Any]]] = {
    f"{prefix}{relation}{suffix}": (kind, compare)
    for prefix, kind in _TYPES.items()
    for relation, compare in _RELATIONS.items()
    for suffix in ("", "Path")
    if kind is not BOOLEAN or relation == "Equals"
} | {"StringMatches": (STRING, matches_pattern)}
_TYPE_TESTS = ("IsPresent", "IsNull", *(f"Is{name}" for name in _TYPES))


class Junction(Struct, frozen=True):
    """And, which `needs_all` of its parts to be true, or Or."""

    parts: tuple[Expression, ...]
    needs_all: bool

    def __call__(self, scope: Scope) -> bool:
        return (all if self.needs_all else any)(part(scope) for part in self.parts)


class Negation(Struct, frozen=True):
    """Not."""

    part: Expression

    def __call__(self, scope: Scope) -> bool:
        return not self.part(scope)


class TypeTest(Struct, frozen=True):
    """A test such as IsPresent or IsString, whose answer must be `expected`."""

    variable: Path
    name: str
    expected: bool

    def __call__(self, scope: Scope) -> bool:
        return self.holds(self.variable.find(scope) if self.name == "IsPresent" else self.variable(scope))

    def holds(self, value: Any) -> bool:
        """Return the result for this value of the variable."""
        if self.name == "IsPresent":
            return (value is not MISSING) == self.expected
        if self.name == "IsNull":
            return (value is None) == self.expected
        return (_TYPES[self.name.removeprefix("Is")].convert(value) is not None) == self.expected


class Comparison(Struct, frozen=True):
    """Compares a variable with a path, or with a Constant that is already converted to `kind`."""

    variable: Path
    other: Expression
    kind: ValueType
    compare: Callable[[Any, Any], Any]

    def __call__(self, scope: Scope) -> bool:
        """Return the result, which is false if either side has the wrong type."""
        left = self.kind.convert(self.variable(scope))
        right = self.other.value if isinstance(self.other, Constant) else self.kind.convert(self.other(scope))
        return left is not None and right is not None and bool(self.compare(left, right))


def read_condition(fields: Fields) -> Expression:
    """Return the condition of a rule as an expression that is true or false."""
    if fields.is_jsonata:
        fields.one_of("Condition", required=True)
        return read_setting(fields, "Condition", BOOLEAN, required=True) or _INVALID
    name = fields.one_of("And", "Or", "Not", *_COMPARISONS, *_TYPE_TESTS)
    if name in ("And", "Or"):
        parts = [_read_nested(rule) for rule in fields.children(name, "a nested Choice Rule", required=True)]
        return Junction(tuple(parts), needs_all=name == "And")
    if name == "Not":
        rule = fields.child(name, "a nested Choice Rule")
        return Negation(_read_nested(rule) if rule else _INVALID)
    variable = read_path(fields, "Variable", required=bool(name))
    if not name and fields.values.keys() <= {"Variable", "Next", "Comment", "Assign"}:  # else a field is unknown
        fields.report.error(fields.location, f"{fields.noun} needs And, Or, Not or a comparison such as StringEquals")
    if variable is None or not name:
        return _INVALID
    if name in _TYPE_TESTS:
        return TypeTest(variable, name, read_literal(fields, name, BOOLEAN, required=True))
    kind, compare = _COMPARISONS[name]
    if name.endswith("Path"):
        return Comparison(variable, read_path(fields, name) or _INVALID, kind, compare)
    return Comparison(variable, Constant(read_literal(fields, name, kind, required=True)), kind, compare)


def _read_nested(fields: Fields) -> Expression:
    condition = read_condition(fields)
    fields.finish()
    return condition
