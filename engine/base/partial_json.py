"""Reads JSON objects and arrays from texts that may have been cut at a size limit."""

import json
import re
from typing import Any

CUT = "…"
"""The last character of a text that is cut."""

_STRING_BODY = r'(?:[^"\\]++|\\.?)*+'
_TOKEN = re.compile(rf'"{_STRING_BODY}(?P<closing>")?|[\[\]{{}},]', re.DOTALL)
_CUT_ESCAPE = re.compile(r"(?<!\\)((?:\\\\)*)\\(?:u[0-9a-fA-F]{0,3})?$")
_CONTAINER_START = re.compile(r"\s*[\[{]")
_CLOSING = {"[": "]", "{": "}"}
_MORE = {"]": f'"{CUT}"', "}": f'"{CUT}":"{CUT}"'}


def read_container(text: str) -> dict[str, Any] | list[Any] | None:
    """Return the JSON object or array that `text` holds, or None.

    If the text ends in `…`, return the values before the cut. The last one then ends in `…`.
    """
    if not _CONTAINER_START.match(text):
        return None
    candidates = _completions(text.removesuffix(CUT)) if text.endswith(CUT) else [text]
    for candidate in candidates:
        try:
            container: dict[str, Any] | list[Any] = json.loads(candidate)
        except ValueError, RecursionError:
            continue
        return container
    return None


def _completions(start: str) -> list[str]:
    """Return the ways to complete the `start` of a JSON text, the one that keeps most first."""
    closing: list[str] = []
    last_boundary, is_in_string = 0, False
    for token in _TOKEN.finditer(start):
        symbol = token[0][0]
        if symbol == '"':
            is_in_string = not token["closing"]
            continue
        last_boundary = token.end()
        if symbol in _CLOSING:
            closing.append(_CLOSING[symbol])
        elif symbol != "," and closing:
            closing.pop()
    if not closing:
        return []
    end = "".join(reversed(closing))
    whole_values = start[:last_boundary]
    separator = "," if whole_values[-1] in "]}" else ""
    completions = [whole_values + separator + _MORE[closing[-1]] + end]
    if is_in_string:  # this is invalid if the string is a name
        completions.insert(0, _CUT_ESCAPE.sub(r"\1", start) + f'{CUT}"' + end)
    return completions
