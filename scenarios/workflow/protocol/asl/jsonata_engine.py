"""Runs JSONata with jlens, within limits and on the execution's clock, and adds the functions that AWS has."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Mapping
from functools import lru_cache
from importlib import import_module
from typing import TYPE_CHECKING, Any

from engine.base.install import missing_package
from engine.base.portable_math import power
from engine.base.streams import Stream
from scenarios.workflow.protocol.asl import functions
from scenarios.workflow.protocol.asl.errors import ExpressionError
from scenarios.workflow.protocol.asl.scope import MISSING, Environment
from scenarios.workflow.protocol.asl.timestamps import unix_millis
from scenarios.workflow.protocol.asl.values import MAX_PAYLOAD_BYTES, from_text, is_number

if TYPE_CHECKING:
    import jlens

# AWS limits the running time of an expression. These limits give the same result on every machine.
MAX_STEPS = 200_000  # backtracking in a regular expression counts too
MAX_DEPTH = 500  # of nested evaluations; a recursive call takes about three
MAX_ARRAY_ITEMS = 100_000
MAX_STRING_BYTES = 4 * MAX_PAYLOAD_BYTES

# A built-in function is one step, however large its arguments are, so a loop over such calls needs a time limit. It
# is the only limit that depends on the machine, and it is far above the time that any other expression takes.
MAX_SECONDS = 10

_WORK_LIMIT_CODES = ("U1006", "D1012")
_LIMIT_REASONS = {
    "D1011": f"it exceeds the limit of {MAX_DEPTH} levels of evaluation",
    "D2016": f"a string would exceed the limit of {MAX_STRING_BYTES:,} bytes",
}

# A Python function cannot tell null from undefined, so these JSONata functions make that distinction.
_WRAPPERS = {
    "parse": "function($text) { $exists($text) ? $_parse($text) ?? null }",
    "hash": "function($data, $algorithm) { $exists($data) ? $_hash($data, $algorithm) }",
    "distinct": "function($items) { $type($items) = 'array' ? $_distinct($items) : $items }",
}


class JsonataError(ValueError):
    """An expression that cannot be parsed or evaluated."""


class WorkLimitError(JsonataError):
    """An evaluation that has used all of its steps or its time."""


def require_jlens(feature: str) -> None:
    """Raise ExpressionError unless jlens is installed, which it is not on a platform without a wheel."""
    try:
        import_module("jlens")
    except ImportError:
        raise ExpressionError(missing_package(feature, "jlens")) from None


class Program:
    """A parsed expression. `reads` has the variables that it reads, each as a tree of the fields that it needs."""

    def __init__(self, source: str) -> None:
        """Parse `source`. Raises JsonataError, or ExpressionError without jlens."""
        require_jlens("JSONata")
        import jlens

        wrappers = "".join([f"${name} := {code}; " for name, code in _WRAPPERS.items() if f"${name}" in source])
        try:
            self._expression = jlens.Expression(source)
            if wrappers:
                self._expression = jlens.Expression(f"({wrappers}{source})")
        except jlens.JlensError as error:
            raise JsonataError(str(error)) from None
        self._function_names = [name for name in _FUNCTION_NAMES if f"${name}" in self._expression.source]
        self.reads: Mapping[str, Any] = self._expression.reads()["bindings"]
        self.variables = self.reads.keys() - self._function_names
        self._expression.register_function("power", _power, "<n-n:n>")

    def evaluate(self, variables: Mapping[str, Any], environment: Environment | None) -> Any:
        """Return the value of the expression, or MISSING if it is undefined. Raises JsonataError.

        Only an expression that reads the clock or calls one of AWS's functions needs an `environment`.
        """
        import jlens

        supplied = {
            name: _PURE_FUNCTIONS.get(name) or _RANDOM_FUNCTIONS[name](environment)
            for name in self._function_names
            if environment
        }
        try:
            text = self._expression.evaluate_json(
                None,
                {**supplied, **variables},
                now=unix_millis(environment.now if environment else 0),
                seed=0,  # for `text ~> $eval`, which can reach the library's own random functions
                max_steps=MAX_STEPS,
                max_depth=MAX_DEPTH,
                max_array_length=MAX_ARRAY_ITEMS,
                max_string_length=MAX_STRING_BYTES,
                max_result_size=MAX_STRING_BYTES,
                timeout=MAX_SECONDS,
            )
            return MISSING if text is None else from_text(text)
        except jlens.JlensError as error:
            if error.code in _WORK_LIMIT_CODES:  # one text for both, so that it does not depend on the machine
                raise WorkLimitError(f"it exceeds the limit of {MAX_STEPS:,} steps or {MAX_SECONDS} s") from None
            raise JsonataError(_reason(error)) from None
        except (ValueError, OverflowError, RecursionError) as error:
            raise JsonataError(str(error)) from None


def _reason(error: jlens.JlensError) -> str:
    if error.code == "T1006" and error.token:
        return f"the function ${error.token} is not supported"
    return _LIMIT_REASONS.get(error.code, str(error))


def matches_regex(text: str, pattern: re.Pattern[str]) -> bool:
    """Return whether all of `text` matches `pattern`. Unlike `re`, this gives up with a JsonataError."""
    return _regex_program(pattern).evaluate({"text": text}, None) is True


@lru_cache(maxsize=64)
def _regex_program(pattern: re.Pattern[str]) -> Program:
    source = re.sub(r"^\(\?[imsu]+\)", "", pattern.pattern)  # `pattern.flags` includes these

    def translate(token: re.Match[str]) -> str:
        if token[0] == "." and pattern.flags & re.DOTALL:
            return r"[\s\S]"
        return r"\/" if token[0] == "/" else token[0]

    source = re.sub(r"\\.|\[(?:\\.|[^\]\\])*\]|[./]", translate, source)
    return Program(f"$contains($text, /^(?:{source})$/{'i' if pattern.flags & re.IGNORECASE else ''})")


# The functions that AWS adds, and those that must not use the library's random numbers or the C library


def _whole(name: str, value: Any) -> int:
    """Return an argument of the function `name` as an integer. AWS rounds it down."""
    if not is_number(value):
        raise ValueError(f"${name} needs a number")
    return math.floor(value)


def _as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [value]


def _range(first: Any = None, last: Any = None, step: Any = None, *_: Any) -> Any:
    if first is None:
        return None
    numbers = functions.number_range(*[_whole("range", value) for value in (first, last, step)])
    return numbers[0] if len(numbers) == 1 else numbers


def _partition(items: Any = None, size: Any = None, *_: Any) -> Any:
    return None if items is None else functions.partition(_as_list(items), _whole("partition", size))


def _parse(text: Any) -> Any:
    if not isinstance(text, str):
        raise ValueError("$parse needs a string")
    return from_text(text)


@lru_cache(maxsize=1)
def _library_power() -> jlens.Expression:
    import jlens

    return jlens.Expression("$power(base, exponent)")


def _power(base: Any = None, exponent: Any = None) -> Any:
    """Return a portable power. The library checks the arguments and gives the sign."""
    arguments = {name: value for name, value in (("base", base), ("exponent", exponent)) if value is not None}
    result = _library_power().evaluate(arguments)
    return result and power(abs(base), exponent) * (1 if result > 0 else -1)


def _random(environment: Environment) -> Callable[..., Any]:
    def random(seed: Any = None, *_: Any) -> float:
        return (environment.random() if seed is None else Stream(_whole("random", seed), "$random")).uniform()

    return random


def _shuffle(environment: Environment) -> Callable[..., Any]:
    def shuffle(items: Any = None, *_: Any) -> Any:
        return None if items is None else environment.random().sample(_as_list(items), len(_as_list(items)))

    return shuffle


def _uuid(environment: Environment) -> Callable[..., Any]:
    return lambda *_: functions.random_uuid(environment.random())


_PURE_FUNCTIONS: dict[str, Callable[..., Any]] = {
    "range": _range,
    "partition": _partition,
    "_parse": _parse,
    "_hash": functions.hash_of,
    "_distinct": functions.unique,  # the library compares every pair of items, which no limit interrupts
}
_RANDOM_FUNCTIONS = {"random": _random, "shuffle": _shuffle, "uuid": _uuid}
_FUNCTION_NAMES = (*_PURE_FUNCTIONS, *_RANDOM_FUNCTIONS)
