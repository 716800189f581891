"""The kinds and the short descriptions of messages of any type."""

from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from msgspec import Struct

from engine.base.errors import abbreviate
from engine.declarations.envelope import Envelope
from engine.declarations.messages import Wrapped

MAX_SUMMARY = 60
NAMES = ("id", "name", "key")  # fields that name a record, if they hold a text


def kind_of(message: Any) -> str:
    """Return the kind of `message`: its class name in lower case, or the first item of a tuple that starts with a
    string.
    """
    hashable: Any = type(message)
    if fixed := _fixed_kind(hashable):
        return fixed
    if isinstance(message, Envelope):
        inner = kind_of(message.body) if message.body is not None else ""
        return f"{message.purpose} {inner}".strip() if message.purpose in ("reply", "ack") else inner
    if isinstance(message, Wrapped):
        return kind_of(message.content)
    if isinstance(message, tuple) and message and isinstance(message[0], str):
        return message[0]
    return kind_of_type(type(message))


@lru_cache(maxsize=512)
def _fixed_kind(kind: type[Any]) -> str:
    """Return the kind of every message of the class `kind`, or an empty string if it depends on the message.

    Cached, because a frame needs thousands.
    """
    if issubclass(kind, (Envelope, Wrapped, tuple)):
        return ""
    return "text" if issubclass(kind, str) else kind_of_type(kind)


def kind_of_type(kind: type[Any]) -> str:
    """Return the kind name of a message or note class: `request-vote` for `RequestVote`."""
    return _kebab_case(kind.__name__)


@lru_cache(maxsize=512)
def _kebab_case(name: str) -> str:
    return "".join(("-" if c.isupper() and i else "") + c.lower() for i, c in enumerate(name))


def help_of(declared: Any) -> str:
    """Return the first paragraph of the docstring of `declared` as help text: one line, no initial capital, no full
    stop.
    """
    words = " ".join((declared.__doc__ or "").partition("\n\n")[0].split()).removesuffix(".")
    first_word = words.partition(" ")[0]
    is_name = any(character.isupper() for character in first_word[1:])  # such as PBFT or AppendEntries
    return words if is_name else words[:1].lower() + words[1:]


def summary_of(message: Any, limit: int = MAX_SUMMARY) -> str:
    """Return the kind and the fields of `message` on one line of at most `limit` characters."""
    if message is None:
        return ""
    if isinstance(message, Envelope):
        extra = f" {message.topic}" if message.topic else ""
        text = f"{message.purpose}{extra} {summary_of(message.body, limit)}".strip()
    elif isinstance(message, str):
        text = message
    elif isinstance(message, Struct):
        parts = [f"{name}={_summarize_value(getattr(message, name))}" for name in message.__struct_fields__]
        text = " ".join([kind_of(message), *parts])
    elif hasattr(type(message), "format_summary"):  # a message that holds encoded contents
        text = message.format_summary()
    elif isinstance(message, tuple):
        text = " ".join(_summarize_value(part) for part in message)
    else:
        text = _summarize_value(message)
    if not text.isprintable():
        text = "".join(char if char.isprintable() else " " for char in text)
    return abbreviate(text, limit)


def _summarize_value(value: Any) -> str:
    if isinstance(value, str):
        return value
    if isinstance(value, bytes):
        # block ids are recognized by their last digits
        return value.hex() if len(value) <= 4 else f"{value[:2].hex()}…{value[-2:].hex()}"
    if isinstance(value, float):
        return f"{value:.4g}"
    if isinstance(value, (tuple, list, Mapping, set, frozenset)) and len(value) > 3:
        return f"({len(value)} items)"
    if isinstance(value, (set, frozenset)):
        return f"({', '.join(sorted(map(_summarize_value, value)))})"
    if isinstance(value, (tuple, list)):
        return f"({', '.join(_summarize_value(v) for v in value)})"
    if isinstance(value, Struct):
        own = (getattr(value, name, None) for name in NAMES)
        return next((name for name in own if isinstance(name, str)), "") or summary_of(value, 40)
    return str(value)
