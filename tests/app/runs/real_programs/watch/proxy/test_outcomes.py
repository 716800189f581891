"""A call shows the outcome of its work, across polls, streams, rounds and retries."""

import json
from contextlib import asynccontextmanager

import aiohttp
import pytest
from aiohttp import web

from app.runs.real_programs.watch.listener import Listener
from app.runs.real_programs.watch.proxy.blind_spots import EQUAL_CLIENTS
from tests.support.watching import Conversation, anomalies, http_proxy, tool_call, tool_result

pytestmark = pytest.mark.integration

TOOL_ERROR = {"content": [{"type": "text", "text": "disk full"}], "isError": True}


def request(number, method, **params):
    return {"jsonrpc": "2.0", "id": number, "method": method, "params": params}


def result(number, **fields):
    return {"jsonrpc": "2.0", "id": number, "result": fields}


def send(number, method="SendMessage", text="pay", **fields):
    return request(number, method, message={"messageId": f"m{number}", "parts": [{"text": text}], **fields})


def task(number, state, name="t1"):
    return result(number, task={"id": name, "status": {"state": f"TASK_STATE_{state}"}})


def rows(sim):
    return [(row.depth, row.name, row.status, row.outcome) for row in sim.calls.rows]


def blind_spots(sim):
    return [one["kind"] for one in sim.result_tables()["blind_spots"]]


@asynccontextmanager
async def scripted(script=""):
    """Yield a function that posts a message, to which the server gives a reply, a status or a list of events."""
    replies = []

    async def handle(_):
        reply, headers = replies.pop(0)
        if isinstance(reply, list):
            text = "".join(f"data: {json.dumps(event)}\n\n" for event in reply)
            return web.Response(text=text, content_type="text/event-stream")
        if isinstance(reply, int):
            return web.Response(status=reply, headers=headers)
        return web.json_response(reply, headers=headers)

    listener = Listener(handle, 0)
    await listener.open()
    try:
        async with http_proxy(listener.url, script) as (url, run), aiohttp.ClientSession(url) as client:

            async def post(message, reply, headers=None, reply_headers=None):
                replies.append((reply, reply_headers))
                await (await client.post("/", json=message, headers=headers, allow_redirects=False)).read()

            yield post, run.sim
    finally:
        await listener.close()


@pytest.mark.parametrize("state", ["FAILED", "REJECTED"])
async def test_a_failed_task_counts_once_in_the_call_that_started_it(state):
    async with scripted() as (post, sim):
        await post(send(1), task(1, "WORKING"))
        for number in (2, 3):
            await post(request(number, "GetTask", id="t1"), result(number, **task(0, state)["result"]["task"]))
    assert rows(sim) == [(0, "SendMessage", "error", state.lower()), *[(1, "GetTask", "ok", "")] * 2]
    assert (sim.metrics()["failed_calls"], anomalies(sim), blind_spots(sim)) == (1, ["task-failed"], [])
    assert max(sim.scenario.headlines(sim), key=lambda headline: headline.rank).texts[0] == "1 failed task"


@pytest.mark.parametrize(
    "ending",
    [
        [request(2, "tasks/get", taskId="t"), result(2, taskId="t", status="failed", statusMessage="disk full")],
        [request(2, "tasks/get", taskId="t"), result(2, taskId="t", status="completed", result=TOOL_ERROR)],
        [request(2, "tasks/result", taskId="t"), result(2, **TOOL_ERROR)],
        [
            *(request(2, "tasks/get", taskId="t"), result(2, taskId="t", status="completed")),
            *(request(3, "tasks/result", taskId="t"), result(3, **TOOL_ERROR)),
        ],
        [
            {"method": "notifications/tasks", "params": {"taskId": "t", "status": "failed", "result": TOOL_ERROR}},
            *(request(2, "tasks/result", taskId="t"), result(2, **TOOL_ERROR)),
        ],
    ],
)
async def test_an_mcp_task_can_fail_in_several_ways(ending):
    async with Conversation() as talk:
        talk.say("client", tool_call(1))
        talk.say("server", result(1, task={"taskId": "t", "status": "working"}))
        assert rows(talk.sim) == [(0, "charge", "pending", "working")]
        for message in ending:
            talk.say("client" if {"id", "method"} <= message.keys() else "server", message)
    assert rows(talk.sim)[0] == (0, "charge", "error", "failed") and talk.sim.metrics()["failed_calls"] == 1
    assert [finding.message for finding in talk.sim.findings()] == [
        "The task of tools/call charge failed: “disk full”."
    ]


