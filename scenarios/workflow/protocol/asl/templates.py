"""Compiles the fields that compute values: paths, Payload Templates, and values that contain JSONata."""

from collections.abc import Callable
from functools import partial
from typing import Any

from msgspec import Struct

from engine.base.errors import abbreviate
from scenarios.workflow.protocol.asl.errors import ExpressionError
from scenarios.workflow.protocol.asl.fields import Fields, Report
from scenarios.workflow.protocol.asl.intrinsics import compile_path_or_call
from scenarios.workflow.protocol.asl.lint import lint_text
from scenarios.workflow.protocol.asl.paths import Path
from scenarios.workflow.protocol.asl.scope import Constant, Expression, Scope
from scenarios.workflow.protocol.asl.source import Location
from scenarios.workflow.protocol.asl.values import describe

_INVALID = Constant(None)  # stands in for an expression after an error, so that validation can continue


class ObjectTemplate(Struct, frozen=True):
    """An object in which at least one member is computed."""

    members: dict[str, Expression]

    def __call__(self, scope: Scope) -> Any:
        return {name: member(scope) for name, member in self.members.items()}


class ArrayTemplate(Struct, frozen=True):
    """An array in which at least one item is computed."""

    items: list[Expression]

    def __call__(self, scope: Scope) -> Any:
        return [item(scope) for item in self.items]


def read_path(fields: Fields, name: str, *, required: bool = False) -> Path | None:
    """Return a field that holds a path."""
    text = fields.get(name, str, required=required)
    try:
        return None if text is None else Path(text, fields.field_name(name))
    except ExpressionError as error:
        fields.error(name, f"{name}: {error}")
        return None


def read_path_or_call(fields: Fields, name: str) -> Expression:
    """Return a field that holds a path or an intrinsic function."""
    return _compile(compile_path_or_call, fields.values[name], fields.report, fields.at(name))


def read_template(fields: Fields, name: str, outcome: str = "") -> Expression | None:
    """Return a field that holds a Payload Template or, with JSONata, any value. Return None if it is absent.

    `outcome` is RESULT or ERROR_OUTPUT if the field can read that member of `$states`.
    """
    if not fields.has(name):
        return None
    return _TemplateCompiler(fields, outcome).compile(fields.values[name], fields.at(name))


def is_jsonata_text(value: object) -> bool:
    """Return whether `value` is meant as a JSONata expression, even if one of its delimiters is missing.

    With spaces outside both delimiters it is plain text, as in AWS.
    """
    return isinstance(value, str) and (value.startswith("{%") or value.endswith("%}"))


class _TemplateCompiler:
    """Compiles the nested values of one field."""

    def __init__(self, fields: Fields, outcome: str) -> None:
        self.report = fields.report
        self.is_jsonata = fields.is_jsonata
        self.outcome = outcome

    def compile(self, value: Any, location: Location) -> Expression:
        if isinstance(value, dict):
            return self._object(value, location)
        if isinstance(value, list):
            items = [self.compile(item, (*location, index)) for index, item in enumerate(value)]
            if all(isinstance(item, Constant) for item in items):
                return Constant(value)
            return ArrayTemplate(items)
        if self.is_jsonata and is_jsonata_text(value):
            return _compile(partial(self._jsonata, location), value, self.report, location)
        if isinstance(location[-1], int):
            fix = "build the array with States.Array in a field whose name ends in .$"
        else:
            fix = "end the field name in .$"
        lint_text(value, self.report, location, is_jsonata=self.is_jsonata, path_fix=fix)
        return Constant(value)

    def _object(self, values: dict[str, Any], location: Location) -> Expression:
        report = self.report
        members: dict[str, Expression] = {}
        for key, value in values.items():
            name, at = key.removesuffix(".$"), (*location, key)
            if name == key:
                member = self.compile(value, at)
            elif self.is_jsonata:
                report.warn(at, f"the suffix .$ has no effect in JSONata; write {name!r} with a {{% … %}} expression")
                name, member = key, self.compile(value, at) if is_jsonata_text(value) else Constant(value)
            else:
                member = _compile(compile_path_or_call, value, report, at)
            if name in members:
                report.error(at, f"the fields {name!r} and {name + '.$'!r} have the same name; remove one")
            members[name] = member
        if all(isinstance(member, Constant) for member in members.values()):
            return Constant(values)
        return ObjectTemplate(members)

    def _jsonata(self, location: Location, text: str, field: str) -> Expression:
        if not (text.startswith("{%") and text[2:].endswith("%}")):
            raise ExpressionError(
                f"{abbreviate(text)!r} must start with {{% and end with %}}, without spaces outside them"
            )
        from scenarios.workflow.protocol.asl.jsonata_expressions import JsonataExpression

        expression = JsonataExpression(text[2:-2], field, self.outcome)
        if expression.unsupported:
            self.report.warn_unsupported(location, expression.unsupported)
        return expression


def _compile(compiler: Callable[[str, str], Expression], value: Any, report: Report, location: Location) -> Expression:
    try:
        if not isinstance(value, str):
            raise ExpressionError(f"{location[-1]} must be a path or an intrinsic function, not {describe(value)}")
        return compiler(value, report.field_name(location))
    except ExpressionError as error:
        report.error(location, str(error))
        return _INVALID
