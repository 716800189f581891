"""How a manager collects bids and closes a round."""

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.declarations.misbehaviour import world_of
from scenarios.auction.protocol import messages, notes
from scenarios.auction.protocol.bids import equilibrium_bid, with_margin
from tests.scenarios.auction.support import TASK, announced_task, awarded_task, idle_agent, winner_and_price
from tests.support.handlers import expire, notes_of, receive, sent_during, set_time, timer_delay, types_of


def bid_in(record, amount: float = 0.5, step: int = 0) -> messages.Bid:
    return messages.Bid("x", 0, record.round, amount, SECOND, 0, step)


@pytest.mark.parametrize("change", [{"round": 1}, {"step": 1}])
def test_a_bid_of_another_round_or_step_is_rejected(change: dict[str, int]) -> None:
    manager, record, (first, _) = announced_task()
    assert types_of(receive(manager, first, bid_in(record).but(**change))) == [messages.Rejection]
    assert not record.bids


def test_a_late_copy_of_the_winning_bid_is_not_rejected() -> None:
    manager, record, (winner, _) = awarded_task()
    assert receive(manager, winner, bid_in(record)) == []


def test_a_bid_for_another_market_is_ignored() -> None:
    manager, record, (first, _) = announced_task()
    receive(manager, first, bid_in(record).but(market=1))
    assert not record.bids


def test_a_manager_whose_lease_has_expired_does_not_award() -> None:
    manager, record, (first, _) = announced_task()
    receive(manager, first, bid_in(record))
    set_time(manager, manager.leadership.lease_expiry)
    expire(manager, ("close", "x"))
    assert record.state == "waiting" and list(manager.contract_net.postponed) == ["x"]


def test_a_bid_may_equal_the_highest_price_but_not_exceed_it() -> None:
    manager, record, (first, _) = announced_task()
    highest = manager.params.max_price(TASK)
    assert manager.bidding.may_win(manager.ctx, first, bid_in(record, highest), TASK)
    assert not manager.bidding.may_win(manager.ctx, first, bid_in(record, highest + 0.01), TASK)


@pytest.mark.parametrize(("window", "factor"), [(0.0, 2), (0.5, 1)])
def test_a_round_with_only_late_bids_doubles_an_automatic_window_once(window: float, factor: int) -> None:
    manager, record, contractors = announced_task(window=window)
    expire(manager, ("close", "x"))
    for contractor in contractors:
        receive(manager, contractor, bid_in(record))
    assert manager.bidding.bid_window == factor * manager.params.reply_timeout


def test_the_bid_window_never_exceeds_the_leadership_lease() -> None:
    manager, _, _ = announced_task()
    for _ in range(10):
        manager.bidding.widen_window(manager.ctx)
    assert manager.bidding.bid_window == manager.leadership_lease


def test_a_task_is_not_refused_while_a_contractor_is_silent() -> None:
    manager, record, (first, _) = announced_task()
    receive(manager, first, messages.Refusal("x", 0, record.round, "cannot", never=True))
    expire(manager, ("close", "x"))
    assert record.state == "waiting"


def test_an_exit_price_is_clamped_between_the_last_two_prices() -> None:
    manager, record, (first, _) = announced_task(rule="english")
    previous = record.clock_price
    record.step, record.clock_price = 1, manager.bidding.price_at_step(TASK, 1)
    for named, expected in ((0.0, record.clock_price), (2 * previous, previous), (None, previous)):
        record.refusals[first] = messages.Refusal("x", 0, record.round, "", exit=named)
        assert manager.bidding.exit_price(record, first) == expected


def test_the_lower_id_wins_a_tie() -> None:
    for rising in (False, True):
        assert winner_and_price({5: 0.5, 3: 0.5}, {}, "first-price", 0.0, rising=rising) == (3, 0.5)


def test_bids_respect_the_highest_price_and_the_reserve() -> None:
    assert with_margin(0.9, 0.5, 1.0, rising=False) == 1.0
    assert equilibrium_bid(0.25, 2, 1.0, "first-price", rising=True, reserve=0.5) == 0.25
    assert equilibrium_bid(1.0, 2, 1.0, "first-price", rising=True, reserve=0.5) == 0.625


