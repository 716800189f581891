"""Each rule that a reason states about a round of bidding has the numbers that a run shows.

The files `test_why_rules_*.py` measure prices, leases, leadership and trading in the same way.
"""

import pytest

from engine.runtime.events import MESSAGE, SENT, TIME
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.auction.commentary.why.harms import no_harm
from scenarios.auction.protocol import messages, notes
from tests.scenarios.auction.small_market import LONG, SHORT, next_arrival, rules_at, run_of
from tests.support.moments import notes_of, run_until
from tests.support.stated_rules import arrivals, assert_states, count_senders, next_note, rule_of, text_of

pytestmark = pytest.mark.integration

WINDOW = "A round stays open until all contractors have replied, or for {}"


def time_until_closed(run):
    """Advance `run` to the end of its next round, and return for how many µs that round was open."""
    announced = next_note(run, notes.Announced)
    run_until(run, lambda sim: sim.agents[announced.agent].tasks[announced.data.task].state != "bidding")
    return run.sim.now - announced.time


def test_a_round_closes_with_the_last_reply():
    run = run_of(SHORT, "at 0s latency 300ms c-03 > m-1")
    next_note(run, notes.Announced)
    rule = rules_at(run, "m-1")
    award = next_note(run, notes.Awarded)
    assert count_senders(run.sim, messages.Bid, award.agent) == 3, rule
    assert arrivals(run.sim, messages.Bid, award.agent)[-1][TIME] == award.time, rule


def test_the_time_for_which_a_round_waits():
    run = run_of(SHORT, "at 0s crash c-03")
    announced = next_note(run, notes.Announced)
    rule = rules_at(run, "m-1")
    assert_states(rule, WINDOW, next_note(run, notes.Awarded).time - announced.time)


def test_the_growth_of_the_window_and_its_limit():
    run = run_of(SHORT, "at 0s latency 1s contractor > m-1", "at 2.5s latency 3s contractor > m-1")
    rule = text_of(no_harm(RunEvidence(run.sim)))
    first, second, _, longest = (time_until_closed(run) for _ in range(4))
    assert_states(rule, f"{WINDOW}. That time doubles if all replies are late, up to {{}}", first, longest)
    assert second == 2 * first, rule


def test_a_late_bid_has_the_window_that_it_missed_and_not_the_wider_one():
    run = run_of(SHORT, "at 0s latency 600ms")
    window = time_until_closed(run)
    assert_states(rule_of(run.sim, next_note(run, notes.Late)), WINDOW, window)


def test_an_open_round_keeps_its_window_when_another_round_widens_it():
    run = run_of(SHORT, "at 1.6s announce m-1 1 weld", "at 0s latency 600ms")
    announced = next_note(run, notes.Announced, lambda note: note.data.task == "t-02")
    next_note(run, notes.Late)
    rule = rules_at(run, "m-1")
    closed = next_note(run, notes.Nobody)
    assert_states(rule, f"{WINDOW}. m-1 announced t-02", closed.time - announced.time)
    assert_states(rule_of(run.sim, closed), WINDOW, closed.time - announced.time)


def test_an_award_has_the_window_of_its_round_and_not_the_narrower_one():
    run = run_of(SHORT, "at 0s crash c-03", "at 0s latency 600ms", "at 2s latency 50ms")
    award = next_note(run, notes.Awarded)
    assert_states(rule_of(run.sim, award), WINDOW, award.time - notes_of(run.sim, notes.Announced)[-1].time)


def test_the_time_for_which_a_price_step_waits():
    run = run_of(SHORT, "at 1.12s crash c-03", rule="english")
    first = next_arrival(run, messages.Price, step=1)
    rule = rules_at(run, "m-1")
    second = next_arrival(run, messages.Price, step=2)
    assert_states(rule, "all remaining bidders have replied, or after {}", second[SENT] - first[SENT])


def test_the_time_within_which_a_task_is_announced():
    run = run_of(SHORT, "at 0s crash contractor", deadline=1.2)
    announced, expired = next_note(run, notes.Announced), next_note(run, notes.Expired)
    assert_states(rule_of(run.sim, expired), "only within {} of its arrival", expired.time - announced.time)


def test_the_number_of_slots():
    run = run_of(*5 * [LONG], contractors=1, stated_costs="3", capacity=3)
    refused = next_note(run, notes.Nobody)
    bids = arrivals(run.sim, messages.Bid, refused.agent)
    assert_states(rule_of(run.sim, refused), "its tasks and open bids fill its {} slots", len(bids))


def test_a_task_ends_when_every_contractor_lacks_its_skill():
    run = run_of(SHORT, "at 0s crash c-02", "at 1.5s restart c-02", contractors=2, stated_costs="3,4", skills=1)
    refused = next_note(run, notes.Untaken)
    rule = rule_of(run.sim, refused)
    assert count_senders(run.sim, messages.Refusal, refused.agent) == 2, rule


def test_the_second_bid_of_a_doubler_does_not_count():
    run = run_of(SHORT, "at 0s byzantine c-01 doubler", rule="first-price")
    first, second = (next_arrival(run, messages.Bid, "c-01")[MESSAGE].amount for _ in range(2))
    rule = rules_at(run, "c-01")
    assert_states(rule, "sends each bid again at {} of its amount", second / first)
    assert next_note(run, notes.Awarded).data.price == first, rule


def test_a_latecomer_misses_the_round():
    run = run_of(SHORT, "at 0s byzantine c-01 late")
    next_arrival(run, messages.Bid, "c-01")
    rule = rules_at(run, "c-01")
    assert notes_of(run.sim, notes.Late), rule
