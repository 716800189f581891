"""The decoders summarize MCP, A2A, ACP and ANP messages, and tolerate malformed ones."""

import copy

import pytest

from engine.protocols.wire import WireSummary, decode, decode_http_request, unbatch


def call(method, params=None, call_id=1):
    return {"jsonrpc": "2.0", "id": call_id, "method": method, "params": params or {}}


def result(value, call_id=1):
    return {"jsonrpc": "2.0", "id": call_id, "result": value}


def status(state):
    return {"statusUpdate": {"taskId": "t1", "contextId": "c1", "status": {"state": state}}}


META = {"io.modelcontextprotocol/protocolVersion": "2026-07-28"}
TOOL_CALL = call("tools/call", {"name": "search", "arguments": {"token": "secret"}, "_meta": META})
SEND = call("SendStreamingMessage", {"message": {"messageId": "m1", "role": "ROLE_USER", "parts": [{"text": "hi"}]}})
TASK = {"id": "t1", "contextId": "c1", "status": {"state": "TASK_STATE_WORKING"}}
CARD = {"name": "planner", "supportedInterfaces": [{"url": "u", "protocolVersion": "1.0"}], "skills": [{"id": "a"}]}
ERROR = {"jsonrpc": "2.0", "id": 1, "error": {"code": -32602, "message": "Unknown tool"}}
RUN = {"run_id": "r1", "agent_name": "legacy", "status": "failed", "error": {"code": "server_error", "message": "x"}}

DESCRIBED = [
    (TOOL_CALL, "request", "MCP tools/call search"),
    (call("initialize", {"protocolVersion": "2025-11-25"}), "request", "MCP initialize"),
    ({"jsonrpc": "2.0", "method": "notifications/initialized"}, "notification", "MCP notifications/initialized"),
    (call("tasks/get", {"taskId": "t1"}), "request", "MCP tasks/get: task t1"),
    (call("tasks/get", {"id": "t1"}), "request", "A2A tasks/get: task t1"),
    (call("add"), "request", "add"),
    (result({"tools": [{}, {}]}), "response", "MCP: 2 tools"),
    (result({"task": {"taskId": "t1", "status": "working"}}), "response", "MCP: task t1 working, result"),
    (result({"task": TASK}), "response", "A2A: task t1 working"),
    (result(TASK), "response", "A2A: task t1 working"),
    (result(status("TASK_STATE_INPUT_REQUIRED")), "event", "A2A: task t1 input-required"),
    (status("TASK_STATE_CANCELLED"), "event", "A2A: task t1 canceled"),
    (result({"kind": "artifact-update", "taskId": "t1", "artifact": {}}), "event", "A2A: task t1, artifact"),
    (CARD, "response", "A2A: agent card of planner, 1 skill"),
    ({"name": "old", "url": "u", "skills": []}, "response", "A2A: agent card of old, 0 skills"),
    (ERROR, "error", "error -32602 (Unknown tool)"),
    ({"error": {"code": 404, "status": "NOT_FOUND", "message": "No task"}}, "error", "error 404 (No task)"),
    ({"code": "not_found", "message": "No run"}, "error", "error (No run)"),
    ({"agents": [{"name": "legacy"}]}, "response", "ACP: 1 agent"),
    (RUN, "response", "ACP: task r1 failed"),
    ({"protocolType": "ANP", "name": "a", "proof": {}}, "response", "ANP: signed description of a"),
    ({"id": "did:wba:a", "verificationMethod": []}, "response", "ANP: DID document of did:wba:a"),
    (result(None), "response", "result"),
    ({"jsonrpc": "2.0", "id": 1}, "unknown", "unrecognized message"),
    ({"hello": 1}, "unknown", "unrecognized message"),
]


@pytest.mark.parametrize(("message", "kind", "description"), DESCRIBED)
def test_a_message_is_recognized_without_its_request(message, kind, description):
    summary = decode(message)
    assert (summary.kind, summary.description) == (kind, description)


def test_a_reply_takes_the_method_and_tool_of_its_request():
    request = decode(TOOL_CALL)
    assert "secret" not in repr(request)
    for message, failed in [(result({}), False), (result({"isError": True}), True), (ERROR, True)]:
        reply = decode(message, request=request)
        assert (reply.protocol, reply.id, reply.method, reply.tool) == ("mcp", 1, "tools/call", "search")
        assert (reply.version, reply.failed, reply.ends_stream) == ("2026-07-28", failed, True)
    assert decode(result({"resultType": "input_required"}), request=request).needs_input