@pytest.mark.parametrize(("bidders", "state"), [(1, "waiting"), (2, "refused")])
def test_an_item_is_unsold_only_if_every_buyer_bids_below_the_reserve(bidders: int, state: str) -> None:
    manager, record, buyers = announced_task(mode="single-item", reserve=0.5)
    sent = [message for buyer in buyers[:bidders] for message in receive(manager, buyer, bid_in(record, 0.25))]
    sent += expire(manager, ("close", "x"))
    assert (record.state, types_of(sent).count(messages.Rejection)) == (state, bidders)


def test_the_last_bidder_of_an_english_auction_gets_the_runner_ups_exit_price() -> None:
    manager, record, (first, second) = announced_task(rule="english")
    opening = record.clock_price
    for contractor in (first, second):
        receive(manager, contractor, bid_in(record, opening))
    exit = (opening + record.clock_price) / 2
    receive(manager, first, messages.Refusal("x", 0, record.round, "", step=1, exit=exit))
    receive(manager, second, bid_in(record, record.clock_price, step=1))
    assert (record.winner, record.price) == (second, exit)


def refusal_in(record, **fields) -> messages.Refusal:
    return messages.Refusal("x", 0, record.round, "", step=record.step, **fields)


def test_only_the_first_answer_of_a_called_contractor_counts() -> None:
    manager, record, (first, second, _) = announced_task(contractors=3)
    receive(manager, first, bid_in(record))
    receive(manager, second, refusal_in(record))
    for sender in (first, second, manager.leadership.partner):
        receive(manager, sender, bid_in(record, 0.1))
    assert record.bids == {first: bid_in(record)}
    assert [note.bidder for note in notes_of(manager, notes.Duplicate)] == [first, second]


def test_a_late_bid_is_rejected_in_its_own_round_and_a_late_refusal_is_ignored() -> None:
    manager, record, (first, second) = announced_task()
    assert receive(manager, first, bid_in(record).but(round=1)) == [messages.Rejection("x", 0, 1, 1)]
    assert receive(manager, second, refusal_in(record).but(round=1)) == []
    assert record.late == {first: 0.5}


@pytest.mark.parametrize("answer", [bid_in, refusal_in])
def test_a_late_bid_does_not_widen_the_window_if_another_answer_was_in_time(answer) -> None:
    manager, record, (first, second) = announced_task()
    receive(manager, first, answer(record))
    expire(manager, ("close", "x"))
    receive(manager, second, bid_in(record))
    assert manager.bidding.bid_window == manager.params.reply_timeout


def test_the_next_round_uses_the_wider_window() -> None:
    manager, record, contractors = announced_task(latency=0.0)
    expire(manager, ("close", "x"))
    for contractor in contractors:
        receive(manager, contractor, bid_in(record))
    set_time(manager, record.next_round_at)
    expire(manager, ("announce", "x"))
    assert timer_delay(manager, ("close", "x")) == 2 * manager.params.reply_timeout


def test_a_round_closes_once() -> None:
    manager, _, _ = awarded_task()
    assert ("close", "x") not in manager.ctx.timers and expire(manager, ("close", "x")) == []


@pytest.mark.parametrize(("never", "state"), [(True, "refused"), (False, "waiting")])
def test_a_task_is_refused_only_if_no_contractor_can_ever_do_it(never: bool, state: str) -> None:
    manager, record, (first, second) = announced_task()
    receive(manager, first, refusal_in(record, never=True))
    receive(manager, second, refusal_in(record, never=never))
    assert record.state == state


@pytest.mark.parametrize(("amount", "why"), [(0.25, "no bid"), (0.5, "only barred bidders")])
def test_an_item_is_unsold_if_each_buyer_refuses_bids_too_little_or_is_barred(amount: float, why: str) -> None:
    manager, record, _ = announced_task(mode="single-item", reserve=0.5, contractors=3)
    manager.reputation.barred[0] = SECOND
    for buyer, answer in enumerate((bid_in(record, amount), bid_in(record, 0.25), refusal_in(record))):
        receive(manager, buyer, answer)
    assert record.state == "refused" and record.why.startswith(why)


@pytest.mark.parametrize(
    ("params", "price"), [({"costs": "uniform"}, 1.0), ({"mode": "single-item", "reserve": 0.5}, 0.5)]
)
def test_the_second_price_of_a_single_bid_is_the_worst_acceptable_price(params: dict, price: float) -> None:
    manager, record, (first, _) = announced_task(**params)
    receive(manager, first, bid_in(record))
    assert expire(manager, ("close", "x"))[0].price == price


