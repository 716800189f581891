"""Reads what a message says about the work of its call, and checks that a reply matches a request."""

import json
from http import HTTPStatus
from typing import Any

from app.runs.real_programs.watch.timeouts import is_timeout
from engine.base.errors import abbreviate
from engine.base.viewdata.short_forms import short_form
from engine.protocols.wire import WireSummary
from engine.protocols.wire.fields import JsonObject, as_id, as_object
from scenarios.real_programs.proxy.messages import Message
from scenarios.real_programs.proxy.summaries import first_text
from scenarios.real_programs.proxy.tasks import FAILED_STATES

INCONCLUSIVE_STATUSES = (HTTPStatus.BAD_GATEWAY, HTTPStatus.GATEWAY_TIMEOUT, 520, 524)
"""A gateway has lost contact with the server (RFC 9110, 15.6.3 and 15.6.5). The last two are Cloudflare's."""
UNREADABLE_REQUEST = (-32700, -32600)  # these errors may have no id (JSON-RPC 2.0, section 5)
REFUSALS = (*UNREADABLE_REQUEST, -32601, -32602)  # the method has not run (JSON-RPC 2.0, section 5.1)
UNKNOWN_TASK = -32602  # MCP 2025-11-25, Tasks, Protocol Errors
MAX_ID_CHARS = 60


def task_state(summary: WireSummary, value: Any) -> str:
    """Return the state that the message `value` reports of a task. A task whose tool returns an error has failed."""
    if summary.kind == "request" or not summary.task_id:
        return ""
    if summary.method == "tasks/result":  # it returns what the call itself would have returned
        is_about_request = summary.error_code == UNKNOWN_TASK or _is_timeout_error(summary)
        return "" if is_about_request else "failed" if summary.failed else "completed"
    has_tool_error = as_object(_payload(value).get("result")).get("isError") is True
    return "failed" if summary.task_state == "completed" and has_tool_error else summary.task_state


def is_final(event: Any) -> bool:
    """Return whether an event says that it is the last of its stream, as those of A2A 0.3 do."""
    payload = _payload(event)
    return (as_object(payload.get("statusUpdate")) or payload).get("final") is True


def failure_reason(value: Any) -> str:
    """Return the text with which the message `value` explains that a task has failed."""
    return short_form(_failure_text(value))


def _failure_text(value: Any) -> str:
    payload = _payload(value)
    task = as_object(payload.get("task") or payload.get("statusUpdate")) or payload
    error = as_object(task.get("error") or as_object(value).get("error"))
    texts = (
        first_text(task.get("status")),
        error.get("message"),
        first_text(task.get("result") or task.get("content")),
        task.get("statusMessage"),
    )
    return next((text for text in texts if isinstance(text, str) and text), "")


def reports_timeout(summary: WireSummary, value: Any) -> bool:
    """Return whether the message `value` is an error, a tool error or a failed task that reports a timeout."""
    if summary.kind == "error":
        return _is_timeout_error(summary)
    has_failed = summary.failed or task_state(summary, value) in FAILED_STATES
    return has_failed and is_timeout(_failure_text(value))


def _is_timeout_error(summary: WireSummary) -> bool:
    return summary.kind == "error" and summary.error_code not in REFUSALS and is_timeout(summary.detail)


def id_violation(reply: Any, request: WireSummary | None) -> str:
    """Return how a JSON-RPC `reply` breaks the rules for ids, or nothing. It answers `request`, if that is known."""
    fields = as_object(reply)
    if "jsonrpc" not in fields or "method" in fields or not ("result" in fields or "error" in fields):
        return ""
    reply_id = as_id(fields.get("id"))
    if reply_id is None and as_object(fields.get("error")).get("code") in UNREADABLE_REQUEST:
        return ""
    if request is not None and request.kind == "request" and request.id in (None, reply_id):
        return ""
    sent = f"with the id {_quoted(fields['id'])}" if "id" in fields else "without an id"
    rule = "A reply must have the id of its request"
    if request is None:
        return f"sent a reply {sent}, which matches no request. {rule}, and a notification gets no reply"
    if request.kind == "notification":
        return f"answered the notification {request.method}, {sent}. A notification gets no reply"
    return f"answered the request {_quoted(request.id)} {sent}. {rule}, of the same type"


def second_reply(reply: Message) -> str:
    """Return how `reply` breaks the rule that a request gets one result or one error (JSON-RPC 2.0, section 5)."""
    content = "an error" if reply.kind == "error" else "a result"
    return f"answered {reply.subject} again, with {content}. A request gets only one reply"


def _payload(value: Any) -> JsonObject:
    fields = as_object(value)
    return as_object(fields.get("result", fields.get("params", fields)) if "jsonrpc" in fields else fields)


def _quoted(call_id: Any) -> str:
    return (
        abbreviate(json.dumps(call_id), MAX_ID_CHARS) if not isinstance(call_id, dict | list) else "of an invalid type"
    )
