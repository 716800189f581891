"""Gossip under crashes, partitions, membership changes and Byzantine agents."""

from typing import Any

import pytest

from engine.base.duration import SECOND, format_duration
from engine.base.errors import CommandError
from engine.simulation import Simulation
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.protocol.membership import (
    BAD_REPUTATION,
    PROBABILITY_ONE,
    is_silence_suspicious,
    updated_reply_rate,
)
from scenarios.gossip.protocol.messages import Hello, Pull
from scenarios.gossip.queries.cluster import count_agents_distrusting
from scenarios.launch import launch
from swarmscope import simulate


def play(seed: int = 1, until: float | None = None, script: str = "", **params: Any) -> Simulation:
    return simulate("gossip", params=params, seed=seed, until=until, script=script)


def agent(sim: Simulation, name: str) -> Gossiper:
    found = sim.agent(sim.ids[name])
    assert isinstance(found, Gossiper)
    return found


def who_knows(sim: Simulation, key: str) -> set[str]:
    return {one.name for one in sim.agents if isinstance(one, Gossiper) and key in one.facts}


def invariant(sim: Simulation, name: str) -> dict[str, Any]:
    return next(one for one in sim.invariants() if one["name"] == name)


SPLIT = "at 5s partition a-0*,a-10 | a-1[1-9],a-20\nat 6s rumour a-01 news\n"
LEFT = {f"a-{number:02}" for number in range(1, 11)}


# --- partitions -----------------------------------------------------------------------------------


@pytest.mark.parametrize("timing", ["rounds", "periodic", "poisson"])
@pytest.mark.parametrize("mode", ["push", "pull", "push-pull"])
def test_a_partition_contains_a_rumour_until_the_heal(mode: str, timing: str) -> None:
    params: dict[str, Any] = {"agents": 20, "mode": mode, "timing": timing}
    sim = play(script=SPLIT, until=30, **params)
    assert who_knows(sim, "f2") == LEFT
    assert not invariant(sim, "everybody-hears")["holds"]
    assert sim.metrics()["coverage"] == 0.75, "all of f1, half of f2"
    sim.apply("heal")
    sim.run(until=50)
    assert len(who_knows(sim, "f2")) == 20
    assert invariant(sim, "everybody-hears")["holds"]


def test_a_one_way_partition_blocks_one_direction() -> None:
    blocked = "at 5s partition a-0*,a-10 > a-1[1-9],a-20\n"
    pushed = play(agents=20, script=blocked + "at 6s rumour a-20 news", mode="push", until=20)
    assert len(who_knows(pushed, "f2")) == 20
    kept = play(agents=20, script=blocked + "at 6s rumour a-01 news", mode="push", until=20)
    assert who_knows(kept, "f2") == LEFT


@pytest.mark.integration
def test_sides_converge_after_a_long_partition_despite_distrust() -> None:
    sim = play(agents=20, script=SPLIT + "at 200s heal", until=199)
    assert all(count_agents_distrusting(sim, sim.ids[name]) >= 7 for name in LEFT), "each side distrusts the other"
    sim.run(until=210)
    assert len(who_knows(sim, "f2")) == 20


def test_concurrent_versions_converge_and_the_higher_origin_wins() -> None:
    script = "at 5s partition a-0* | a-1*\nat 6s update a-01 f1 one\nat 6s update a-12 f1 two\n"
    for seed in range(4):
        sim = play(seed, agents=12, script=script + "at 15s heal", until=14.9)
        assert invariant(sim, "knowledge-converges")["detail"] == "f1 held in more than one version"
        sim.run(until=30)
        assert {one.facts["f1"].text for one in sim.agents if isinstance(one, Gossiper)} == {"two"}
        assert invariant(sim, "knowledge-converges")["holds"]


# --- crashes --------------------------------------------------------------------------------------


def test_updates_survive_a_crash_and_the_restarted_agent_catches_up() -> None:
    script = "at 6s crash a-05\nat 7s rumour a-01 news\nat 20s restart a-05"
    sim = play(agents=10, script=script, until=19)
    assert agent(sim, "a-05").facts.keys() == {"f1"}
    assert sim.metrics()["coverage"] == 1.0, "an agent that is down does not count"
    sim.run(until=20.0)
    assert agent(sim, "a-05").facts.keys() == {"f1"}
    assert sim.metrics()["coverage"] < 1.0
    sim.run(until=30)
    assert agent(sim, "a-05").facts.keys() == {"f1", "f2"}
    assert agent(sim, "a-05").learned["f2"] > 20_000_000


