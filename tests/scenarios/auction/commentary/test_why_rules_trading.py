"""Each rule that a reason states about trades among neighbours has the numbers that a run shows."""

import pytest

from engine.runtime.events import MESSAGE, SENT
from scenarios.auction.protocol import messages, notes
from tests.scenarios.auction.small_market import next_arrival, rules_at, run_of
from tests.support.moments import notes_of
from tests.support.stated_rules import assert_states, next_note, rule_of

pytestmark = pytest.mark.integration

TASK = "at 1s announce c-03 1 weld"
DEFAULTER = "at 0s byzantine c-01 defaulter"
SPACED_TASKS = [f"at {time}s announce c-03 1 weld" for time in range(1, 60, 10)]
SHORT_DEADLINE = {"mode": "neighbours", "deadline": 1, "capacity": 6, "stated_costs": "3,7,6"}


def test_the_time_for_which_a_trader_waits_for_quotes():
    run = run_of(TASK, "at 0s crash c-02", mode="neighbours")
    offer = next_arrival(run, messages.Offer)
    rule = rules_at(run, "c-03")
    assert_states(rule, "A trader waits up to {}", next_arrival(run, messages.Transfer)[SENT] - offer[SENT])


@pytest.mark.parametrize(("costs", "receivers"), [("4,3,6", ["c-02"]), ("4,3,3.01", ["c-02"]), ("4,3,3", [])])
def test_a_task_goes_to_the_lowest_quote_below_the_cost_of_its_holder(costs, receivers):
    run = run_of(TASK, mode="neighbours", stated_costs=costs)
    next_note(run, notes.Began)
    rule = rules_at(run, "c-01")
    assert [run.sim.names[note.data.to] for note in notes_of(run.sim, notes.Traded)] == receivers, rule


def test_the_tasks_that_a_trader_runs_at_a_time_and_the_deadline_of_the_rest():
    run = run_of(*5 * ["at 1s announce c-01 8 weld"], mode="neighbours", capacity=3, deadline=2)
    expired = next_note(run, notes.Expired)
    rule, running = rule_of(run.sim, expired), len(notes_of(run.sim, notes.Began))
    assert_states(rule, "A trader runs {} tasks at a time", running)
    assert_states(rule, "by its deadline at t={}", expired.time)
    assert_states(rules_at(run, "c-01"), "no lower quote, {} at a time", running)


def test_the_time_for_which_an_owner_waits_for_a_result():
    run = run_of(DEFAULTER, TASK, "at 1s announce c-03 2 weld", mode="neighbours", deadline=2, capacity=2)
    small, large = (next_arrival(run, messages.Transfer)[MESSAGE].task for _ in range(2))
    first, second = (next_note(run, notes.Expired) for _ in range(2))
    factor = (second.time - first.time) / (large.longest_work() - small.longest_work())
    margin = first.time - small.deadline - factor * small.longest_work()
    assert_states(rule_of(run.sim, second), "an owner waits {} times the longest work, plus {}", factor, margin)


def test_the_failures_after_which_an_owner_stops_trading():
    run = run_of(DEFAULTER, *SPACED_TASKS, **SHORT_DEADLINE)
    rule = rule_of(run.sim, next_note(run, notes.Distrusts))
    next_note(run, notes.Began, lambda note: note.data.task == "t-06")
    assert_states(rule, "a neighbour that has failed {} of its tasks", len(notes_of(run.sim, notes.Traded)))


def test_a_completed_task_cancels_one_failure():
    honest_spell = "at 10s byzantine c-01 honest", "at 20s byzantine c-01 defaulter"
    always, mostly = (run_of(DEFAULTER, *spell, *SPACED_TASKS, **SHORT_DEADLINE) for spell in ((), honest_spell))
    next_note(always, notes.Distrusts)
    rule = rule_of(mostly.sim, next_note(mostly, notes.Distrusts))
    cancelled = len(notes_of(mostly.sim, notes.Expired)) - len(notes_of(always.sim, notes.Expired))
    assert cancelled == len(notes_of(mostly.sim, notes.Paid)) == 1, rule


@pytest.mark.parametrize("attack", ["defaulter", "overbidder"])
def test_the_quote_of_a_trader_that_undercuts(attack):
    run = run_of(f"at 0s byzantine c-03 {attack}", "at 1s announce c-01 1 weld", mode="neighbours")
    offer, quote = next_arrival(run, messages.Offer), next_arrival(run, messages.Quote, "c-03")
    share = quote[MESSAGE].cost / offer[MESSAGE].cost
    assert_states(rules_at(run, "c-03"), "quotes at most {} of the holder's cost", share)
