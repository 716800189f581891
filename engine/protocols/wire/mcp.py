"""Summarizes Model Context Protocol messages, with a session (up to 2025-11-25) and without one (2026-07-28)."""

from engine.protocols.wire.fields import JsonObject, as_id, as_object, as_state, as_text, count_of
from engine.protocols.wire.summary import WireKind, WireSummary

VERSION_KEY = "io.modelcontextprotocol/protocolVersion"
CLIENT_INFO_KEY = "io.modelcontextprotocol/clientInfo"
FIRST_SESSIONLESS_VERSION = "2026-07-28"

# A method's name up to the first slash.
_FAMILIES = frozenset(
    (
        "completion",
        "elicitation",
        "initialize",
        "logging",
        "notifications",
        "ping",
        "prompts",
        "resources",
        "roots",
        "sampling",
        "server",
        "subscriptions",
        "tasks",
        "tools",
    )
)
_LISTS = {"tools": "tool", "prompts": "prompt", "resources": "resource", "resourceTemplates": "resource template"}
_RESULT_KEYS = frozenset(("content", "contents", "resultType", "serverInfo", "supportedVersions", *_LISTS))


def is_call(method: str, params: JsonObject) -> bool:
    """Return whether a JSON-RPC request or notification belongs to MCP."""
    return method.partition("/")[0] in _FAMILIES or VERSION_KEY in as_object(params.get("_meta"))


def is_result(result: JsonObject) -> bool:
    """Return whether a result whose request is unknown looks like one of MCP."""
    return not _RESULT_KEYS.isdisjoint(result) or "taskId" in as_object(result.get("task"))


def questions_in(result: JsonObject) -> list[tuple[str, str]]:
    """Return the method and the text of each request in a result that asks for input."""
    requests = map(as_object, as_object(result.get("inputRequests")).values())
    return [(as_text(one.get("method")), as_text(as_object(one.get("params")).get("message"))) for one in requests]


def is_resumable(request: WireSummary) -> bool:
    """Return whether a client may resume the stream of `request`. Without sessions, a broken stream cancels a call."""
    return request.method == "initialize" or request.version < FIRST_SESSIONLESS_VERSION


def summarize_call(kind: WireKind, call_id: int | str | None, method: str, params: JsonObject) -> WireSummary:
    """Summarize a request or notification."""
    meta = as_object(params.get("_meta"))
    return WireSummary(
        "mcp",
        kind,
        call_id,
        method,
        method,
        version=as_text(meta.get(VERSION_KEY) or params.get("protocolVersion")),
        tool=as_text(params.get("name")) if method == "tools/call" else "",
        task_id=as_text(params.get("taskId")),
        task_state=as_state(params.get("status")),
        cancels=as_id(params.get("requestId")) if method == "notifications/cancelled" else None,
        progress_token=as_id((params if method == "notifications/progress" else meta).get("progressToken")),
    )


def summarize_result(reply: WireSummary, result: JsonObject) -> WireSummary:
    """Add the contents of `result` to the summary `reply`."""
    task = as_object(result.get("task")) or result
    failed = result.get("isError") is True
    needs_input = result.get("resultType") == "input_required"
    if failed:
        detail = "tool error"
    elif needs_input:
        detail = "input required"
    else:
        detail = next((count_of(result[key], noun) for key, noun in _LISTS.items() if key in result), "result")
    return reply._replace(
        protocol="mcp",
        version=as_text(result.get("protocolVersion")) or reply.version,
        task_id=as_text(task.get("taskId")) or reply.task_id,
        task_state=as_state(task.get("status")),
        failed=failed,
        needs_input=needs_input,
        detail=detail,
    )
