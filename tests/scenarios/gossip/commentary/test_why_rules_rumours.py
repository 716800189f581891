"""An agent stops spreading a rumour by the rule that the reasons of gossip state."""

from itertools import takewhile
from statistics import fmean

import pytest

from engine.runtime.events import MESSAGE, SOURCE
from scenarios.gossip.commentary.why.exchanges import RECOUNT_RULE, interest_rule
from scenarios.gossip.protocol import messages, notes
from scenarios.gossip.queries import observed
from tests.support.guilty_faults import history_of
from tests.support.moments import commanded, moment_when
from tests.support.stated_rules import arrivals, assert_states, next_note, rule_of

pytestmark = pytest.mark.integration

PARAMS = {"agents": 6, "update_interval": 0, "mode": "push", "protocol": "rumour", "k": 3}
USEFUL = messages.Feedback(new=("f1",), known=())
USELESS = messages.Feedback(new=(), known=("f1",))
REQUEST = messages.Pull((), messages.Advert(1, "store", 0))


def run_of(*script, **params):
    return history_of("gossip", 1, list(script), 0, PARAMS | params)


def run_cycle(agent, *received):
    """Pass the `received` messages to `agent`, and start its next cycle."""
    for message in received:
        agent.on_message(1, message)
    agent.ctx.cancel_timer("call")
    agent.on_timer("call")


def cycles_until_stop(agent, *received):
    """Return the number of cycles, each with the `received` messages, after which `agent` stops spreading."""
    cycles = 0
    while agent.hot and cycles < 100:
        run_cycle(agent, *received)
        cycles += 1
    return cycles


def test_the_useless_contacts_after_which_an_agent_stops_spreading():
    run = run_of(removal="counter", feedback=True)
    for _ in range(PARAMS["agents"]):
        replies = arrivals(run.sim, messages.Feedback, next_note(run, notes.LostInterest).agent)
        useless = list(takewhile(lambda event: event[MESSAGE].known, reversed(replies)))
        rule = "stops spreading a rumour after {} contacts in a row that told no peer anything new"
        assert_states(interest_rule(run.sim), rule, len(useless))


def test_the_contacts_after_which_a_blind_agent_stops_spreading():
    run = run_of(removal="counter", feedback=False)
    rule = rule_of(run.sim, next_note(run, observed.Cold))
    pushes = [event for agent in run.sim.agents for event in arrivals(run.sim, messages.Push, agent.id)]
    assert_states(rule, "stops spreading a rumour after {} contacts.", sum([event[SOURCE] == 0 for event in pushes]))


def test_the_useless_rounds_after_which_an_agent_stops_spreading():
    sim = run_of(timing="rounds").sim
    agent = sim.agents[0]
    run_cycle(agent, USELESS)
    run_cycle(agent, USEFUL, USELESS)
    rule = "after {} rounds in a row that told no peer anything new."
    assert_states(interest_rule(sim), rule, cycles_until_stop(agent, USELESS, USELESS))


def test_the_rounds_after_which_a_blind_agent_stops_spreading():
    sim = run_of(timing="rounds", feedback=False, fanout=2).sim
    assert_states(interest_rule(sim), "after {} rounds.", cycles_until_stop(sim.agents[0]))


def test_a_round_in_which_no_peer_pulls_does_not_count():
    sim = run_of(timing="rounds", feedback=False, mode="pull").sim
    agent = sim.agents[0]
    run_cycle(agent)
    rounds = cycles_until_stop(agent, REQUEST)
    assert_states(interest_rule(sim), "after {} rounds. A round without a request does not count.", rounds)


@pytest.mark.parametrize(
    ("params", "received"),
    [
        ({}, [USEFUL, USELESS]),
        ({"feedback": False}, []),
        ({"timing": "rounds"}, [USELESS, USELESS]),
        ({"timing": "rounds", "feedback": False, "mode": "pull"}, [REQUEST, REQUEST]),
    ],
)
def test_the_probability_with_which_an_agent_stops_spreading(params, received):
    sim = run_of(removal="coin", **params).sim
    agent, lifetimes = sim.agents[0], []
    for _ in range(300):
        lifetimes.append(cycles_until_stop(agent, *received))
        agent.publish(agent.facts["f1"])
    assert_states(interest_rule(sim), "with a probability of 1/{}", fmean(lifetimes), within=0.5)


def test_a_duplicate_counts_as_a_contact():
    run = run_of("at 1ms duplicate 100%")
    text = moment_when(run, commanded("duplicate")).status().text
    assert RECOUNT_RULE in text
    without_duplicates = cycles_until_stop(run_of().sim.agents[0], USELESS)
    assert cycles_until_stop(run.sim.agents[0], USELESS, USELESS) < without_duplicates, text