def test_a_crash_loses_deferred_updates() -> None:
    sim = launch("gossip", {"agents": 2, "mode": "push", "timing": "rounds", "latency": 0.1}, 1)
    sim.run(until=0.5)
    hearer = agent(sim, "a-02")
    assert hearer.learned and not hearer.facts
    sim.apply("crash a-02")
    sim.apply("restart a-02")
    assert not hearer.learned and not hearer.deferred
    assert sim.metrics()["coverage"] == 0.5
    sim.run(until=2.0)
    assert hearer.facts.keys() == {"f1"}
    assert sim.metrics()["rounds_to_all"] == 2


@pytest.mark.parametrize("mode", ["push", "pull", "push-pull"])
def test_crashing_a_third_does_not_stop_the_spread(mode: str) -> None:
    sim = play(agents=30, mode=mode, script="at 1s crash 33%\nat 2s restart a-01,a-02\nat 3s crash 2 of a-1*")
    assert sim.metrics()["coverage"] == 1.0
    assert sim.over == "every live agent has every update"


def test_a_frozen_agent_catches_up_after_a_thaw() -> None:
    sim = play(agents=6, script="freeze a-04\nat 12s thaw a-04", until=11.9)
    assert "f1" not in agent(sim, "a-04").facts
    sim.run(until=15)
    assert "f1" in agent(sim, "a-04").facts


def test_a_crashed_agent_cannot_publish() -> None:
    sim = play(agents=5, script="crash a-02", until=1)
    with pytest.raises(CommandError, match=r"^a-02 is down; restart it first$"):
        sim.apply("rumour a-02 news")


def test_update_requires_a_key_that_the_agent_has() -> None:
    sim = play(agents=5, rumours=0, until=1)
    with pytest.raises(CommandError, match=r"^a-02 has no update 'f1'; it has none yet$"):
        sim.apply("update a-02 f1 news")
    sim.apply("rumour a-02 news")
    with pytest.raises(CommandError, match=r"^a-02 has no update 'f7'; it has f1$"):
        sim.apply("update a-02 f7 news")


def test_an_update_wins_everywhere() -> None:
    script = "at 6s update a-07 f1 second\nat 7s update a-03 f1 third"
    sim = play(agents=10, script=script, until=20)
    texts = {(one.facts["f1"].version, one.facts["f1"].text) for one in sim.agents if isinstance(one, Gossiper)}
    assert len(texts) == 1
    [(version, text)] = texts
    # Whether a-03 had heard of version 2 when it wrote its own decides which number that got.
    assert (version, text) in {(3, "third"), (2, "second")}


# --- joins and departures ---------------------------------------------------------------------------


@pytest.mark.parametrize("mode", ["push", "pull", "push-pull"])
@pytest.mark.parametrize("topology", ["mesh", "ring", "star", "grid"])
def test_newcomers_are_discovered_by_gossip_and_learn(topology: str, mode: str) -> None:
    sim = play(agents=9, topology=topology, mode=mode, script="at 10s join 3", until=10.0)
    before = [one for one in sim.agents if isinstance(one, Gossiper)][:9]
    assert not any(one.discovered for one in before), "nobody has told them yet"
    sim.run(until=60)
    assert sim.metrics()["coverage"] == 1.0
    for newcomer in range(9, 12):
        linked = [one for one in before if sim.topology.connected(one.id, newcomer)]
        assert any(newcomer in one.discovered for one in linked) or not linked
    assert all(sim.topology.connected(one.id, other) for one in before for other in one.discovered)


def test_a_newcomer_is_discovered_by_agents_that_it_never_contacted() -> None:
    sim = play(agents=20, script="at 5s join 1", until=40)
    knows = [one for one in sim.agents[:20] if isinstance(one, Gossiper) and 20 in one.discovered]
    greeted = [one for one in sim.trace.notes if one.kind == "discovered"]
    assert len(knows) == len(greeted) > 10