@pytest.mark.parametrize(("mode", "winner", "best"), [("contract-net", 1, 0.5), ("single-item", 0, 0.75)])
def test_the_best_bid_loses_if_its_bidder_is_distrusted(mode: str, winner: int, best: float) -> None:
    manager, record, _ = announced_task(mode=mode)
    manager.reputation.trust = {winner: 1.0, 1 - winner: 0.5}
    for bidder, amount in enumerate((0.5, 0.75)):
        receive(manager, bidder, bid_in(record, amount))
    (awarded,) = notes_of(manager, notes.Awarded)
    assert (awarded.to, awarded.best, record.trust) == (winner, best, {1 - winner: 0.5})


@pytest.mark.parametrize(
    ("rising", "trust", "reserve", "outcome"),
    [
        (False, {}, 20.0, (0, 4.0)),
        (False, {0: 0.5}, 20.0, (0, 2.0)),
        (False, {1: 0.5}, 20.0, (0, 8.0)),
        (False, {1: 0.5}, 6.0, (0, 6.0)),
        (True, {}, 0.0, (2, 4.0)),
        (True, {2: 0.5}, 0.0, (2, 8.0)),
        (True, {1: 0.5}, 0.0, (2, 2.0)),
        (True, {1: 0.5}, 3.0, (2, 3.0)),
    ],
)
def test_the_second_price_is_the_worst_bid_that_would_still_have_won(rising, trust, reserve, outcome) -> None:
    assert winner_and_price({0: 1.0, 1: 4.0, 2: 16.0}, trust, "second-price", reserve, rising=rising) == outcome


def test_the_first_price_is_the_winners_own_bid() -> None:
    assert winner_and_price({0: 1.0, 1: 4.0}, {0: 0.5}, "first-price", 9.0, rising=False) == (0, 1.0)


@pytest.mark.parametrize("reserve", [0.0, 0.3])
def test_an_equilibrium_bid_is_the_expected_second_price_of_a_winner(reserve: float) -> None:
    lower_values = [0.8 * (step + 0.5) / 40 for step in range(40)]
    prices = [max(reserve, first, second) for first in lower_values for second in lower_values]
    bid = equilibrium_bid(0.8, 3, 1.0, "first-price", rising=True, reserve=reserve)
    assert bid == pytest.approx(sum(prices) / len(prices), abs=0.001)


def test_bids_are_defined_for_a_worth_of_zero_and_never_negative() -> None:
    assert [equilibrium_bid(0.0, 4, 1.0, "first-price", rising=rising) for rising in (True, False)] == [0.0, 0.25]
    assert with_margin(0.5, 1.5, 1.0, rising=True) == 0.0


def english_auction(bidders: int = 3, **params):
    """Return a leader and its record after all bidders have accepted the opening price. The price moves by 1/4."""
    params = {"rule": "english", "costs": "uniform", "increment": 0.25, "contractors": bidders, **params}
    manager, record, contractors = announced_task(**params)
    accept_price(manager, record, *contractors)
    return manager, record


def accept_price(manager, record, *bidders: int) -> list:
    bid = bid_in(record, record.clock_price, record.step)
    return [sent for bidder in bidders for sent in sent_during(manager, manager.on_message, bidder, bid)]


@pytest.mark.parametrize(
    ("params", "price"), [({}, 0.5), ({"mode": "single-item", "reserve": 1.0, "stated_values": "8,8,8"}, 5.0)]
)
def test_the_price_moves_for_the_remaining_bidders_and_the_others_are_rejected(params: dict, price: float) -> None:
    manager, record = english_auction(**params)
    receive(manager, 0, refusal_in(record))
    header = "x", 0, record.round, 1
    clock = messages.Price(*header, 2, price)
    assert accept_price(manager, record, 1, 2) == [(0, messages.Rejection(*header)), (1, clock), (2, clock)]
    assert (list(record.bids), record.refusals) == ([1, 2], {})
    assert timer_delay(manager, ("close", "x")) == manager.bidding.bid_window


def test_a_copy_of_an_earlier_english_bid_leaves_its_bidder_in_the_auction() -> None:
    manager, record = english_auction()
    earlier = bid_in(record, record.clock_price, step=record.step)
    accept_price(manager, record, 0, 1)
    expire(manager, ("close", "x"))
    assert record.step == earlier.step + 1 and list(record.awaiting) == [0, 1]
    assert receive(manager, 0, earlier) == []
    assert types_of(receive(manager, 2, earlier)) == [messages.Rejection]  # it had missed that step


