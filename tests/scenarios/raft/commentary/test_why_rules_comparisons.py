"""Servers compare terms and logs in a run as the reasons of Raft say."""

import pytest

from engine.runtime.events import MESSAGE, SOURCE
from scenarios.raft.commentary.why import attacks, elections
from scenarios.raft.protocol import messages, notes
from tests.scenarios.raft.why_rules_support import S1, S2, S3, S5, about_agent, assert_means, run_of
from tests.support.moments import After, notes_of, run_until
from tests.support.stated_rules import arrivals, count_senders, next_note, rule_of

pytestmark = pytest.mark.integration


def test_a_server_votes_once_in_a_term():
    run = run_of("at 0.1s campaign s2")
    sim = run_until(run, lambda sim: count_senders(sim, messages.Vote, S2) == 4)
    replies = [*arrivals(sim, messages.Vote, S1), *arrivals(sim, messages.Vote, S2)]
    votes = sum([event[MESSAGE].granted for event in replies if event[SOURCE] == S3])
    assert_means(elections.ONE_VOTE_RULE, "votes only once in each term", 1, votes)
    assert_means(attacks.broken_rule("s1", "forgets-vote").text, "each server votes once", 1, votes)


@pytest.mark.parametrize(
    ("missed", "words"),
    [
        (["put c-1 tea 5"], "whose log is less up-to-date than its own"),
        (["campaign s2", "campaign s2"], "whose term is out of date"),
    ],
)
def test_a_server_refuses_a_candidate_that_is_behind(missed, words):
    script = ["at 0.15s partition s1,s2 > s5", *[f"at 0.2s {command}" for command in missed], "at 0.3s campaign s5"]
    run = run_of(*script)
    text = about_agent(run_until(run, After(notes.Stands, lambda note: note.agent == S5, plus=0.003)), S5)
    sim = run_until(run, lambda sim: arrivals(sim, messages.Vote, S5))
    [vote] = arrivals(sim, messages.Vote, S5)
    assert_means(text, f"refuses a candidate {words}", False, vote[MESSAGE].granted)


def test_a_server_rejects_a_leader_of_an_earlier_term_which_then_steps_down():
    run = run_of("at 0.2s hold request-vote", "at 0.21s campaign s2", servers=2)
    text = about_agent(run_until(run, After(notes.Stands, term=2)), S1)
    sim = run_until(run, lambda sim: arrivals(sim, messages.Heard, S1)[-1][MESSAGE].term == 2)
    is_accepted = arrivals(sim, messages.Heard, S1)[-1][MESSAGE].success
    assert_means(text, "rejects the entries of a leader of an earlier term", False, is_accepted)
    text = " ".join([rule_of(sim, note) for note in notes_of(sim, notes.StepsDown)])
    assert_means(text, "steps down when any message has a higher term", "follower", sim.agents[S1].raft_state)


def test_a_learner_gets_a_vote_when_it_has_caught_up():
    run = run_of(*["at 0.2s put c-1 tea 5"] * 4, "at 0.3s add-server", batch=1, pipeline=1, heartbeat=0.005, servers=2)
    text = rule_of(run.sim, next_note(run, notes.Changes))
    sim = run_until(run, After(notes.Changes))
    missing = sim.agents[S1].commit_index - sim.agents[sim.ids["s3"]].log.last
    assert_means(text, "gets a vote only when it has caught up", 0, missing)