async def test_a_snapshot_keeps_tasks_and_blind_spots():
    async with Conversation(has_manual_clock=True) as talk:
        talk.say("client", tool_call(1))
        talk.say("server", result(1, task={"taskId": "t", "status": "working"}))
        talk.gateway.report_blind_spot(EQUAL_CLIENTS)
        talk.wait(1)
        talk.run.start_over(talk.gateway.snapshot("dropped"))
        talk.say("server", {"method": "notifications/tasks", "params": {"taskId": "t", "status": "failed"}})
    assert rows(talk.sim)[0] == (0, "charge", "error", "failed") and blind_spots(talk.sim) == ["equal-clients"]


async def test_analyze_prints_a_blind_spot(tmp_path, run_cli):
    path = tmp_path / "run.swarm"
    async with Conversation(record=str(path)) as talk:
        talk.gateway.report_blind_spot(EQUAL_CLIENTS)
    assert "User-Agent" in run_cli(f"analyze {path}").out
    assert json.loads(run_cli(f"analyze {path} --json").out)["blind_spots"][0]["kind"] == "equal-clients"


async def test_a_task_without_an_end_is_a_blind_spot_even_if_a_poll_fails():
    async with scripted() as (post, sim):
        await post(tool_call(1), result(1, task={"taskId": "t", "status": "working"}))
        await post(request(2, "tasks/result", taskId="t"), 504)
    assert (rows(sim)[0][2], anomalies(sim), blind_spots(sim)) == ("pending", [], ["unfinished-tasks"])


@pytest.mark.parametrize(
    ("states", "status", "outcome", "findings"),
    [
        (["WORKING", "INPUT_REQUIRED"], "ok", "input-required", []),
        (["AUTH_REQUIRED", "WORKING", "COMPLETED"], "ok", "completed", []),
        (["AUTH_REQUIRED", "WORKING"], "no reply", "ended early", ["stream-ended-early"]),
        (["AUTH_REQUIRED", "FAILED"], "error", "failed", ["task-failed"]),
    ],
)
async def test_an_interrupted_state_ends_a_stream_only_as_its_last_event(states, status, outcome, findings):
    async with scripted() as (post, sim):
        await post(send(1, "SendStreamingMessage"), [task(1, state) for state in states])
    assert (rows(sim), anomalies(sim)) == ([(0, "SendStreamingMessage", status, outcome)], findings)
    assert sim.calls.rows[0].end is not None


async def test_the_answer_to_a_task_belongs_to_the_call_that_started_it():
    async with scripted() as (post, sim):
        await post(send(1), task(1, "INPUT_REQUIRED"))
        await post(send(2, text="yes", taskId="t1"), task(2, "COMPLETED"))
    assert rows(sim) == [(depth, "SendMessage", "ok", "completed") for depth in (0, 1)] and not anomalies(sim)


@pytest.mark.parametrize(("status", "repeats"), [(502, 1), (504, 1), (429, 0), (503, 0)])
@pytest.mark.parametrize(("call", "reply"), [(tool_call, tool_result(2, "paid")), (send, task(2, "COMPLETED"))])
async def test_a_retry_is_a_finding_only_after_an_unknown_outcome(call, reply, status, repeats):
    async with scripted() as (post, sim):
        await post(call(1), status)
        await post(call(2), reply)
        await post(call(3), reply | {"id": 3})
    assert [row.attempt for row in sim.calls.rows if not row.depth][:2] == [1, 2]
    assert sim.metrics()["repeated_executions"] == repeats
    assert all("possibly ran twice" in finding.message for finding in sim.findings())


@pytest.mark.parametrize(("second_client", "repeats"), [("host", 1), ("other", 0)])
async def test_a_client_that_reconnects_can_repeat_its_work(second_client, repeats):
    async with scripted() as (post, sim):
        for name, session, reply in (("host", "a", 504), (second_client, "b", tool_result(2, "paid"))):
            header = {"Mcp-Session-Id": session}
            await post(request(1, "initialize", clientInfo={"name": name}), result(1), reply_headers=header)
            await post(tool_call(2), reply, header)
    assert ["in another session" in finding.message for finding in sim.findings()] == [True] * repeats


async def test_work_has_certainly_run_twice_when_the_server_has_answered_twice():
    async with Conversation("fault drop replies count=1") as talk:
        talk.call(1, "paid")
        talk.say("client", tool_call(2))
        assert [one.evidence["is_certain"] for one in talk.sim.findings() if one.kind == "anomaly"] == [False]
        talk.say("server", tool_result(2, "paid"))
        assert [one.evidence["is_certain"] for one in talk.sim.findings() if one.kind == "anomaly"] == [True]
    assert talk.sim.metrics()["repeated_executions"] == 1


@pytest.mark.parametrize(("second_task", "is_certain"), [("t1", False), ("t2", True)])
async def test_a_repeated_message_id_certainly_ran_twice_only_with_a_second_task(second_task, is_certain):
    async with scripted() as (post, sim):
        await post(send(1), task(1, "COMPLETED"))
        await post(send(1), task(1, "COMPLETED", second_task))
    assert [finding.evidence["is_certain"] for finding in sim.findings()] == [is_certain]


