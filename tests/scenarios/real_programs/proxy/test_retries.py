"""An equal call is a retry only if the earlier one has failed, timed out or been cancelled."""

import pytest

from tests.support.watching import Conversation, anomalies, tool_call, tool_result


def attempts(talk):
    return [row.attempt for row in talk.sim.calls.rows]


@pytest.mark.parametrize("script", ["", "fault delay 1s", "latency 1s"])
async def test_equal_concurrent_calls_are_not_retries(script):
    async with Conversation(script, has_manual_clock=True) as talk:
        for number in range(3):
            talk.say("client", tool_call(number))
        talk.wait(2)
        for number in range(3):
            talk.say("server", tool_result(number, "done"))
        talk.wait(2)
    assert attempts(talk) == [1, 1, 1] and anomalies(talk.sim) == []


@pytest.mark.parametrize(("script", "seconds"), [("", 3601), ("fault delay 5s count=1", 1)])
async def test_a_client_may_time_out_without_cancelling(script, seconds):
    async with Conversation(script, has_manual_clock=True) as talk:
        talk.say("client", tool_call(1))
        talk.wait(seconds)
        talk.call(2, "done")
        talk.wait(5)
    assert attempts(talk) == [1, 2] and "repeated-execution" in anomalies(talk.sim)


@pytest.mark.parametrize("hint", ["readOnlyHint", "idempotentHint"])
async def test_a_retry_refers_to_the_cancelled_one_of_two_calls_and_mentions_the_hint(hint):
    async with Conversation() as talk:
        talk.say("client", {"id": 0, "method": "tools/list"})
        tool = {"name": "charge", "annotations": {"readOnlyHint": False, hint: True}}
        talk.say("server", {"id": 0, "result": {"tools": [tool]}})
        talk.say("client", tool_call(1))
        talk.say("client", tool_call(2))
        talk.say("client", {"method": "notifications/cancelled", "params": {"requestId": 2}})
        talk.say("server", tool_result(1, "done"))
        talk.call(3, "done")
        talk.call(4, "done")
    assert attempts(talk) == [1, 1, 1, 2, 1] and talk.opened(3).first_attempt == talk.opened(2).key
    assert hint in talk.opened(3).messages[0].note and hint in talk.sim.findings()[-1].message


def cancel(number):
    return {"method": "notifications/cancelled", "params": {"requestId": number}}


@pytest.mark.parametrize("has_snapshot", [False, True])
async def test_a_cancellation_after_the_reply_makes_an_equal_call_a_repetition(has_snapshot):
    async with Conversation(has_manual_clock=True) as talk:
        talk.call(1, "done")
        talk.wait(1)
        if has_snapshot:
            talk.run.start_over(talk.gateway.snapshot("dropped"))
        talk.say("client", cancel(1))
        talk.call(2, "done", cents=1)
        talk.call(3, "done")
        talk.call(4, "done")
    assert [row.status for row in talk.sim.calls.rows] == ["cancelled", "ok", "ok", "ok"]
    assert attempts(talk) == [1, 1, 2, 1] and "discarded" in talk.opened(0).messages[-1].note
    assert anomalies(talk.sim) == ["repeated-execution"] and talk.sim.findings()[0].evidence["is_certain"]


async def test_each_retry_after_a_discarded_reply_counts():
    async with Conversation() as talk:
        for number in range(3):
            talk.call(number, "done")
            talk.say("client", cancel(number))
    assert attempts(talk) == [1, 2, 3] and talk.sim.metrics()["repeated_executions"] == 2


async def test_a_retry_after_a_discarded_error_possibly_repeats_the_work():
    async with Conversation() as talk:
        talk.say("client", tool_call(1))
        talk.say("server", {"id": 1, "error": {"code": -32603, "message": "disk full"}})
        talk.say("client", cancel(1))
        talk.call(2, "done")
    assert [row.status for row in talk.sim.calls.rows] == ["error", "ok"]
    assert [finding.evidence["is_certain"] for finding in talk.sim.findings()] == [False]
