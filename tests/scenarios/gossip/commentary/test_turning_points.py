"""Events and Metrics report the turning points that the agents' databases show, with their numbers and times."""

import pytest

from engine.base.duration import SECOND, brief_duration
from engine.views.framing import Framer
from scenarios.gossip.queries import observed
from tests.support.demos import recorded_demo
from tests.support.narration import narrated_notes
from tests.support.stop_facts import assert_gives, assert_gives_in_order, numbers_in

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("few_samples")]

SPREAD = (observed.AllKnow, observed.AllKnowAgain, observed.AllHaveVersion, observed.Agreed)


def versions(sim):
    """Return each live agent's version of f1, or 0."""
    live = [agent for agent in sim.agents if sim.lifecycle.is_alive(agent.id)]
    return [agent.facts["f1"].version if "f1" in agent.facts else 0 for agent in live]


def metric_row(sim, name):
    return next(row for row in Framer(sim).metrics() if row.name == name)


@pytest.mark.parametrize("seed", [1, 2])
@pytest.mark.parametrize(
    ("script", "params"),
    [("", {}), ("at 5s loss 60%", {}), ("", {"agents": 30, "mode": "push"}), ("", {"topology": "ring"})],
)
def test_each_version_is_reported_and_timed_when_it_has_reached_every_agent(seed, script, params):
    [sim] = recorded_demo("gossip", seed, script, **params)
    published, oldest = {1: 0}, 0
    for lines in narrated_notes(sim, until=36):
        held = versions(sim)
        published.setdefault(max(held), sim.now)
        reported = {note.version: text for note, text in lines if isinstance(note, SPREAD)}
        assert sorted(reported) == list(range(oldest + 1, min(held) + 1)), sim.seconds
        oldest = min(held)
        for version in reported.keys() - {max(held)}:
            assert_gives_in_order(reported[version], version, brief_duration(sim.now - published[version]))
        if reported:
            assert sim.metrics()["time_to_all"] == (sim.now - published[oldest]) / SECOND
    assert oldest >= 3


@pytest.mark.parametrize("seed", [1, 2, 3])
@pytest.mark.parametrize(
    "script", ["at 1s partition a-0[1-8] | *\nat 14s heal", "at 0.5s freeze a-09\nat 13s thaw a-09"]
)
def test_a_count_of_agents_is_that_of_one_version(seed, script):
    [sim] = recorded_demo("gossip", seed, script)
    has_converged = False
    for lines in narrated_notes(sim, until=24):
        held = versions(sim)
        for note, text in lines:
            if isinstance(note, observed.Known):
                assert numbers_in(text) == [held.count(max(held)), 16], text
            if isinstance(note, SPREAD):
                assert min(held) >= note.version, text
                has_converged = sim.seconds >= 13
    assert has_converged


def test_the_view_stays_on_a_version_until_every_agent_has_it_or_a_later_one():
    [sim] = recorded_demo("gossip", agents=30, mode="push")
    shown, was_complete, titles = 1, False, {}
    for half_seconds in range(1, 56):
        sim.run(until=half_seconds / 2)
        view, held = Framer(sim).main_view(), versions(sim)
        version = int(max(numbers_in(view.title), default=1))
        assert version == shown or was_complete
        assert titles.setdefault(view.title, version < max(held)) == (version < max(held)), "a later one has spread"
        assert len(view.parts[0].hearings) == sum([one >= version for one in held])
        shown, was_complete = version, min(held) >= version
    assert shown > 2


def test_the_view_moves_at_once_to_a_version_that_the_user_publishes():
    [sim] = recorded_demo("gossip", script="at 2s update a-01 f1 hello", mode="push")
    sim.run(until=2.1)
    assert Framer(sim).main_view().parts[0].subject == "f1 v2"


@pytest.mark.parametrize(("seed", "params"), [(1201, {"k": 1}), (2, {"k": 1}), (1, {"mode": "push"})])
def test_a_rumour_reports_the_agents_that_missed_its_version(seed, params):
    [sim] = recorded_demo("gossip", seed, protocol="rumour", **params)
    before, reports = versions(sim), 0
    for lines in narrated_notes(sim, until=30):
        held = versions(sim)
        for note, text in lines:
            if isinstance(note, observed.Cold):
                assert note.left == 16 - held.count(max(held))
                assert_gives(text, "f1", *[note.left, 16] if note.left else [])
                assert not any(agent.hot for agent in sim.agents)
                reports += 1
            if isinstance(note, observed.Interrupted):
                assert numbers_in(text) == [max(before), before.count(max(before)), 16]
                reports += 1
        before = held
    assert reports >= 3


def test_the_cycles_and_rounds_are_those_of_the_version_shown():
    [sim] = recorded_demo("gossip", 1201, timing="rounds")
    sim.run(until=18.5)  # version 4 was published in the round that began at 18 s
    rounds = 0
    while any(agent.deferred.get("f1", agent.facts["f1"]).version < 4 for agent in sim.agents):
        rounds += 1
        sim.run(until=18.5 + rounds)
        assert metric_row(sim, "last_informed_cycle").value == str(rounds)
    assert metric_row(sim, "rounds_to_all").value == str(rounds) == "5"
