"""The contractor's rules for bids, leases, payments and terms."""

import pytest
from msgspec.structs import replace

from engine.base.duration import SECOND
from scenarios.auction.protocol import messages, notes
from scenarios.auction.protocol.contractor import REPORTED_PAYMENTS, Contractor
from scenarios.auction.protocol.params import CAPABILITIES
from tests.scenarios.auction.support import MANAGER, TASK, idle_agent, ids_of
from tests.support.handlers import expire, notes_of, receive, restarted, sent_during, set_time, timer_delay, types_of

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


def test_a_malformed_or_unexpected_message_is_ignored() -> None:
    contractor = bidder()
    for message in (award().but(price=-1.0), award().but(term=0), messages.Heartbeat(0, 1, 0)):
        assert receive(contractor, MANAGER, message) == []


def test_messages_and_timers_for_an_unknown_task_are_ignored() -> None:
    contractor, header = idle_agent("c-01"), ("x", 0, 1, 1)
    for message in (messages.Price(*header, 1, 0.5), messages.Rejection(*header), messages.Cancel(*header)):
        assert receive(contractor, MANAGER, message) == []
    assert expire(contractor, ("work", "x")) == []


def test_a_stale_manager_can_neither_award_nor_move_the_price() -> None:
    contractor = bidder()
    contractor.terms[0] = 2
    for message in (award(), messages.Price("x", 0, 1, 1, 1, 100.0)):
        assert receive(contractor, MANAGER, message) == [messages.Later(0, 2)]


def test_a_contractor_refuses_for_good_a_task_that_needs_another_skill() -> None:
    contractor = idle_agent("c-01", skills=1)
    for skill in CAPABILITIES:
        (answer,) = receive(contractor, MANAGER, call_for(contractor).but(task=replace(TASK, needs=skill)))
        assert isinstance(answer, messages.Bid) if skill in contractor.profile.skills else answer.never


def test_a_contractor_that_claimed_a_skill_reports_a_failure_after_the_work() -> None:
    contractor = idle_agent("c-01")
    contractor.profile = replace(contractor.profile, skills=())
    receive(contractor, MANAGER, call_for(contractor).but(task=replace(TASK, needs="weld")))
    receive(contractor, MANAGER, award())
    failure = messages.Result("x", 0, 1, "it lacks the skill weld")
    assert sent_during(contractor, expire, contractor, ("work", "x")) == [(MANAGER, failure)]


def test_jobs_and_valid_bids_share_the_slots() -> None:
    contractor = winner()
    answers = [receive(contractor, MANAGER, call_for(contractor, name))[0] for name in "yz"]
    assert types_of(answers) == [messages.Bid, messages.Refusal] and contractor.valid_bids() == ["y"]
    set_time(contractor, contractor.open_bids["y"].until)
    assert contractor.valid_bids() == []
    assert types_of(receive(contractor, MANAGER, call_for(contractor, "z"))) == [messages.Bid]


def test_an_expired_bid_is_kept_for_an_extended_award_while_a_slot_is_free() -> None:
    contractor = bidder()
    set_time(contractor, contractor.open_bids["x"].until)
    receive(contractor, MANAGER, call_for(contractor, "y"))
    assert types_of(receive(contractor, MANAGER, award(extension=1))) == [messages.Progress]


SALE = {"mode": "single-item", "stated_values": "4,5"}
WORK = {"stated_costs": "4,5"}  # the manager pays at most 10


@pytest.mark.parametrize(
    ("params", "rule", "called", "amount"),
    [
        (WORK, "first-price", 3, 4.0),
        (WORK | {"bids": "shaded", "shade": 0.25}, "first-price", 3, 5.0),
        (SALE | {"bids": "shaded", "shade": 0.25}, "first-price", 3, 3.0),
        (WORK | {"bids": "equilibrium"}, "first-price", 3, 6.0),
        (WORK | {"bids": "equilibrium"}, "first-price", 0, 10.0),
        (WORK | {"bids": "equilibrium"}, "second-price", 3, 4.0),
        (SALE | {"bids": "equilibrium", "reserve": 2.0}, "first-price", 2, 2.5),
        (WORK | {"stated_bids": "3,-"}, "first-price", 3, 3.0),
    ],
)
def test_a_bid_follows_the_policy_and_changes_only_in_a_new_round(params, rule, called, amount) -> None:
    contractor, amounts = idle_agent("c-01", **params), []
    for round in (1, 1, 2):
        (bid,) = receive(contractor, MANAGER, call_for(contractor, round=round).but(rule=rule, called=called))
        amounts.append(bid.amount)
        contractor.bid_factor = 2.0
    assert amounts == [amount, amount, 2 * amount]


@pytest.mark.parametrize(("params", "worse", "better"), [(WORK, 3.5, 4.5), (SALE, 4.5, 3.5)])
def test_an_english_bidder_accepts_an_opening_price_up_to_its_true_limit(params, worse, better) -> None:
    contractor = idle_agent("c-01", bids="equilibrium", **params)
    call = call_for(contractor).but(rule="first-price")
    assert receive(contractor, MANAGER, call.but(price=worse))[0].exit == 4.0 and not contractor.open_bids
    for price in (4.0, better):
        assert receive(contractor, MANAGER, call.but(price=price))[0].amount == price
    assert contractor.open_bids["x"].is_english


def test_each_bid_and_each_accepted_price_is_valid_from_its_own_time() -> None:
    contractor = idle_agent("c-01")
    for time, message in ((5, call_for(contractor, price=100.0)), (9, messages.Price("x", 0, 1, 1, 1, 99.0))):
        set_time(contractor, time)
        receive(contractor, MANAGER, message)
        assert contractor.open_bids["x"].until == time + LEASE + contractor.params.reply_timeout


