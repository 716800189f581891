"""The steps of a path that select several values: wildcards, slices, unions, filters and descendants.

python-jsonpath evaluates them. AWS uses the Jayway dialect, so this module translates where the two differ.
"""

import json
import re
from collections.abc import Callable
from typing import Any

from scenarios.workflow.protocol.asl.errors import RUNTIME, EvaluationError, ExpressionError, WorkExhaustedError
from scenarios.workflow.protocol.asl.scope import Scope

Selector = Callable[[Any, Scope], list[Any]]
"""Returns the values that one step selects from an object or an array."""

QUOTED = r"""'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*\""""

_NAMES = re.compile(rf"\[\s*(?:{QUOTED})(?:\s*,\s*(?:{QUOTED}))+\s*\]")
_REGEX_TEST = re.compile(r"=~|\b(?:match|search)\s*\(")
_FILTER_TOKEN = re.compile(
    rf"(?P<quoted>{QUOTED}|=~\s*/(?:[^/\\]|\\.)*/)"
    r"|(?P<operator>[=!]=\s*)(?!(?:true|false|null)\b)(?P<word>(?:[^\W\d]|\$\{)[^\s()&|\]]*)"
    r"|(?P<root>\$\$|\$\w*)"
)


def unquote(quoted: str) -> str:
    """Return the name in a quoted path step. A backslash escapes only itself and the enclosing quote."""
    return re.sub(rf"\\([\\{quoted[0]}])", r"\1", quoted[1:-1])


def compile_selector(step: str, field: str) -> Selector:
    """Compile a step of `field` in bracket notation, such as `[1:]` or `..['id']`. Raises ExpressionError."""
    if names := projected_names(step):
        return _projection(names)
    import jsonpath

    from scenarios.workflow.protocol.asl.filters import FILTERS
    from scenarios.workflow.protocol.asl.jsonata_engine import JsonataError, require_jlens

    if _REGEX_TEST.search(re.sub(QUOTED, "", step)):
        require_jlens("a regular expression in a filter")
    try:
        query = FILTERS.compile("$" + _FILTER_TOKEN.sub(_translate, step))
    except (jsonpath.JSONPathError, re.error, RecursionError, ValueError) as error:
        raise ExpressionError(f"{step} is not a supported selector ({getattr(error, 'message', error)})") from None
    tests_objects = is_filter(step)  # Jayway applies a filter to an object itself, not to its members

    def select(node: Any, scope: Scope) -> list[Any]:
        roots = {"data": scope.data, "variables": scope.variables}
        if "$$" in step:
            roots["context"] = scope.context()
        try:
            return query.findall([node] if tests_objects and isinstance(node, dict) else node, filter_context=roots)
        except jsonpath.JSONPathError as error:
            raise EvaluationError(RUNTIME, field, f"the selector {step} failed: {error.message}") from None
        except JsonataError as error:
            raise WorkExhaustedError(RUNTIME, field, f"the regular expression in {step} failed: {error}") from None

    return select


def is_filter(step: str) -> bool:
    """Return whether `step` is a filter."""
    return re.match(r"\[\s*\?", step) is not None


def projected_names(step: str) -> list[str]:
    """Return the names in `step` if it lists several. Jayway then returns one object with those fields."""
    return [unquote(name) for name in re.findall(QUOTED, step)] if _NAMES.fullmatch(step) else []


def _projection(names: list[str]) -> Selector:
    return lambda node, scope: [{name: node[name] for name in names if name in node}] if isinstance(node, dict) else []


def _translate(token: re.Match[str]) -> str:
    """Quote a bare word in a filter, and refer to the roots through the library's filter context `_`."""
    if token["word"]:
        return token["operator"] + json.dumps(token["word"])
    if root := token["root"]:
        return {"$": "_.data", "$$": "_.context"}.get(root, f"_.variables.{root[1:]}")
    return token[0]
