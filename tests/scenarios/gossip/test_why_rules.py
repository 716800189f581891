"""Each rule that a reason of gossip states has the numbers that a run shows."""

from itertools import takewhile

import pytest

from engine.runtime.events import MESSAGE, SENT, SOURCE
from scenarios.gossip import messages, notes
from scenarios.gossip.why import exchanges, trust
from tests.support import handlers
from tests.support.guilty_faults import history_of
from tests.support.moments import run_until
from tests.support.stated_rules import arrivals, assert_states, next_note, rule_of

pytestmark = pytest.mark.integration

PARAMS = {"agents": 6, "update_interval": 0, "mode": "push"}


def run_of(*script, **params):
    return history_of("gossip", 1, list(script), 0, PARAMS | params)


def test_the_useless_contacts_after_which_an_agent_stops_spreading():
    run = run_of(protocol="rumour", removal="counter", feedback=True, k=3)
    for _ in range(PARAMS["agents"]):
        replies = arrivals(run.sim, messages.Feedback, next_note(run, notes.LostInterest).agent)
        useless = list(takewhile(lambda event: event[MESSAGE].known, reversed(replies)))
        rule = "stops spreading a rumour after {} contacts in a row that told no peer anything new"
        assert_states(exchanges.interest_rule(run.sim), rule, len(useless))


def test_the_contacts_after_which_a_blind_agent_stops_spreading():
    run = run_of(protocol="rumour", removal="counter", feedback=False, k=3)
    rule = rule_of(run.sim, next_note(run, notes.Cold))
    pushes = [event for agent in run.sim.agents for event in arrivals(run.sim, messages.Push, agent.id)]
    assert_states(rule, "stops spreading a rumour after {} contacts.", sum([event[SOURCE] == 0 for event in pushes]))


def believes_warnings(cycles):
    """Return whether an agent avoids a peer after two warnings that are this many `cycles` apart."""
    agent = handlers.started_run("gossip", **PARAMS, trust=True, share_reputation=True).agents[0]
    handlers.receive(agent, 1, messages.Warn(5))
    for _ in range(cycles):
        handlers.expire(agent, "call")
    handlers.receive(agent, 2, messages.Warn(5))
    return bool(handlers.notes_of(agent, notes.WarningsBelieved))


def test_the_cycles_within_which_two_warnings_count():
    window = next(cycles for cycles in range(200) if not believes_warnings(cycles))
    assert_states(trust.WARNING_RULE, "avoids a peer if two others warn within {} cycles", window)


def test_the_time_after_which_a_death_certificate_expires():
    run = run_of("at 4s delete a-01 f1", death_certificates=True, certificate_ttl=7)
    deleted, expired = next_note(run, notes.Deleted), next_note(run, notes.CertificateExpired)
    assert_states(rule_of(run.sim, expired), "a death certificate {} after the deletion", expired.time - deleted.time)


def test_the_neighbours_that_a_new_agent_greets():
    run = run_of("at 2s join 1")
    newcomer = next_note(run, notes.Newcomer)
    rule = rule_of(run.sim, newcomer)
    sim = run_until(run, lambda sim: sim.seconds > 3)
    greetings = [event[SENT] for agent in sim.agents for event in arrivals(sim, messages.Hello, agent.id)]
    assert_states(rule, "A new agent greets up to {} neighbours at once", greetings.count(min(greetings)))