@pytest.mark.parametrize(("price", "reward"), [(6.0, 0.2), (3.0, 0.0), (None, 0.0)])
def test_an_adaptive_bidder_learns_from_the_gain_of_each_bid(price: float | None, reward: float) -> None:
    adaptive, truthful = bidder(bids="adaptive", **WORK), bidder(**WORK)
    for contractor in (adaptive, truthful):
        receive(contractor, MANAGER, award().but(price=price) if price else messages.Rejection("x", 0, 1, 1))
    assert (adaptive.bandit.tries[0], adaptive.bandit.rewards[0], sum(truthful.bandit.tries)) == (1, reward, 0)
    assert receive(adaptive, MANAGER, call_for(adaptive, "y"))[0].amount == pytest.approx(4.4)


def test_a_buyer_needs_no_slot_and_completes_a_purchase_at_once() -> None:
    buyer = idle_agent("c-01", **SALE)
    buyer.slots = 0
    receive(buyer, MANAGER, call_for(buyer))
    assert receive(buyer, MANAGER, award()) == [messages.Result("x", 0, 1)]
    assert notes_of(buyer, notes.Began)[0].lasts == 0


@pytest.mark.parametrize(("params", "profit"), [(WORK, 1.0), (SALE, -1.0)])
def test_payments_add_up_and_the_latest_are_reported_with_their_seals(params: dict, profit: float) -> None:
    contractor = idle_agent("c-01", **params)
    for name in "xy":
        receive(contractor, MANAGER, call_for(contractor, name))
        receive(contractor, MANAGER, award().but(task=name))
        expire(contractor, ("work", name))
        receive(contractor, MANAGER, messages.Payment(name, 0, 1, 1, 4.5, seal="seal"))
    assert (contractor.earned, contractor.profit) == (9.0, profit)
    contractor.paid |= {f"z{number}": (0, 1, 0.5, "") for number in range(REPORTED_PAYMENTS - 1)}
    assert receive(contractor, MANAGER, messages.Takeover(0, 1))[0].paid[0] == ("y", 1, 4.5, "seal")
    assert receive(contractor, MANAGER, call_for(contractor))[0].paid == (("x", 1, 4.5, "seal"),)


def test_a_report_has_the_share_of_the_work_that_is_done() -> None:
    contractor = winner()
    set_time(contractor, contractor.profile.work_time(TASK) // 4)
    assert expire(contractor, ("report", "x"))[0].share == pytest.approx(0.25, abs=1e-5)


def test_a_cancelled_job_leaves_no_timer() -> None:
    contractor = winner()
    receive(contractor, MANAGER, messages.Cancel("x", 0, 1, 1))
    assert not contractor.ctx.timers


def test_the_time_worked_includes_replaced_and_interrupted_jobs_once() -> None:
    contractor = idle_agent("c-01")
    for round in (1, 2, 3):
        set_time(contractor, 10 * round)
        receive(contractor, MANAGER, call_for(contractor, round=round))
        receive(contractor, MANAGER, award(round))
    set_time(contractor, 35)
    contractor.on_crash()
    assert (contractor.worked, contractor.running_time(99)) == (25, 0)


def test_a_renewal_without_delay_applies() -> None:
    contractor = winner()
    set_time(contractor, SECOND)
    receive(contractor, MANAGER, messages.Renewed("x", 0, 1, 1, SECOND))
    set_time(contractor, SECOND + LEASE - 1)
    assert contractor.holds("x")


@pytest.mark.parametrize(("leader", "pauses"), [("m-1", [1, 1, 2]), ("s-1", [1, 1, 2]), ("m-2", [8, 8, 8])])
def test_a_takeover_in_its_market_ends_the_back_off_of_a_result(leader: str, pauses: list[int]) -> None:
    contractor = bidder(managers=2)
    receive(contractor, MANAGER, award())
    for timer in ("work", *["deliver"] * 20):
        expire(contractor, (timer, "x"))
    receive(contractor, *ids_of(contractor, leader), messages.Takeover(int(leader == "m-2"), 1))
    for pause in pauses:
        expire(contractor, ("deliver", "x"))
        assert timer_delay(contractor, ("deliver", "x")) == pause * contractor.params.reply_timeout
    assert sorted(contractor.managers[0]) == ids_of(contractor, "m-1", "s-1")


def test_a_holding_has_only_the_jobs_of_its_market_and_task() -> None:
    contractor = bidder(managers=2)
    receive(contractor, MANAGER, award())
    contractor.delivered["y"] = 1
    assert receive(contractor, *ids_of(contractor, "m-2"), messages.Takeover(1, 1)) == [messages.Holding(1, 1, (), ())]
    assert receive(contractor, MANAGER, call_for(contractor, "y")) == [messages.Holding(0, 1, (), ())]


@pytest.mark.parametrize(("round", "answer"), [(1, messages.Refusal), (2, messages.Bid), (3, messages.Bid)])
def test_a_bid_takes_the_slot_of_a_valid_bid_for_the_same_task_unless_its_round_is_older(
    round: int, answer: type
) -> None:
    contractor = idle_agent("c-01", capacity=1)
    receive(contractor, MANAGER, call_for(contractor, round=2))
    assert types_of(receive(contractor, MANAGER, call_for(contractor, round=round))) == [answer]
    assert types_of(receive(contractor, MANAGER, award(round=max(round, 2)))) == [messages.Progress]
