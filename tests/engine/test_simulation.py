"""Running a simulation: where it stops, its clock, and recovery from errors and interrupts."""

import math
import re
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from engine.base.errors import CommandError, ParameterError, ScenarioError
from engine.base.numbers import MAX_SEED
from engine.declarations.agent import Agent
from engine.declarations.scenario import Scenario
from engine.simulation import Simulation
from tests.support.engine import (
    MS,
    Do,
    PuppetScenario,
    S,
    busy_run,
    log_of,
    observable_state,
    puppet,
    puppet_run,
    received_messages,
)

# --- until ----------------------------------------------------------------------------------------


def test_a_run_until_a_time_includes_that_time_and_ends_there() -> None:
    sim = puppet_run(2)
    for delay in (5 * MS - 1, 5 * MS, 5 * MS + 1):
        sim.agent(0).ctx.set_timer(delay, delay)
    sim.run(until=0.005)
    assert [entry[2] for entry in log_of(sim, 0)] == [4_999, 5_000]
    assert sim.now == 5 * MS
    sim.run(until=0.003)  # there is no way back
    assert sim.now == 5 * MS
    sim.run(until=3)
    assert sim.now == 3 * S


def test_zero_delay_events_at_the_end_time_are_included() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.set_timer("later", 1 * MS + 1)
    sim.agent(0).ctx.send(0, Do((("set_timer", "now", 0), ("cancel_timer", "later"), ("set_timer", "next", 1))))
    sim.run(until=0.001)
    assert [entry[1:3] for entry in log_of(sim, 0)][1:] == [("timer", "now")]
    sim.run(until=1)
    assert log_of(sim, 0)[2:] == [(1 * MS + 1, "timer", "next")]


def test_a_cancelled_timer_does_not_let_a_later_event_run_early() -> None:
    # All lie in one bucket of the calendar, and the command stands between them.
    sim = puppet_run(3)
    sim.agent(0).ctx.send(0, Do((("cancel_timer", "never"),)))
    sim.agent(0).ctx.set_timer("never", 1_010)
    sim.agent(0).ctx.set_timer("late", 1_020)
    sim.schedule("at 1015us freeze p-1")
    sim.run(until=0.001015)
    assert [entry[1] for entry in log_of(sim, 0)] == ["message"]
    assert sim.now == 1_015
    sim.run(until=1)
    assert log_of(sim, 0)[1:] == []


def test_an_event_limit_is_exact_and_the_clock_stays_at_the_last_event() -> None:
    sim = puppet_run(2)
    for number in range(5):
        sim.agent(0).ctx.set_timer(number, (number + 1) * MS)
    sim.run(events=3)
    assert (sim.events, sim.now) == (5, 3 * MS)
    sim.run(until=0.0045, events=9)
    assert (sim.events, sim.now) == (6, 4_500)
    sim.run(until=9, events=1)
    assert (sim.events, sim.now) == (7, 5 * MS)
    sim.run(events=0)
    assert sim.events == 7


def test_an_unlimited_run_stops_when_no_events_are_left() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.set_timer("tea", 5 * MS)
    assert sim.over == ""
    sim.run()
    assert (sim.now, sim.over) == (5 * MS, "no events are left")
    assert not sim.step()
    sim.run(until=math.inf)
    assert sim.now == 5 * MS


@pytest.mark.parametrize("until", [-1, -0.001, math.nan])
def test_an_invalid_end_time_is_rejected(until: float) -> None:
    sim = puppet_run(2)
    for go in (sim.run, sim.finish, sim.stop_at):
        with pytest.raises(ParameterError, match="is not a time to run until"):
            go(until=until)


@pytest.mark.parametrize("events", [1.5, "3"])
def test_an_invalid_event_count_is_rejected(events: Any) -> None:
    for run in (puppet_run(2).run, puppet_run(2).finish):
        with pytest.raises(ParameterError, match="is not a number of events to run for; use a whole number"):
            run(events=events)


@pytest.mark.parametrize("command", [7, b"heal"])
def test_a_value_that_is_not_a_command_is_rejected(command: Any) -> None:
    with pytest.raises(CommandError, match="is not a command; pass a string such as 'crash a-01'"):
        puppet_run(2).apply(command)


