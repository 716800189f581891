"""Each rule that a reason of PBFT states has the numbers that a run shows."""

import pytest

from scenarios.pbft import messages, notes
from tests.support.guilty_faults import history_of
from tests.support.moments import run_until
from tests.support.stated_rules import assert_states, count_senders, next_note, rule_of

pytestmark = pytest.mark.integration

PARAMS = {"f": 2, "rate": 0.0, "latency_model": "constant", "timeout": 0.8, "checkpoint_interval": 3}
PAY = "at 1s pay c-1 c-2 5"
OWN = 1  # a replica counts its own vote, which is not sent to it


def run_of(*script):
    return history_of("pbft", 1, list(script), 0, PARAMS)


def test_the_timeout_and_the_replies_of_a_client():
    run = run_of("at 0s crash r0", PAY)
    asked, resent = next_note(run, notes.Asked), next_note(run, notes.AsksAll)
    rule = rule_of(run.sim, resent)
    replies = count_senders(run.sim, messages.Reply, next_note(run, notes.Answered).agent)
    assert_states(rule, "to all replicas after {} without {} matching replies", resent.time - asked.time, replies)


def test_the_votes_that_prepare_and_commit_a_batch():
    run = run_of(PAY)
    backup = 1
    run_until(run, lambda sim: any(slot.prepared for slot in sim.agents[backup].log.values()))
    prepares = OWN + count_senders(run.sim, (messages.PrePrepare, messages.Prepare), backup)
    commits = OWN + count_senders(run.sim, messages.Commit, next_note(run, notes.Executed).agent)
    rule = rule_of(run.sim, next_note(run, notes.Final))
    for votes in (prepares, commits):
        assert_states(rule, "executes a batch after {} matching votes in each of two rounds", votes)


def test_the_reports_from_which_a_lagging_replica_executes():
    run = run_of("at 0s crash r6", PAY, "at 2s restart r6")
    rule = rule_of(run.sim, next_note(run, notes.Final))
    lagging = next_note(run, notes.Executed, lambda note: note.agent == 6).agent
    assert_states(rule, "or when {} others report it", count_senders(run.sim, messages.Committed, lagging))


def test_the_interval_and_the_quorum_of_a_checkpoint():
    run = run_of(*[PAY] * 4)
    stable = next_note(run, notes.Stable)
    assert_states(
        rule_of(run.sim, stable),
        "a checkpoint every {} sequence numbers, and it is stable with {} matching digests",
        stable.data.seq,
        OWN + count_senders(run.sim, messages.Checkpoint, stable.agent),
    )


def test_the_reports_after_which_a_replica_fetches_a_state():
    run = run_of("at 0s crash r6", *[PAY] * 4, "at 3s restart r6")
    reports = count_senders(run_until(run, lambda sim: sim.agents[6].fetch_target), messages.Checkpoint, 6)
    rule = rule_of(run.sim, next_note(run, notes.CatchesUp))
    assert_states(rule, "fetches the state of a checkpoint once {} others report the same digest", reports)


def test_the_requests_after_which_a_replica_joins_a_view_change():
    run = run_of("at 0s crash r0", "at 0s partition c-1 > r6", PAY)
    joined = next_note(run, notes.WantsView, lambda note: note.data.joins)
    others = count_senders(run.sim, messages.ViewChange, joined.agent)
    assert_states(rule_of(run.sim, joined), "joins a view change once {} others have asked", others)


def test_the_quorum_that_starts_a_view():
    run = run_of("at 0s crash r0", PAY)
    started = next_note(run, notes.NewView)
    votes = OWN + count_senders(run.sim, messages.ViewChange, started.agent)
    assert_states(rule_of(run.sim, started), "A view starts when its primary has {} VIEW-CHANGE messages", votes)


def test_the_quorum_and_the_timeout_of_a_view_that_does_not_start():
    run = run_of("at 0s crash r0,r1", PAY)
    start = run_until(run, lambda sim: "new view" in sim.agents[6].ctx.timers).now
    votes = OWN + count_senders(run.sim, messages.ViewChange, 6)
    left = next_note(run, notes.WantsView, lambda note: note.agent == 6)
    assert_states(
        rule_of(run.sim, left),
        "Once {} replicas have asked for a view, it must start within {}",
        votes,
        left.time - start,
    )