async def test_the_rounds_of_a_call_share_a_row_that_contains_their_questions():
    question = {"sure": {"method": "elicitation/create", "params": {"message": "Pay?"}}}
    async with Conversation() as talk:
        for number in range(3):
            call = tool_call(number)
            call["params"] |= {"requestState": f"s{number - 1}", "inputResponses": {}} if number else {}
            talk.say("client", call)
            asking = result(number, resultType="input_required", requestState=f"s{number}", inputRequests=question)
            talk.say("server", asking if number < 2 else tool_result(number, "paid"))
    assert rows(talk.sim) == [(0, "charge", "ok", ""), *[(1, "elicitation/create", "ok", "")] * 2]
    assert [row.result or row.arguments for row in talk.sim.calls.rows] == ["paid", "Pay?", "Pay?"]
    assert [talk.sim.metrics()[name] for name in ("calls", "tool_calls", "tool_executions")] == [1, 1, 1]


async def test_a_late_reply_makes_a_call_slow_and_not_unanswered():
    async with Conversation(has_manual_clock=True) as talk:
        talk.say("client", tool_call(1))
        talk.wait(3601)
        assert anomalies(talk.sim) == ["no-reply"]
        talk.say("server", tool_result(1, "paid"))
    assert [talk.sim.metrics()[name] for name in ("unanswered_calls", "slow_calls")] == [0, 1]
    assert anomalies(talk.sim) == ["slow-reply"] and rows(talk.sim) == [(0, "charge", "ok", "")]


@pytest.mark.parametrize(
    ("reply", "phrase", "status"),
    [
        (result("1"), 'the request 1 with the id "1"', "ok"),
        (result(None), "the id null, which matches no request", "no reply"),
        (result(7), "the id 7, which matches no request", "no reply"),
        ({"id": None, "error": {"code": -32700, "message": "Parse error"}}, "", "no reply"),
    ],
)
async def test_a_reply_without_the_id_of_its_request_is_named(reply, phrase, status):
    async with Conversation() as talk:
        talk.say("client", tool_call(1))
        talk.say("server", reply)
    invalid = [one.message for one in talk.sim.findings() if one.evidence["type"] == "invalid-reply"]
    assert [phrase in message for message in invalid] == [True] * bool(phrase) and rows(talk.sim)[0][2] == status


async def test_over_http_a_reply_to_a_notification_or_with_another_id_is_named():
    async with scripted() as (post, sim):
        await post({"jsonrpc": "2.0", "method": "notifications/initialized"}, result(None))
        await post(tool_call(1), result(2))
        await post(tool_call(3), [result("3")])
    assert anomalies(sim) == ["invalid-reply"] * 3 and "A notification gets no reply" in sim.findings()[0].message


ERROR = {"jsonrpc": "2.0", "id": 1, "error": {"code": -32603, "message": "broken"}}


@pytest.mark.parametrize(
    ("first", "second", "phrase", "status"),
    [
        (result(1), ERROR, "an error", "ok"),
        (ERROR, result(1), "a result", "error"),
        (result(1), result(1), "a result", "ok"),
    ],
)
async def test_a_second_reply_to_one_call_is_invalid(first, second, phrase, status):
    async with Conversation() as talk:
        talk.say("client", tool_call(1))
        talk.say("server", first)
        talk.say("server", second)
    [finding] = talk.sim.findings()
    assert finding.evidence["type"] == "invalid-reply" and f"tools/call charge again, with {phrase}" in finding.message
    assert talk.sim.metrics()["invalid_replies"] == 1 and rows(talk.sim)[0][2] == status


async def test_a_second_reply_of_the_client_is_invalid():
    async with Conversation() as talk:
        talk.say("server", request(1, "roots/list"))
        talk.say("client", result(1, roots=[]))
        talk.say("client", ERROR)
    assert anomalies(talk.sim) == ["invalid-reply"]


async def test_over_http_a_second_reply_in_a_stream_is_invalid():
    async with scripted() as (post, sim):
        await post(tool_call(1), [result(1), ERROR])
        await post(send(2, "SendStreamingMessage"), [task(2, "WORKING"), task(2, "COMPLETED")])
    assert anomalies(sim) == ["invalid-reply"]


@pytest.mark.parametrize(
    ("script", "requests", "replies", "invalid"),
    [
        ("fault duplicate requests", 1, 2, 0),
        ("fault duplicate requests", 1, 3, 1),
        ("fault duplicate replies", 1, 1, 0),
        ("", 2, 2, 0),
    ],
)
async def test_each_copy_of_a_request_may_get_a_reply(script, requests, replies, invalid):
    async with Conversation(script, has_manual_clock=True) as talk:
        for side, message in [("client", tool_call(1))] * requests + [("server", result(1))] * replies:
            talk.wait(1)
            talk.say(side, message)
    assert talk.sim.metrics()["invalid_replies"] == invalid


