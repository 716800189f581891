"""Says in a few words what an MCP or A2A message asks for or answers."""

from typing import Any

from engine.base.partial_json import read_container
from engine.base.viewdata.short_forms import short_form
from engine.protocols.wire.fields import as_object
from scenarios.real_programs.proxy.messages import Message

INVALID_JSON = "invalid JSON"

_ENVELOPE = ("jsonrpc", "id", "_meta", "resultType")
_TEXT_HOLDERS = (
    *("content", "contents", "messages"),  # MCP
    *("message", "parts", "task", "artifactUpdate", "artifact", "artifacts", "statusUpdate", "status"),  # A2A
)
"""The members below which a message has the text that a person would read."""
_MAX_SEARCH_DEPTH = 8


def summarize(message: Message) -> str:
    """Return the short form of a request's arguments, of a reply's result or of a report of progress."""
    if message.summary:
        return message.summary
    value = read_container(message.content)
    if not isinstance(value, dict):
        return short_form(message.content)
    if message.is_reply:
        return _of_reply(value)
    params = as_object(value.get("params", {} if "method" in value else value))
    if message.tool:
        return short_form(params.get("arguments") or {})
    if message.method == "notifications/progress":
        return _of_progress(params)
    return _of_payload(params)


def outcome_of(reply: Message) -> str:
    """Return what `reply` says about its call, such as `error -32602`, or nothing if it is a plain result."""
    if reply.is_malformed:
        return INVALID_JSON
    status = reply.headers.get(":status", "")
    if status and not status.startswith("2"):
        return f"HTTP {status}"
    words = reply.name.partition(f"{reply.subject}: ")[2].partition(" (")[0].split(", ")[0].split()
    if words[:1] == ["task"]:  # `task ID STATE`
        return words[-1] if len(words) > 2 else ""
    return "" if words == ["result"] else " ".join(words)


def _of_reply(reply: dict[str, Any]) -> str:
    if "error" in reply:
        return short_form(as_object(reply["error"]).get("message") or reply["error"])
    result = reply.get("result", reply)
    return _of_payload(result) if isinstance(result, dict) else short_form(result)


def _of_progress(params: dict[str, Any]) -> str:
    amounts = [params[name] for name in ("progress", "total") if isinstance(params.get(name), int | float)]
    fraction = "/".join([f"{amount:.4g}" if isinstance(amount, float) else str(amount) for amount in amounts])
    return short_form(f"{fraction or '?'} {params.get('message') or ''}")


def _of_payload(payload: dict[str, Any]) -> str:
    """Return the first text in `payload`, or else its members."""
    members = {name: value for name, value in payload.items() if name not in _ENVELOPE}
    return short_form(first_text(payload) or members)


def first_text(value: Any, depth: int = _MAX_SEARCH_DEPTH) -> str:
    """Return the first text in the content or the parts of `value`, or an empty string."""
    if isinstance(value, dict) and isinstance(value.get("text"), str):
        return str(value["text"])
    if not depth or not isinstance(value, dict | list):
        return ""
    below = value if isinstance(value, list) else [value[name] for name in _TEXT_HOLDERS if name in value]
    return next((text for one in below if (text := first_text(one, depth - 1))), "")
