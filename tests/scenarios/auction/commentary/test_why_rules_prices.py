"""Each rule that a reason states about a winner or a price gives the award that a run shows."""

import pytest

from engine.runtime.events import MESSAGE, SOURCE
from scenarios.auction.protocol import messages, notes, ranking
from tests.scenarios.auction.small_market import SALE, SHORT, next_arrival, rules_at, run_of
from tests.support.moments import notes_of
from tests.support.stated_rules import arrivals, assert_states, next_note, rule_of

pytestmark = pytest.mark.integration

PURCHASE = {"tasks": 1}
CENT = 0.01
in_both_modes = pytest.mark.parametrize("mode", [PURCHASE, SALE], ids=["purchase", "sale"])


def first_award(*script, **params):
    """Return the first award of a run, its reason, and the amount that each contractor has bid."""
    run = run_of(*script, **params)
    award = next_note(run, notes.Awarded)
    bids = {event[SOURCE]: event[MESSAGE].amount for event in arrivals(run.sim, messages.Bid, award.agent)}
    return award.data, rule_of(run.sim, award), bids


def ranking_of(amount, bids):
    """Return the ranking by which `amount` is the best of the `bids`."""
    return {min(bids.values()): ranking.PROCUREMENT, max(bids.values()): ranking.SALE}[amount]


@in_both_modes
def test_the_first_price(mode):
    award, rule, bids = first_award(rule="first-price", **mode)
    assert ranking_of(bids[award.to], bids).describe() in rule
    assert award.price == bids[award.to], rule


@in_both_modes
def test_the_second_price_is_the_worst_bid_that_still_wins(mode):
    award, rule, bids = first_award(**mode)

    def wins_with(amount):
        stated = ",".join([f"{amount if bidder == award.to else bids[bidder]:.2f}" for bidder in sorted(bids)])
        return first_award(stated_bids=stated, **mode)[0].to == award.to

    wins_below, wins_above = wins_with(award.price - CENT), wins_with(award.price + CENT)
    assert wins_below != wins_above, rule
    used = ranking_of(bids[award.to], bids)
    assert used.rising == wins_above and used.describe() in rule and used.worst in rule
    assert_states(rule, "Here that is c-02's bid {}", award.price)


@in_both_modes
def test_the_price_without_a_rival_is_the_worst_that_the_manager_accepts(mode):
    alone = {"stated_values": "4", "reserve": 2} if mode is SALE else {"stated_costs": "4"}
    params = {**mode, **alone, "contractors": 1}
    award, rule, bids = first_award(**params)

    def wins_with(amount):
        run = run_of(f"at 0s deviate c-01 {amount / bids[award.to]}", **params)
        next_arrival(run, messages.Bid)
        return bool(notes_of(run.sim, notes.Awarded))

    wins_below, wins_above = wins_with(award.price - CENT), wins_with(award.price + CENT)
    assert wins_below != wins_above, rule
    assert (ranking.PROCUREMENT if wins_below else ranking.SALE).worst in rule


def test_the_reserve_price():
    run = run_of(reserve=6.01, **SALE)
    next_arrival(run, messages.Bid, "c-03")
    [unsold] = notes_of(run.sim, notes.Untaken)
    award, _, _ = first_award(reserve=6.01, stated_bids="3,4,9", **SALE)  # the only valid bid pays the reserve price
    assert_states(rule_of(run.sim, unsold), "if no valid bid meets the reserve price of {}", award.price)


@in_both_modes
def test_the_direction_and_the_end_of_an_english_auction(mode):
    run = run_of(rule="english", **mode)
    award = next_note(run, notes.Awarded)
    rule = rule_of(run.sim, award)
    prices = [event[MESSAGE].price for event in arrivals(run.sim, messages.Price, award.data.to)]
    bids = [event[MESSAGE].amount for event in arrivals(run.sim, messages.Bid, award.agent)]
    assert (prices[-1] > prices[0]) == (mode is SALE), rule
    assert bids.count(prices[-1]) <= 1 < bids.count(prices[-2]), rule
    assert_states(rule, "that took {} steps", len(prices))


@pytest.mark.parametrize(
    ("mode", "cheat", "bids"), [(PURCHASE, "c-01", "2.5,4,20"), (SALE, "c-03", "1,4,6")], ids=["purchase", "sale"]
)
def test_the_weight_of_a_bid_after_a_failed_award(mode, cheat, bids):
    run = run_of(f"at 0s byzantine {cheat} silent", stated_bids=bids, **mode)
    bid = next_arrival(run, messages.Bid, cheat)[MESSAGE].amount
    trust = next_note(run, notes.TrustLowered).data.trust
    award = next_note(run, notes.Awarded)
    rule, weighted = rule_of(run.sim, award), award.data.price  # the cheat is the runner-up
    used = {bid / trust: ranking.PROCUREMENT, bid * trust: ranking.SALE}.get(weighted)
    assert used, f"The bid of {cheat} did not set the price. Change the bids of this test, or check “{rule}”"
    assert used.describe_trust() in rule
    assert_states(rule, "trust {} = {}", trust, weighted)


def test_the_fake_bid_of_a_shill():
    award, rule, bids = first_award(SHORT, "at 0s byzantine m-1 shill")
    assert award.price == bids[award.to], rule


@pytest.mark.parametrize("attack", ["defaulter", "overbidder"])
def test_the_bid_of_a_contractor_that_undercuts(attack):
    runs = run_of(SHORT), run_of(SHORT, f"at 0s byzantine c-01 {attack}")
    cost, bid = (next_arrival(run, messages.Bid, "c-01")[MESSAGE].amount for run in runs)
    assert_states(rules_at(runs[1], "c-01"), "bids {} of its cost", bid / cost)


@pytest.mark.parametrize("attack", ["defaulter", "overbidder"])
def test_the_bid_of_a_buyer_that_outbids_the_others(attack):
    run = run_of(f"at 0s byzantine c-01 {attack}", **SALE)
    bid, highest = (next_arrival(run, messages.Bid, name)[MESSAGE].amount for name in ("c-01", "c-03"))
    rule = rules_at(run, "c-01")
    assert bid == highest, rule
