"""A theory applies to a run's initial conditions, and is withdrawn when a command changes them."""

import math
from itertools import groupby

import pytest

from engine.base.errors import CommandError
from engine.declarations.theory import Theory, broken_premise
from engine.simulation import Simulation
from scenarios.launch import launch, launch_sides
from scenarios.registry import find, names
from swarmscope import simulate


@pytest.mark.integration(everywhere=True)
def test_an_undisturbed_run_violates_no_premise() -> None:
    sim = simulate("gossip", params={"agents": 5}, until=2.0)
    assert sim.disturbed == {}
    assert broken_premise(sim.disturbed) == ""


def test_the_first_disturbance_is_named_with_its_time() -> None:
    sim = simulate("gossip", params={"agents": 5}, until=4.0, script="at 2s latency 1s\nat 3s crash a-01")
    assert broken_premise(sim.disturbed) == "latency since 2s"
    assert broken_premise(sim.disturbed, {"latency"}) == "crash since 3s"
    assert broken_premise(sim.disturbed, {"latency", "crash"}) == ""


def test_a_repair_neither_violates_nor_restores_a_premise() -> None:
    sim = simulate("gossip", params={"agents": 5}, until=4.0, script="at 1s heal\nat 2s crash a-01\nat 3s restart a-01")
    assert broken_premise(sim.disturbed) == "crash since 2s"


def test_a_refused_command_is_not_a_disturbance() -> None:
    sim = simulate("gossip", params={"agents": 5}, until=1.0)
    with pytest.raises(CommandError):
        sim.apply("crash nobody")
    assert broken_premise(sim.disturbed) == ""


def test_rewinding_undoes_a_disturbance() -> None:
    sim = simulate("gossip", params={"agents": 5}, until=1.0)
    before = sim.checkpoint()
    sim.apply("loss 10%")
    after = sim.checkpoint()
    sim.restore(before)
    assert sim.disturbed == {}
    sim.restore(after)
    assert broken_premise(sim.disturbed) == "loss since 1s"


@pytest.mark.parametrize(
    ("said", "number"),
    [
        (Theory(1.5, words="1.50 (Nakamoto's estimate 1.40)"), 1.5),
        (Theory(words="24"), 24.0),
        (Theory(words="about 0.15"), 0.15),
        (Theory(words="1,024"), 1024.0),
        (Theory(words="95.2%"), 0.952),
        (Theory(words="4 or fewer"), None),
        (Theory(words="n·H(n) + n on average"), None),
        (Theory(withheld="messages are lost"), None),
    ],
)
def test_a_theory_with_a_single_number_can_be_drawn(said: Theory, number: float | None) -> None:
    assert said.number == (None if number is None else pytest.approx(number))


def test_theory_values_from_before_a_disturbance_are_kept() -> None:
    sim = launch("pbft", {}, 7, "at 1s crash r0", record=True)
    sim.run(until=2.0)
    [figure] = [one for one in sim.scenario.metric_views(sim) if one.name == "messages_per_request"]
    assert "no theory: crash since 1s" in figure.help
    assert figure.marks == ((1_000_000, "✕", "bad"),)
    said = [(value, len([*same])) for value, same in groupby(figure.theory_series, key=lambda one: one == 24.0)]
    assert said == [(True, 34), (False, 33)]
    assert math.isnan(figure.theory_series[-1])


def test_rewinding_removes_the_mark_of_a_command() -> None:
    sim = launch("pbft", {}, 7, record=True)
    sim.run(until=1.0)
    before = sim.checkpoint()
    sim.apply("partition r0 | *")
    sim.run(until=1.5)
    sim.apply("heal")
    after = sim.checkpoint()
    sim.restore(before)
    assert sim.scenario.metric_views(sim)[0].marks == ()
    sim.restore(after)
    assert sim.scenario.metric_views(sim)[0].marks == ((1_000_000, "╱", "bad"), (1_500_000, "✓", "good"))


def line_of(sim: Simulation, name: str) -> list[float | None]:
    """The values that the line of a figure's theory takes one after another; None for a gap."""
    [figure] = [one for one in sim.scenario.metric_views(sim) if one.name == name]
    return [value for value, _ in groupby(None if math.isnan(one) else one for one in figure.theory_series)]


@pytest.mark.integration(everywhere=True)
def test_a_theory_that_becomes_applicable_has_no_earlier_values() -> None:
    sim = launch("pbft", {}, 7, "at 1s crash r0", record=True)
    sim.run(until=2.0)
    before = sim.checkpoint()
    sim.run(until=6.0)
    assert line_of(sim, "view_change_messages") == [None, 9]
    began = sim.series.times[sim.series.expected["view_change_messages"].index(9)]
    assert began > 2_000_000
    sim.restore(before)
    assert line_of(sim, "view_change_messages") == []


POOL = {"policy": "fixed", "arrivals": "poisson", "workers": 4, "arrival_rate": 1, "service_rate": 1, "horizon": 600}
MINERS = {"mining": "sampled", "miners": 4, "interval": 10}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("scenario", "params", "script", "until", "name", "first", "then"),
    [
        ("pbft", {}, "at 1s latency 100ms", 20, "commit_latency_p50", 0.25, 0.5),
        ("pow", MINERS, "at 100s hashpower miner-1 0.625", 2000, "mean_block_interval", 10, 5),
        ("pow", MINERS, "at 100s crash miner-1,miner-2", 5000, "mean_block_interval", 10, 20),
        ("scaling", POOL, "at 20s spike x2 for 600s", 500, "utilisation", 0.25, 0.5),
    ],
)
def test_theory_restarts_after_a_supported_command_and_the_metric_approaches_it(
    scenario: str, params: dict[str, object], script: str, until: float, name: str, first: float, then: float
) -> None:
    sim = launch(scenario, params, 7, script, record=True)
    sim.run(until=until)
    line = [value for value in line_of(sim, name) if value is not None]
    assert (line[0], line[-1]) == pytest.approx((first, then), rel=0.05)
    assert sim.metrics()[name] == pytest.approx(then, rel=0.15)


def test_theory_restarts_after_a_latency_change_and_ends_after_a_crash() -> None:
    sim = launch("pbft", {}, 7, "at 1s latency 100ms\nat 2s crash r1", record=True)
    sim.run(until=3.0)
    assert line_of(sim, "commit_latency_p50") == [0.25, 0.5, None]


@pytest.mark.integration
@pytest.mark.filterwarnings("ignore::UserWarning")
@pytest.mark.parametrize("name", names())
def test_built_in_scenarios_give_numbers_as_values_and_not_as_rounded_text(name) -> None:
    for sim in launch_sides(find(name), {}, 0)[1:]:
        sim.run(events=300)
        theories = sim.scenario.theories(sim, sim.metrics()) or {}
        assert [metric for metric, theory in theories.items() if theory.number != theory.value] == []


def test_a_small_theoretical_value_is_not_rounded() -> None:
    sim = simulate("pbft", {"requests": 2, "latency_model": "constant", "latency": 0.0005})
    theory = sim.scenario.theories(sim, sim.metrics())["commit_latency_p50"]
    assert (theory.number, theory.words) == (0.0025, "about 0.0025")