def test_a_newcomer_repeats_a_lost_hello() -> None:
    script = "at 5s loss 100%\nat 6s join 1\nat 12s loss 0%"
    sim = play(agents=6, mode="push", script=script, until=11.9)
    newcomer = agent(sim, "a-07")
    assert not newcomer.acquainted and not newcomer.facts
    sim.run(until=25)
    assert sorted(newcomer.acquainted) == list(range(6)) and newcomer.facts.keys() == {"f1"}


ORPHANED = {
    "its only neighbour is down, and leaves": "at 3s crash a-04\nat 5s join 1\nat 6s leave a-04\n"
    "at 8s rumour a-01 news",
    "its only neighbour leaves later": "at 5s join 1\nat 20s leave a-04\nat 30s rumour a-01 news",
    "it gets new links during total loss": "at 5s join 1\nat 20s loss 100%\nat 21s leave a-04\nat 40s loss 0%\n"
    "at 41s rumour a-01 news",
    "newcomers hear of each other first": "at 3s crash a-04\nat 5s join 3\nat 20s leave a-04\nat 40s rumour a-01 news",
    "its neighbour is frozen": "at 4s freeze a-04\nat 5s join 1\nat 30s thaw a-04\nat 31s rumour a-01 news",
    "it is restarted": "at 5s join 1\nat 5.01s crash a-09\nat 9s restart a-09\nat 12s rumour a-01 news",
    "its neighbour is restarted": "at 5s join 1\nat 8s crash a-04\nat 9s restart a-04\nat 12s rumour a-01 news",
    "its clock is an hour slow": "at 5s join 1\nat 5.1s skew a-09 -1h\nat 6s leave a-04\nat 12s rumour a-01 news",
}


@pytest.mark.integration
@pytest.mark.parametrize(
    ("topology", "mode"),
    [
        ("tree", "push"),  # In a tree, a newcomer has only one neighbour.
        ("tree", "pull"),
        ("tree", "push-pull"),
        ("mesh", "push"),
        ("ring", "pull"),
        ("random-regular", "push-pull"),
    ],
)
@pytest.mark.parametrize("rumours", [0, 1])
@pytest.mark.parametrize("script", ORPHANED.values(), ids=ORPHANED)
def test_a_newcomer_receives_updates_despite_neighbour_failures(
    script: str, rumours: int, topology: str, mode: str
) -> None:
    sim = play(agents=8, mode=mode, topology=topology, rumours=rumours, script=script, until=100)
    assert sim.metrics()["coverage"] == 1.0


@pytest.mark.parametrize("seed", range(6))
def test_in_a_mesh_one_older_agent_suffices(seed: int) -> None:
    """All agents that knew the newcomer are down when the update is published."""
    script = "at 5s join 1\nat 5.5s crash a-0[1-5]\nat 30s rumour a-08 news"
    sim = play(seed, agents=8, mode="push", rumours=0, script=script, until=100)
    assert {one.name for one in sim.alive() if "f1" in one.facts} == {"a-06", "a-07", "a-08", "a-09"}  # type: ignore


def test_a_newcomer_greets_each_older_agent_until_it_replies() -> None:
    sim = play(agents=5, mode="push", rumours=0, script="at 1s join 1", until=40)
    greeted = [event for event in sim.trace.events() if isinstance(event.message, Hello)]
    assert len(greeted) == 5 == len(agent(sim, "a-06").acquainted)
    assert agent(sim, "a-06").to_greet == []
    sim.run(until=80)
    assert sim.messages["sent"] == 10, "a hello and a welcome each"


def test_links_that_repair_the_ring_are_used() -> None:
    for seed in range(3):
        sim = play(seed, agents=8, topology="ring", script="leave a-02,a-08", until=30)
        assert len(who_knows(sim, "f1")) == 6


def test_when_the_root_of_a_tree_leaves_its_parts_find_each_other() -> None:
    sim = play(agents=7, topology="tree", script="at 0.01s leave a-01\nat 1s rumour a-07 news", until=40)
    assert who_knows(sim, "f2") == {f"a-0{number}" for number in range(2, 8)}


@pytest.mark.parametrize("topology", ["mesh", "ring", "random-regular"])
def test_departed_agents_are_not_contacted(topology: str) -> None:
    sim = play(agents=10, topology=topology, mode="push", script="at 5s leave 4", until=5.5)
    dropped = sim.messages["dropped"]
    sim.run(until=30)
    assert sim.messages["dropped"] == dropped
    assert sim.metrics()["coverage"] == 1.0