@pytest.mark.parametrize("seed", [-1, MAX_SEED + 1, 1.0, "1", True, None])
def test_an_invalid_seed_is_rejected(seed: Any) -> None:
    with pytest.raises(ScenarioError, match=r"invalid seed .*: a seed is a whole number from 0 to 1844"):
        Simulation(PuppetScenario(), seed)


# --- to the end -----------------------------------------------------------------------------------


def test_finish_leaves_the_clock_at_the_last_event_when_idle() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.set_timer("tea", 5 * MS)
    sim.schedule("at 7ms crash p-2")
    sim.finish()
    assert (sim.now, sim.over) == (7 * MS, "no events are left")
    sim.finish()
    assert sim.now == 7 * MS


def test_finish_with_until_advances_the_clock_to_that_time() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.set_timer("tea", 5 * MS)
    sim.finish(until=2)
    assert sim.now == 2 * S


def test_finish_stops_at_the_horizon_with_events_pending() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.set_timer("tea", 11 * S)
    sim.finish()
    assert (sim.now, sim.over) == (10 * S, "")


def test_finish_runs_a_command_that_is_due_after_the_horizon() -> None:
    sim = puppet_run(2)
    sim.schedule("at 12s crash p-1")
    sim.finish()
    assert (sim.now, sim.commands) == (12 * S, ["at 12s crash p-1"])


def test_events_at_the_horizon_are_included() -> None:
    sims = [puppet_run(2), puppet_run(2)]
    for sim in sims:
        for number in range(5):
            sim.agent(0).ctx.set_timer(number, 10 * S)
    sims[0].finish()
    sims[1].stop_at()
    while sims[1].advance(1):
        pass
    assert [sim.events for sim in sims] == [7, 7]


def test_finish_stops_when_the_scenario_is_over() -> None:
    sim = busy_run(goal=10)
    sim.finish()
    assert sim.over == "enough flowers"
    assert sim.seconds < 1.0
    assert sim.metrics()["flowers"] == 10
    sim = busy_run(goal=10)
    sim.schedule("at 900ms heal")
    sim.finish()
    assert sim.commands == ["at 900ms heal"]  # what is to come is waited for


@pytest.mark.integration
@pytest.mark.parametrize("chunk", [1, 7, 64, 100, 5_000])
@pytest.mark.parametrize(
    "end",
    [{}, {"until": 0.3}, {"events": 333}, {"until": 0.3, "events": 10**6}, {"until": 5.0, "events": 128}],
    ids=["over", "until", "events", "until first", "events first"],
)
def test_the_end_does_not_depend_on_slicing(chunk: int, end: dict[str, Any]) -> None:
    whole, pieces = busy_run(goal=20), busy_run(goal=20)
    for sim in (whole, pieces):
        sim.schedule("at 100ms crash 2")
        sim.schedule("at 150ms restart *")
    whole.finish(**end)
    pieces.stop_at(**end)
    while pieces.advance(chunk):
        assert 0.0 <= pieces.progress <= 1.0
    assert observable_state(pieces) == observable_state(whole)
    assert not pieces.advance(chunk)
    assert observable_state(pieces) == observable_state(whole)


@pytest.mark.integration
@settings(max_examples=40)
@given(st.lists(st.integers(1, 400) | st.floats(0.0005, 0.1), min_size=1, max_size=30))
def test_a_sliced_run_equals_a_single_run(pieces: list[int | float]) -> None:
    whole, cut = busy_run(), busy_run()
    for sim in (whole, cut):
        sim.schedule("at 33ms latency 1ms..90ms")
        sim.schedule("at 44ms crash 30%")
        sim.schedule("at event 50 loss 20%")
        sim.schedule("at 90ms restart *")
    for piece in pieces:
        if isinstance(piece, int):
            cut.run(events=piece)
        else:
            cut.run(until=cut.seconds + piece)
    whole.run(events=cut.events)
    whole.run_to(cut.now, 0)
    assert (cut.digest, cut.messages, cut.commands) == (whole.digest, whole.messages, whole.commands)
    assert [str(agent.state()) for agent in cut.agents] == [str(agent.state()) for agent in whole.agents]


def test_progress_goes_from_zero_to_one() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.set_timer("tea", 60 * S)
    sim.stop_at(until=20)
    assert sim.progress == 0.0
    sim.run(until=5)
    assert sim.progress == 0.25
    sim.stop_at(until=20, events=4)
    sim.step()
    assert sim.progress == 1.0


