"""The rule for stopping has one owner, whose words agree with what the agents do."""

from statistics import fmean
from typing import get_args

import pytest

from engine.declarations.params import specs
from scenarios.gossip.commentary.why.exchanges import interest_rule
from scenarios.gossip.protocol import stopping
from scenarios.gossip.protocol.messages import Feedback
from scenarios.gossip.protocol.params import GossipParams
from scenarios.gossip.scenario import Gossip
from scenarios.launch import launch
from tests.support.paths import ROOT

USELESS = Feedback(new=(), known=("f1",))
STATED_MEANS = {
    "counter": (["after k unnecessary contacts in a row", "after k in a row"], lambda k: k),
    "coin": (["with probability 1/k after each", "with probability 1/k each time"], lambda k: k),
}
"""The words of each rule's help, and the mean number of unnecessary contacts that follows from them."""


def run_of(**params):
    sim = launch("gossip", {"agents": 2, "protocol": "rumour", "mode": "push", **params}, 1)
    sim.run(until=0.0)
    return sim


def mean_contacts(sim, rumours=200):
    """Return the mean number of unnecessary contacts after which the first agent stops."""
    agent, counts = sim.agents[0], []
    for _ in range(rumours):
        agent.publish(agent.facts["f1"])
        counts.append(0)
        while agent.hot and counts[-1] < 1000:
            agent.on_message(1, USELESS)
            counts[-1] += 1
    return fmean(counts)


def test_the_parameter_offers_every_rule():
    assert get_args(stopping.Removal) == tuple(stopping.REMOVALS)


@pytest.mark.parametrize("removal", stopping.REMOVALS)
def test_the_help_states_when_an_agent_stops(removal):
    assert removal in STATED_MEANS, "add the words of the new rule to STATED_MEANS"
    (full, brief), mean = STATED_MEANS[removal]
    [help] = [spec.help for spec in specs(GossipParams) if spec.name == "removal"]
    assert f"{removal}: {full}" in help and f"{brief} ({removal})" in Feedback.display.rule
    assert mean_contacts(run_of(removal=removal, k=3)) == pytest.approx(mean(3), abs=0.5), help


@pytest.mark.parametrize("removal", stopping.REMOVALS)
def test_a_larger_k_spreads_for_longer_as_the_recommendation_assumes(removal):
    assert mean_contacts(run_of(removal=removal, k=4)) > mean_contacts(run_of(removal=removal, k=1)) + 1


def test_the_manual_states_when_an_agent_stops():
    manual = (ROOT / "docs/scenarios/gossip.md").read_text(encoding="utf-8")
    assert "stops spreading an update after `k` peers in a row already had it" in manual
    assert mean_contacts(run_of(k=3), rumours=1) == 3, "update the manual"


@pytest.mark.parametrize("name", ["cold", "patient"])
def test_a_tutorial_states_when_an_agent_stops(name):
    [tutorial] = [one for one in Gossip.experiments if one.name == name]
    rule = stopping.stop_rule(GossipParams(**tutorial.params))
    assert isinstance(rule, stopping.Counter) and rule.has_feedback, "the tutorial describes a counter with feedback"
    contacts = mean_contacts(run_of(**{**tutorial.params, "agents": 2, "timing": "periodic"}), rumours=1)
    peers = {1: "the first peer", 2: "two peers in a row", 3: "three peers in a row", 4: "four peers in a row"}
    assert peers[contacts] in tutorial.watch and peers[contacts] in tutorial.steps[0].text


def test_agents_and_reasons_follow_a_change_of_the_rule(monkeypatch):
    monkeypatch.setattr(stopping.Counter, "limit", property(lambda rule: rule.params.k + 4))
    sim = run_of(k=3)
    assert mean_contacts(sim, rumours=1) == 7
    assert "after 7 contacts" in interest_rule(sim)


@pytest.mark.parametrize("removal", stopping.REMOVALS)
def test_the_rule_of_a_blind_agent_has_no_condition_on_what_its_peers_knew(removal):
    blind, informed = (interest_rule(run_of(removal=removal, feedback=feedback)) for feedback in (False, True))
    assert blind != informed and informed.startswith(blind.removesuffix("."))
