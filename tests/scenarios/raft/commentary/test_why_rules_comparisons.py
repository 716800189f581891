"""Servers compare terms and logs in a run as the reasons of Raft say."""

import pytest

from engine.runtime.events import MESSAGE, SOURCE
from scenarios.raft.commentary.why import elections
from scenarios.raft.protocol import messages, notes
from tests.scenarios.raft.why_rules_support import S1, S2, S3, S5, about_agent, run_of
from tests.support.moments import After, notes_of, run_until
from tests.support.stated_rules import arrivals, count_senders, next_note, rule_of

pytestmark = pytest.mark.integration


def test_a_server_votes_once_in_a_term():
    run = run_of("at 0.1s campaign s2")
    sim = run_until(run, lambda sim: count_senders(sim, messages.Vote, S2) == 4)
    replies = [*arrivals(sim, messages.Vote, S1), *arrivals(sim, messages.Vote, S2)]
    votes = sum([event[MESSAGE].granted for event in replies if event[SOURCE] == S3])
    assert votes == 1, elections.ONE_VOTE_RULE


def test_a_server_refuses_a_candidate_that_is_behind_by_the_rule_for_its_log_or_for_its_term():
    def refusal_after(*missed):
        script = ["at 0.15s partition s1,s2 > s5", *[f"at 0.2s {command}" for command in missed], "at 0.3s campaign s5"]
        run = run_of(*script)
        text = about_agent(run_until(run, After(notes.Stands, lambda note: note.agent == S5, plus=0.003)), S5)
        [vote] = arrivals(run_until(run, lambda sim: arrivals(sim, messages.Vote, S5)), messages.Vote, S5)
        assert not vote[MESSAGE].granted, text
        return text

    assert elections.LOG_BEHIND in refusal_after("put c-1 tea 5")
    assert elections.LOG_BEHIND not in refusal_after("campaign s2", "campaign s2")


def test_a_server_rejects_a_leader_of_an_earlier_term_which_then_steps_down():
    run = run_of("at 0.2s hold request-vote", "at 0.21s campaign s2", servers=2)
    text = about_agent(run_until(run, After(notes.Stands, term=2)), S1)
    sim = run_until(run, lambda sim: arrivals(sim, messages.Heard, S1)[-1][MESSAGE].term == 2)
    is_accepted = arrivals(sim, messages.Heard, S1)[-1][MESSAGE].success
    assert not is_accepted, text
    text = " ".join([rule_of(sim, note) for note in notes_of(sim, notes.StepsDown)])
    assert sim.agents[S1].raft_state == "follower", text


def test_a_learner_gets_a_vote_when_it_has_caught_up():
    run = run_of(*["at 0.2s put c-1 tea 5"] * 4, "at 0.3s add-server", batch=1, pipeline=1, heartbeat=0.005, servers=2)
    text = rule_of(run.sim, next_note(run, notes.Changes))
    sim = run_until(run, After(notes.Changes))
    missing = sim.agents[S1].commit_index - sim.agents[sim.ids["s3"]].log.last
    assert missing == 0, text
