"""Each rule that a reason of the auction states has the numbers that a run shows."""

import pytest

from engine.base.duration import SECOND
from engine.runtime.events import SENT
from scenarios.auction import messages, notes
from scenarios.auction.contractor import REPORTS_PER_LEASE
from tests.support.guilty_faults import history_of
from tests.support.moments import notes_of
from tests.support.stated_rules import arrivals, assert_states, next_note, rule_of

pytestmark = pytest.mark.integration

LEASE = 3 * SECOND
DEFAULTER = "at 0s byzantine c-01 defaulter"


def run_of(*script, **params):
    return history_of("auction", 1, list(script), 0, {"lease": LEASE / SECOND, **params})


def test_the_time_after_which_work_is_overdue():
    run = run_of(DEFAULTER)
    lost = next_note(run, notes.LeaseLost)
    awarded, began = (
        next(note for note in notes_of(run.sim, kind) if note.data.task == lost.data.task)
        for kind in (notes.Awarded, notes.Began)
    )
    cancelled, promised = arrivals(run.sim, messages.Cancel, lost.data.holder)[0][SENT], began.data.lasts
    assert_states(
        rule_of(run.sim, lost),
        "stops renewing a lease after {} times the promised time, plus one lease",
        (cancelled - awarded.time - LEASE) / promised,
        within=LEASE / REPORTS_PER_LEASE / promised,  # the manager checks at each report
    )


def test_the_loss_of_trust_and_the_length_of_a_bar():
    run = run_of(DEFAULTER)
    barred = next_note(run, notes.Barred)
    rule, cheat = rule_of(run.sim, barred), barred.data.contractor
    first, second = [note.data.trust for note in notes_of(run.sim, notes.TrustLowered)][:2]
    assert_states(rule, "Each failed award multiplies trust by {}", second / first)
    assert_states(rule, "a manager ignores the bids for {}", run.sim.agents[barred.agent].barred[cheat] - barred.time)


def test_the_time_for_which_a_new_leader_holds_back_old_tasks():
    run = run_of("at 5s crash m-1")
    takeover = next_note(run, notes.TookOver)
    rule = rule_of(run.sim, takeover)
    old = {record.task.id for record in run.sim.agents[takeover.agent].open if record.state == "waiting"}
    announced = next_note(run, notes.Announced, lambda note: note.data.task in old)
    assert_states(rule, "A new leader announces no old task for {}", announced.time - takeover.time)
