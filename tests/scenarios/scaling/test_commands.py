"""The syntax and effects of the scaling commands."""

from typing import Any

import msgspec
import pytest

from engine.base.commands import vocabulary as c
from engine.base.commands.completion import complete
from engine.base.commands.grammar import parse
from engine.base.errors import CommandError, StateError
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.scaling.protocol.params import POLICIES
from scenarios.scaling.queries import cluster
from scenarios.scaling.scenario import Scaling
from tests.support.engine import puppet_run

OWN = {spec.name: spec for spec in Scaling.commands}


def run(**params: Any) -> Simulation:
    sim = launch("scaling", {"arrivals": "poisson", "arrival_rate": 4.0, "workers": 6, **params}, 1)
    sim.run(until=5)
    return sim


# Syntax


@pytest.mark.parametrize(
    ("text", "values"),
    [
        ("spike x3 for 20s", (3000, "for", 20_000_000)),
        ("spike x1.5 for 250ms", (1500, "for", 250_000)),
        ("spike x0.001 for 1s", (1, "for", 1_000_000)),
        ("kill 2", (2,)),
        ("policy queue-length", ("queue-length",)),
        ("routing two-choices", ("two-choices",)),
        ("detector phi", ("phi",)),
    ],
)
def test_commands_round_trip(text: str, values: tuple[Any, ...]) -> None:
    timed = parse(text, OWN)
    assert timed is not None and isinstance(timed.command, c.ScenarioCommand)
    assert timed.command.argument_values == values
    assert str(timed) == text
    assert parse(str(timed), OWN) == timed
    assert msgspec.json.decode(msgspec.json.encode(timed), type=c.ScheduledCommand) == timed


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("spike", r"column 6: expected FACTOR \(a factor above 0 such as 10x or x1.5.*\), found the end"),
        ("spike 3 for 20s", "column 7: expected FACTOR"),
        ("spike x0 for 20s", "column 7: expected FACTOR"),
        ("spike x1.2345 for 20s", "column 7: expected FACTOR"),
        ("spike x3", "column 9: expected 'for', found the end of the line"),
        ("spike x3 during 20s", "column 10: expected 'for', found 'during'"),
        ("spike x3 for", "column 13: expected TIME"),
        ("spike x3 for 20s more", "column 18: expected the end of the command"),
        ("policy magic", r"column 8: expected NAME \(fixed, target-utilisation, .*\), found 'magic'"),
        ("kill some", "column 6: expected COUNT"),
    ],
)
def test_syntax_errors_name_the_column(text: str, message: str) -> None:
    with pytest.raises(CommandError, match=message):
        parse(text, OWN)


def test_completion() -> None:
    assert complete("policy ", OWN) == list(POLICIES)
    assert complete("policy q", OWN) == ["queue-length"]
    assert complete("spike x3 ", OWN) == ["for"]
    assert complete("spi", OWN) == ["spike"]


def test_help_shows_them_as_they_are_written() -> None:
    assert OWN["spike"].syntax == "spike FACTOR for TIME"
    assert OWN["policy"].syntax == "policy NAME"
    for spec in Scaling.commands:
        assert str(parse(spec.example, OWN)) == spec.example


# Effects


@pytest.mark.integration
def test_a_spike_temporarily_raises_the_arrival_rate() -> None:
    sim = run(arrival_rate=20.0, policy="fixed", workers=100, horizon=200)
    clients = cluster.clients(sim)
    before = clients.arrived
    sim.apply("spike x3 for 10s")
    sim.run(until=15)
    during = clients.arrived - before
    sim.run(until=25)
    after = clients.arrived - before - during
    assert 500 < during < 700
    assert 140 < after < 260


def test_a_spike_multiplies_the_tasks_of_a_trace() -> None:
    sim = launch("scaling", {"arrivals": "trace", "policy": "fixed", "workers": 50}, 1)
    sim.apply("spike x3 for 1s")
    sim.run(until=0.99)
    assert cluster.clients(sim).arrived == 6


def test_a_spike_needs_running_clients_and_ongoing_arrivals() -> None:
    sim = run(horizon=5)
    sim.run(until=6)
    with pytest.raises(CommandError, match="arrivals have ended"):
        sim.apply("spike x3 for 20s")
    sim = run()
    sim.apply("crash coordinator")
    sim.apply("spike x3 for 20s")
    sim.apply("crash clients")
    with pytest.raises(CommandError, match="the clients are down; restart them first"):
        sim.apply("spike x3 for 20s")
    sim.apply("leave clients")
    with pytest.raises(CommandError, match="the clients have left, so no more tasks can arrive"):
        sim.apply("spike x3 for 20s")


