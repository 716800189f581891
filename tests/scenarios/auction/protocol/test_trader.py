"""The two-phase transfer of a task between neighbours, and its owner's record."""

import pytest
from msgspec.structs import replace

from engine.base.errors import ParameterError
from engine.declarations.misbehaviour import world_of
from scenarios.auction.protocol import messages, notes
from scenarios.auction.protocol.params import AuctionParams
from scenarios.launch import launch
from tests.scenarios.auction.support import TASK, idle_agent
from tests.support.handlers import expire, notes_of, receive, restarted, sent_during, set_time, timer_delay, types_of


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


def test_only_the_first_quote_of_this_round_counts_and_an_equal_cost_is_not_a_gain() -> None:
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
    assert expire(trader, ("give", "x")) == []
    assert held.state == "working" and ("give", "x") not in trader.ctx.timers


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
    for round in (2, 4):
        receive(trader, 1, messages.Holds("x", round))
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
    assert (trader.tasks["x"].state, trader.held, trader.ctx.timers) == ("expired", {}, {})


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


FOREIGN_TASK = replace(TASK, market=1)
LAST_TRANSFER = messages.Transfer(FOREIGN_TASK, 6.0, 2, (1, 2))  # no neighbour is left to ask


def working_trader():
    """Return a trader with one slot that runs a task of agent 1. Each task costs it 4."""
    trader = idle_trader(capacity=1, stated_costs="4,5,5")
    receive(trader, 2, LAST_TRANSFER)
    return trader


def unskilled_trader():
    """Return a trader that asks for quotes on its own task, which it cannot do. The highest price is 1."""
    trader = idle_trader(costs="uniform")
    trader.profile = replace(trader.profile, skills=())
    trader.accept_task(replace(TASK, needs="weld"))
    return trader, trader.held["x"]


def test_an_offer_and_a_quote_have_the_cost_of_their_sender() -> None:
    trader, offer = idle_trader(stated_costs="4,5,5"), messages.Offer(TASK, 4.0, 1)
    assert sent_during(trader, trader.accept_task, TASK) == [(1, offer), (2, offer)]
    assert timer_delay(trader, ("decide", "x")) == trader.params.reply_timeout
    assert receive(trader, 1, offer.but(cost=5.0)) == [messages.Quote("x", 4.0, 1)]


def test_an_offer_of_a_task_whose_owner_does_not_exist_is_ignored() -> None:
    assert receive(idle_trader(), 1, messages.Offer(replace(TASK, market=3), 1.0, 1)) == []


def test_an_agent_without_the_skill_declines_and_trades_from_the_highest_price() -> None:
    trader, held = unskilled_trader()
    assert receive(trader, 1, messages.Offer(held.task, 1.0, 1)) == [messages.Quote("x", None, 1, "cannot weld")]
    expire(trader, ("decide", "x"))
    assert timer_delay(trader, ("ask", "x")) == 2 * trader.params.reply_timeout
    assert expire(trader, ("ask", "x"))[0] == messages.Offer(held.task, 2.0, 2)
    receive(trader, 1, messages.Quote("x", 0.5, 2))
    assert expire(trader, ("decide", "x")) == [messages.Transfer(held.task, 0.75, 3, (0,))]


@pytest.mark.parametrize("neighbours", [(1,), (1, 2)])
def test_a_task_that_no_neighbour_can_do_is_refused_at_once_or_at_its_deadline(neighbours: tuple[int, ...]) -> None:
    trader, _ = unskilled_trader()
    for neighbour in neighbours:
        receive(trader, neighbour, messages.Quote("x", None, 1, "cannot weld"))
    assert bool(trader.held) == (len(neighbours) == 1)
    set_time(trader, TASK.deadline)
    expire(trader, ("deadline", "x"))
    assert (trader.tasks["x"].state, trader.profit, trader.faults) == ("refused", 0.0, {})
    assert notes_of(trader, notes.Untaken) and not trader.closed


