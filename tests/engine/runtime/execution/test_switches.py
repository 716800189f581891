"""The `switch` command loses no work, and its effect survives restarts, rewinding and replay."""

from itertools import permutations
from typing import Any

import pytest

from engine.declarations.params import find_spec
from scenarios.launch import launch_sides
from scenarios.registry import find, names
from swarmscope import CommandError, Simulation, simulate
from tests.support.compliance import breaches, deliveries
from tests.support.slow_and_stuck import Copy

SMALL: dict[str, dict[str, Any]] = {
    "gossip": {"agents": 12, "rumours": 3},
    "auction": {"contractors": 4, "tasks": 8, "bids": "equilibrium"},
    "scaling": {"horizon": 12, "arrivals": "poisson", "arrival_rate": 2.5, "shed": 0},
    "scheduling": {"count": 10, "size": 1},
}
SWITCHES = [(name, parameter) for name in SMALL for parameter in find(name).switchable]


def assert_complete(sim: Simulation) -> None:
    assert sim.over and not sim.failures
    assert [one["name"] for one in sim.invariants() if not one["holds"] and one["kind"] != "sometimes"] == []
    metrics = sim.metrics()
    if sim.scenario.name == "scaling":
        assert (metrics["done"], metrics["retried"]) == (metrics["arrived"], 0)


@pytest.mark.integration
def test_these_are_all_switchable_parameters() -> None:
    assert [(name, parameter) for name in names() for parameter in find(name).switchable] == SWITCHES


@pytest.mark.integration
@pytest.mark.parametrize(("name", "parameter"), SWITCHES)
@pytest.mark.filterwarnings("ignore:English auctions overlap", "ignore:budget=.* limits nothing")
def test_no_work_is_lost_between_any_two_values(name: str, parameter: str) -> None:
    for seed, (old, new) in enumerate(permutations(find_spec(find(name).Params, parameter).choices, 2)):
        script = f"at 1.53s switch {parameter} {new}\nat 4s switch {parameter} {old}"
        assert_complete(simulate(name, params={**SMALL[name], parameter: old}, seed=seed, script=script))


@pytest.mark.parametrize(("name", "parameter"), SWITCHES)
@pytest.mark.filterwarnings("ignore:bids=equilibrium has no effect")
def test_rewinding_and_replaying_repeat_a_switch(name: str, parameter: str) -> None:
    spec = find_spec(find(name).Params, parameter)
    value = next(choice for choice in reversed(spec.choices) if choice != spec.default)
    sim = simulate(name, params=SMALL[name], until=1)
    before = sim.checkpoint()
    sim.apply(f"switch {parameter} {value}")
    after = sim.checkpoint()
    assert breaches(sim, 8) == []
    digest = sim.digest
    assert simulate(name, params=SMALL[name], script="\n".join(sim.commands), until=8).digest == digest
    sim.restore(before)
    sim.run(8)
    assert sim.digest == simulate(name, params=SMALL[name], until=8).digest
    sim.restore(after)
    sim.run(8)
    assert (sim.digest, getattr(sim.current_params, parameter)) == (digest, value)


def test_gossip_agents_that_restart_or_join_use_the_new_mode() -> None:
    script = "at 1s crash 50%\nat 2s switch mode pull\nat 3s restart *\nat 3s join 2"
    sim = simulate("gossip", params={"agents": 6, "mode": "push"}, script=script, until=4)
    pulls = [event for event in deliveries(sim, 8) if type(event[5]).__name__ in ("Push", "Pull")]
    assert {type(event[5]).__name__ for event in pulls} == {"Pull"}
    assert {event[3] for event in pulls} == set(range(8))


