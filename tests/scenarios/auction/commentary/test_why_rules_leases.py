"""Each rule that a reason states about the lease on a task, or about trust, has the numbers that a run shows."""

from bisect import bisect_left

import pytest

from engine.base.duration import MILLISECOND
from engine.runtime.events import SENT, TIME
from scenarios.auction.protocol import messages, notes
from tests.scenarios.auction.small_market import LONG, SHORT, next_arrival, rules_at, run_of
from tests.support.moments import After, notes_of, run_until
from tests.support.stated_rules import arrivals, assert_states, next_note, rule_of

pytestmark = pytest.mark.integration

ALONE = {"contractors": 1, "stated_costs": "3"}
FREQUENT_ROUNDS = {"latency": 0.001, "window": 0.005}
ROUND_INTERVAL = 50 * MILLISECOND  # the most, with these parameters


def threshold(values, is_reached):
    """Return the first of the ascending `values` for which `is_reached` is true, or else the last."""
    return values[bisect_left(values, True, hi=len(values) - 1, key=is_reached)]


def test_the_length_of_a_renewal_at_both_sides():
    run = run_of(LONG, "at 3s partition c-01 | *")
    stop = next_note(run, notes.GaveUp)
    report = arrivals(run.sim, messages.Progress, run.sim.ids["m-1"])[-1]
    assert_states(rule_of(run.sim, stop), "stops {} after its last confirmed progress report", stop.time - report[SENT])
    lost = next_note(run, notes.LeaseLost)
    assert_states(rule_of(run.sim, lost), "A lease ends {} after the last progress report", lost.time - report[TIME])


def test_the_length_of_a_first_lease_at_both_sides():
    run = run_of(LONG, "at 1.5s partition c-01 | *")
    bid, award = next_arrival(run, messages.Bid, "c-01"), next_note(run, notes.Awarded)
    stop = next_note(run, notes.GaveUp)
    assert_states(rule_of(run.sim, stop), "A contractor stops {} after its bid", stop.time - bid[SENT])
    lost = next_note(run, notes.LeaseLost)
    assert_states(rule_of(run.sim, lost), "A lease ends {} after the award", lost.time - award.time)


def test_the_time_for_which_a_bid_is_binding():
    def run_to_award(delay):
        run = run_of(SHORT, "at 0s crash c-03", f"at 1.5s latency {delay}ms m-1 > c-01", lease=1)
        next_arrival(run, messages.Award)
        return run

    run = run_to_award(threshold(range(50, 3000, 10), lambda delay: not notes_of(run_to_award(delay).sim, notes.Began)))
    age = run.sim.now - arrivals(run.sim, messages.Bid, run.sim.ids["m-1"])[0][SENT]
    assert_states(rule_of(run.sim, next_note(run, notes.GivenBack)), "A bid is binding for {}", age)


def test_the_time_at_which_a_lost_bid_frees_its_slot():
    # c-02 wins the first task, and the manager keeps announcing the second.
    script = "at 0s partition c-01 > m-1", LONG, "at 1.1s announce m-1 1 weld", "at 1.2s heal"
    run = run_of(*script, lease=1, contractors=2, stated_costs="3,4", **FREQUENT_ROUNDS)
    lost = next_arrival(run, messages.Call, to="c-01")[TIME]
    rule = rule_of(run.sim, next_note(run, notes.Nobody))
    expiry = rules_at(run, "c-01")
    freed = next_arrival(run, messages.Bid, "c-01")[SENT]
    assert_states(rule, "A bid holds a slot until it is answered, or for {}", freed - lost, within=ROUND_INTERVAL)
    assert_states(expiry, "bid for t-01 expires at t={}", freed, within=ROUND_INTERVAL)


def test_the_time_after_which_work_is_overdue():
    run = run_of(SHORT, "at 0s byzantine c-01 defaulter", lease=0.6)
    award, began, lost = (next_note(run, kind) for kind in (notes.Awarded, notes.Began, notes.LeaseLost))
    renewed, cancelled = (
        arrivals(run.sim, kind, began.agent)[-1][SENT] for kind in (messages.Renewed, messages.Cancel)
    )
    rule, lease, promised = rule_of(run.sim, lost), lost.time - renewed, began.data.lasts
    assert_states(rule, "with a promise of {}", promised)
    assert_states(
        rule,
        "stops renewing a lease after {} times the promised time, plus one lease",
        (cancelled - award.time - lease) / promised,
        within=(cancelled - renewed) / promised,  # the manager checks at each report
    )


def test_the_load_at_which_a_winner_returns_an_award():
    run = run_of("at 0s byzantine c-01 overbidder", *5 * [LONG], capacity=3)
    rule = rule_of(run.sim, next_note(run, notes.GivenBack))
    assert_states(rule, "runs as many tasks as its capacity of {}", len(notes_of(run.sim, notes.Began)))


def test_the_loss_of_trust_and_the_length_of_a_bar():
    run = run_of(SHORT, "at 0s byzantine c-01 silent", lease=0.2, **ALONE, **FREQUENT_ROUNDS)
    barred = next_note(run, notes.Barred)
    rule = rules_at(run, "c-01")
    first, second = [note.data.trust for note in notes_of(run.sim, notes.TrustLowered)][:2]
    assert_states(rule, "Each failed award multiplies trust by {}", second / first)
    end = next_note(run, notes.Awarded).time
    assert_states(rule, "a manager ignores the bids for {}", end - barred.time, within=ROUND_INTERVAL)
    assert_states(rule, "m-1 bars c-01 until t={}", end, within=ROUND_INTERVAL)


def test_the_trust_below_which_a_contractor_is_barred():
    def run_to_failure(initial_percent):
        run = run_of("at 0s byzantine c-01 silent", tasks=1, lease=0.1, **ALONE)
        award = next_note(run, notes.Awarded)
        run.sim.agents[award.agent].reputation.trust[award.data.to] = initial_percent / 100
        return run_until(run, After(notes.TrustLowered))

    sim = run_to_failure(threshold(range(1, 101), lambda percent: not notes_of(run_to_failure(percent), notes.Barred)))
    [lowered] = notes_of(sim, notes.TrustLowered)
    assert_states(rule_of(sim, lowered), "below {} a manager ignores the bids", lowered.data.trust, within=0.01)