def test_messages_about_an_unknown_task_change_nothing() -> None:
    trader = idle_trader()
    for message in (messages.Quote("x", 0.5, 1), messages.Holds("x", 1), messages.Taken("x", 1, True)):
        assert receive(trader, 1, message) == []
    assert receive(trader, 1, messages.Delivery(TASK, 0.5, "done")) == [messages.Receipt("x", 0.0)]


def test_a_quote_counts_only_if_it_was_requested_and_the_agent_has_not_decided() -> None:
    trader = idle_trader()
    receive(trader, 1, transfer_of("x", 2))
    receive(trader, 1, messages.Quote("x", 0.0, 3))
    expire(trader, ("decide", "x"))
    receive(trader, 2, messages.Quote("x", 0.0, 3))
    assert trader.holds("x") and list(trader.ctx.timers) == [("work", "x")]


def test_an_owner_that_runs_its_own_task_pays_itself_the_cost_and_accepts_it_once() -> None:
    trader, held = asking_trader()
    expire(trader, ("decide", "x"))
    assert expire(trader, ("work", "x")) == sent_during(trader, trader.accept_task, TASK) == []
    assert (trader.earned, trader.profit, trader.finished["x"]) == (held.cost, 0.0, (TASK, trader.id))


def test_a_task_that_an_agent_holds_is_not_accepted_a_second_time() -> None:
    trader = working_trader()
    assert receive(trader, 1, LAST_TRANSFER) == [messages.Taken("x", 2, False)]
    assert sent_during(trader, trader.accept_task, TASK) == []


def test_a_task_waits_for_a_free_slot_and_the_accounts_add_up() -> None:
    trader = working_trader()
    receive(trader, 2, LAST_TRANSFER.but(task=replace(FOREIGN_TASK, id="y")))
    assert ("ask", "y") not in trader.ctx.timers
    for name, start in (("x", 0), ("y", 10)):
        assert trader.running_tasks() == {name: start}
        set_time(trader, start + 10)
        assert expire(trader, ("work", name)) == [messages.Delivery(replace(FOREIGN_TASK, id=name), 6.0, "done")]
        receive(trader, 1, messages.Receipt(name, 6.0))
    assert (trader.worked, trader.earned, trader.profit, trader.delivered_count) == (20, 12.0, 4.0, 2)


def test_the_most_urgent_task_takes_the_next_free_slot() -> None:
    trader = idle_trader()
    for name, priority in (("a", 1), ("b", 1), ("c", 1), ("d", 3)):
        receive(trader, 2, LAST_TRANSFER.but(task=replace(FOREIGN_TASK, id=name, priority=priority)))
    expire(trader, ("work", "a"))
    assert [(note.task, note.load) for note in notes_of(trader, notes.Began)] == [("a", 1), ("b", 2), ("d", 2)]


def test_resends_back_off_up_to_64_windows() -> None:
    giver, worker = giving_trader()[0], working_trader()
    assert ("decide", "x") not in giver.ctx.timers
    expire(worker, ("work", "x"))
    for trader, timer in ((giver, ("give", "x")), (worker, ("deliver", "x"))):
        for windows in (1, 2, 4, 8, 16, 32, 64, 64):
            assert timer_delay(trader, timer) == windows * trader.params.reply_timeout
            expire(trader, timer)


def test_a_declined_transfer_is_offered_again_while_the_task_waits_for_a_slot() -> None:
    trader, window = working_trader(), AuctionParams().reply_timeout
    trader.accept_task(replace(TASK, id="y"))
    set_time(trader, TASK.deadline)
    for round in (1, 3):
        receive(trader, 1, messages.Quote("y", 1.0, round))
        expire(trader, ("decide", "y"))
        assert timer_delay(trader, ("give", "y")) == window
        expire(trader, ("deadline", "y"))
        receive(trader, 1, messages.Taken("y", round + 1, False))
        assert ("give", "y") not in trader.ctx.timers and trader.held["y"].to == -1
        assert (timer_delay(trader, ("ask", "y")), timer_delay(trader, ("deadline", "y"))) == (2 * window, 1)
        expire(trader, ("ask", "y"))


