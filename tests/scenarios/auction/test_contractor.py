"""The contractor's rules for bids, leases, payments and terms."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from engine.base.duration import SECOND
from scenarios.auction import messages
from scenarios.auction.contractor import Contractor
from tests.scenarios.auction.support import MANAGER, TASK, idle_agent, ids_of
from tests.support.handlers import expire, receive, restarted, sent_during, set_time, timer_delay, types_of

LEASE = 3 * SECOND


def call_for(
    contractor: Contractor, name: str = "x", round: int = 1, term: int = 1, price: float | None = None
) -> messages.Call:
    return messages.Call(replace(TASK, id=name), round, term, 2, tuple(ids_of(contractor, "m-1", "s-1")), price)


def bidder(**params) -> Contractor:
    contractor = idle_agent("c-01", **params)
    receive(contractor, MANAGER, call_for(contractor))
    return contractor


def award(round: int = 1, extension: int = 0) -> messages.Award:
    return messages.Award("x", 0, round, 1, 0.5, 0, extension)


def winner() -> Contractor:
    contractor = bidder()
    receive(contractor, MANAGER, award())
    return contractor


def unpaid_winner() -> Contractor:
    contractor = winner()
    expire(contractor, ("work", "x"))
    return contractor


@pytest.mark.parametrize("extension", [0, 500])
@pytest.mark.parametrize(("delay", "reply"), [(-1, messages.Progress), (0, messages.Result)])
def test_a_bid_is_valid_for_a_lease_a_bid_window_and_the_extension(delay: int, reply: type, extension: int) -> None:
    contractor = bidder()
    set_time(contractor, LEASE + contractor.params.reply_timeout + extension + delay)
    assert types_of(receive(contractor, MANAGER, award(extension=extension))) == [reply]
    assert contractor.holds("x") == (reply is messages.Progress)


def test_an_award_of_another_round_is_returned() -> None:
    assert receive(bidder(), MANAGER, award(round=2)) == [messages.Result("x", 0, 2, "its bid had expired")]


def test_a_repeated_award_gets_a_report_or_the_result() -> None:
    assert types_of(receive(winner(), MANAGER, award())) == [messages.Progress]
    assert receive(unpaid_winner(), MANAGER, award()) == [messages.Result("x", 0, 1)]


def test_a_renewed_lease_counts_from_the_request() -> None:
    contractor = winner()
    set_time(contractor, 2 * SECOND)
    receive(contractor, MANAGER, messages.Renewed("x", 0, 1, 1, SECOND))
    assert (contractor.jobs["x"].until, contractor.jobs["x"].unanswered) == (SECOND + LEASE, 0)


@pytest.mark.parametrize(("round", "sent"), [(1, 0), (1, 2 * SECOND + 1), (2, SECOND)], ids=["old", "future", "round"])
def test_a_renewal_that_does_not_apply_leaves_the_lease_unchanged(round: int, sent: int) -> None:
    contractor = winner()
    until = contractor.jobs["x"].until
    set_time(contractor, 2 * SECOND)
    receive(contractor, MANAGER, messages.Renewed("x", 0, round, 1, sent))
    assert contractor.jobs["x"].until == until


def test_a_stale_manager_can_neither_renew_nor_cancel() -> None:
    contractor = winner()
    until, contractor.terms[0] = contractor.jobs["x"].until, 2
    set_time(contractor, 2 * SECOND)
    for message in (messages.Renewed("x", 0, 1, 1, SECOND), messages.Cancel("x", 0, 1, 1)):
        assert receive(contractor, MANAGER, message) == [messages.Later(0, 2)]
    assert contractor.jobs["x"].until == until


def test_work_that_ends_as_the_lease_expires_is_abandoned() -> None:
    contractor = winner()
    set_time(contractor, contractor.jobs["x"].until)
    assert not contractor.holds("x")
    assert expire(contractor, ("work", "x")) == []
    assert not contractor.jobs and not contractor.delivered and not contractor.ctx.timers


def test_the_next_report_is_due_after_a_third_of_the_lease_or_at_its_end() -> None:
    contractor = winner()
    assert timer_delay(contractor, ("report", "x")) == LEASE // 3
    set_time(contractor, contractor.jobs["x"].until - 10)
    expire(contractor, ("report", "x"))
    assert timer_delay(contractor, ("report", "x")) == 10


@pytest.mark.parametrize("round", [1, 2])
def test_a_cancellation_or_rejection_applies_only_to_its_round(round: int) -> None:
    working, waiting = winner(), bidder()
    receive(working, MANAGER, messages.Cancel("x", 0, round, 1))
    receive(waiting, MANAGER, messages.Rejection("x", 0, round, 1))
    assert ("x" in working.jobs) == ("x" in waiting.open_bids) == (round == 2)


def test_an_open_bid_occupies_a_slot_until_it_expires() -> None:
    contractor = bidder(capacity=1)
    until = contractor.open_bids["x"].until
    set_time(contractor, until - 1)
    assert receive(contractor, MANAGER, call_for(contractor, "y")) == [
        messages.Refusal("y", 0, 1, "no free slot", busy=True)
    ]
    set_time(contractor, until)
    assert types_of(receive(contractor, MANAGER, call_for(contractor, "y"))) == [messages.Bid]


def test_an_english_bidder_stays_at_its_limit_and_keeps_its_bid_after_dropping_out() -> None:
    contractor = idle_agent("c-01")
    receive(contractor, MANAGER, call_for(contractor, price=100.0))
    limit = contractor.open_bids["x"].limit
    assert receive(contractor, MANAGER, messages.Price("x", 0, 2, 1, 1, limit)) == []
    assert types_of(receive(contractor, MANAGER, messages.Price("x", 0, 1, 1, 1, limit))) == [messages.Bid]
    (refusal,) = receive(contractor, MANAGER, messages.Price("x", 0, 1, 1, 2, limit / 2))
    assert refusal.exit == limit and "x" in contractor.open_bids


def test_a_call_for_a_completed_task_gets_the_holding_instead_of_a_bid() -> None:
    contractor = unpaid_winner()
    assert receive(contractor, MANAGER, call_for(contractor, round=2)) == [messages.Holding(0, 1, (), (("x", 1, 0.5),))]


def test_only_the_managers_of_the_market_may_call() -> None:
    contractor = idle_agent("c-01", managers=2)
    for sender in ids_of(contractor, "c-02", "m-2", "w-1"):
        assert receive(contractor, sender, call_for(contractor)) == []
        assert receive(contractor, MANAGER, call_for(contractor).but(chiefs=(MANAGER, sender))) == []


def test_a_term_is_bounded_by_the_elapsed_time() -> None:
    contractor = idle_agent("c-01")
    set_time(contractor, 20_000)
    assert receive(contractor, MANAGER, call_for(contractor, term=4)) == []
    assert types_of(receive(contractor, MANAGER, call_for(contractor, term=3))) == [messages.Bid]


def test_a_result_goes_to_the_other_manager_and_backs_off_after_three_attempts() -> None:
    contractor = unpaid_winner()
    (standby,), attempts = ids_of(contractor, "s-1"), []
    for _ in range(6):
        ((to, _),) = sent_during(contractor, contractor.on_timer, ("deliver", "x"))
        attempts.append((to, timer_delay(contractor, ("deliver", "x")) // contractor.params.reply_timeout))
    assert attempts == [(MANAGER, 1), (MANAGER, 1), (standby, 2), (standby, 2), (standby, 2), (MANAGER, 4)]


def test_a_payment_from_each_manager_is_booked_once() -> None:
    contractor = unpaid_winner()
    receive(contractor, MANAGER, messages.Payment("x", 0, 2, 1, 9.0))
    for manager in ids_of(contractor, "m-1", "s-1"):
        receive(contractor, manager, messages.Payment("x", 0, 1, 1, 0.5))
    assert (contractor.earned, contractor.unpaid, contractor.ctx.timers) == (0.5, {}, {})


def test_a_payment_that_is_not_due_only_stops_the_resends() -> None:
    contractor = unpaid_winner()
    receive(contractor, MANAGER, messages.Payment("x", 0, 1, 1, 0.0, due=False))
    assert (contractor.paid, contractor.unpaid, contractor.profit) == ({}, {}, 0.0)


def test_a_new_manager_gets_the_holding_and_the_reports() -> None:
    contractor = winner()
    (standby,) = ids_of(contractor, "s-1")
    sent = sent_during(contractor, contractor.on_takeover, standby, messages.Takeover(0, 2))
    assert [(to, type(message)) for to, message in sent] == [(standby, messages.Holding), (standby, messages.Progress)]
    assert contractor.terms == {0: 2}


def test_a_restart_keeps_terms_and_unpaid_results_and_loses_jobs() -> None:
    contractor = restarted(unpaid_winner())
    assert contractor.terms == {0: 1} and ("deliver", "x") in contractor.ctx.timers
    assert not restarted(winner()).jobs


def test_a_call_or_a_takeover_of_a_stale_term_gets_the_current_term() -> None:
    contractor = idle_agent("c-01")
    contractor.terms[0] = 2
    for message in (call_for(contractor), messages.Takeover(0, 1)):
        assert receive(contractor, MANAGER, message) == [messages.Later(0, 2)]


def test_an_award_is_returned_without_a_bid_or_a_free_slot() -> None:
    assert receive(idle_agent("c-01"), MANAGER, award()) == [messages.Result("x", 0, 1, "its bid had expired")]
    contractor = winner()
    receive(contractor, MANAGER, call_for(contractor, "y"))
    contractor.slots = 1
    assert receive(contractor, MANAGER, award().but(task="y")) == [messages.Result("y", 0, 1, "it has no free slot")]


def test_a_holding_has_only_the_payments_of_its_market_and_task() -> None:
    contractor = idle_agent("c-01")
    contractor.paid = {"a": (0, 1, 0.5, ""), "b": (1, 1, 0.5, ""), "c": (0, 1, 0.5, "")}
    for only, names in (("", ["a", "c"]), ("a", ["a"]), ("d", [])):
        assert [name for name, *_ in contractor.holding_message(0, 1, only).paid] == names


def test_an_award_of_a_later_round_replaces_the_running_job() -> None:
    contractor = winner()
    receive(contractor, MANAGER, call_for(contractor, round=2))
    assert types_of(receive(contractor, MANAGER, award(round=2)))[-1] is messages.Progress
    assert [job.round for job in contractor.jobs.values()] == [2]
