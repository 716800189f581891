"""A network that crashes have split is reported as partitioned, in the status line and in the findings."""

import random

import pytest

from engine.views.splits import groups_split_by_crashes
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.support.headlines import headline


def play(scenario, topology, script, until):
    kind = find(scenario)
    sim = launch(kind, with_preset(kind, DEMO, {"topology": topology}), 1, script)
    sim.run(until=until)
    return sim


def changes(sim):
    found = [(finding.time, finding.evidence["type"]) for finding in sim.findings()]
    return [(time, kind) for time, kind in found if kind in ("partition", "reconnected")]


@pytest.mark.parametrize(
    ("topology", "crashed", "expected"),
    [
        ("star", "a-01", "the 15 running agents cannot reach each other"),
        ("ring", "a-01,a-09", "7 agents cannot reach the other 7"),
        ("ring", "a-01,a-05,a-09", "3 groups of agents cannot reach each other"),
    ],
)
def test_a_split_is_reported_without_an_offer_to_heal(topology, crashed, expected):
    sim = play("gossip", topology, f"at 1s crash {crashed}", until=3)
    status = headline(sim, is_playing=True)
    assert (status.texts[0], status.answer) == (f"Partitioned by crashes: {expected}", "")
    assert changes(sim) == [(1, "partition")]


def test_gossip_explains_a_missing_update_with_the_split():
    sim = play("gossip", "star", "at 1s crash a-01", until=8)
    details = [sim.scenario.detail(sim, name).lines[0][0] for name in sim.names[1:]]
    assert sum("partitioned from all informed agents" in detail for detail in details) == 14


def test_a_brief_split_has_both_findings():
    sim = play("gossip", "star", "at 1s crash a-01\nat 1.1s restart a-01", until=3)
    assert changes(sim) == [(1, "partition"), (1.1, "reconnected")]


@pytest.mark.parametrize(("scenario", "crashed"), [("gossip", "a-02"), ("messaging", "a-01")])
def test_a_leaf_or_the_hub_of_an_unused_topology_splits_nothing(scenario, crashed):
    sim = play(scenario, "star", f"at 1s crash {crashed}", until=3)
    assert groups_split_by_crashes(sim) == changes(sim) == []


def test_the_groups_follow_random_crashes_and_restarts():
    rng, down, script = random.Random(1), set(), []
    for second in range(30):
        name = f"a-{rng.randint(1, 16):02}"
        script.append(f"at {second + 0.5}s {'restart' if name in down else 'crash'} {name}")
        down ^= {name}
    sim = play("gossip", "tree", "\n".join(script), until=0.1)
    for second in range(1, 31):
        sim.run(until=second)
        reach = sim.reachability()
        assert groups_split_by_crashes(sim) == ([] if reach.is_fully_connected else reach.groups)