# --- recording ------------------------------------------------------------------------------------


@pytest.mark.integration
def test_recording_changes_nothing() -> None:
    plain, recorded = busy_run(goal=25), busy_run(goal=25, record=True)
    for sim in (plain, recorded):
        sim.schedule("at 40ms crash 1")
        sim.schedule("at 60ms restart *")
        sim.finish()
    assert len(recorded.series["flowers"]) > 10
    assert not plain.series["flowers"]
    pictures = observable_state(plain), observable_state(recorded)
    for one in pictures:
        del one["series"]
    assert pictures[0] == pictures[1]


@pytest.mark.parametrize("record", [False, True])
def test_a_command_runs_while_no_events_are_pending(record: bool) -> None:
    sim = Simulation(puppet_run(2).scenario, 1, record=record)
    sim.schedule("at 3s crash p-1")
    sim.run()
    assert (sim.commands, sim.now) == (["at 3s crash p-1"], 3 * S)


def test_samples_are_taken_at_regular_times() -> None:
    sim = busy_run(record=True)
    sim.run(until=0.1)
    assert sim.series.times == [number * 10 * MS for number in range(11)]
    assert sim.series["flowers"][0] == 0.0
    assert sim.series["flowers"][-1] == sim.meters.value("flowers")


def test_sampling_continues_while_an_unfinished_run_is_idle() -> None:
    sim = Simulation(puppet_run(2).scenario, 1, record=True)
    sim.run(until=0.05)
    assert sim.series.times[-1] == 50 * MS
    sim.run()
    assert sim.series.times[-1] == 50 * MS


# --- interrupted ----------------------------------------------------------------------------------


def test_an_interrupted_run_can_continue() -> None:
    sim = puppet_run(2)
    for message in ("a", "interrupt", "b"):
        sim.agent(0).ctx.send(1, message)
    with pytest.raises(KeyboardInterrupt):
        sim.run(until=1)
    assert (sim.events, sim.trace.total, received_messages(sim, 1)) == (4, 4, ["a", "interrupt"])
    assert sim.messages == {"sent": 3, "delivered": 2, "dropped": 0, "duplicated": 0}
    checkpoint = sim.checkpoint()
    sim.run(until=1)
    assert received_messages(sim, 1) == ["a", "interrupt", "b"]
    digest = sim.digest
    sim.restore(checkpoint)
    sim.run(until=1)
    assert sim.digest == digest


def test_an_error_in_one_agent_does_not_affect_the_others() -> None:
    sim = puppet_run(3)
    for number in range(20):
        sim.agent(0).ctx.send(1 + number % 2, "stumble" if number == 10 else number)
    sim.run(until=1)
    assert received_messages(sim, 2) == list(range(1, 20, 2))
    assert received_messages(sim, 1) == [0, 2, 4, 6, 8, "stumble"]
    assert sim.events == 3 + 20


def test_a_scenario_whose_create_returns_no_agent_is_rejected() -> None:
    class Empty(PuppetScenario):
        def create(self, name: str, role: str) -> Agent:
            return None  # type: ignore[return-value]

    with pytest.raises(ScenarioError, match=r"theatre: create\(\) must return an Agent; it returned None"):
        Simulation(Empty())


def test_a_scenario_needs_only_a_population() -> None:
    class Plain(Scenario):
        name = "plain"
        title = "Plain"

        def population(self) -> list[tuple[str, str]]:
            return [("a", "x"), ("b", "x")]

        def create(self, name: str, role: str) -> Agent:
            return Agent()

    sim = Simulation(Plain())
    sim.apply("join")
    sim.finish()
    assert (sim.metrics(), sim.invariants(), sim.names) == ({}, [], ["a", "b", "x-3"])
    assert sim.over == "no events are left"
    with pytest.raises(CommandError, match="plain has no misbehaviour 'liar'; its modes are honest"):
        sim.apply("byzantine a liar")


def test_others() -> None:
    sim = puppet_run(4)
    sim.apply("leave p-2")
    sim.apply("crash p-3")
    assert sim.others(0) == [2, 3]
    assert [agent.name for agent in sim.alive()] == ["p-1", "p-4"]
    assert puppet(sim, 3) is sim.agent(3)


