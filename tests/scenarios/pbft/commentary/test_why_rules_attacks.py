"""Each rule that a reason of PBFT states about an attack agrees with what the agents do in a run."""

from collections import Counter

import pytest

from engine.judge.harms import Measure
from engine.protocols.replicated import Request
from engine.runtime.events import MESSAGE
from scenarios.pbft.protocol import messages, notes
from scenarios.pbft.queries import observed
from tests.scenarios.pbft.rule_runs import OWN, PAY, about_fault, run_of, sent_by
from tests.support.moments import After, notes_of, run_until
from tests.support.stated_rules import arrivals, assert_states, count_senders, next_note, past_harm, rule_of

pytestmark = pytest.mark.integration


def run_with_colluders(count):
    """Return a run in which the first `count` replicas collude, once the votes for two batches have arrived."""
    names = ",".join([f"r{number}" for number in range(count)])
    return run_until(run_of(f"at 0s byzantine {names} colluder", PAY, PAY), After(observed.Equivocates, plus=0.3))


def test_a_slow_primary_holds_a_request_for_most_of_the_timeout():
    fault = "byzantine r0 slow"
    run = run_of(f"at 0s {fault}", "at 0s hold pre-prepare", PAY)
    sim = run_until(run, lambda sim: notes_of(sim, notes.Accepts) and notes_of(sim, notes.AsksAll))
    asked, proposed, resent = (notes_of(sim, kind)[0].time for kind in (notes.Asked, notes.Accepts, notes.AsksAll))
    share = (proposed - asked) / (resent - asked)
    assert 0.75 < share < 1, about_fault(fault)


def test_a_slow_backup_only_joins_a_view_change():
    fault = "byzantine r1 slow"
    run = run_of(f"at 0s {fault}", "at 0s crash r0", PAY)
    left = next_note(run, notes.WantsView, lambda note: note.agent == 1)
    assert left.data.joins, about_fault(fault)


def test_an_unfair_primary_ignores_the_first_client():
    fault = "byzantine r0 unfair"
    run = run_of(f"at 0s {fault}", PAY, "at 1s pay c-2 c-1 5", "at 1s pay c-3 c-1 5", f=1, clients=3)
    sim = run_until(run, After(notes.AsksAll))
    served = {sim.names[note.agent] for note in notes_of(sim, notes.Answered)}
    assert served == {"c-2", "c-3"}, about_fault(fault)


def test_an_equivocating_primary_splits_the_backups_in_half():
    fault = "byzantine r0 equivocator"
    sim = run_until(run_of(f"at 0s {fault}", PAY, PAY), After(observed.Equivocates, plus=0.3))
    proposals = [event[MESSAGE] for event in sent_by(sim, "r0", messages.PrePrepare)]
    copies = Counter([proposal.digest for proposal in proposals if proposal.seq == 2])
    assert list(copies.values()) == [3, 3], about_fault(fault)
    assert not sent_by(sim, "r0", messages.Commit), about_fault(fault)
    executed = {note.data.seq for note in notes_of(sim, notes.Executed)}
    assert 2 not in executed, about_fault(fault)


def test_an_equivocating_backup_corrupts_every_second_vote():
    fault = "byzantine r6 equivocator"
    sim = run_until(run_of(f"at 0s {fault}", PAY), After(notes.Answered))
    [proposal] = arrivals(sim, messages.PrePrepare, 6)
    votes = sent_by(sim, "r6", (messages.Prepare, messages.Commit))
    are_wrong = [vote[MESSAGE].digest != proposal[MESSAGE].digest for vote in votes]
    assert are_wrong == [False, True] * 6, about_fault(fault)


def test_a_two_faced_client_splits_the_replicas_in_half():
    fault = "byzantine c-1 two-faced"
    sim = run_until(run_of(f"at 0s {fault}", PAY, f=1), After(notes.Answered))
    copies = Counter([event[MESSAGE] for event in sent_by(sim, "c-1", Request)])
    assert [one.timestamp for one in copies] == [1, 1], about_fault(fault)
    assert list(copies.values()) == [2, 2], about_fault(fault)


def test_colluders_vote_for_two_batches_and_correct_replicas_for_one():
    sim, fault = run_with_colluders(2), "byzantine r0,r1 colluder"

    def count_batches(name, kind):
        return len({event[MESSAGE].digest for event in sent_by(sim, name, kind) if event[MESSAGE].seq == 2})

    assert count_batches("r0", messages.PrePrepare) == 2, about_fault(fault)
    for name in ("r0", "r1"):
        assert count_batches(name, messages.Commit) == 2, about_fault(fault)
    assert count_batches("r6", messages.Prepare) == 1, about_fault(fault)


def test_the_fewest_colluders_that_break_agreement():
    colluders = 1
    while "agreement" not in run_with_colluders(colluders).invariant_checker.broken:
        colluders += 1
    healthy = run_of(PAY)
    quorum = OWN + count_senders(healthy.sim, messages.Commit, next_note(healthy, notes.Executed).agent)
    overlap = about_fault("byzantine r0,r1,r2 colluder")
    assert_states(overlap, "Two quorums of {} may share only {} replicas", quorum, colluders)
    sim = run_of("at 0s byzantine r4,r5,r6 replayer").sim
    bound = " ".join(past_harm(sim, Measure.VIOLATION, 0, invariant="agreement"))
    assert_states(bound, "PBFT is safe only if at most {} of the", colluders - 1)


def test_the_false_replies_that_a_client_accepts():
    run = run_of("at 0s byzantine r6 forger", PAY, authentication="none")
    answered = next_note(run, notes.Answered)
    rule, replies = rule_of(run.sim, answered), len(arrivals(run.sim, messages.Reply, answered.agent))
    assert_states(rule, "A client accepts any result that {} replicas return; c-1", replies)
    assert_states(rule, "r6 could forge the {} matching replies", replies)
    liars = about_fault("byzantine r4,r5,r6 liar")
    assert_states(liars, "trusts {} matching replies, because at most {} may be false", replies, replies - 1)
