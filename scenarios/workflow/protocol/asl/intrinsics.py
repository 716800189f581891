"""Compiles calls of intrinsic functions, such as `States.Format('Hello, {}', $.name)`."""

import re
from collections.abc import Sequence
from typing import Any

from engine.base.commands.selection import suggest
from engine.base.errors import abbreviate
from engine.base.plural import plural
from scenarios.workflow.protocol.asl.errors import INTRINSIC_FAILURE, EvaluationError, ExpressionError
from scenarios.workflow.protocol.asl.functions import FUNCTIONS, TYPE_TESTS, format_pieces
from scenarios.workflow.protocol.asl.paths import Path
from scenarios.workflow.protocol.asl.scope import Constant, Expression, Scope
from scenarios.workflow.protocol.asl.selectors import QUOTED
from scenarios.workflow.protocol.asl.values import check_payload, describe, parse_number

MAX_NESTED_CALLS = 32

_CALL = re.compile(r"([A-Za-z][\w.]*)\s*\(")
_STRING = re.compile(r"'((?:[^'\\]|\\.)*)'", re.DOTALL)
_NUMBER = re.compile(r"-?[0-9]+(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?")
_KEYWORD = re.compile(r"(true|false|null)\b")
_PATH_TOKEN = re.compile(rf"{QUOTED}|\\.|[\[\](),]")
_ESCAPE = re.compile(r"\\(['{}\\])")
_KEYWORDS = {"true": True, "false": False, "null": None}


def compile_path_or_call(text: str, field: str) -> Expression:
    """Compile the value of a `field` whose name ends in `.$`. Raises ExpressionError."""
    if text.startswith("$"):
        return Path(text, field)
    if not _CALL.match(text.lstrip()):
        raise ExpressionError(f"{abbreviate(text)!r} is neither a path such as $.name nor an intrinsic function")
    parser = _Parser(text, field)
    call = parser.argument(0)
    if parser.rest:
        raise parser.unexpected("the end of the call")
    return call


class _StringLiteral(Constant):
    """A quoted string. `pieces` are its parts around each `{}` that is not escaped, for States.Format."""

    __slots__ = ("pieces",)

    def __init__(self, source: str) -> None:
        super().__init__(_ESCAPE.sub(r"\1", source))
        self.pieces = [""]
        for token in re.findall(r"\\.|\{\}|[^\\{]+|.", source, re.DOTALL):
            if token == "{}":
                self.pieces.append("")
            else:
                self.pieces[-1] += _ESCAPE.sub(r"\1", token)


class _Parser:
    def __init__(self, text: str, field: str) -> None:
        self.rest = text.strip()
        self.field = field

    def advance(self, length: int) -> None:
        self.rest = self.rest[length:].lstrip()

    def unexpected(self, expected: str) -> ExpressionError:
        found = repr(abbreviate(self.rest)) if self.rest else "the end of the text"
        return ExpressionError(f"invalid intrinsic function: expected {expected}, found {found}")

    def argument(self, depth: int) -> Expression:
        if self.rest.startswith("$"):
            return self.path()
        if match := _CALL.match(self.rest):
            self.advance(match.end())
            return self.call(match[1], depth + 1)
        if match := _STRING.match(self.rest):
            literal: Constant = _StringLiteral(match[1])
        elif match := _KEYWORD.match(self.rest):
            literal = Constant(_KEYWORDS[match[0]])
        elif match := _NUMBER.match(self.rest):
            try:
                literal = Constant(parse_number(match[0]))
            except ValueError as error:
                raise ExpressionError(str(error)) from None
        else:
            raise self.unexpected("a path, a number, a string in single quotes or another function")
        self.advance(match.end())
        return literal

    def path(self) -> Path:
        """Consume a path, which ends at the first comma or parenthesis outside its brackets."""
        depth, end = 0, len(self.rest)
        for token in _PATH_TOKEN.finditer(self.rest):
            if not depth and token[0] in (",", ")"):
                end = token.start()
                break
            depth += {"[": 1, "(": 1, "]": -1, ")": -1}.get(token[0], 0)
        text = self.rest[:end].rstrip()
        self.advance(end)
        return Path(text, self.field)

    def call(self, name: str, depth: int) -> Expression:
        if name not in FUNCTIONS:
            raise ExpressionError(
                f"the intrinsic function {abbreviate(name)} is not supported{suggest(name, FUNCTIONS)}"
            )
        if depth > MAX_NESTED_CALLS:
            raise ExpressionError(f"the nesting is too deep: the limit is {MAX_NESTED_CALLS} intrinsic functions")
        arguments: list[Expression] = []
        while not self.rest.startswith(")"):
            if arguments:
                if not self.rest.startswith(","):
                    raise self.unexpected("',' or ')'")
                self.advance(1)
            arguments.append(self.argument(depth))
        self.advance(1)
        return Call(name, arguments, self.field)


class Call:
    """A call of the intrinsic function `name` in `field`."""

    def __init__(self, name: str, arguments: Sequence[Expression], field: str) -> None:
        """Check the number of `arguments` and the types of the literal ones. Raises ExpressionError."""
        self.name = name
        self.arguments = arguments
        self.field = field
        self._function = function = FUNCTIONS[name]
        self._types = types = function.required + function.optional
        if len(arguments) < len(function.required) or (len(arguments) > len(types) and not function.is_variadic):
            fewest = f"{len(function.required)} or " if function.optional else ""
            count = f"{'at least ' if function.is_variadic else fewest}{plural(len(types), 'argument')}"
            raise ExpressionError(f"{name} takes {count}, not {len(arguments)}")
        for number, (argument, expected) in enumerate(zip(arguments, types, strict=False), 1):
            if isinstance(argument, Constant) and (mismatch := _mismatch(name, number, argument.value, expected)):
                raise ExpressionError(mismatch)

    def __call__(self, scope: Scope) -> Any:
        values = [argument(scope) for argument in self.arguments]
        for number, (value, expected) in enumerate(zip(values, self._types, strict=False), 1):
            if mismatch := _mismatch(self.name, number, value, expected):
                raise EvaluationError(INTRINSIC_FAILURE, self.field, mismatch)
        try:
            result = self._apply(values, scope)
        except (ValueError, OverflowError) as error:
            raise EvaluationError(INTRINSIC_FAILURE, self.field, f"{self.name}: {error}") from None
        check_payload(result)
        return result

    def _apply(self, values: list[Any], scope: Scope) -> Any:
        if self.name == "States.Format" and isinstance(template := self.arguments[0], _StringLiteral):
            return format_pieces(template.pieces, *values[1:])
        if self._function.is_random:
            return self._function.call(scope.environment.random(), *values)
        return self._function.call(*values)


def _mismatch(name: str, number: int, value: Any, expected: str) -> str:
    return (
        "" if TYPE_TESTS[expected](value) else f"argument {number} of {name} must be {expected}, not {describe(value)}"
    )
