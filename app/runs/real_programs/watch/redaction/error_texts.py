"""Recognizes the members of a JSON object that explain a failure. They may quote a traceback or a rejected key.

Only short generated words depend on this list. The long ones are hidden everywhere, so a new place needs no entry here.
"""

from collections.abc import Collection
from typing import Any

from engine.protocols.wire.fields import as_object, as_state

_UNSUCCESSFUL_STATES = ("failed", "rejected", "canceled")
_TASK_MEMBERS = ("taskId", "statusMessage", "run_id")  # of MCP, and of an ACP run
_TASK_PARENTS = ("result", "task")
_IDENTIFIERS = ("id", "taskId", "contextId", "run_id", "session_id")
_SPAN_ATTRIBUTES = ("exception.message", "exception.stacktrace", "error.message")


def error_members(members: dict[str, Any], parent: str, *, is_top: bool) -> Collection[str]:
    """Return the names of those `members` whose texts are error texts. The object is the member `parent` of another.

    In a task that has failed, all members but its ids count, because its history and artifacts may repeat the reason.
    """
    if members.get("isError") is True:
        return members.keys()
    if _is_unsuccessful_task(members, parent):
        return members.keys() - _IDENTIFIERS
    if is_top and "code" in members and "message" in members:  # ACP and A2A 0.3 do not wrap an HTTP error.
        return members.keys()
    is_reply = is_top or "jsonrpc" in members or "id" in members
    return ("error", *_SPAN_ATTRIBUTES) if is_reply else _SPAN_ATTRIBUTES


def _is_unsuccessful_task(members: dict[str, Any], parent: str) -> bool:
    status = members.get("status")
    if isinstance(status, dict):  # A2A
        return as_state(status.get("state")) in _UNSUCCESSFUL_STATES
    if status is None or not (parent in _TASK_PARENTS or any(name in members for name in _TASK_MEMBERS)):
        return False
    return as_state(status) in _UNSUCCESSFUL_STATES or as_object(members.get("result")).get("isError") is True