def test_the_last_agent_sends_nothing() -> None:
    sim = play(agents=2, script="at 2s leave a-02", until=2.2)
    sent = sim.messages["sent"]
    sim.run(until=10)
    assert sim.messages["sent"] == sent
    assert sim.metrics()["coverage"] == 1.0


# --- misbehaviour and trust -----------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("mode", ["pull", "push-pull"])
@pytest.mark.parametrize("seed", range(6))
def test_an_isolated_agent_is_trusted_again_after_a_heal(seed: int, mode: str) -> None:
    script = "at 2s partition a-01 | a-0[2-9],a-1*\nat 3s rumour a-01 news\nat 60s heal"
    sim = play(seed, agents=12, mode=mode, script=script, until=100)
    assert len(who_knows(sim, "f2")) == 12
    sim.run(until=200)
    assert not any(count_agents_distrusting(sim, one) for one in range(12)), "nobody has lied"


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(3))
def test_high_loss_rarely_causes_distrust(seed: int) -> None:
    sim = play(seed, agents=40, loss=0.3, until=120)
    distrusting = sum(count_agents_distrusting(sim, one) for one in range(40))
    assert distrusting <= 0.02 * 40 * 39, "one in four of all pairs, if two silences were enough"


@pytest.mark.integration
@pytest.mark.parametrize("topology", ["mesh", "ring"])
def test_a_low_reply_rate_rarely_causes_distrust(topology: str) -> None:
    distrusting = 0
    for seed in range(3):
        sim = play(seed, agents=12, mode="pull", topology=topology, loss=0.7, until=200)
        distrusting += sum(count_agents_distrusting(sim, one) for one in range(12))
    links = 3 * 2 * sim.topology.edge_count
    assert distrusting <= 0.25 * links, "half of them, if only the first silence of each were counted"


def test_the_silence_threshold_rises_as_the_reply_rate_falls() -> None:
    answered = [PROBABILITY_ONE]
    for _ in range(200):
        answered.append(updated_reply_rate(answered[-1], was_answered=False))
    needed = [next((many for many in range(60) if is_silence_suspicious(share, many)), 60) for share in answered]
    assert needed[0] == 2 and needed == sorted(needed) and needed[-1] == 60
    for _ in range(400):
        answered.append(updated_reply_rate(answered[-1], was_answered=True))
    assert is_silence_suspicious(answered[-1], 2) and not is_silence_suspicious(answered[-1], 1)


def test_distrust_lasts_only_while_the_peer_is_silent() -> None:
    sim = play(agents=6, mode="pull", script="at 1s byzantine a-04 silent\nat 100s byzantine a-04 honest", until=100)
    assert count_agents_distrusting(sim, 3) == 5
    sim.run(until=200)
    assert count_agents_distrusting(sim, 3) == 0


def test_forwarders_of_a_lie_are_trusted_again() -> None:
    sim = play(agents=12, script="at 6s byzantine a-05 liar\nat 20s byzantine a-05 honest", until=20)
    assert sum(count_agents_distrusting(sim, one) for one in range(12)) > 0
    sim.run(until=150)
    assert sum(count_agents_distrusting(sim, one) for one in range(12)) == 0


def test_distrust_survives_a_restart_and_still_expires() -> None:
    script = "at 1s byzantine a-04 silent\nat 30s crash a-01\nat 31s restart a-01\nat 32s byzantine a-04 honest"
    sim = play(agents=6, mode="pull", script=script, until=31.5)
    assert agent(sim, "a-01").reputation[3] <= BAD_REPUTATION
    sim.run(until=150)
    assert agent(sim, "a-01").reputation[3] > 0


def calls_to(sim: Simulation, name: str, since: float) -> int:
    """Count the pulls that reached the agent `name` after `since` seconds."""
    events = sim.trace.events()
    assert events[0].time < since * SECOND
    asked = [event for event in events if isinstance(event.message, Pull) and event.time > since * SECOND]
    return sum(event.agent == name for event in asked)


@pytest.mark.parametrize("mode", ["push", "pull", "push-pull"])
def test_a_silent_agent_receives_but_does_not_spread(mode: str) -> None:
    sim = play(agents=8, mode=mode, script="byzantine a-01 silent", until=30)
    assert who_knows(sim, "f1") == {"a-01"}
    hears = play(agents=8, mode=mode, script="byzantine a-05 silent", until=30)
    assert len(who_knows(hears, "f1")) == 8, "a silent agent still receives"