def repetitions(sim):
    texts = [finding.message for finding in sim.findings() if "ran twice" in finding.message]
    return ["certainly" if "certainly" in text else "possibly" for text in texts]


def poll(number, state, reason=""):
    status = {"state": f"TASK_STATE_{state}", "message": {"parts": [{"text": reason}]}}
    return request(number, "GetTask", id="t1"), result(number, id="t1", status=status)


@pytest.mark.parametrize(
    ("polls", "context", "expected"),
    [
        pytest.param([], "a", ["certainly"], id="still working"),
        pytest.param([poll(2, "WORKING")], "a", ["certainly"], id="polled and still working"),
        pytest.param([], "b", [], id="another conversation"),
        pytest.param([poll(2, "COMPLETED")], "a", [], id="completed"),
        pytest.param([poll(2, "INPUT_REQUIRED")], "a", [], id="waits for input"),
        pytest.param([poll(2, "FAILED", "card declined")], "a", [], id="failed"),
        pytest.param([poll(2, "FAILED", "the bank timed out")], "a", ["possibly"], id="failed with a timeout"),
    ],
)
async def test_a_message_repeats_work_until_the_outcome_of_its_task_is_known(polls, context, expected):
    async with scripted() as (post, sim):
        await post(send(1, contextId="a"), task(1, "WORKING"))
        for exchange in polls:
            await post(*exchange)
        await post(send(3, contextId=context), task(3, "COMPLETED", "t2"))
    assert repetitions(sim) == expected


def tool_error(text):
    return result(1, isError=True, content=[{"type": "text", "text": text}])


@pytest.mark.parametrize(
    ("first_reply", "expected"),
    [
        (tool_error("the gateway timed out"), ["possibly"]),
        (tool_error("Error executing tool charge: ReadTimeout"), ["possibly"]),
        (tool_error("1 validation error for chargeArguments: timeout"), []),
        (tool_error("disk full"), []),
        (result(1, content=[{"type": "text", "text": "the old gateway timed out"}]), []),
        ({"id": 1, "error": {"code": -32602, "message": "bad timeout"}}, []),
        ({"id": 1, "error": {"code": -32000, "message": "timeout must be an integer"}}, []),
        ({"id": 1, "error": {"code": -32001, "message": "Request timeout"}}, ["possibly"]),
        (result(1, task={"taskId": "t", "status": "working"}), ["certainly"]),
    ],
)
async def test_a_tool_call_repeats_work_only_after_an_unknown_outcome(first_reply, expected):
    async with Conversation() as talk:
        talk.say("client", tool_call(1))
        talk.say("server", first_reply)
        talk.call(2, "done")
    assert repetitions(talk.sim) == expected


MOVED = {"Location": "/mcp/"}


@pytest.mark.parametrize("status", [301, 307, 308])
@pytest.mark.parametrize("call", [tool_call(1), send(1)])
async def test_a_redirected_request_has_neither_run_nor_failed(call, status):
    async with scripted() as (post, sim):
        for reply in (status, status, result(1, content=[])):
            await post(call, reply, reply_headers=MOVED)
    assert [sim.metrics()[name] for name in ("tool_executions", "failed_calls")] == [call["method"] == "tools/call", 0]
    assert anomalies(sim) == [] and [(row.status, row.attempt) for row in sim.calls.rows] == [("ok", 1)] * 3


async def test_a_retry_through_a_redirect_certainly_runs_twice():
    async with scripted("fault fail replies count=1") as (post, sim):
        for number in (1, 2):
            await post(tool_call(number), 307, reply_headers=MOVED)
            await post(tool_call(number), tool_result(number, "paid"))
    assert [sim.metrics()[name] for name in ("tool_executions", "repeated_executions", "failed_calls")] == [2, 1, 1]
    assert [finding.evidence["is_certain"] for finding in sim.findings() if finding.kind == "anomaly"] == [True]
    assert [row.attempt for row in sim.calls.rows] == [1, 1, 2, 2]


async def test_a_redirected_round_still_continues_its_call():
    first, second = tool_call(1), tool_call(2)
    second["params"] |= {"requestState": "s", "inputResponses": {}}
    async with scripted() as (post, sim):
        await post(first, result(1, resultType="input_required", requestState="s"))
        await post(second, 307, reply_headers=MOVED)
        await post(second, tool_result(2, "paid"))
    assert sim.metrics()["tool_executions"] == 1 and rows(sim) == [(0, "charge", "ok", "")]