@pytest.mark.filterwarnings("ignore:English auctions overlap")
def test_an_auction_round_keeps_its_rule_and_a_new_manager_uses_the_new_one() -> None:
    sim = simulate("auction", params={"contractors": 4, "tasks": 16, "rule": "english"}, until=0)
    while not any(note.kind == "announced" for note in sim.trace.notes):
        sim.step()
    sim.apply("switch rule first-price")
    sim.apply("at 4s crash m-1")
    sim.finish()
    awards = [(sim.names[note.agent], note.data.rule) for note in sim.trace.notes if note.kind == "awarded"]
    assert ("m-1", "english") in awards
    assert {rule for manager, rule in awards if manager == "s-1"} == {"first-price"}


@pytest.mark.parametrize(("old", "new"), [("first-price", "second-price"), ("second-price", "first-price")])
@pytest.mark.filterwarnings("ignore:bids=equilibrium has no effect")
def test_a_call_in_flight_is_bid_under_the_rule_of_its_round(old: str, new: str) -> None:
    def bids(rule: str, command: str = "") -> list[float]:
        sim = simulate("auction", params={"contractors": 4, "tasks": 1, "bids": "equilibrium", "rule": rule}, until=0)
        while not any(note.kind == "announced" for note in sim.trace.notes):
            sim.step()
        if command:
            sim.apply(command)
        return [event[5].amount for event in deliveries(sim, sim.seconds + 1) if type(event[5]).__name__ == "Bid"]

    assert bids(old, f"switch rule {new}") == bids(old) != bids(new)


def test_the_routing_survives_a_restart_of_the_coordinator() -> None:
    script = "at 1s switch routing least-loaded\nat 2s crash coordinator\nat 2.2s restart *"
    params = {"policy": "fixed", "arrivals": "poisson", "arrival_rate": 8}
    sim = simulate("scaling", params=params, script=script, until=10)
    assert sim.agents[0].dispatcher.waiting == 0  # a central queue would hold the overload
    sim.apply("switch routing central")
    sim.run(15)
    assert sim.agents[0].dispatcher.waiting > 10


def test_a_switch_reaches_only_the_sides_that_have_the_parameter() -> None:
    _, central, hierarchy = launch_sides(find("delegation"), {}, 0, "at 1s switch policy heft")
    assert (len(central.pending), len(hierarchy.pending)) == (1, 0)


def test_a_parameter_that_a_switch_brings_into_use_gives_no_warning() -> None:
    assert simulate("auction", params={"increment": 0.2}, script="at 1s switch rule english", until=2).warnings == ()


@pytest.mark.parametrize(
    ("name", "params", "text", "error"),
    [
        ("gossip", {}, "switch fanout 2", "gossip cannot switch 'fanout'; it can switch mode"),
        ("gossip", {}, "switch mode shove", "mode must be push, pull or push-pull"),
        ("gossip", {}, "switch mode", "expected its new value"),
        ("gossip", {}, "switch mode=pull", "separate the parameter and its value with a space"),
        ("raft", {}, "switch reads lease", "none of its parameters"),
        ("auction", {"mode": "neighbours"}, "switch rule english", "holds no auctions"),
    ],
)
def test_a_refused_switch_changes_nothing(name: str, params: dict[str, Any], text: str, error: str) -> None:
    sim = simulate(name, params=params, until=0.1)
    with pytest.raises(CommandError, match=error):
        sim.apply(text)
    assert (sim.current_params, sim.commands) == (sim.params, [])


def test_a_scenario_can_declare_degree_as_switchable() -> None:
    kind = type("Rewired", (find("gossip"),), {"switchable": ("degree",)})
    sim = simulate(kind, params={"agents": 8}, script="switch degree 6", until=0.1)
    assert (sim.params.degree, sim.current_params.degree) == (4, 6)


def test_an_exception_in_apply_switch_fails_the_run() -> None:
    class Failing(Copy):
        switchable = ("bug",)

        def apply_switch(self, sim, name, value):
            raise ValueError("no data")

    sim = simulate(Failing, until=0)
    sim.apply("switch bug restart")
    (failure,) = sim.failures
    assert not failure.agent and "apply_switch() raised ValueError: no data" in failure.error