# --- over -----------------------------------------------------------------------------------------


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("goal", [1, 2, 10, 63, 64, 65])
def test_a_run_ends_at_the_event_that_finishes_it(goal: int) -> None:
    stepped = busy_run(goal=goal)
    while not stepped.over:
        assert stepped.step()
    for chunk in (1, 3, 64, 10_000):
        sim = busy_run(goal=goal)
        sim.stop_at()
        while sim.advance(chunk):
            pass
        assert (sim.events, sim.now, sim.digest) == (stepped.events, stepped.now, stepped.digest)
        assert not sim.advance(chunk)
        assert sim.events == stepped.events


def test_a_run_ends_at_the_command_that_finishes_it_but_not_while_one_is_pending() -> None:
    class Fall(PuppetScenario):
        def finished(self, sim: Simulation) -> str:
            return "" if sim.lifecycle.is_alive(0) else "it has fallen"

    for chunk in (1, 2, 100):
        sim = Simulation(Fall())
        for number in range(50):
            sim.agent(1).ctx.set_timer(number, number * 10 * MS)
        sim.schedule("at 105ms crash p-1")
        sim.schedule("at 205ms heal")
        sim.stop_at()
        while sim.advance(chunk):
            pass
        assert (sim.now, sim.over, len(sim.commands)) == (205 * MS, "it has fallen", 2)


def test_a_briefly_true_end_condition_is_not_missed() -> None:
    class Blink(PuppetScenario):
        def finished(self, sim: Simulation) -> str:
            return "it blinked" if sim.events == 7 else ""

    ends = set()
    for chunk in (1, 5, 100):
        sim = Simulation(Blink())
        for number in range(50):
            sim.agent(0).ctx.set_timer(number, number * MS)
        sim.stop_at()
        while sim.advance(chunk):
            pass
        ends.add((sim.events, sim.over))
    assert ends == {(7, "it blinked")}


def test_gossip_between_two_agents_ends_after_one_exchange() -> None:
    from scenarios.launch import launch

    sim = launch("gossip", {"agents": 2, "mode": "push", "timing": "rounds"}, 3)
    sim.finish()
    assert sim.metrics()["updates_per_agent"] == 0.5
    assert sim.seconds < 1.0


# --- failures -------------------------------------------------------------------------------------


def test_failures_are_kept_with_agent_event_time_and_error() -> None:
    sim = puppet_run(3)
    sim.run(until=1.0)
    sim.agent(0).ctx.send(1, "stumble")
    sim.run(until=2.0)
    (failure,) = sim.failures
    found = sim.trace.event(failure.event)
    assert found is not None
    assert (failure.agent, failure.time) == ("p-2", found.time)
    assert re.fullmatch(r"ValueError: stumbled \(engine.py, line \d+\)", failure.error)
    checkpoint = sim.checkpoint()
    other = puppet_run(3)
    other.restore(checkpoint)
    assert other.failures == sim.failures
    assert other.failure_count == 1


@pytest.mark.integration(everywhere=True)
def test_the_first_failures_are_stored_and_all_are_counted() -> None:
    sim = puppet_run(2)
    sim.run(until=1.0)
    for _ in range(130):
        sim.agent(0).ctx.send(1, "stumble")
        sim.run(until=sim.seconds + 1)
        sim.apply("restart p-2")
    assert len(sim.failures) == 100
    assert sim.failure_count == 130


def test_an_agent_fails_on_system_exit_or_an_unprintable_exception() -> None:
    class UnspeakableError(Exception):
        def __str__(self) -> str:
            raise RuntimeError

    class Leaver(Agent):
        def on_message(self, sender: int, message: Any) -> None:
            if message == "leave":
                raise SystemExit(0)
            raise UnspeakableError if message == "speak" else ValueError("x" * 10_000)

    class Autosave(PuppetScenario):
        def create(self, name: str, role: str) -> Agent:
            return Leaver()

    sim = Simulation(Autosave())
    sim.run(until=0.1)
    for agent, message in enumerate(("leave", "speak", "shout")):
        sim.agent(0).ctx.send(agent, message)
    sim.run(until=5.0)
    errors = {one.agent: one.error for one in sim.failures}
    assert errors["p-1"].startswith("SystemExit: 0 (test_simulation.py, line ")
    assert errors["p-2"].startswith("UnspeakableError")
    assert len(errors["p-3"].partition(" (test_simulation.py")[0]) <= 500
