"""Short forms of JSON values, for the rows of a list of calls."""

import json
from typing import Any

from engine.base.partial_json import CUT, read_container

MAX_CHARS = 160

compact_json = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), default=str, skipkeys=True).encode


def short_form(value: Any) -> str:
    """Return `value` in one line of at most `MAX_CHARS` characters. An object becomes `city=Oslo days=3`."""
    if isinstance(value, str):
        value = read_container(value) or value
    if isinstance(value, dict):
        text = ""
        for name, member in value.items():
            if len(text) > MAX_CHARS:
                break
            text += f" {CUT}" if name == CUT else f" {name}={_member(member)}"
    else:
        text = value if isinstance(value, str) else compact_json(value)
    text = " ".join(text[: 4 * MAX_CHARS].split())
    return text if len(text) <= MAX_CHARS else text[: MAX_CHARS - 1] + CUT


def _member(value: Any) -> str:
    if not isinstance(value, str):
        return compact_json(value)
    start = value[: MAX_CHARS + 1]
    return start if len(start.split()) == 1 else f'"{start}"'
