"""Each rule that a reason of PBFT states about view changes has the numbers that a run shows."""

import pytest

from engine.protocols.replicated import Request
from engine.runtime.events import MESSAGE
from scenarios.pbft.commentary.why import status
from scenarios.pbft.commentary.why.hooks import REASONS
from scenarios.pbft.protocol import messages, notes
from scenarios.pbft.queries import observed
from tests.scenarios.pbft.rule_runs import OWN, PAY, about_agent, about_fault, run_of, text_of
from tests.support.moments import After, run_until
from tests.support.stated_rules import arrivals, assert_states, count_senders, next_note, rule_of

pytestmark = pytest.mark.integration


def next_view_change(run, replica):
    return next_note(run, notes.WantsView, lambda note: note.agent == replica)


def test_the_time_for_which_a_backup_waits_for_a_request():
    run = run_of("at 0s crash r0", PAY)
    start = run_until(run, lambda sim: arrivals(sim, Request, 1)).now
    running = about_agent(run.sim, "r1")
    left = next_view_change(run, 1)
    for rule in (running, rule_of(run.sim, left)):
        assert_states(rule, "has not executed within {}; r1", left.time - start)
    for fault in ("crash r0", "byzantine r0 silent"):
        assert_states(about_fault(fault), "a client resends after 800ms, and a backup waits for {}", left.time - start)


def test_the_longer_timeout_after_failed_view_changes():
    run = run_of("at 0s hold commit", PAY, f=1)
    accepted = next_note(run, notes.Accepts, lambda note: note.agent == 3)
    initial = next_view_change(run, 3).time - accepted.time
    entered = next_note(run, notes.Accepts, lambda note: (note.agent, note.data.view) == (3, 2))
    prediction = text_of(REASONS.stopped_agent, run.sim, run.sim.agents[2])
    left = next_view_change(run, 3)
    assert_states(prediction, "a request that it knows of waits for {}", left.time - entered.time)
    assert_states(rule_of(run.sim, left), "has not executed within {}", left.time - entered.time)
    assert_states(rule_of(run.sim, left), "Failed view changes had raised that timeout from {}", initial)


def test_the_requests_after_which_a_replica_joins_a_view_change():
    run = run_of("at 0s crash r0", "at 0s partition c-1 > r6", PAY)
    joined = next_note(run, notes.WantsView, lambda note: note.data.joins)
    others = count_senders(run.sim, messages.ViewChange, joined.agent)
    assert_states(rule_of(run.sim, joined), "joins a view change once {} others have asked", others)
    alone = run_until(run_of("at 0s hold pre-prepare", PAY), After(notes.WantsView))
    assert_states(about_agent(alone, "r0"), "or once it has the VIEW-CHANGE of {} others; r1", others)
    assert_states(text_of(status.outvoted, alone, alone.agents[0]), "only once {} replicas ask for one", others)


def test_the_quorum_that_starts_a_view():
    run = run_of("at 0s crash r0", PAY)
    next_view_change(run, 1)
    wait = about_agent(run.sim, "r1")
    started = next_note(run, notes.NewView)
    votes = OWN + count_senders(run.sim, messages.ViewChange, started.agent)
    assert_states(rule_of(run.sim, started), "A view starts when its primary has {} VIEW-CHANGE messages", votes)
    assert_states(wait, f"starts when its primary r{started.agent} has {{}} VIEW-CHANGE messages", votes)
    assert_states(about_fault("crash r4,r5,r6"), "down since t=0s; a view change also needs {} replicas", votes)
    slow = run_until(run_of("at 0s crash r5,r6", "at 0s slow r4 20x", PAY), After(notes.Asked))
    assert_states(about_agent(slow, "c-1"), "and each view change needs {} of the", votes)


def test_the_view_changes_that_a_new_view_contains():
    run = run_of("at 0s crash r0", "at 0s edit new-view r1 > r6 changes=[]", PAY, authentication="none")
    rule = rule_of(run.sim, next_note(run, observed.Rejected))
    [accepted] = arrivals(run.sim, messages.NewView, 2)
    assert_states(rule, "must follow from the {} valid VIEW-CHANGE messages", len(accepted[MESSAGE].changes))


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


def test_the_replicas_take_turns_as_primary():
    run = run_of("at 0s hold commit", PAY, f=1, authentication="none")
    rule = about_agent(run.sim, "r1")
    primaries = [next_note(run, kind).agent for kind in (notes.Accepts, *[notes.NewView] * 3)]
    assert_states(rule, f"View {{}} is the turn of r{primaries[0]}", 0)
    assert sorted(primaries) == [0, 1, 2, 3], rule
