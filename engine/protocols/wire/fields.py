"""Reads values from untrusted JSON. A value of the wrong type reads as empty."""

from typing import Any

from engine.base.printable import clean

JsonObject = dict[str, Any]

MAX_TEXT = 200  # characters


def as_object(value: object) -> JsonObject:
    """Return `value` if it is a JSON object, and otherwise an empty one."""
    return value if isinstance(value, dict) else {}


def as_text(value: object) -> str:
    """Return a string as one printable line of at most `MAX_TEXT` characters."""
    if not isinstance(value, str):
        return ""
    if len(value) > MAX_TEXT:
        value = value[: MAX_TEXT - 3] + "..."
    return value if value.isprintable() else clean(value)


def as_id(value: object) -> int | str | None:
    """Return a JSON-RPC id. JSON does not distinguish 1.0 from 1, so neither does the result."""
    if isinstance(value, float) and value.is_integer():
        return int(value)
    return value if isinstance(value, int | str) and not isinstance(value, bool) else None


def as_code(value: object) -> int | None:
    """Return an error code, which is an integer of at most 64 bits."""
    code = as_id(value)
    return code if isinstance(code, int) and code.bit_length() <= 64 else None


def as_state(value: object) -> str:
    """Return a task state in one spelling: `TASK_STATE_INPUT_REQUIRED` and `input_required` give `input-required`."""
    state = as_text(as_text(value).lower()).removeprefix("task_state_").replace("_", "-")
    return "canceled" if state == "cancelled" else state


def count_of(value: object, noun: str) -> str:
    """Return the length of a list with its noun, such as `3 tools`."""
    count = len(value) if isinstance(value, list) else 0
    return f"{count} {noun}" if count == 1 else f"{count} {noun}s"
