"""The record of faults: what starts and ends a span."""

import pytest

from engine.base.commands.grammar import parse
from engine.base.duration import NEVER, SECOND
from engine.runtime.observers.fault_spans import MAX_ENDED
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.registry import find
from tests.support.engine import puppet_run


def run_with(*commands: str) -> Simulation:
    sim = puppet_run()
    for second, command in enumerate(commands, 1):
        sim.run(until=second)
        sim.apply(command)
    return sim


def history(sim: Simulation) -> list[tuple]:
    spans = sim.fault_log.spans.between(0, NEVER)
    return [(span.noun, span.start.time // SECOND, span.end and span.end.time // SECOND) for span in spans]


@pytest.mark.parametrize(
    ("commands", "expected"),
    [
        (["crash p-1", "crash p-2", "restart p-2"], [("crash", 1, None), ("crash", 2, 3)]),
        (["freeze p-1", "crash p-1", "leave p-1"], [("freeze", 1, 2), ("crash", 2, 3), ("departure", 3, 3)]),
        (["loss 10%", "loss 10%", "loss 50%"], [("message loss", 1, 3), ("message loss", 3, None)]),
        (["loss 10% p-1 - p-2", "loss 0% p-1 > p-2"], [("message loss", 1, 2), ("message loss", 1, None)]),
        (["slow p-1 2x", "slow p-1 0.5x", "slow * 1x"], [("slowdown", 1, 2), ("speedup", 2, 3)]),
        (["skew p-1 +5%", "skew p-1 +0%", "skew p-1 +0s"], [("clock skew", 1, 2), ("clock skew", 1, 3)]),
        (["partition p-1 | *", "join", "partition p-1 | *", "heal"], [("partition", 1, 4), ("partition", 3, 4)]),
    ],
)
def test_each_fault_has_its_own_start_and_end(commands: list[str], expected: list[tuple]) -> None:
    assert history(run_with(*commands)) == expected


def test_a_directly_assigned_mode_starts_by_the_next_reading_and_ends_by_the_next_sample() -> None:
    sim = launch("gossip", {"agents": 5, "update_interval": 10}, 1, record=True)
    sim.agents[1].mode = "silent"
    sim.run_to(2 * sim.meters.step)
    (span,) = sim.fault_log.spans.between(0, NEVER)
    assert (span.target, span.value, span.end) == (1, "silent", None)
    sim.agents[1].mode = "honest"
    sample_time = sim.series.next_time
    sim.run_to(4 * sim.meters.step)
    (span,) = sim.fault_log.spans.between(0, NEVER)
    assert span.end_time == sample_time


def test_only_a_change_during_a_command_has_that_command() -> None:
    sim = run_with("crash p-1")
    sim.lifecycle.restart(sim.ids["p-1"])
    (span,) = sim.fault_log.spans.between(0, NEVER)
    assert (str(span.start.command), span.end.command, span.is_setup) == ("crash p-1", None, False)


@pytest.mark.parametrize(
    ("command", "count"),
    [
        ("restart *", 1),
        ("thaw p-2", 1),
        ("crash p-2", 1),
        ("leave p-2", 3),
        ("leave p-3", 0),
        ("slow * 2x", 0),
        ("slow * 3x", 1),
        ("loss 0%", 1),
        ("loss 0% p-2 - *", 1),
        ("loss 0% p-1 > p-2", 0),
        ("heal", 1),
    ],
)
def test_ended_by_predicts_what_a_command_ends(command: str, count: int) -> None:
    sim = run_with("crash p-1", "freeze p-2", "slow p-2 2x", "loss 10% p-1 - p-2", "partition p-1 > *")
    spans = sim.fault_log.spans
    before, predicted = spans.active(), spans.ended_by(parse(command, {}).command)
    sim.apply(command)
    remaining = {span.number for span in spans.active()}
    assert predicted == [span for span in before if span.number not in remaining] and len(predicted) == count


@pytest.mark.parametrize("record", [False, True])
def test_a_spike_ends_by_itself_and_a_checkpoint_restores_it(record: bool) -> None:
    sim = Simulation(find("scaling")(), record=record)
    sim.apply("at 1s spike x2 for 2s")
    sim.run(until=2)
    checkpoint = sim.checkpoint()
    sim.run(until=5)
    assert history(sim) == [("spike", 1, 3)] and not sim.fault_log.spans.between(4 * SECOND, NEVER)
    sim.restore(checkpoint)
    assert history(sim) == [("spike", 1, None)]


def test_a_traitor_that_a_parameter_asks_for_is_part_of_the_setup() -> None:
    assert [span.is_setup for span in Simulation(find("generals")()).fault_log.spans.active()][:1] == [True]


@pytest.mark.integration(everywhere=True)
def test_only_ended_spans_are_discarded() -> None:
    sim = run_with("crash p-1", *["freeze p-2", "thaw p-2"] * (MAX_ENDED + 20))
    assert history(sim)[0] == ("crash", 1, None) and len(history(sim)) == 1 + MAX_ENDED + len(sim.agents)


def test_resetting_a_clock_ends_only_the_skew_of_that_agent() -> None:
    spans = run_with("skew p-1 +1s", "skew p-2 +1s").fault_log.spans
    first, _ = spans.active()
    assert spans.ended_by(parse("skew p-1 +0s", {}).command) == [first]


@pytest.mark.parametrize("setting", ["latency 2s", "loss 10%", "duplicate 10%", "reorder 10%", "bandwidth 1kB/s"])
def test_the_fault_of_a_link_ends_when_one_of_its_ends_leaves(setting: str) -> None:
    sim = run_with(f"{setting} p-1 - *", "leave p-2")
    assert [span.target for span in sim.fault_log.spans.active()] == [{(0, 2), (2, 0)}]
    sim.apply("join")
    sim.apply("leave p-1")
    assert sim.fault_log.spans.link_changes() == []
    sim.apply(f"{setting} p-3 > p-4")
    assert [span.target for span in sim.fault_log.spans.active()] == [{(2, 3)}]
