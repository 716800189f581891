"""The two-phase transfer of a task between neighbours, and its owner's record."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from engine.base.errors import ParameterError
from engine.declarations.misbehaviour import world_of
from scenarios.auction import messages, notes
from scenarios.launch import launch
from tests.scenarios.auction.support import TASK, idle_agent
from tests.support.handlers import expire, notes_of, receive, restarted, set_time, timer_delay, types_of


def idle_trader(**params):
    return world_of(idle_agent("c-01", mode="neighbours", contractors=3, **params)).agents[0]


def asking_trader():
    trader = idle_trader()
    trader.accept_task(TASK)
    return trader, trader.held["x"]


def giving_trader():
    trader, held = asking_trader()
    for neighbour, share in ((2, 0.75), (1, 0.5)):
        receive(trader, neighbour, messages.Quote("x", share * held.cost, 1))
    return trader, held


def transfer_of(name: str, round: int) -> messages.Transfer:
    return messages.Transfer(replace(TASK, id=name), 0.5, round, (1,))


def test_the_cheapest_neighbour_gets_the_task_and_half_of_the_gain() -> None:
    _, held = giving_trader()
    assert (held.state, held.to, held.offer) == ("giving", 1, pytest.approx(0.75 * held.cost))


def test_only_the_first_quote_of_this_round_counts_and_an_equal_cost_is_no_gain() -> None:
    trader, held = asking_trader()
    receive(trader, 1, messages.Quote("x", 0.0, 2))
    receive(trader, 1, messages.Quote("x", held.cost, 1))
    receive(trader, 1, messages.Quote("x", 0.0, 1))
    receive(trader, 2, messages.Quote("x", held.cost, 1))
    assert held.state == "working"


def test_only_the_receivers_answer_to_this_round_ends_a_transfer() -> None:
    trader, held = giving_trader()
    receive(trader, 2, messages.Taken("x", held.round, True))
    receive(trader, 1, messages.Taken("x", held.round - 1, True))
    assert "x" in trader.held
    receive(trader, 1, messages.Taken("x", held.round, True))
    assert not trader.held


def test_a_transfer_is_resent_with_back_off_even_after_the_deadline_or_a_restart() -> None:
    trader, _ = giving_trader()
    assert types_of(expire(trader, ("give", "x"))) == [messages.Transfer]
    assert timer_delay(trader, ("give", "x")) == 2 * trader.params.reply_timeout
    trader = restarted(trader)
    set_time(trader, TASK.deadline)
    expire(trader, ("deadline", "x"))
    assert trader.held["x"].state == "giving" and ("give", "x") in trader.ctx.timers


def test_a_task_is_taken_back_from_a_receiver_that_has_left() -> None:
    trader, held = giving_trader()
    world_of(trader).apply("leave c-02")
    expire(trader, ("give", "x"))
    assert held.state == "working"


def test_a_repeated_transfer_gets_the_same_answer() -> None:
    trader = idle_trader(capacity=1)
    answers = [receive(trader, 1, transfer_of(name, 2))[-1].yes for name in "abc"]
    assert answers == [True, True, False]
    trader.held.clear()
    assert receive(trader, 1, transfer_of("c", 2)) == [messages.Taken("c", 2, False)]
    assert receive(trader, 1, transfer_of("a", 4)) == [messages.Taken("a", 4, True)]
    assert not trader.held


def test_a_task_is_not_offered_to_earlier_holders_or_distrusted_neighbours() -> None:
    trader = idle_trader()
    for failures, asked in ((1, (2,)), (2, ())):
        trader.faults[2] = failures
        receive(trader, 1, transfer_of(f"x{failures}", 2))
        assert trader.held[f"x{failures}"].asked == asked


def test_the_owner_believes_the_holder_of_the_latest_round() -> None:
    trader, _ = asking_trader()
    receive(trader, 2, messages.Holds("x", 4))
    receive(trader, 1, messages.Holds("x", 2))
    assert trader.tasks["x"].holder == 2


def test_the_owner_pays_only_the_first_agent_that_delivers() -> None:
    trader, _ = asking_trader()
    amounts = [receive(trader, sender, messages.Delivery(TASK, 0.5, "done"))[0].amount for sender in (1, 2, 1)]
    assert amounts == [0.5, 0.0, 0.5]
    assert len(notes_of(trader, notes.Paid)) == 1


def test_an_early_timer_does_not_end_a_task_before_its_deadline() -> None:
    trader, _ = asking_trader()
    expire(trader, ("deadline", "x"))
    assert trader.held.pop("x").state == "asking"
    expire(trader, ("overdue", "x"))
    assert trader.tasks["x"].state == "open"


def test_a_full_agent_or_one_that_is_asked_too_late_declines() -> None:
    trader = idle_trader(capacity=1)
    offer, reasons = messages.Offer(TASK, 1.0, 1), []
    for name, time in (("a", TASK.deadline), ("b", TASK.deadline + 1), ("c", 0)):
        set_time(trader, time)
        reasons += [quote.why for quote in receive(trader, 1, offer)]
        receive(trader, 1, transfer_of(name, 2))
    assert reasons == ["", "it is too late", "is full"]


@pytest.mark.parametrize("quotes", [(), ((1, "is full"), (2, "cannot"))], ids=["silent", "full"])
def test_a_task_is_offered_again_if_a_neighbour_was_silent_or_full(quotes: tuple) -> None:
    trader, held = asking_trader()
    held.cost = float("inf")
    for neighbour, why in quotes:
        receive(trader, neighbour, messages.Quote("x", None, 1, why))
    expire(trader, ("decide", "x"))
    assert ("ask", "x") in trader.ctx.timers
    assert types_of(expire(trader, ("ask", "x"))) == [messages.Offer] * 2 and not held.quotes


def test_a_task_that_has_not_started_expires_at_its_deadline() -> None:
    trader, _ = asking_trader()
    set_time(trader, timer_delay(trader, ("deadline", "x")))
    expire(trader, ("deadline", "x"))
    assert (trader.ctx.true_time, trader.tasks["x"].state, trader.ctx.timers) == (TASK.deadline, "expired", {})


def test_an_owner_that_times_out_blames_the_holder_even_after_a_restart() -> None:
    trader, held = giving_trader()
    receive(trader, 1, messages.Taken("x", held.round, True))
    receive(trader, 1, messages.Holds("x", held.round))
    trader = restarted(trader)
    set_time(trader, timer_delay(trader, ("overdue", "x")))
    expire(trader, ("overdue", "x"))
    assert (trader.tasks["x"].state, trader.faults) == ("expired", {1: 1})


def test_a_result_is_resent_until_its_receipt_which_is_booked_once() -> None:
    trader = idle_trader()
    delivery = messages.Delivery(replace(TASK, market=1), 0.5, "done")
    trader.closed["x"] = delivery, 0
    assert expire(trader, ("deliver", "x")) == [delivery] and ("deliver", "x") in trader.ctx.timers
    assert not receive(trader, 2, transfer_of("x", 2))[-1].yes
    for _ in range(2):
        receive(trader, 1, messages.Receipt("x", 0.5))
    assert (trader.earned, trader.ctx.timers) == (0.5, {})


def test_a_task_whose_transfer_is_declined_after_the_deadline_expires() -> None:
    trader, held = giving_trader()
    set_time(trader, TASK.deadline + 1)
    receive(trader, 1, messages.Taken("x", held.round, False))
    assert (trader.tasks["x"].state, trader.held) == ("expired", {})


def test_a_greedy_trader_acts_when_it_quotes_while_full() -> None:
    sim = launch("auction", {"mode": "neighbours", "contractors": 3, "tasks": 0, "capacity": 1}, 1, record=True)
    sim.run(until=0)
    trader = sim.agents[0]
    sim.apply("byzantine c-01 greedy")
    for name in "ab":
        receive(trader, 1, transfer_of(name, 2))
    assert trader.id in sim.lifecycle.yet_to_act
    sim.agents[1].accept_task(replace(TASK, market=1))
    sim.run(until=0.1)
    assert trader.id not in sim.lifecycle.yet_to_act


def test_trading_needs_two_traders() -> None:
    with pytest.raises(ParameterError, match="needs two traders; set contractors to 2 or more"):
        idle_agent("c-01", mode="neighbours", contractors=1)


def test_the_default_partition_splits_the_traders_in_half() -> None:
    sim = world_of(idle_agent("c-01", mode="neighbours", contractors=4))
    assert len(sim.scenario.default_partition(sim).side) == 2
