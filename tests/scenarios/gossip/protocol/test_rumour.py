"""Rumour mongering: an agent spreads a hot rumour until it has made too many unnecessary contacts."""

from typing import Any

import pytest

from engine.simulation import Simulation
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.protocol.messages import Feedback
from swarmscope import simulate


def play(seed: int = 1, until: float | None = None, script: str = "", **params: Any) -> Simulation:
    return simulate("gossip", params={"protocol": "rumour", **params}, seed=seed, until=until, script=script)


def gossipers(sim: Simulation) -> list[Gossiper]:
    return [agent for agent in sim.agents if isinstance(agent, Gossiper)]


def informed(sim: Simulation) -> int:
    return sum("f1" in agent.facts for agent in gossipers(sim))


@pytest.mark.parametrize("timing", ["rounds", "periodic", "poisson"])
@pytest.mark.parametrize("mode", ["push", "pull", "push-pull"])
def test_the_run_ends_when_a_rumour_dies_out(mode: str, timing: str) -> None:
    sim = play(agents=50, mode=mode, timing=timing, k=2)
    assert sim.seconds < sim.scenario.horizon
    assert not any(agent.hot or agent.deferred for agent in gossipers(sim))
    assert sim.over.startswith("all rumours have died out") or sim.over == "no events are left"


def test_the_final_message_lists_uninformed_agents() -> None:
    sim = play(3, agents=60, mode="pull", k=1, timing="rounds")
    left = 60 - informed(sim)
    assert left > 1
    assert sim.over.startswith(f"all rumours have died out; {left} of 60 agents have not received f1: a-")
    [missing] = [one for one in sim.invariants() if one["name"] == "everybody-hears"]
    assert not missing["holds"] and missing["detail"].startswith(f"{left} of 60 agents")


@pytest.mark.parametrize("k", [1, 2, 5])
def test_blind_counter_sends_k_times_per_agent(k: int) -> None:
    sim = play(agents=40, mode="push", feedback=False, removal="counter", k=k, timing="rounds")
    assert sim.metrics()["updates_per_agent"] * 40 == pytest.approx(k * informed(sim))
    assert sim.messages["sent"] == k * informed(sim)


def test_blind_coin_with_k_1_sends_once_per_agent() -> None:
    sim = play(agents=40, mode="push", feedback=False, removal="coin", k=1)
    assert sim.messages["sent"] == informed(sim)


def test_every_push_gets_feedback() -> None:
    sim = play(agents=30, mode="push", timing="rounds", latency=0.01)
    assert sim.messages["sent"] == 2 * round(30 * sim.metrics()["updates_per_agent"])
    feedback = [event.message for event in sim.trace.events() if isinstance(event.message, Feedback)]
    assert all(message.new + message.known == ("f1",) for message in feedback)
    known = sum(bool(message.known) for message in feedback)
    assert sim.metrics()["redundant_share"] == pytest.approx(known / len(feedback))


def test_a_useful_contact_resets_the_counter() -> None:
    sim = play(agents=2, mode="push", k=3, until=0.0)
    [sender, _] = gossipers(sim)
    for known in (True, True, False, True, True):
        sender.on_message(1, Feedback((), ("f1",)) if known else Feedback(("f1",), ()))
    assert sender.hot == {"f1": 2}
    sender.on_message(1, Feedback((), ("f1",)))
    assert sender.hot == {}


def test_one_useful_contact_resets_the_counter_for_the_round() -> None:
    sim = play(agents=3, mode="push", k=1, timing="rounds", rumours=1, until=0.1, loss=1.0)
    sender = gossipers(sim)[0]
    for message in (Feedback((), ("f1",)), Feedback(("f1",), ()), Feedback((), ("f1",))):
        sender.on_message(1, message)
    sim.run(until=1.1)
    assert sender.hot == {"f1": 0}
    sender.on_message(1, Feedback((), ("f1",)))
    sim.run(until=2.1)
    assert sender.hot == {}


def test_pulls_get_no_reply_without_a_hot_rumour() -> None:
    sim = play(agents=20, mode="pull", rumours=0, until=10.5)
    asked = sim.messages["sent"]
    assert asked == pytest.approx(20 * 10.5, abs=20), "only requests, no replies"


@pytest.mark.integration
def test_higher_k_trades_traffic_for_lower_residue() -> None:
    runs = [play(5, agents=400, mode="push", timing="rounds", k=k).metrics() for k in (1, 2, 4)]
    residues = [run["residue"] for run in runs]
    traffic = [run["updates_per_agent"] for run in runs]
    assert residues == sorted(residues, reverse=True) and traffic == sorted(traffic)
    assert residues[0] > 0.1 > 0.02 > residues[2]


def test_a_new_version_makes_a_rumour_hot_again() -> None:
    update = 'at 30s update a-01 f1 "the ferry leaves at one"'
    sim = play(agents=40, mode="push", k=5, script=update)
    assert sim.seconds > 30
    newer = [agent for agent in gossipers(sim) if "f1" in agent.facts and agent.facts["f1"].version == 2]
    assert len(newer) > 35


def test_a_silent_agent_does_not_keep_the_run_going() -> None:
    sim = play(agents=5, mode="push", script="byzantine a-01 silent", timing="periodic", until=None)
    assert informed(sim) == 1
    assert sim.seconds < sim.scenario.horizon


def test_a_rumour_is_not_hot_after_a_restart() -> None:
    sim = play(agents=10, mode="push", loss=1.0, script="at 2s crash a-01\nat 3s restart a-01", until=4)
    sender = gossipers(sim)[0]
    assert sender.facts.keys() == {"f1"} and not sender.hot and not sender.outgoing


def test_a_run_without_updates_lasts_until_the_horizon() -> None:
    sim = play(agents=5, mode="pull", rumours=0)
    assert sim.seconds == sim.scenario.horizon
    assert sim.over == ""