def test_an_owner_that_has_left_gets_neither_a_notice_nor_the_result() -> None:
    trader = idle_trader()
    world_of(trader).apply("leave c-02")
    assert receive(trader, 2, LAST_TRANSFER) == [messages.Taken("x", 2, True)]
    assert expire(trader, ("work", "x")) == [] and not trader.closed


def test_a_holder_notifies_the_owner_again_after_a_restart_or_a_missing_ack() -> None:
    trader, holds = idle_trader(), messages.Holds("x", 2)
    assert [to for to, _ in sent_during(trader, trader.on_message, 2, LAST_TRANSFER)] == [1, 2]
    assert [to for to, _ in sent_during(trader, trader.on_restart)] == [1]
    for message, resends in ((holds, 1), (holds.but(task="y"), 0), (messages.Taken("x", 2, True), 0)):
        assert len(sent_during(trader, trader.on_unacknowledged, 0, 1, message)) == resends


def test_a_crash_interrupts_the_work_and_a_restart_resumes_the_task_or_its_delivery() -> None:
    trader = working_trader()
    sim = world_of(trader)
    sim.run(until=0.001)
    sim.apply("crash c-01")
    assert (trader.holds("x"), trader.worked) == (False, 1000)
    sim.apply("restart c-01")
    assert timer_delay(trader, ("work", "x")) == trader.profile.work_time(TASK)
    expire(trader, ("work", "x"))
    assert ("deliver", "x") in restarted(trader).ctx.timers


def test_the_owner_waits_three_times_the_longest_work_and_longer_for_itself() -> None:
    trader, _ = asking_trader()
    window, timer = trader.params.reply_timeout, ("overdue", "x")
    overdue = TASK.deadline + 3 * TASK.longest_work() + window
    assert timer_delay(trader, timer) == overdue
    set_time(trader, overdue - 1)
    for delay in (window, 1):
        expire(trader, timer)
        assert timer_delay(trader, timer) == delay
        trader.held.clear()
    set_time(trader, overdue)
    expire(trader, timer)
    assert (trader.tasks["x"].state, trader.faults) == ("expired", {})


def test_a_deadline_timer_that_fires_early_is_set_again() -> None:
    trader, _ = asking_trader()
    set_time(trader, 10)
    expire(trader, ("deadline", "x"))
    assert timer_delay(trader, ("deadline", "x")) == TASK.deadline - 10


def test_a_failure_is_not_paid_and_counts_against_a_neighbour_until_it_completes_a_task() -> None:
    trader, failures = idle_trader(), []
    for name, state in zip("abcdef", ("done", "expired", "refused", "expired", "done", "done"), strict=True):
        task = replace(TASK, id=name)
        trader.accept_task(task)
        (receipt,) = receive(trader, 1, messages.Delivery(task, 0.5, state))
        assert receipt.amount == (0.5 if state == "done" else 0.0)
        failures.append(trader.faults[1])
    assert failures == [0, 1, 2, 3, 2, 1] and [note.task for note in notes_of(trader, notes.Distrusts)] == ["c"]
    assert [note.task for note in notes_of(trader, notes.Expired)] == ["b", "d"]
    assert ("overdue", "a") not in restarted(trader).ctx.timers


def test_tasks_that_are_announced_before_the_start_wait_for_it() -> None:
    sim = launch("auction", {"mode": "neighbours", "contractors": 2, "tasks": 0, "stated_costs": "4,5"}, 1)
    for name in "xy":
        sim.agents[0].accept_task(replace(TASK, id=name))
    sim.run(until=0)
    assert [(name, held.cost) for name, held in sim.agents[0].held.items()] == [("x", 4.0), ("y", 4.0)]


def test_a_rounding_error_is_not_a_gain() -> None:
    trader, held = asking_trader()
    receive(trader, 1, messages.Quote("x", held.cost - 1e-12, 1))
    assert expire(trader, ("decide", "x")) == []


def test_a_first_transfer_may_have_any_round_and_needs_no_timeout_if_no_neighbour_is_left() -> None:
    trader = idle_trader()
    receive(trader, 2, LAST_TRANSFER.but(round=0))
    assert trader.holds("x") and ("decide", "x") not in trader.ctx.timers
