"""Each call through the proxy has one row, which says what happened to it."""

import json

import pytest

from app.runs.recordings.reader import read
from app.runs.recordings.replay import start_replay
from engine.base.duration import NEVER
from engine.base.errors import CommandError
from scenarios.real_programs.proxy.faults import exact_option, parse_fault
from tests.support.paths import ROOT
from tests.support.watching import Conversation, calls_in, tool_call, tool_result


async def test_a_row_has_the_caller_the_tool_the_arguments_and_the_result():
    async with Conversation() as talk:
        talk.say("client", {"id": 0, "method": "initialize", "params": {"clientInfo": {"name": "agent"}}})
        talk.call(1, "sunny", "weather", city="New York", days=3)
        started, row = talk.sim.calls.rows
    assert (started.name, started.status, started.end) == ("initialize", "pending", None)
    assert (row.caller, row.title, row.arguments) == ("agent", "tools/call weather", 'city="New York" days=3')
    assert (row.status, row.result) == ("ok", "sunny")


async def test_a_dropped_reply_its_cancellation_and_the_retry_are_marked():
    async with Conversation("fault drop replies count=1") as talk:
        talk.call(1, "paid", cents=5)
        talk.say("client", {"method": "notifications/cancelled", "params": {"requestId": 1}})
        talk.call(2, "paid", cents=5)
        talk.call(3, "paid", cents=5)
    first, retry, later = talk.sim.calls.rows
    assert (first.status, first.fault) == ("cancelled", "reply dropped")
    assert (retry.attempt, retry.first_attempt, later.attempt) == (2, first.key, 1)


async def test_progress_and_the_requests_of_the_server_belong_to_the_call():
    request = tool_call(1)
    request["params"]["_meta"] = {"progressToken": "t"}
    async with Conversation() as talk:
        talk.say("client", request)
        progress = {"progressToken": "t", "progress": 3, "total": 5}
        talk.say("server", {"method": "notifications/progress", "params": progress})
        talk.say("server", {"id": 1, "method": "sampling/createMessage", "params": {}})
        talk.say("client", {"id": 1, "result": {}})
        talk.say("server", tool_result(1, "done"))
    call, sampling = talk.sim.calls.rows
    assert (call.progress, call.result) == ("3/5", "done")
    assert (sampling.caller, sampling.depth, sampling.status) == ("server", 1, "ok")


async def test_a_fault_answers_with_the_chosen_error():
    async with Conversation('fault fail code=-32602 message="No such city"') as talk:
        talk.say("client", tool_call("a"))
    assert json.loads(talk.deliveries[0].body("a"))["error"] == {"code": -32602, "message": "No such city"}
    assert (talk.opened(0).outcome, talk.opened(0).result) == ("error -32602", "No such city")


@pytest.mark.parametrize("name", ["get-sum", "a b", "x*", "[x]", 'say "hi"', "é\\"])
async def test_the_option_for_a_tool_chooses_only_that_tool(name):
    async with Conversation(f"fault drop {exact_option('tool', name)}") as talk:
        for number, tool in enumerate(["x", f"{name}2", name]):
            talk.say("client", tool_call(number, tool))
    assert [row.name for row in talk.sim.calls.rows if row.fault] == [name]


@pytest.mark.parametrize(
    ("action", "options", "is_http", "message"),
    [
        ("fail", "status=429", False, "stdio has no HTTP status"),
        ("fail", "status=200", True, "from 400 to 599"),
        ("fail", "retry-after=5", True, "needs a status"),
        ("drop", "code=1", True, "remove it from fault drop"),
    ],
)
def test_an_impossible_error_is_refused(action, options, is_http, message):
    with pytest.raises(CommandError, match=message):
        parse_fault(action, options, is_http=is_http)


def test_a_recording_of_the_previous_release_lists_its_calls():
    history = start_replay(read(str(ROOT / "tests/releases/b20f924f/recordings/watch-mcp.swarm")))
    history.advance(NEVER, 1000)
    first, retry = [row for row in calls_in(history.sim).rows if row.name == "charge"][:2]
    assert (first.fault, retry.status) == ("reply dropped", "ok")
    assert first.arguments.startswith("cents=") and retry.result.startswith("done")
