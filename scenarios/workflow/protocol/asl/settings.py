"""Typed settings of a state, such as `TimeoutSeconds`: a literal, a placeholder, a JSONata expression or a path."""

from collections.abc import Callable
from typing import Any, NamedTuple

from msgspec import Struct

from scenarios.workflow.protocol.asl.errors import QUERY_EVALUATION_ERROR, RUNTIME, EvaluationError
from scenarios.workflow.protocol.asl.fields import Fields
from scenarios.workflow.protocol.asl.lint import lint_text
from scenarios.workflow.protocol.asl.scope import Constant, Expression, Scope
from scenarios.workflow.protocol.asl.templates import is_jsonata_text, read_path, read_path_or_call, read_template
from scenarios.workflow.protocol.asl.timestamps import EPOCH, parse_timestamp
from scenarios.workflow.protocol.asl.values import describe, is_integer, is_number, is_placeholder, to_text

MAX_SECONDS = 99_999_999


class ValueType(NamedTuple):
    """A type of setting. `convert` returns None for a value of another type.

    `stand_in` replaces a placeholder in a field that is required, and `example` is the value in generated data.
    """

    description: str
    convert: Callable[[Any], Any]
    example: Any
    stand_in: Any = 1


def integer(low: int, high: int = MAX_SECONDS, example: int = 2) -> ValueType:
    """Return the type of the whole numbers from `low` to `high`."""
    return ValueType(
        f"a whole number from {low} to {high:,}",
        lambda value: int(value) if is_integer(value) and low <= value <= high else None,
        example,
    )


def number(low: float, high: float) -> ValueType:
    """Return the type of the numbers from `low` to `high`."""
    return ValueType(
        f"a number from {low:,} to {high:,}",
        lambda value: value if is_number(value) and low <= value <= high else None,
        low,
    )


def _instance_of(kind: type) -> Callable[[Any], Any]:
    return lambda value: value if isinstance(value, kind) else None


NUMBER = ValueType("a number", lambda value: value if is_number(value) else None, 2)
STRING = ValueType("a string", _instance_of(str), "text")
BOOLEAN = ValueType("true or false", _instance_of(bool), True, stand_in=True)
ARRAY = ValueType("an array", _instance_of(list), [], stand_in=[])
TIMESTAMP = ValueType(f"a timestamp such as {EPOCH}", parse_timestamp, EPOCH, stand_in=EPOCH)


def read_literal(fields: Fields, name: str, kind: ValueType, *, required: bool = False) -> Any:
    """Return the converted value of a field that cannot be computed, or None if it is absent or invalid."""
    if not fields.has(name):
        return None
    value = fields.values[name]
    converted = kind.convert(value)
    if converted is None and is_placeholder(value):
        effect = f"counts as {to_text(kind.stand_in)}" if required else "is ignored"
        fields.report.warn(fields.at(name), f"{name} is the placeholder {value}, which {effect}")
        return kind.convert(kind.stand_in) if required else None
    if converted is None:
        fields.error(name, f"{name} must be {kind.description}, not {describe(value)}")
    else:
        fix = f"use {name}Path" if fields.allows(f"{name}Path") else f"{name} cannot be computed"
        lint_text(value, fields.report, fields.at(name), is_jsonata=fields.is_jsonata, path_fix=fix)
    return converted


def read_setting(
    fields: Fields, name: str, kind: ValueType, *, required: bool = False, allows_call: bool = False
) -> Expression | None:
    """Return the field `name` or, with JSONPath, its alternative `namePath`. Return None if neither is present.

    With `allows_call`, the alternative may be an intrinsic function.
    """
    field = fields.one_of(name) if fields.is_jsonata else fields.one_of(name, f"{name}Path")
    if not field:
        return None
    if field != name:
        source = read_path_or_call(fields, field) if allows_call else read_path(fields, field)
        return source and Checked(source, fields.field_name(field), kind, RUNTIME)
    if fields.is_jsonata and is_jsonata_text(fields.values[name]):
        source = read_template(fields, name)
        return source and Checked(source, fields.field_name(name), kind, QUERY_EVALUATION_ERROR)
    value = read_literal(fields, name, kind, required=required)
    return None if value is None else Constant(value)


class Checked(Struct, frozen=True):
    """An expression that converts the value of `source` to `kind`, or raises the error named `error`."""

    source: Expression
    field: str
    kind: ValueType
    error: str

    def __call__(self, scope: Scope) -> Any:
        value = self.source(scope)
        converted = self.kind.convert(value)
        if converted is None and isinstance(value, str) and value.isdecimal() and len(value) < 10:
            converted = self.kind.convert(int(value))  # AWS accepts a number in a string
        if converted is None:
            problem = f"the value must be {self.kind.description}, not {describe(value)}"
            raise EvaluationError(self.error, self.field, problem)
        return converted
