"""JSON values: their types, their text and their limits. Values are shared, so nothing may modify one."""

import json
import math
import re
from typing import Any, TypeGuard

import msgspec

from engine.base.errors import abbreviate
from scenarios.workflow.protocol.asl.errors import DataLimitError

MAX_DEPTH = 100  # levels of objects and arrays
MAX_NESTING = 500  # levels of a value inside an expression; Python's own limit is higher, and depends on its version
MAX_PAYLOAD_BYTES = 262_144  # AWS's limit on the input and the output of a state
PLACEHOLDER = re.compile(r"\$\{[^{}\n]+\}")
"""A value that a deployment tool fills in, such as `${TableName}`."""

_TOO_DEEP = f"a value is nested more than {MAX_NESTING} levels deep"
_encode = msgspec.json.Encoder().encode


def is_number(value: object) -> TypeGuard[int | float]:
    """Return whether `value` is a JSON number. Booleans are not."""
    return type(value) in (int, float)


def is_integer(value: object) -> TypeGuard[int | float]:
    """Return whether `value` is a number without a fraction."""
    return type(value) is int or (type(value) is float and value.is_integer())


def is_placeholder(value: object) -> bool:
    """Return whether `value` is one placeholder and nothing else."""
    return isinstance(value, str) and PLACEHOLDER.fullmatch(value) is not None


def to_text(value: Any) -> str:
    """Return `value` as compact JSON."""
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))


def as_text(value: Any) -> str:
    """Return a string as it is, and any other value as JSON."""
    return value if isinstance(value, str) else to_text(value)


def from_text(text: str) -> Any:
    """Parse the JSON `text`. Raises ValueError."""
    try:
        value = msgspec.json.decode(text)
    except RecursionError as error:
        raise ValueError(_TOO_DEEP) from error
    except ValueError as error:
        raise ValueError(f"{abbreviate(text)!r} is not valid JSON") from error
    if len(text) > 2 * MAX_NESTING:
        check_nesting(value)
    return value


def check_nesting(value: Any) -> None:
    """Raise ValueError if `value` has more than `MAX_NESTING` levels."""
    if _is_too_deep(value, MAX_NESTING):
        raise ValueError(_TOO_DEEP)


def describe(value: Any) -> str:
    """Return `value` as an error message quotes it."""
    if isinstance(value, dict):
        return "an object"
    return "an array" if isinstance(value, list) else abbreviate(to_text(value))


def parse_number(text: str) -> int | float:
    """Convert a decimal number. Raises ValueError if it is too large."""
    if not math.isfinite(number := float(text)):
        raise ValueError(f"the number {abbreviate(text)} is too large")
    return int(text) if text.lstrip("+-").isdigit() else number


def check_payload(value: Any) -> None:
    """Raise States.DataLimitExceeded if `value` is too large or too deeply nested."""
    try:
        encoded = _encode(value)
    except RecursionError:
        raise _too_deep() from None
    if len(encoded) > MAX_PAYLOAD_BYTES:
        raise DataLimitError(f"the data has {len(encoded):,} bytes; the limit is {MAX_PAYLOAD_BYTES:,}")
    if len(encoded) > 2 * MAX_DEPTH and encoded.count(b"{") + encoded.count(b"[") > MAX_DEPTH and _is_too_deep(value):
        raise _too_deep()


def _too_deep() -> DataLimitError:
    return DataLimitError(f"the data is nested more than {MAX_DEPTH} levels deep")


def _is_too_deep(value: Any, limit: int = MAX_DEPTH) -> bool:
    level = [value] if isinstance(value, (dict, list)) else []
    for _ in range(limit):
        if not level:
            break
        children = (child for node in level for child in (node.values() if isinstance(node, dict) else node))
        level = [child for child in children if isinstance(child, (dict, list))]
    return bool(level)
