"""JSONata expressions in a definition: what they can read, and the errors that they raise."""

import re
from collections.abc import Mapping
from typing import Any

from engine.base.errors import abbreviate
from scenarios.workflow.protocol.asl.errors import (
    QUERY_EVALUATION_ERROR,
    EvaluationError,
    ExpressionError,
    MissingDataError,
    WorkExhaustedError,
)
from scenarios.workflow.protocol.asl.jsonata_engine import JsonataError, Program, WorkLimitError
from scenarios.workflow.protocol.asl.scope import ERROR_OUTPUT, MISSING, RESULT, Scope
from scenarios.workflow.protocol.asl.selectors import QUOTED
from scenarios.workflow.protocol.asl.values import PLACEHOLDER

_STRING_OR_COMMENT = re.compile(rf"{QUOTED}|/\*.*?(?:\*/|\Z)", re.DOTALL)
_STATES_MEMBER = re.compile(r"\$states\s*\.\s*`?(\w+)")
_READ_VARIABLE = re.compile(r"\$\w+")
_OWN_EVAL = re.compile(r"\$eval\s*:=|function\s*\([^)]*\$eval\b")
_NO_EVAL = "the JSONata function $eval is not supported; use $parse to read JSON"
# The operators of JSONata 2.1, and what replaces them. In a function's signature, such as <s?:s>, `?:` is no operator.
_NEWER_OPERATORS = {
    "??": (re.compile(r"\?\?"), "$exists(a) ? a : b"),
    "?:": (re.compile(r"\?:(?![a-z<>()]*>\s*\{)"), "a ? a : b"),
}
_OUTCOME_OWNERS = {RESULT: "a Task, Parallel or Map state", ERROR_OUTPUT: "a Catch"}


class JsonataExpression:
    """The text between `{%` and `%}` in `field`. `source` is that text, with numbers in place of placeholders."""

    def __init__(self, text: str, field: str, outcome: str = "") -> None:
        """Compile `text`. Raises ExpressionError.

        `outcome` is RESULT or ERROR_OUTPUT if the expression can read that member of `$states`.
        """
        code = _STRING_OR_COMMENT.sub(" ", text)
        if re.search(r"\$eval\s*\(", code):
            raise ExpressionError(_NO_EVAL)
        for member in _STATES_MEMBER.findall(code):
            _check_states_member(member, outcome)
        self.field = field
        try:
            self.source, self._program = _parse(text.strip())
        except JsonataError as error:
            raise ExpressionError(f"invalid JSONata in {abbreviate(text.strip())!r}: {error}") from None
        reads_eval = "$eval" in _READ_VARIABLE.findall(code) and not _OWN_EVAL.search(code)
        self.unsupported = _NO_EVAL if reads_eval else _newer_operator_problem(self.source)
        """Why AWS rejects the expression although it can run here, or an empty string."""

    def __call__(self, scope: Scope) -> Any:
        variables = self._variables(scope)
        try:
            value = self._program.evaluate(variables, scope.environment)
        except JsonataError as error:
            kind = WorkExhaustedError if isinstance(error, WorkLimitError) else EvaluationError
            raise kind(QUERY_EVALUATION_ERROR, self.field, f"{self._name} failed: {error}") from None
        if value is MISSING:
            raise self._undefined(variables)
        return value

    def needs_variable(self, name: str) -> bool:
        """Return whether it reads a variable that neither JSONata nor the expression itself defines."""
        return name in self._program.variables

    @property
    def _name(self) -> str:
        return f"the JSONata expression {abbreviate(self.source)}"

    def _variables(self, scope: Scope) -> dict[str, Any]:
        """Return only the variables that the expression reads, because each one is copied for the library."""
        reads = self._program.reads
        variables = {name: scope.variables[name] for name in reads if name in scope.variables}
        if members := reads.get("states"):
            states = {"input": scope.input, RESULT: scope.result}
            if scope.error_output is not None:
                states[ERROR_OUTPUT] = scope.error_output
            if members is True or "context" in members:
                states["context"] = scope.context()
            variables["states"] = {name: value for name, value in states.items() if members is True or name in members}
        return variables

    def _undefined(self, variables: Mapping[str, Any]) -> EvaluationError:
        problem = f"{self._name} returns nothing"
        reads = {
            name: fields
            for name, fields in self._program.reads.items()
            if name in variables or self.needs_variable(name)
        }
        keys = _first_missing(reads, variables)
        if not keys:
            return EvaluationError(QUERY_EVALUATION_ERROR, self.field, problem)
        name, *rest = keys
        data = variables.get(name, MISSING)
        if name == "states":
            data = data.get(rest[0], MISSING)
        problem += f", because ${'.'.join(keys)} selects nothing"
        return MissingDataError(QUERY_EVALUATION_ERROR, self.field, problem, self, f"${name}", tuple(rest), data)


def _first_missing(reads: Any, value: Any) -> tuple[str, ...]:
    """Return the keys of the first field in the tree `reads` that `value` lacks, or nothing if it has them all."""
    while isinstance(value, list) and value:  # a field of an array is that field of its items
        value = value[0]
    for name, nested in reads.items() if isinstance(reads, Mapping) else ():
        if not (isinstance(value, Mapping) and name in value):
            return (name,)
        if keys := _first_missing(nested, value[name]):
            return (name, *keys)
    return ()


def _check_states_member(member: str, outcome: str) -> None:
    """Raise ExpressionError unless `$states` has this member."""
    available = ["input", "context", *([outcome] if outcome else [])]
    if member in available:
        return
    choices = " or ".join([f"$states.{name}" for name in available])
    if member in _OUTCOME_OWNERS:
        raise ExpressionError(
            f"$states.{member} exists only in the Output and Assign of {_OUTCOME_OWNERS[member]}; here, use {choices}"
        )
    raise ExpressionError(f"$states has no field {abbreviate(member)!r}; use {choices}")


def _newer_operator_problem(source: str) -> str:
    """Return a message if the valid expression `source` has an operator that AWS lacks, or an empty string."""
    for operator, (pattern, replacement) in _NEWER_OPERATORS.items():
        masked, count = pattern.subn("@@", source)
        try:
            if count:
                Program(masked)  # The mask is valid only in a string, a comment, a name or a regular expression.
        except JsonataError:
            return f"AWS has JSONata 2.0.6, without the operator {operator}; for a {operator} b, write {replacement}"
    return ""


def _parse(source: str) -> tuple[str, Program]:
    """Parse `source`. If it is invalid as it stands, each placeholder outside a string counts as 1."""
    try:
        return source, Program(source)
    except JsonataError:
        filled = re.sub(rf"({QUOTED})|{PLACEHOLDER.pattern}", lambda match: match[1] or "1", source)
        return filled, Program(filled)