def test_a_silent_peer_is_distrusted_and_avoided() -> None:
    script = "at 1s byzantine a-04 silent"
    wary = play(agents=6, mode="pull", script=script, until=100)
    silent = wary.ids["a-04"]
    others = [one for one in wary.agents if isinstance(one, Gossiper) and one.id != silent]
    assert all(one.reputation[silent] <= BAD_REPUTATION for one in others)
    assert all(value > 0 for one in others for other, value in one.reputation.items() if other != silent)
    assert count_agents_distrusting(wary, silent) == 5
    trusting = play(agents=6, mode="pull", script=script, trust=False, until=100)
    assert all(one.reputation[silent] <= BAD_REPUTATION for one in others), "distrusted, but still contacted"
    assert calls_to(trusting, "a-04", 60) > 30
    assert calls_to(wary, "a-04", 60) < 4


def test_a_restart_clears_distrust() -> None:
    script = "at 1s crash a-04\nat 60s restart a-04"
    sim = play(agents=6, script=script, until=59)
    assert count_agents_distrusting(sim, sim.ids["a-04"]) == 5
    sim.run(until=80)
    assert count_agents_distrusting(sim, sim.ids["a-04"]) == 0


def test_slow_replies_cause_no_lasting_distrust() -> None:
    sim = play(agents=10, latency=2.0, until=100)
    assert sum(count_agents_distrusting(sim, one) for one in range(10)) <= 9
    assert sim.metrics()["coverage"] == 1.0


def test_a_liar_violates_the_invariant_at_a_reported_event() -> None:
    sim = play(agents=12, script="at 6s byzantine a-05 liar\nat 7s rumour a-05 news", until=6.0)
    assert invariant(sim, "one-text-per-version")["holds"]
    sim.run(until=30)
    broken = invariant(sim, "one-text-per-version")
    assert not broken["holds"]
    where = sim.invariant_checker.broken["one-text-per-version"]
    assert broken["detail"].startswith(f"broken at {format_duration(where.time)} by event {where.index}: ")
    assert "says a-05" in broken["detail"]
    assert {one.facts["f2"].text for one in sim.agents if isinstance(one, Gossiper)} == {"news, says a-05"}
    assert invariant(sim, "knowledge-converges")["holds"], "the lie won everywhere"


def test_competing_liars_converge() -> None:
    sim = play(agents=12, script="byzantine a-05,a-06,a-07 liar", until=60)
    assert invariant(sim, "knowledge-converges")["holds"]
    [text] = {one.facts["f1"].text for one in sim.agents if isinstance(one, Gossiper)}
    assert text == "the ferry leaves at noon, says a-07"


def test_a_conflicting_update_causes_distrust() -> None:
    sim = play(agents=12, script="at 6s byzantine a-05 liar", until=12)
    assert any(note.kind == "distrusts" and not note.data["silent"] for note in sim.trace.notes)


def test_a_fabricator_violates_nothing_from_nowhere() -> None:
    sim = play(agents=6, script="at 3s byzantine a-05 fabricator", until=15)
    broken = invariant(sim, "nothing-from-nowhere")
    assert broken["detail"].startswith("broken at 3s by event ")
    assert "a-05 received 'lie of a-05', which was never published" in broken["detail"]
    assert len(who_knows(sim, "lie of a-05")) == 6
    assert sim.metrics()["coverage"] == 1.0, "fabricated updates do not count"


def test_a_crashed_fabricator_lies_after_its_restart() -> None:
    sim = play(agents=6, script="crash a-05\nbyzantine a-05 fabricator\nat 5s restart a-05", until=4)
    assert invariant(sim, "nothing-from-nowhere")["holds"]
    sim.run(until=10)
    assert "lie of a-05" in agent(sim, "a-01").facts


def test_an_agent_made_honest_spreads_updates_again() -> None:
    sim = play(agents=8, script="byzantine a-01 silent\nat 10s byzantine a-01 honest", until=9.9)
    assert who_knows(sim, "f1") == {"a-01"}
    sim.run(until=30)
    assert len(who_knows(sim, "f1")) == 8
    assert all(one["holds"] for one in sim.invariants())
