"""Agents discover and avoid peers by the rules that the reasons of gossip state."""

from bisect import bisect_left
from itertools import takewhile

import pytest

from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.gossip.commentary.why import harms, trust
from scenarios.gossip.protocol import messages, notes
from scenarios.gossip.protocol.membership import PROBABILITY_ONE, reply_rate_of
from scenarios.gossip.queries import observed
from tests.support import handlers
from tests.support.guilty_faults import history_of
from tests.support.moments import commanded, moment_when
from tests.support.stated_rules import assert_states, next_note, rule_of

pytestmark = pytest.mark.integration

PARAMS = {"agents": 6, "update_interval": 0, "trust": True}


def run_of(*script, **params):
    return history_of("gossip", 1, list(script), 0, PARAMS | params)


def first_agent(**params):
    return handlers.started_run("gossip", **PARAMS | params).agents[0]


# Membership


def discovery_rule():
    run = run_of("at 1s join 1")
    return rule_of(run.sim, next_note(run, observed.Newcomer))


def test_the_neighbours_that_a_new_agent_greets():
    sim = handlers.started_run("gossip", **PARAMS)

    def join():
        sim.apply("join 1")
        sim.run(until=0)

    at_once = handlers.types_of([message for _, message in handlers.sent_during(sim.agents[0], join)])
    per_cycle = handlers.types_of(handlers.expire(sim.agents[-1], "call"))
    text, rule = discovery_rule(), "greets up to {} neighbours at once, and then another in each cycle"
    assert_states(text, rule, at_once.count(messages.Hello))
    assert per_cycle.count(messages.Hello) == 1, text


def test_the_times_that_an_agent_forwards_a_new_record_first():
    agent, newcomer = first_agent(agents=40, trust=False), 39
    for other in range(1, 40):
        advert = messages.Advert(other, "store", time=1 if other == newcomer else 0)
        handlers.receive(agent, other, messages.Welcome(advert))
    attached = [push.advert.agent for _ in range(300) for push in handlers.expire(agent, "call")]
    forwarded = [other for other in attached if other != agent.id]
    in_a_row = len(list(takewhile(lambda other: other == newcomer, forwarded)))
    assert forwarded.count(newcomer) > in_a_row
    assert_states(discovery_rule(), "forwards its record {} times before any older record", in_a_row)


def test_agents_do_not_choose_a_peer_that_has_left():
    run = run_of("at 1s leave a-03", agents=3, trust=False)
    text = moment_when(run, commanded("leave")).agent("a-03").text
    agent = run.sim.agents[0]
    assert {peer for _ in range(20) for peer, _ in handlers.sent_during(agent, agent.exchange)} == {1}, text


# Warnings


def believes_warnings(*witnesses, cycles=0):
    """Return whether an agent avoids a peer after warnings from the `witnesses` that are this many `cycles` apart."""
    agent = first_agent(mode="push", share_reputation=True)
    handlers.receive(agent, witnesses[0], messages.Warn(5))
    for witness in witnesses[1:]:
        for _ in range(cycles):
            handlers.expire(agent, "call")
        handlers.receive(agent, witness, messages.Warn(5))
    return bool(handlers.notes_of(agent, notes.WarningsBelieved))


def test_the_cycles_within_which_two_warnings_count():
    window = next(cycles for cycles in range(200) if not believes_warnings(1, 2, cycles=cycles))
    assert_states(trust.WARNING_RULE, "avoids a peer if two others warn within {} cycles", window)


def test_the_warnings_of_one_agent_do_not_suffice():
    assert not believes_warnings(1, 1), trust.WARNING_RULE


# Reputation


def after_conflict(reputation):
    """Return an agent that has received a conflicting text from agent 1, which had this `reputation`."""
    agent = first_agent()
    agent.reputation[1] = reputation
    handlers.receive(agent, 1, messages.Push((agent.facts["f1"].but(text="a lie"),), agent.advert))
    return agent


def test_the_cost_of_a_conflicting_text_and_the_reputation_at_which_an_agent_avoids_a_peer():
    agents = map(after_conflict, range(5, -10, -1))
    avoiding = next(agent for agent in agents if handlers.notes_of(agent, notes.Distrusts))
    cost = 5 - after_conflict(5).reputation[1]
    assert_states(trust.CONFLICT_RULE, "costs {} points; avoided at {} below zero", cost, -avoiding.reputation[1])


def after_missed_replies(missed, reply_rate):
    """Return an agent that began with this `reply_rate`, and whose only peer has `missed` replies in a row."""
    agent = first_agent(agents=2)
    agent._reply_rate = reply_rate
    for _ in range(100):
        if agent.missed_replies.get(1) != missed:
            handlers.expire(agent, "call")
    return agent


@pytest.mark.parametrize("missed", [2, 4])
def test_the_odds_at_which_an_agent_avoids_a_silent_peer(missed):
    def is_avoided(reply_rate):
        return bool(handlers.notes_of(after_missed_replies(missed, reply_rate), notes.Distrusts))

    lowest_rate = bisect_left(range(PROBABILITY_ONE), True, key=is_avoided)
    probability = (1 - reply_rate_of(after_missed_replies(missed, lowest_rate))) ** missed
    run = run_of("at 0s crash a-02", agents=2)
    text = rule_of(run.sim, next_note(run, observed.FirstDistrust))
    assert_states(text, "at most 1 in {} healthy peers would miss as many replies in a row", 1 / probability)


@pytest.mark.parametrize(
    ("params", "script"),
    [
        ({"mode": "pull"}, []),
        ({"mode": "push"}, []),
        ({"mode": "push"}, ["at 1ms upgrade a-01 2"]),
        ({"protocol": "rumour"}, []),
    ],
)
def test_whether_missed_replies_lead_to_distrust(params, script):
    run = run_of(*script, "at 2s crash a-02", agents=2, **params)
    answer, (agent, peer) = moment_when(run, commanded("crash")).agent("a-02"), run.sim.agents
    for _ in range(20):
        handlers.expire(agent, "call")
    is_avoided = bool(handlers.notes_of(agent, notes.Distrusts))
    assert (trust.describe_avoidance(peer, 0).rule in answer.rules) == is_avoided


def test_agents_with_trust_can_come_to_avoid_the_peers_across_a_partition():
    trusting, plain = (run_of("at 0s partition a-01,a-02,a-03 | *", trust=value) for value in (True, False))
    next_note(trusting, observed.FirstDistrust)
    [first], [second] = (
        harms._explain_faults(RunEvidence(run.sim), run.sim.fault_log.spans.active()) for run in (trusting, plain)
    )
    assert first.rule != second.rule