def test_an_mcp_notification_does_not_end_a_stream():
    cancelled = {"jsonrpc": "2.0", "method": "notifications/cancelled", "params": {"requestId": 7}}
    summary = decode(cancelled, request=decode(TOOL_CALL), streamed=True)
    assert (summary.kind, summary.cancels, summary.ends_stream) == ("notification", 7, False)


@pytest.mark.parametrize(
    ("payload", "ends"),
    [
        ({"task": TASK}, False),
        (status("TASK_STATE_WORKING"), False),
        ({"artifactUpdate": {"taskId": "t1", "lastChunk": True}}, False),
        (status("TASK_STATE_COMPLETED"), True),
        (status("TASK_STATE_AUTH_REQUIRED"), True),
        ({"message": {"messageId": "m2"}}, True),
        ({"kind": "task", "id": "t1", "status": {"state": "submitted"}}, False),
        ({"kind": "status-update", "taskId": "t1", "status": {"state": "working"}, "final": True}, True),
    ],
)
def test_an_a2a_stream_ends_with_a_message_or_a_terminal_or_interrupted_state(payload, ends):
    for summary in decode(result(payload), request=decode(SEND)), decode(payload, streamed=True):
        assert (summary.kind, summary.ends_stream) == ("event", ends)


def test_both_versions_of_a2a_have_the_same_operation():
    new, old = decode(SEND), decode({**SEND, "method": "message/stream"})
    assert (new.version, old.version, old.method) == ("1.0", "0.3", "message/stream")
    assert (old.operation, old.message_id) == (new.operation, "m1")


@pytest.mark.parametrize(
    ("verb", "target", "body", "description"),
    [
        ("POST", "/mcp", TOOL_CALL, "MCP tools/call search"),
        ("POST", "/mcp", result({}), "result"),
        ("GET", "/mcp?key=secret", None, "GET /mcp"),
        ("GET", "/.well-known/agent-card.json", None, "A2A GetAgentCard"),
        ("POST", "/a2a/message:stream", SEND["params"], "A2A SendStreamingMessage"),
        ("POST", "/v1/message%3Asend", SEND["params"], "A2A SendMessage"),
        ("get", "/tasks/t1?historyLength=1", None, "A2A GetTask: task t1"),
        ("GET", "/tasks/t1:subscribe", None, "A2A SubscribeToTask: task t1"),
        ("POST", "/tenant/tasks/t1:cancel", {}, "A2A CancelTask: task t1"),
        ("GET", "/tasks/", None, "A2A ListTasks"),
        ("DELETE", "/tasks/t1/pushNotificationConfigs/p", None, "A2A DeleteTaskPushNotificationConfig: task t1"),
        ("GET", "/runs/r1", None, "ACP getRun: task r1"),
        ("GET", "/agents/a/ad.json", None, "ANP GetAgentDescription"),
    ],
)
def test_an_http_request_is_recognized_by_its_body_or_route(verb, target, body, description):
    assert decode_http_request(verb, target, body).description == description


@pytest.mark.parametrize(("sent", "decoded"), [(0, 0), ("1", "1"), (2.0, 2), (True, None), ([1], None)])
def test_an_id_keeps_its_type(sent, decoded):
    summary = decode(call("ping", call_id=sent))
    assert (summary.kind, summary.id, type(summary.id)) == ("request", decoded, type(decoded))


def test_a_batch_is_split():
    assert unbatch([SEND, ERROR]) == [SEND, ERROR]
    assert (unbatch(SEND), unbatch([])) == ([SEND], [[]])


def corruptions(value):
    """Yield copies of `value` in which one part, at any depth, is replaced by a bad value."""
    yield from (None, True, 10**5000, float("nan"), [[]], {}, "\x1b[2J\n\ud800İ" * 99)
    parts = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    for key, part in parts:
        for bad in corruptions(part):
            changed = copy.copy(value)
            changed[key] = bad
            yield changed


@pytest.mark.integration(everywhere=True)
def test_malformed_values_give_a_short_printable_summary():
    requests = [None, *(WireSummary(protocol, "request") for protocol in ("mcp", "a2a", "acp", "anp"))]
    for message in [SEND, *(row[0] for row in DESCRIBED)]:
        for bad in corruptions(message):
            summaries = [decode(bad, request=request) for request in requests]
            for summary in [*summaries, decode_http_request("POST", "/tasks/%1b:cancel", bad)]:
                assert summary.description.isprintable()
                assert all(len(text) <= 200 for text in summary._replace(id=None) if isinstance(text, str))
