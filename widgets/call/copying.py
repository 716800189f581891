"""The texts of a call and of its parts, for the clipboard. They have no control characters but tabs and line ends."""

import json
from typing import Any

from engine.base.partial_json import read_container
from engine.base.printable import escape_unprintable
from engine.base.viewdata.main_view import CallMessage, CallRow
from widgets.call.outline import cut_notice, has_body, headers_text, heading, named_headers, summary
from widgets.kit.text import Line, clean


def copied_text(part: Any) -> str:
    """Return the text of a call, of the body of a message, or of any value in a body."""
    if isinstance(part, CallRow):
        messages = [_message_text(message, part.start) for message in part.messages]
        return "\n\n".join([f"{clean(part.title)}\n{_plain(summary(part))}", *messages])
    if isinstance(part, CallMessage):
        return _body_text(part) if has_body(part) else _message_text(part, part.time)
    return _value_text(part)


def _message_text(message: CallMessage, start: int) -> str:
    parts = (
        _plain(heading(message, start)),
        _value_text(headers_text(named_headers(message))),
        cut_notice(message) if message.is_cut else "",
        _body_text(message),
    )
    return "\n".join(filter(None, parts))


def _body_text(message: CallMessage) -> str:
    """Return the body as it was sent, but indented. JSON inside a string stays a string."""
    container = read_container(message.body) if isinstance(message.body, str) else None
    return _value_text(message.body if container is None else container)


def _value_text(value: Any) -> str:
    if isinstance(value, str):
        return escape_unprintable(value.replace("\r\n", "\n"), keep="\t\n")
    return escape_unprintable(json.dumps(value, indent=2, ensure_ascii=False, default=str, skipkeys=True), keep="\n")


def _plain(line: Line) -> str:
    return "".join([text for text, _ in line])
