"""A short generated word is hidden wherever a message explains a failure."""

import json

import pytest

from app.runs.real_programs.watch.bodies.worker import RedactionJob, redact
from app.runs.real_programs.watch.proxy.observer import Observer
from app.runs.real_programs.watch.redaction import Redactor

KEY = "Zq8Lw3Xn5Vb1"
REASON = f"login rejected using {KEY}"
TASK_ID = "0b9f6c1e-52d7-4e83-a6f1-9c3d27e8b45a"
PARTS = {"parts": [{"text": REASON}]}
TOOL_ERROR = {"isError": True, "content": []}


def a2a(state, message=PARTS, **members):
    return {"id": TASK_ID, "status": {"state": state, "message": message}, **members}


def mcp(status, **members):
    return {"taskId": TASK_ID, "status": status, **members}


def reply(result):
    return {"jsonrpc": "2.0", "id": 1, "result": result}


FAILURES = {
    "A2A task": reply({"task": a2a("TASK_STATE_FAILED")}),
    "A2A 0.3 update": reply({"kind": "status-update", **a2a("rejected")}),
    "A2A without JSON-RPC": a2a("TASK_STATE_CANCELED"),
    "A2A history": reply(a2a("failed", {}, history=[PARTS])),
    "A2A artifact": reply(a2a("failed", {}, artifacts=[PARTS])),
    "A2A data part": reply(a2a("failed", {"parts": [{"data": {"cause": REASON}}]})),
    "A2A list": reply({"tasks": [a2a("TASK_STATE_FAILED")]}),
    "A2A HTTP error": {"error": {"code": 500, "message": REASON}},
    "A2A 0.3 HTTP error": {"code": -32603, "message": REASON},
    "MCP error": reply(mcp("failed", error={"code": -32603, "message": REASON})),
    "MCP status": reply(mcp("failed", statusMessage=REASON)),
    "MCP result": reply(mcp("failed", result={"content": [{"type": "text", "text": REASON}]})),
    "MCP tool error": reply(mcp("completed", statusMessage=REASON, result=TOOL_ERROR)),
    "MCP notification": {"method": "notifications/tasks/status", "params": mcp("cancelled", statusMessage=REASON)},
    "ACP run": {"run_id": TASK_ID, "agent_name": "a", "status": "failed", "error": {"message": REASON}},
}


@pytest.mark.parametrize("streamed", [False, True])
@pytest.mark.parametrize("name", FAILURES)
def test_no_recorded_field_has_the_key(name, streamed):
    observer = Observer(Redactor())
    request = observer.http_request("POST", "/", [], {"jsonrpc": "2.0", "id": 1, "method": "other"}, "")
    recorded = observer.message("server", FAILURES[name], request=request, streamed=streamed).message.to_json()
    assert KEY not in recorded and "login rejected using [redacted]" in recorded


def test_a_long_body_hides_the_key_and_keeps_the_id_of_the_task():
    body = json.dumps(reply(a2a("failed", {"parts": [{"text": "word " * 2_000 + REASON}]}))).encode()
    text = redact(RedactionJob(body, 100_000, None, frozenset())).text
    assert KEY not in text and "login rejected" in text and TASK_ID in text


@pytest.mark.parametrize(
    "value", [reply(a2a("completed")), reply({"structuredContent": {"status": "failed", "order": KEY}})]
)
def test_results_keep_their_short_generated_words(value):
    assert Redactor().json(value) == value
