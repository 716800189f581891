"""The story of a lost tool result agrees with the trace."""

import re

import pytest

from engine.runtime.events import KIND, MESSAGE, Kind
from scenarios.interop.protocol.messages.mcp import CallTool
from tests.support.first_story import SEEDS, drawn, first_story, notes_of, told_by, whole_story
from tests.support.told_stories import check_rewinds_and_replay, press_through, start_demo


@pytest.mark.parametrize("seed", SEEDS)
def test_a_retried_call_runs_once(seed):
    sim, stops = first_story("interop", seed)
    assert "lose 50%" in next(stops).text

    step, order = map(int, re.match(r"tools ran call (\d) of order (\d+)", next(stops).brief).groups())
    lost_at = sim.now

    def executions():
        return len([note for note in notes_of(sim, "executed") if (note.data.order, note.data.step) == (order, step)])

    def keys():
        calls = [
            one[MESSAGE].params
            for one in sim.trace.ring
            if one[KIND] == Kind.DELIVER and isinstance(one[MESSAGE], CallTool)
        ]
        return [
            call.meta.idempotency_key for call in calls if (call.arguments.order, call.arguments.step) == (order, step)
        ]

    assert executions() == len(keys()) == 1
    title, _, request, result = [line for line in drawn(sim) if line.strip()]
    assert f"Call {step} of order {order}" in title and f"key {keys()[0]} " in request
    assert "✕" in result and "result lost" in result and "ran it" in result

    assert f"sent call {step} of order {order} again" in next(stops).text
    assert order in [note.data.order for note in notes_of(sim, "call-retried", lost_at)]

    assert f"key of call {step} of order {order}" in next(stops).text
    assert order in [note.data.order for note in notes_of(sim, "call-deduplicated", lost_at)]

    stop = next(stops)
    assert stop.brief.startswith(f"{len(keys())} attempts") and stop.tone == "good"
    assert executions() == len(set(keys())) == 1
    picture = "\n".join(drawn(sim))
    assert picture.count(f"key {keys()[0]} ") == min(len(keys()), 4) and "no result yet" not in picture
    assert "◀" in picture.strip().splitlines()[-1] and "knew the key" in picture.strip().splitlines()[-1]
    assert len(list(stops)) == 1  # the repair


@pytest.mark.integration
@pytest.mark.parametrize(
    ("script", "phrase"),
    [
        ("at 2.5s freeze tools; at 6s thaw tools", "ran once"),
        ("at 2.5s latency 0.7s", "ran once"),
        ("at 2.5s loss 30%", "ran once"),
        ("at 1s crash agent-1; at 2.5s loss 50% tools > *", "The reply was lost"),
        ("at 2.5s partition tools > *", "No result could reach agent-"),
        ("at 2.5s loss 100% tools > agent-1", "No result could reach agent-1"),
    ],
)
def test_other_faults_make_an_agent_retry_too(script, phrase):
    sim, text = whole_story("interop", script, 20)
    step, order = map(int, re.search(r"sent call (\d) of order (\d+) again", text).groups())
    assert phrase in text
    assert [(note.data.order, note.data.step) for note in notes_of(sim, "executed")].count((order, step)) == 1
    for kind in ("call-retried", "call-deduplicated"):
        assert order in [note.data.order for note in notes_of(sim, kind)]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("script", "params"),
    [
        ("at 2s loss 50% client > *", {}),
        ("at 1s duplicate 50%", {}),
        ("at 2s loss 50% tools > *", {"deduplicate": False}),
    ],
)
def test_other_faults_and_calls_without_keys_have_no_story(script, params):
    assert told_by("interop", script, 5, **params) == []


@pytest.mark.integration
def test_a_rewind_and_a_replay_tell_the_same():
    check_rewinds_and_replay("interop", 1, ["loss 50% tools > *", "loss 0% tools > *"])


@pytest.mark.integration
def test_the_crash_of_the_tool_server_waits_for_the_session_that_it_will_end():
    driver = start_demo("interop", 300, "at 1us loss 50% tools > *; at 2.4625s loss 0%")
    sim, agent = driver.sim, driver.sim.agent(driver.sim.ids["agent-2"])
    driver.go_to_time(2_900_000)
    assert agent.tool_server is None
    list(press_through(driver, "Crash the tool server"))
    driver.go_to_time(sim.now + 10_000_000)
    assert agent.id in [note.agent for note in notes_of(sim, "session-lost")]
