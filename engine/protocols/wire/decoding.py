"""Recognizes the envelope and the protocol of a message, and passes its contents to that protocol's decoder."""

from urllib.parse import unquote

from engine.protocols.wire import a2a, acp, anp, mcp
from engine.protocols.wire.fields import JsonObject, as_code, as_id, as_object, as_text
from engine.protocols.wire.summary import WireKind, WireProtocol, WireSummary

_UNKNOWN = WireSummary()


def decode(message: object, *, request: WireSummary | None = None, streamed: bool = False) -> WireSummary:
    """Summarize one JSON-RPC message, HTTP response body or server-sent event.

    Args:
        message: Any parsed JSON value. Split a JSON-RPC batch with `unbatch` first.
        request: The summary of the request that `message` may answer. A reply takes its protocol, method and tool
            from it. Without it, the protocol of a reply is inferred from its shape, and may be `unknown`.
        streamed: Whether `message` came as a server-sent event.
    """
    if not isinstance(message, dict):
        return _UNKNOWN
    if isinstance(message.get("method"), str):
        return _summarize_call(message)

    has_envelope = "jsonrpc" in message or "result" in message
    request = request or _UNKNOWN
    reply = WireSummary(
        request.protocol,
        "response",
        as_id(message.get("id")) if has_envelope else None,
        request.method,
        request.operation,
        request.version,
        request.tool,
        task_id=request.task_id,
        ends_stream=True,
    )
    if message.get("error") is not None and not acp.is_result(message):  # A failed ACP run has an `error` too.
        return _summarize_error(reply, message["error"])
    if has_envelope:
        return _summarize_result(reply, as_object(message["result"]), streamed) if "result" in message else _UNKNOWN
    if "code" in message and isinstance(message.get("message"), str):  # ACP and A2A 0.3 do not wrap an HTTP error.
        return _summarize_error(reply, message)
    if request.kind == "unknown" and _infer_protocol(message) == "unknown":
        return _UNKNOWN
    return _summarize_result(reply, message, streamed)


def decode_http_request(verb: str, target: str, body: object = None) -> WireSummary:
    """Summarize an HTTP request, given its verb, its path with any query, and its parsed JSON body if it has one.

    A request that belongs to no known protocol has its verb and path as `method`. The query is always left out,
    because it may hold credentials.
    """
    content = as_object(body)
    if isinstance(content.get("method"), str):
        return _summarize_call(content)
    if "jsonrpc" in content:  # An MCP client posts its reply to a request from the server.
        return decode(content)
    verb, path = verb.upper(), unquote(target.partition("?")[0])
    route = path.rstrip("/")
    known = a2a.summarize_route(verb, route, content) or acp.summarize_route(verb, route)
    method = as_text(f"{verb} {path}")
    return known or anp.summarize_route(verb, route) or WireSummary("unknown", "request", None, method, method)


def is_json_rpc(message: object) -> bool:
    """Return whether `message` is a JSON-RPC request, notification or response. The version may be missing."""
    fields = as_object(message)
    if "jsonrpc" in fields or "id" in fields:
        return isinstance(fields.get("method"), str) or "result" in fields or "error" in fields
    return isinstance(fields.get("method"), str) and ("params" in fields or len(fields) == 1)


def unbatch(value: object) -> list[object]:
    """Return the messages of a JSON-RPC batch, or a list of `value` alone if it is not a batch."""
    return list(value) if isinstance(value, list) and value else [value]


def _summarize_call(message: JsonObject) -> WireSummary:
    method, params = as_text(message["method"]), as_object(message.get("params"))
    kind: WireKind = "request" if "id" in message else "notification"
    call_id = as_id(message.get("id"))
    if a2a.is_call(method, params):
        return a2a.summarize_call(kind, call_id, method, params)
    if mcp.is_call(method, params):
        return mcp.summarize_call(kind, call_id, method, params)
    return WireSummary("unknown", kind, call_id, method, method)


def _summarize_error(reply: WireSummary, error: object) -> WireSummary:
    code = as_code(as_object(error).get("code"))
    text = as_text(error.get("message") if isinstance(error, dict) else error)
    label = "error" if code is None else f"error {code}"
    return reply._replace(
        kind="error", error_code=code, failed=True, detail=as_text(f"{label} ({text})") if text else label
    )


def _summarize_result(reply: WireSummary, result: JsonObject, streamed: bool) -> WireSummary:
    match _infer_protocol(result) if reply.protocol == "unknown" else reply.protocol:
        case "mcp":
            return mcp.summarize_result(reply, result)
        case "a2a":
            return a2a.summarize_result(reply, result, streamed)
        case "acp":
            return acp.summarize_result(reply, result)
        case "anp":
            return anp.summarize_result(reply, result)
        case _:
            return reply._replace(detail="result")


def _infer_protocol(result: JsonObject) -> WireProtocol:
    if a2a.is_result(result):
        return "a2a"
    if mcp.is_result(result):
        return "mcp"
    if acp.is_result(result):
        return "acp"
    return "anp" if anp.is_result(result) else "unknown"
