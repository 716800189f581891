"""Rewrites the language's own fields in a definition that is not compiled yet. The user's data in it stays as it is."""

import re
from contextlib import suppress
from typing import Any

from scenarios.workflow.protocol.asl.values import from_text

# The fields that hold the user's data, in which a name has no meaning to the language.
_DATA_FIELDS = (
    "Arguments",
    "Assign",
    "BatchInput",
    "Credentials",
    "Items",
    "ItemSelector",
    "Output",
    "Parameters",
    "Result",
    "ResultSelector",
)
# The fields that take a number or a truth value.
_TYPED_FIELD = re.compile(r"(\w*Seconds|Max\w+|BackoffRate|Tolerated\w+|Numeric\w+|BooleanEquals)(?<!Path)")


def with_typed_settings(value: Any, written: Any, *, has_state_names: bool = False) -> Any:
    """Convert the text that a template has put into a field such as Seconds, because a parameter is always text.

    `written` is `value` before the template was applied.
    """
    if isinstance(value, list):
        is_aligned = isinstance(written, list) and len(written) == len(value)
        return [with_typed_settings(item, written[index] if is_aligned else None) for index, item in enumerate(value)]
    if not isinstance(value, dict):
        return value
    members = dict(value)
    for key, member in value.items():
        before = written.get(key) if isinstance(written, dict) else None
        if has_state_names:
            members[key] = with_typed_settings(member, before)
        elif isinstance(member, str) and member != before and _TYPED_FIELD.fullmatch(key):
            with suppress(ValueError):
                members[key] = from_text(member)
        elif key not in _DATA_FIELDS:
            members[key] = with_typed_settings(member, before, has_state_names=key == "States")
    return members


def without_comments(value: Any, *, has_state_names: bool = False) -> Any:
    """Return a definition without its Comment fields."""
    if isinstance(value, list):
        return [without_comments(item) for item in value]
    if not isinstance(value, dict):
        return value
    if has_state_names:
        return {name: without_comments(state) for name, state in value.items()}
    return {
        key: member if key in _DATA_FIELDS else without_comments(member, has_state_names=key == "States")
        for key, member in value.items()
        if key != "Comment"
    }