def test_kill_crashes_the_given_number_of_workers() -> None:
    sim = run(policy="fixed")
    sim.apply("kill 2")
    down = [one.name for one in cluster.workers(sim) if not sim.lifecycle.is_alive(one.id)]
    assert len(down) == 2
    sim.apply("kill 1")
    assert sum(not sim.lifecycle.is_alive(one.id) for one in cluster.workers(sim)) == 3
    for wrong, message in (("kill 4", "only 3 running"), ("kill 0", "at least 1 worker"), ("kill -1", "at least 1")):
        with pytest.raises(CommandError, match=message):
            sim.apply(wrong)
    assert sum(not sim.lifecycle.is_alive(one.id) for one in cluster.workers(sim)) == 3


def test_the_seed_selects_the_killed_workers() -> None:
    def killed(seed: int) -> list[int]:
        sim = launch("scaling", {"workers": 20, "policy": "fixed"}, seed)
        sim.run(until=1)
        sim.apply("kill 5")
        return [one.id for one in cluster.workers(sim) if not sim.lifecycle.is_alive(one.id)]

    assert killed(1) == killed(1) != killed(2)


@pytest.mark.parametrize("teams", [1, 2])
def test_the_policy_command_switches_the_policy(teams: int) -> None:
    sim = run(teams=teams)
    sim.apply("policy fixed")
    wanted = sim.metrics()["workers_wanted"]
    sim.apply("spike x10 for 10s")
    sim.run(until=15)
    assert sim.metrics()["workers_wanted"] == wanted
    sim.apply("policy queue-length")
    sim.run(until=20)
    assert sim.metrics()["workers_wanted"] > wanted
    assert "policy queue-length" in sim.commands[-1]


@pytest.mark.integration
def test_the_routing_command_switches_the_routing() -> None:
    sim = run(policy="fixed", workers=50, arrival_rate=45.0, routing="two-choices")
    sim.run(until=30)
    before = sim.metrics()["queue"]
    sim.apply("routing random")
    sim.run(until=80)
    assert sim.metrics()["queue"] > 2 * before, "nobody looks at the queues any more"


def test_routing_is_refused_where_there_is_one_queue_for_all() -> None:
    with pytest.raises(CommandError, match="this run has a central queue; use `switch routing random`"):
        run().apply("routing random")


@pytest.mark.integration
@pytest.mark.parametrize("teams", [1, 2])
def test_detector_changes_who_is_suspected(teams: int) -> None:
    sim = run(policy="fixed", workers=10, teams=teams, detector="timeout", timeout=2.0, lease=20.0)
    sim.apply("latency 10ms..2.5s")
    sim.run(until=40)
    limit = sim.meters.value("suspected")
    sim.apply("detector phi")
    sim.run(until=75)
    assert sim.meters.value("suspected") - limit < limit / 3, "it has learned how late heartbeats are"


# Agents that spawn others or retire


def test_an_agent_starts_another_one_and_leaves() -> None:
    sim = puppet_run()
    ctx = sim.agent(0).ctx
    new = ctx.spawn("extra", fame=7)
    assert sim.names[new] == "x-4"
    assert vars(sim.agent(new))["fame"] == 7
    sim.run(until=0.01)
    assert vars(sim.agent(new))["log"][0][1] == "start"
    assert [note.kind for note in sim.trace.notes] == ["join"]
    sim.agent(new).ctx.set_timer("never", 1000)
    sim.agent(new).ctx.retire()
    sim.agent(new).ctx.retire()
    assert sim.present() == [0, 1, 2]
    assert [note.kind for note in sim.trace.notes] == ["join", "leave"]
    checkpoint = sim.checkpoint()
    other = puppet_run()
    other.restore(checkpoint)
    assert other.digest == sim.digest
    assert vars(other.agent(new))["fame"] == 7


def test_spawn_accepts_only_existing_attributes() -> None:
    sim = puppet_run()
    with pytest.raises(StateError, match="p-1 spawned a Puppet with 'wings', which is not one of its attributes"):
        sim.agent(0).ctx.spawn("extra", wings=2)
    with pytest.raises(StateError, match="'rng'"):
        sim.agent(0).ctx.spawn("extra", rng=2)


def test_the_last_agent_stays() -> None:
    sim = puppet_run(2)
    sim.agent(0).ctx.retire()
    sim.agent(1).ctx.retire()
    assert sim.present() == [1]


@pytest.mark.parametrize("selector", ["routing:central", "being_replaced:0", "degraded:no", "desired:3", "turn:0"])
def test_a_selector_finds_an_attribute_in_a_part_of_the_coordinator(selector: str) -> None:
    sim = launch("scaling", {}, 1)
    sim.run(until=0)
    sim.apply(f"freeze {selector}")
    assert [agent.name for agent in sim.agents if not sim.lifecycle.is_up(agent.id)] == ["coordinator"]
