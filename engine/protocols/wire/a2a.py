"""Summarizes Agent2Agent messages in versions 1.0 and 0.3, over JSON-RPC and HTTP+JSON."""

import re

from engine.protocols.wire.fields import JsonObject, as_object, as_state, as_text, count_of
from engine.protocols.wire.summary import WireKind, WireSummary

TERMINAL_STATES = frozenset(("completed", "failed", "canceled", "rejected"))
INTERRUPTED_STATES = frozenset(("input-required", "auth-required"))
STREAMING_OPERATIONS = frozenset(("SendStreamingMessage", "SubscribeToTask"))

GET_AGENT_CARD = "GetAgentCard"
"""The name given here to a GET of the public agent card, for which A2A defines no method."""

_RENAMED_IN_1_0 = {
    "message/send": "SendMessage",
    "message/stream": "SendStreamingMessage",
    "tasks/get": "GetTask",
    "tasks/cancel": "CancelTask",
    "tasks/resubscribe": "SubscribeToTask",
    "tasks/pushNotificationConfig/set": "CreateTaskPushNotificationConfig",
    "tasks/pushNotificationConfig/get": "GetTaskPushNotificationConfig",
    "tasks/pushNotificationConfig/list": "ListTaskPushNotificationConfigs",
    "tasks/pushNotificationConfig/delete": "DeleteTaskPushNotificationConfig",
    "agent/getAuthenticatedExtendedCard": "GetExtendedAgentCard",
}
_OPERATIONS = frozenset(("ListTasks", *_RENAMED_IN_1_0.values()))

# A server may mount its routes under any prefix, so only the end of a path is matched.
_TASK = r"/tasks/(?P<task>[^/]+)"
_ROUTES = tuple(
    (verbs, re.compile(path + "$"), operation)
    for verbs, path, operation in (
        (("GET",), r"/\.well-known/agent(-card)?\.json", GET_AGENT_CARD),
        (("GET",), "/(extendedAgentCard|v1/card)", "GetExtendedAgentCard"),
        (("POST",), "/message:send", "SendMessage"),
        (("POST",), "/message:stream", "SendStreamingMessage"),
        (("POST",), _TASK + ":cancel", "CancelTask"),
        (("GET", "POST"), _TASK + ":subscribe", "SubscribeToTask"),
        (("POST",), _TASK + "/pushNotificationConfigs", "CreateTaskPushNotificationConfig"),
        (("GET",), _TASK + "/pushNotificationConfigs", "ListTaskPushNotificationConfigs"),
        (("GET",), _TASK + "/pushNotificationConfigs/[^/]+", "GetTaskPushNotificationConfig"),
        (("DELETE",), _TASK + "/pushNotificationConfigs/[^/]+", "DeleteTaskPushNotificationConfig"),
        (("GET",), _TASK, "GetTask"),
        (("GET",), "/tasks", "ListTasks"),
    )
)

# Version 1.0 wraps a payload in an object with one of these keys. JSON-RPC in 0.3 tags it with `kind` instead.
_PAYLOAD_KINDS = {
    "task": "task",
    "message": "message",
    "statusUpdate": "status-update",
    "artifactUpdate": "artifact-update",
}


def is_call(method: str, params: JsonObject) -> bool:
    """Return whether a JSON-RPC request belongs to A2A."""
    if method in ("tasks/get", "tasks/cancel"):
        return "taskId" not in params  # MCP has the same two methods, with `taskId` in place of `id`.
    return method in _OPERATIONS or method in _RENAMED_IN_1_0


def is_result(result: JsonObject) -> bool:
    """Return whether a result whose request is unknown looks like one of A2A."""
    return bool(_unwrap(result)[0]) or _is_card(result)


def summarize_call(kind: WireKind, call_id: int | str | None, method: str, params: JsonObject) -> WireSummary:
    """Summarize a JSON-RPC request."""
    message = as_object(params.get("message"))
    return WireSummary(
        "a2a",
        kind,
        call_id,
        method,
        _RENAMED_IN_1_0.get(method, method),
        version="0.3" if method in _RENAMED_IN_1_0 else "1.0",
        message_id=as_text(message.get("messageId")),
        task_id=as_text(message.get("taskId") or params.get("taskId") or params.get("id")),
    )


def summarize_route(verb: str, path: str, body: JsonObject) -> WireSummary | None:
    """Summarize an HTTP+JSON request or a request for the agent card. Return None for any other route."""
    for verbs, pattern, operation in _ROUTES:
        if verb in verbs and (match := pattern.search(path)):
            request = summarize_call("request", None, operation, body)
            task_id = as_text(match.groupdict().get("task")) or request.task_id
            return request._replace(version="", task_id=task_id)  # The version is in a header.
    return None


def summarize_result(reply: WireSummary, result: JsonObject, streamed: bool) -> WireSummary:
    """Add the contents of `result` to the summary `reply`. `streamed` says that it came as a server-sent event."""
    if _is_card(result):
        return _summarize_card(reply, result)
    kind, payload = _unwrap(result)
    state = as_state(as_object(payload.get("status")).get("state"))
    is_event = streamed or reply.operation in STREAMING_OPERATIONS or kind.endswith("-update")
    needs_input = state in INTERRUPTED_STATES
    is_last = kind == "message" or state in TERMINAL_STATES or needs_input or payload.get("final") is True
    return reply._replace(
        protocol="a2a",
        kind="event" if is_event else "response",
        message_id=as_text(payload.get("messageId")),
        task_id=as_text(payload.get("id" if kind == "task" else "taskId")) or reply.task_id,
        task_state=state,
        needs_input=needs_input,
        ends_stream=is_last or not is_event,
        detail=_describe(kind, result),
    )


def _unwrap(result: JsonObject) -> tuple[str, JsonObject]:
    """Return the kind of a payload and the payload itself. The kind is empty if `result` is not a payload."""
    for key, kind in _PAYLOAD_KINDS.items():
        payload = result.get(key)
        # An MCP task is also under the key `task`, but has `taskId` in place of `id`.
        if isinstance(payload, dict) and not (kind == "task" and "taskId" in payload):
            return kind, payload
        if result.get("kind") == kind:
            return kind, result
    if "id" in result and isinstance(result.get("status"), dict):
        return "task", result  # GetTask and CancelTask return the task without a wrapper.
    return "", {}


def _describe(kind: str, result: JsonObject) -> str:
    if kind:
        return {"message": "message", "artifact-update": "artifact"}.get(kind, "")
    return count_of(result["tasks"], "task") if "tasks" in result else "result"


def _is_card(result: JsonObject) -> bool:
    return "skills" in result and ("supportedInterfaces" in result or "url" in result)


def _summarize_card(reply: WireSummary, card: JsonObject) -> WireSummary:
    interfaces = card.get("supportedInterfaces")
    preferred = as_object(interfaces[0]) if isinstance(interfaces, list) and interfaces else card
    name = as_text(card.get("name")) or "an unnamed agent"
    return reply._replace(
        protocol="a2a",
        version=as_text(preferred.get("protocolVersion")),
        detail=as_text(f"agent card of {name}, {count_of(card['skills'], 'skill')}"),
    )
