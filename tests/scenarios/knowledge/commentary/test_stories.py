"""The stories of an agent that misses gossip, checked against the run."""

import re

import pytest

from scenarios.knowledge.protocol.peer import Peer
from scenarios.knowledge.screen import main_view
from tests.support.responses import responses_to, stop_with
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo
from tests.widgets.main_view.support import text_lines
from widgets.main_view.layout import compose

RUNS = [
    pytest.param(seed, start_s, marks=pytest.mark.integration if seed < 3 else pytest.mark.slow)
    for seed, start_s in enumerate([10, 0, 4.3, 27, 61] * 2, 1)
]


def drawn(parts, width, height):
    return "\n".join(text_lines(compose(parts, width, height)))


@pytest.mark.parametrize(("seed", "start_s"), RUNS)
def test_a_task_fails_with_its_provider_and_the_graph_recovers(seed, start_s):
    driver = start_demo("knowledge", seed)
    sim, stops = driver.sim, press_through(driver, "Crash a provider", start_s)

    assert "tubes lost its provider, because only a3 could cut" in next(stops).told.stop.text
    assert all(list(peer.graph.subjects("can", "cut")) == ["a3"] for peer in sim.alive(Peer))
    assert "✕ a3 can cut" in drawn(main_view(sim).parts, 78, 12)
    assert "✕ a3 ┬" in drawn(main_view(sim).wide_parts, 118, 17)

    stop = next(stops).told.stop
    failing = re.search(r"failed too: (.+?)\.", stop.brief)[1].split(", ")
    assert failing == sorted(sim.agents[0].graph.subjects("depends-on", "tubes"))
    assert "from “bike depends-on frame” and “frame depends-on tubes”" in stop.text
    assert "bike ─depends-on─▶ frame ─depends-on─▶ tubes" in drawn(main_view(sim).parts, 78, 12)
    picture = drawn(main_view(sim).wide_parts, 136, 17)
    assert all(edge in picture for edge in ("━depends-on━▶ frame", "━depends-on━▶ tubes", "━needs━▶ cut"))
    assert "━needs━▶ join" not in picture and "bike: blocked by frame" in drawn(main_view(sim).parts, 78, 12)

    text = next(stops).told.stop.text
    missed = set(sim.agents[0].replica) - set(sim.agents[2].replica)
    assert f"a3 had missed {len(missed)} new statement" in text and missed

    restart = next(stops).told
    inferred = [fact for fact, proof in sim.agents[2].graph.proofs.items() if proof]
    assert f"inferred {len(inferred)} facts again" in restart.stop.text
    assert "✓ tubes: a3" in drawn(main_view(sim).parts, 78, 12)
    assert "━" not in drawn(main_view(sim).wide_parts, 136, 17)

    last = next(stops).told
    (facts,) = {frozenset(peer.graph.proofs) for peer in sim.agents}
    assert f"the same {len(facts)} facts" in last.stop.text and last.is_last
    assert not list(stops)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("fault", "repair"),
    [
        ("crash a6", "restart a6"),
        ("freeze a6", "thaw a6"),
        ("partition a6 > *", "heal"),
        ("crash a3; at 4s partition a6 | *", "heal"),
    ],
)
def test_any_fault_that_stops_an_agents_gossip_is_told(fault, repair):
    sim, stops = responses_to("knowledge", f"at 3s {fault}; at 30s {repair}", 45)
    text = stop_with(stops, "a6 had missed").text
    assert f"missed {len(set(sim.agents[0].replica) - set(sim.agents[5].replica))} new" in text
    stop_with(stops, "a6 up to date")
    assert len({frozenset(peer.graph.proofs) for peer in sim.alive(Peer)}) == 1


@pytest.mark.integration
def test_rewinds_and_replays_tell_the_same_story():
    check_rewinds_and_replay("knowledge", 1, ["crash a3", "restart a3", "crash a3", "restart a3", "crash a2"])


@pytest.mark.integration
@pytest.mark.parametrize("fault", ["loss 40%", "latency 0.5s"])
def test_loss_and_latency_conclude_with_the_rule_of_gossip(fault):
    *_, last = play_through(start_demo("knowledge", 1, f"at 3s {fault}"), 40)
    assert last.told.is_last and "whatever is missing" in last.told.stop.text