def test_a_silent_english_bidder_drops_out_at_the_previous_price() -> None:
    manager, record = english_auction()
    accept_price(manager, record, 0, 1, 2)
    accept_price(manager, record, 2)
    expire(manager, ("close", "x"))
    assert (record.winner, record.price) == (2, 0.75)


@pytest.mark.parametrize(("mode", "exits"), [("contract-net", (0.95, 0.9, 0.8)), ("single-item", (0.05, 0.1, 0.2))])
def test_the_best_exit_price_wins_if_all_bidders_drop_out_at_once(mode: str, exits: tuple[float, ...]) -> None:
    manager, record = english_auction(mode=mode)
    for bidder, exit in enumerate(exits):
        receive(manager, bidder, refusal_in(record, exit=exit))
    assert (record.winner, record.price) == (2, exits[1])
    assert record.ranked_bids(manager.params).bidders == [2, 1, 0]


def test_a_falling_price_stops_at_zero_and_the_lower_id_wins() -> None:
    manager, record = english_auction(2, increment=0.4)
    for _ in range(3):
        accept_price(manager, record, 1, 0)
    assert (record.state, record.winner, record.price) == ("awarded", 0, 0.0)


def test_a_single_english_bidder_wins_at_the_opening_price() -> None:
    _, record = english_auction(1)
    assert (record.winner, record.price) == (0, 1.0)


def test_a_contractor_that_declines_the_opening_price_does_not_count_as_missing() -> None:
    manager, record, _ = announced_task(rule="english", contractors=5)
    for contractor, exit in ((2, 9.0), (3, None), (4, None)):
        receive(manager, contractor, refusal_in(record, exit=exit))
    accept_price(manager, record, 0, 1)
    receive(manager, 0, refusal_in(record, exit=9.0))
    accept_price(manager, record, 1)
    assert notes_of(manager, notes.Awarded)[0].missing == 2 and sorted(record.refusals) == [0, 2, 3, 4]


def test_a_new_round_starts_without_the_answers_and_the_price_of_the_last() -> None:
    manager, record = english_auction(2)
    receive(manager, 0, bid_in(record))
    receive(manager, 0, refusal_in(record))
    accept_price(manager, record, 1)
    calls = receive(manager, 1, messages.Result("x", 0, record.round, "it failed"))
    assert [call.price for call in calls] == [1.0, 1.0]
    assert (record.bids, record.refusals, record.late, record.valid_bids, record.step) == ({}, {}, {}, None, 0)


def test_each_english_bidder_counts_as_one_bid_however_long_it_stays() -> None:
    manager, record = english_auction()
    counters = dict(world_of(manager).meters.counters)
    accept_price(manager, record, 0)
    assert world_of(manager).meters.counters == counters


@pytest.mark.parametrize("is_one_silent", [False, True])
@pytest.mark.parametrize(
    ("window", "slowest_reply", "extension", "narrowed"),
    [(2000, 500, 0, 1000), (2000, 501, 0, 2000), (1000, 10, 0, 850), (2000, 10, 1200, 1200), (100, 10, 0, 100)],
    ids=["fast", "slow", "initial window", "extension", "already narrower"],
)
def test_a_round_with_only_fast_replies_halves_a_widened_window(
    window: int, slowest_reply: int, extension: int, narrowed: int, is_one_silent: bool
) -> None:
    manager = idle_agent("m-1", contractors=2 + is_one_silent)
    manager.bidding.bid_window, manager.leadership.granted_extension = window * MILLISECOND, extension * MILLISECOND
    set_time(manager, SECOND)
    manager.accept_task(TASK)
    record, (first, second, *_) = manager.tasks["x"], manager.ctx.peers("contractor")
    receive(manager, first, bid_in(record))
    set_time(manager, SECOND + slowest_reply * MILLISECOND)
    receive(manager, second, refusal_in(record))
    set_time(manager, SECOND + window * MILLISECOND)
    expire(manager, ("close", "x"))
    assert manager.bidding.bid_window == narrowed * MILLISECOND


def test_a_round_without_replies_leaves_a_widened_window_unchanged() -> None:
    manager, _, _ = announced_task()
    manager.bidding.bid_window = 2 * SECOND
    expire(manager, ("close", "x"))
    assert manager.bidding.bid_window == 2 * SECOND
