"""Paths and Reference Paths. A path starts at the data (`$`), the Context Object (`$$`) or a variable (`$name`)."""

import json
import re
from typing import Any, NamedTuple

from engine.base.errors import abbreviate
from scenarios.workflow.protocol.asl.errors import (
    RESULT_PATH_MATCH_FAILURE,
    RUNTIME,
    EvaluationError,
    ExpressionError,
    MissingDataError,
)
from scenarios.workflow.protocol.asl.scope import MISSING, Scope
from scenarios.workflow.protocol.asl.selectors import QUOTED, Selector, compile_selector, projected_names, unquote
from scenarios.workflow.protocol.asl.values import MAX_DEPTH, PLACEHOLDER, describe

_ROOT = re.compile(rf"{PLACEHOLDER.pattern}|\$\$|\$(?:[^\W\d][\w-]*)?")
_NAME = re.compile(rf"(?:{PLACEHOLDER.pattern}|\\.|[^.\[\]()*?,\\])+")
_BRACKET_TOKEN = re.compile(rf"{QUOTED}|[\[\]]")
_QUOTED_NAME = re.compile(rf"\[\s*({QUOTED})\s*\]")
_INDEX = re.compile(r"\[\s*(?:(-?[0-9]{1,9})|\(@\.length\s*-\s*([0-9]{1,9})\))\s*\]")
_LENGTH = ".length()"


class Step(NamedTuple):
    """A step of a path in bracket notation. `key` is its name or its index, if it has exactly one."""

    text: str
    key: str | int | None
    select: Selector


class Path:
    """A compiled path in `field`. Calling it returns the selected value, or raises States.Runtime.

    A path with a wildcard, a slice or a filter returns an array of its matches. Raises ExpressionError if `text` is
    not a path.
    """

    def __init__(self, text: str, field: str) -> None:
        self.text = text = text if text.endswith("\\ ") else text.rstrip()
        self.field = field
        root = _ROOT.match(text)
        if root is None:
            raise self._invalid("it must start with $")
        self.root = root[0]
        self.takes_length = text.endswith(_LENGTH)
        self.keys: list[str | int] = []  # the leading steps, each of which selects one value
        self.steps: list[Step] = []  # the remaining steps
        self.is_definite = True
        rest = text[root.end() :].removesuffix(_LENGTH)
        while rest:
            rest = self._add_step(rest)
            if len(self.keys) + len(self.steps) > MAX_DEPTH:
                raise self._invalid(f"it has more than {MAX_DEPTH} steps")

    @property
    def is_reference(self) -> bool:
        """Whether it names one place in the data, as a ResultPath must."""
        return self.root == "$" and not (self.steps or self.takes_length)

    def __call__(self, scope: Scope) -> Any:
        value = self.find(scope)
        if value is not MISSING:
            return value
        data = self._start(scope)
        if not (self.is_definite or self.takes_length or data is MISSING):
            return []  # AWS finds no matches below a missing field, and reports no error
        problem = f"the path {self.text} selects nothing"
        raise MissingDataError(RUNTIME, self.field, problem, self, self.root, self.keys, data)

    def _start(self, scope: Scope) -> Any:
        if self.root == "$":
            return scope.data
        return scope.context() if self.root == "$$" else scope.variables.get(self.root[1:], MISSING)

    def find(self, scope: Scope) -> Any:
        """Return the selected value, or MISSING."""
        value = self._start(scope)
        for key in self.keys:
            value = child(value, key)
        if self.steps and value is not MISSING:
            nodes = [value]
            for step in self.steps:
                nodes = [
                    match for node in nodes if isinstance(node, (dict, list)) for match in step.select(node, scope)
                ]
            value = next(iter(nodes), MISSING) if self.is_definite else nodes
        if self.takes_length:
            return len(value) if isinstance(value, (dict, list, str)) else MISSING
        return value

    def insert(self, data: Any, value: Any, depth: int = 0) -> Any:
        """Return a copy of `data` with `value` at this Reference Path. Missing objects on the way are created."""
        if depth == len(self.keys):
            return value
        key = self.keys[depth]
        if isinstance(key, str) and isinstance(data, dict):
            return {**data, key: self.insert(data.get(key, {}), value, depth + 1)}
        if isinstance(key, int) and child(data, key) is not MISSING:
            items = list(data)
            items[key] = self.insert(data[key], value, depth + 1)
            return items
        raise EvaluationError(
            RESULT_PATH_MATCH_FAILURE, self.field, f"the path {self.text} cannot be applied to {describe(data)}"
        )

    # Parsing

    def _invalid(self, reason: str) -> ExpressionError:
        return ExpressionError(f"{abbreviate(self.text)!r} is not a valid path: {reason}")

    def _add_step(self, text: str) -> str:
        """Compile the first step of `text`, and return the rest."""
        dots = ".." if text.startswith("..") else "." if text.startswith(".") else ""
        text = text.removeprefix(dots)
        key: str | int | None = None
        if text.startswith("["):
            end = self._closing_bracket(text)
            step = text[:end]
            key = _single_key(step)
        elif dots and text.startswith("*"):
            step, end = "[*]", 1
        elif dots and (name := _NAME.match(text)):
            end = name.end()
            if text.startswith("(", end):
                raise self._invalid(f"the path function {name[0]}() is not supported")
            key = re.sub(r"\\(.)", r"\1", name[0])
            step = f"[{json.dumps(key)}]"
        else:
            raise self._invalid(f"expected a field name or [ ] at {abbreviate(dots + text)!r}")
        if dots == "..":
            self.steps.append(Step(dots + step, key, compile_selector(dots + step, self.field)))
            self.is_definite = False
        elif key is None:
            self.steps.append(Step(step, key, compile_selector(step, self.field)))
            self.is_definite &= bool(projected_names(step))
        elif self.steps:
            self.steps.append(Step(step, key, _key_selector(key)))
        else:
            self.keys.append(key)
        return text[end:]

    def _closing_bracket(self, text: str) -> int:
        """Return the offset after the bracket that closes the first character of `text`."""
        depth = 0
        for token in _BRACKET_TOKEN.finditer(text):
            depth += {"[": 1, "]": -1}.get(token[0], 0)
            if not depth:
                return token.end()
        raise self._invalid("a [ is not closed")


def _single_key(step: str) -> str | int | None:
    """Return the name or the index in a bracket step, or None if it can select several values."""
    if name := _QUOTED_NAME.fullmatch(step):
        return unquote(name[1])
    if index := _INDEX.fullmatch(step):
        return int(index[1]) if index[1] else -int(index[2])
    return step[1:-1] if PLACEHOLDER.fullmatch(step[1:-1]) else None


def child(value: Any, key: str | int) -> Any:
    """Return a field of an object or an item of an array, or MISSING."""
    if isinstance(key, str):
        return value.get(key, MISSING) if isinstance(value, dict) else MISSING
    return value[key] if isinstance(value, list) and -len(value) <= key < len(value) else MISSING


def _key_selector(key: str | int) -> Selector:
    return lambda node, scope: [] if (found := child(node, key)) is MISSING else [found]
