"""The stories of a crashed provider, checked against the run."""

import re

import pytest

from engine.base.duration import format_span
from scenarios.knowledge.protocol.peer import Peer
from scenarios.knowledge.screen import main_view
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

    crash = next(stops).told
    assert crash.stop.brief == "a3 crashed. Only it can cut, so tubes has no provider."
    assert all(list(peer.graph.subjects("can", "cut")) == ["a3"] for peer in sim.alive(Peer))
    assert "✕ a3 can cut" in drawn(main_view(sim).parts, 78, 12)
    assert "✕ a3 ┬" in drawn(main_view(sim).wide_parts, 118, 17)

    failing = re.search(r"fails too: (.+?)\.", next(stops).told.stop.text)[1].split(", ")
    assert failing == sorted(sim.agents[0].graph.subjects("depends-on", "tubes"))

    text = next(stops).told.stop.text
    missed = set(sim.agents[0].replica) - set(sim.agents[2].replica)
    assert f"a3 has missed {len(missed)} new statement" in text and missed

    restart = next(stops).told
    inferred = [fact for fact, proof in sim.agents[2].graph.proofs.items() if proof]
    assert f"inferred {len(inferred)} facts again" in restart.stop.text
    assert "✓ tubes: a3" in drawn(main_view(sim).parts, 78, 12)

    last = next(stops).told
    (facts,) = {frozenset(peer.graph.proofs) for peer in sim.agents}
    assert f"the same {len(facts)} facts" in last.stop.text and last.is_last
    assert last.stop.text.endswith(f"without a3 for {format_span(restart.time - crash.time)}.")
    assert not list(stops)


@pytest.mark.integration
def test_no_story_is_told_if_every_task_keeps_a_provider():
    assert not list(play_through(start_demo("knowledge", 1, "at 3s crash a6"), 5))


@pytest.mark.integration
def test_rewinds_and_replays_tell_the_same_story():
    check_rewinds_and_replay("knowledge", 1, ["crash a3", "restart a3", "crash a3", "restart a3", "crash a2"])
