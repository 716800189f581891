"""Redacts the start of a body at once, and holds the rest until it can be redacted too."""

import json
from typing import Any, NamedTuple

from app.base.config.watch_limits import MAX_EXCERPT_CHARS
from app.runs.real_programs.watch.redaction import Redactor
from engine.base.partial_json import CUT
from engine.base.printable import clean, escape_unprintable

# `json.dumps` would build an encoder for each message.
_to_compact_json = json.JSONEncoder(ensure_ascii=False, separators=(",", ":")).encode


class Body(NamedTuple):
    """A body, of which `value` and `text` are redacted, and may be cut."""

    value: Any
    text: str
    full_size: int = 0  # bytes; set if the excerpt is cut
    is_whole: bool = True  # whether `text` is
    original: bytes = b""
    """The whole body as JSON, if the excerpt is cut. It is not redacted, so it must never be shown or recorded."""
    contexts: dict[str, str] | None = None
    """The redactor's contexts before this body, if it is part of a stream."""

    @property
    def excerpt(self) -> str:
        """The start of the text, in one line."""
        text = self.text if len(self.text) <= MAX_EXCERPT_CHARS else self.text[: MAX_EXCERPT_CHARS - 1] + CUT
        return text if text.isprintable() else clean(text)

    @property
    def exceeds_excerpt(self) -> bool:
        return bool(self.full_size) or not self.text.isprintable()


def redact_body(redactor: Redactor, value: Any, contexts: dict[str, str] | None = None) -> Body:
    """Return the body for a parsed JSON `value` or a text. For the events of one stream, pass the same `contexts`."""
    earlier_contexts = None if contexts is None else dict(contexts)
    redacted, is_cut = redactor.copy(value, contexts=contexts)
    text = as_text(redacted)
    if not is_cut and len(text) <= MAX_EXCERPT_CHARS:
        return Body(redacted, text)
    try:
        original = _to_compact_json(value).encode(errors="replace")
    except RecursionError:
        return Body(redacted, text, len(text), not is_cut)
    return Body(redacted, text, len(original), not is_cut, original, earlier_contexts)


def as_text(redacted: Any) -> str:
    """Return a text as it is, and any other value as JSON with only printable characters."""
    if redacted is None or isinstance(redacted, str):
        return redacted or ""
    return escape_unprintable(_to_compact_json(redacted))
