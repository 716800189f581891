"""Each quorum that a reason of Raft states is the one that the servers wait for in a run."""

import pytest

from engine.judge.harms import Measure
from engine.runtime.events import MESSAGE
from scenarios.raft.protocol import messages, notes
from scenarios.raft.protocol.client import Answered
from tests.scenarios.raft.why_rules_support import (
    CLIENT,
    OWN,
    S1,
    S2,
    S3,
    S4,
    S5,
    about_agent,
    about_faults,
    about_harm,
    copies_at_commit,
    run_of,
)
from tests.support.moments import After, run_until
from tests.support.stated_rules import arrivals, assert_states, count_senders, next_note, rule_of

pytestmark = pytest.mark.integration

MAJORITY = 3  # of 5 servers
WRITE = "at 0.2s put c-1 tea 5"  # becomes entry 2


def test_the_votes_that_elect_a_leader():
    run = run_of()
    elected = next_note(run, notes.Elected)
    votes = OWN + count_senders(run.sim, messages.Vote, elected.agent)
    assert_states(rule_of(run.sim, elected), "A candidate needs the votes of {} of the 5 voters", votes)


def test_the_pre_votes_that_raise_a_term():
    run = run_of(prevote=True)
    waiting = about_agent(run_until(run, After(notes.Stands)), S1)
    campaign = next_note(run, notes.Stands)
    votes = OWN + count_senders(run.sim, messages.Vote, S1)
    assert_states(rule_of(run.sim, campaign), "raises its term only if {} of the 5 voters would vote for it", votes)
    assert_states(waiting, "A candidate needs the pre-votes of {} of the 5 voters", votes)


@pytest.mark.parametrize("servers", [4, 5])
def test_the_copies_that_commit_an_entry(servers):
    run = run_of(WRITE, servers=servers)
    text = rule_of(run.sim, next_note(run, notes.Received, lambda note: note.data.entry == 2))
    assert_states(text, "once it is stored on {} of the {} voters", len(copies_at_commit(run, 2)), servers)


@pytest.mark.parametrize("fault", ["loss 1% s1 > s5", "latency 50ms s1 > s2", "byzantine s5 forgets-log"])
def test_the_majority_that_commits_despite_a_fault(fault):
    run = run_of(f"at 0.15s {fault}", WRITE)
    copies = copies_at_commit(run, 2)
    assert len(copies) == MAJORITY, about_faults(run.sim)


def test_the_acknowledgements_before_a_reply():
    delays = [f"at 0.8s latency {number}0ms s1 > s{number}" for number in (2, 3, 4, 5)]
    sim = run_until(run_of(*delays, "at 0.8s put c-1 tea 5", heartbeat=0.3), After(Answered))
    copies = OWN + sum([event[MESSAGE].index == 2 for event in arrivals(sim, messages.Appended, S1)])
    assert copies == MAJORITY, about_harm(sim, Measure.DELAY)


def test_the_servers_that_end_an_outage():
    restarts = [f"at {number}s restart s{number}" for number in (2, 3, 4, 5)]
    sim = run_until(
        run_of("at 0s crash s2,s3,s4,s5", WRITE, *restarts, election_timeout="100ms-150ms"), After(Answered)
    )
    running = sum(map(sim.lifecycle.is_up, (S1, S2, S3, S4, S5)))
    assert_states(about_harm(sim, Measure.OUTAGE), "Elections and commits both need {} of the 5 voters", running)


def test_the_replies_that_keep_a_leader_in_office():
    crashes = [f"at {number - 1}s crash s{number}" for number in (2, 3, 4, 5)]
    run = run_of(*crashes, check_quorum=True, heartbeat=0.2)
    left = next_note(run, notes.StepsDown)
    too_few = sum(map(run.sim.lifecycle.is_up, (S1, S2, S3, S4, S5)))
    assert_states(rule_of(run.sim, left), "without replies from {} of the 5 voters, counting itself", too_few + 1)


def test_the_confirmations_before_a_read():
    run = run_of("at 0s byzantine s1 clings-to-power", "at 0.2s get c-1 tea", reads="read-index", heartbeat=0.3)
    text = about_agent(run_until(run, lambda sim: sim.agents[S1].pending_reads), CLIENT)
    sim = run_until(run, lambda sim: not sim.agents[S1].pending_reads)
    confirmations = OWN + count_senders(sim, messages.Heard, S1)
    assert_states(text, "answers a read only when {} of the 5 voters have confirmed", confirmations)
    assert confirmations == MAJORITY, about_faults(sim)


@pytest.mark.parametrize(("voters", "quorum"), [("s1,s2", {S1, S2, S3}), ("s1,s4,s5", {S1, S2, S3, S4})])
def test_the_copies_that_commit_a_joint_configuration(voters, quorum):
    # The acknowledgements arrive in the order of the servers.
    run = run_of(f"at 0.2s reconfigure {voters}", membership="joint")
    text = rule_of(run.sim, next_note(run, notes.Changes))
    copies = copies_at_commit(run, 2)
    assert copies == quorum, text


def test_the_voters_that_one_change_removes_and_the_quorum_after_it():
    run = run_of("at 0.2s reconfigure s1,s2", servers=6)
    text = rule_of(run.sim, next_note(run, notes.Changes))
    voters = set(run.sim.agents[S1].members.voters)
    assert 6 - len(voters) == 1, text
    assert_states(text, "a quorum needed {} of the {} voters", len(copies_at_commit(run, 2) & voters), len(voters))
