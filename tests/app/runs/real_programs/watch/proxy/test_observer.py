"""The observer connects each message with the call, and each call with the client, to which it belongs."""

import json

import pytest

from app.runs.real_programs.watch.proxy.observer import Observer
from app.runs.real_programs.watch.redaction import Redactor
from tests.support.watching import tool_call

RESULT = {"jsonrpc": "2.0", "id": 1, "result": {"content": []}}


@pytest.fixture
def observer():
    return Observer(Redactor())


def post(observer, call, session="", **headers):
    return observer.http_request("POST", "/mcp", headers.items(), call, session)


def with_token(call, token):
    return call | {"params": call["params"] | {"_meta": {"progressToken": token}}}


def progress(token):
    return {"jsonrpc": "2.0", "method": "notifications/progress", "params": {"progressToken": token, "progress": 1}}


def test_progress_belongs_to_the_call_with_its_token_in_its_session(observer):
    calls = [post(observer, with_token(tool_call(1), 0), session).message.number for session in "ab"]
    found = [observer.message("server", progress(token), "a").message.advances for token in (0, "0", 1)]
    assert found == [calls[0], 0, 0]


def test_without_sessions_progress_belongs_to_the_call_of_its_stream(observer):
    first, _ = [post(observer, with_token(tool_call(1), 1)) for _ in range(2)]
    assert observer.message("server", progress(1), "", first).message.advances == first.message.number


def test_a_request_of_the_server_belongs_to_the_latest_open_call(observer):
    first, _ = [observer.message("client", tool_call(number)) for number in (2, 1)]
    observer.message("server", RESULT)
    asked = [observer.message("server", {"id": 1, "method": one}).message for one in ("elicitation/create", "ping")]
    assert [(one.within, one.is_untimed) for one in asked] == [(first.message.number, True), (0, False)]


def test_only_calls_in_one_session_ask_for_the_same_work(observer):
    first, other, retry = [post(observer, tool_call(1), session).message.fingerprint for session in "aba"]
    assert first == retry != other


@pytest.mark.parametrize("bob", ["sdk", "other"])
def test_without_sessions_a_cancellation_needs_headers_that_name_one_call(observer, bob):
    first, _ = [post(observer, tool_call(2), **{"User-Agent": agent}) for agent in ("sdk", bob)]
    cancellation = {"jsonrpc": "2.0", "method": "notifications/cancelled", "params": {"requestId": 2}}
    cancelled = post(observer, cancellation, **{"User-Agent": "sdk"}).message.cancels
    assert (cancelled, observer.has_equal_clients) == ((0, True) if bob == "sdk" else (first.message.number, False))


def test_clients_with_equal_headers_do_not_get_each_others_name(observer):
    hellos = [{"id": 1, "method": "initialize", "params": {"clientInfo": {"name": name}}} for name in ("alice", "bob")]
    assert [post(observer, call).message.caller for call in (*hellos, tool_call(2))] == ["alice", "bob", ""]


@pytest.mark.parametrize("has_reply", [True, False])
def test_without_a_session_a_call_is_retried_only_after_it_has_ended(observer, has_reply):
    first, concurrent = post(observer, tool_call(1)), post(observer, tool_call(1))
    if has_reply:
        observer.http_response(200, (), RESULT, first)
    else:
        observer.requests.close(first.message.number)
    other_user, retry = post(observer, tool_call(2), Authorization="Bearer b"), post(observer, tool_call(2))
    fingerprints = [one.message.fingerprint for one in (first, concurrent, other_user, retry)]
    assert len(set(fingerprints)) == 3 and fingerprints[0] == fingerprints[3]


@pytest.mark.parametrize(
    ("line", "quoted"),
    [
        (b"Starting server\r\n", "Starting server"),
        (b'{"level": 30, "msg": "ready"}\n', '{"level": 30, "msg": "ready"}'),
        (b'{"id": 1, "error": "disk full"}\n', '{"id":1,"error":"disk full"}'),
        (b'{"jsonrpc": "2.0"}\n', '{"jsonrpc": "2.0"}'),
        (b"42\n", "42"),
        (b"null\n", "null"),
        (b"[]\n", "[]"),
        (b"\x1b[32mtoken=hunter2\n", "�[32mtoken=[redacted]"),
        (b"o" * 500, "o" * 119 + "…"),
        (json.dumps(RESULT).encode(), ""),
        (json.dumps([RESULT]).encode(), ""),
    ],
)
def test_a_line_of_the_server_that_is_not_mcp_is_quoted(observer, line, quoted):
    assert [one.message.stray for one in observer.line("server", line)] == [quoted]


KEY = "Er7Kd93Lq2Vx5Tn"
TRACEBACK = f'Traceback (most recent call last):\n  login("bob", "{KEY}")\nPermissionError: login failed with {KEY}'


@pytest.mark.parametrize(
    "line",
    [
        f"debug: login failed with {KEY}",
        json.dumps({"level": "debug", "text": TRACEBACK}),
        json.dumps({"id": 1, "error": TRACEBACK}),
        json.dumps(RESULT | {"result": {"content": [{"type": "text", "text": TRACEBACK}], "isError": True}}),
        json.dumps({"jsonrpc": "2.0", "id": 1, "error": {"code": -32603, "message": TRACEBACK}}),
        json.dumps({"jsonrpc": "2.0", "id": 1, "error": {"code": 0, "message": "", "data": [{"stack": TRACEBACK}]}}),
    ],
)
def test_stray_lines_and_errors_lose_their_generated_words(observer, line):
    observer.message("client", tool_call(1))
    (observed,) = observer.line("server", line.encode())
    assert "login failed with [redacted]" in observed.message.content
    assert KEY not in repr(observed.message)


def test_results_and_the_ids_of_errors_keep_their_generated_words(observer):
    result = RESULT | {"result": {"content": [{"type": "text", "text": KEY}], "isError": False}}
    error = {"jsonrpc": "2.0", "error": {"code": -32603, "message": "failed"}, "id": KEY}
    assert all(KEY in observer.message("server", reply).message.content for reply in (result, error))
