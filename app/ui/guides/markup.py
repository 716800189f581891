"""Reads the markup of a guide's texts: `code` in backticks, and action ids in braces."""

import re
from collections.abc import Callable, Iterator
from typing import Literal, NamedTuple

from app.ui.bindings.actions import BY_ID, Action
from widgets.kit.clickable import ACTION_ID

_MARKUP = re.compile(rf"`([^`]+)`|{ACTION_ID.pattern}")
_PARAMETER = re.compile(r"\{params\.(\w+)\}")


class MarkupSpan(NamedTuple):
    """A piece of a text, without its markup."""

    text: str
    kind: Literal["prose", "code", "key"]
    target: str = ""
    """For a key, the target of a click on it."""


def with_parameters(text: str, params: object) -> str:
    """Replace each `{params.NAME}` in `text` with the value of that parameter. An unknown name stays as it is."""

    def value_of(match: re.Match[str]) -> str:
        value = getattr(params, match[1], match[0])
        return f"{value:g}" if isinstance(value, float) else str(value)

    return _PARAMETER.sub(value_of, text)


def spans(text: str, key_of: Callable[[Action], str], target: str = "") -> Iterator[MarkupSpan]:
    """Split `text` at its markup. `key_of` returns an action's key, and `target` is the name for `{target}`.

    Braces around anything else stay as they are, and so does any markup in `target`.
    """
    for span in _split(text, key_of):
        yield span._replace(text=span.text.replace("{target}", target or "the agent"))


def _split(text: str, key_of: Callable[[Action], str]) -> Iterator[MarkupSpan]:
    position = 0
    for match in _MARKUP.finditer(text):
        code, action_id = match.groups()
        if code or action_id in BY_ID:
            yield MarkupSpan(text[position : match.start()], "prose")
            action = BY_ID.get(action_id)
            yield MarkupSpan(code, "code") if action is None else MarkupSpan(key_of(action), "key", action.target)
            position = match.end()
    yield MarkupSpan(text[position:], "prose")
