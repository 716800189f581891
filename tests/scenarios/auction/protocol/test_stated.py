"""Stated values, costs and bids."""

import pytest

from engine.base.errors import ParameterError
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.stated import MAX_AMOUNTS
from scenarios.launch import launch

SALE = {"mode": "single-item", "tasks": 1}


def outcome(params, seed=0, script=None):
    """Return the payment and the profit of each contractor."""
    sim = launch("auction", params, seed, script)
    sim.finish()
    assert not (sim.invariant_checker.broken or sim.failures or sim.warnings)
    return [(one.earned, one.profit) for one in sim.agents if isinstance(one, Contractor)]


@pytest.mark.parametrize("seed", range(5))
def test_the_highest_stated_bid_wins_and_pays_the_second(seed):
    assert outcome({**SALE, "stated_bids": "1000,1250,1500"}, seed) == [(0, 0), (0, 0), (1250, 250)]


@pytest.mark.parametrize(
    ("params", "expected"),
    [
        ({**SALE, "stated_values": "10 12 15", "stated_bids": "16, -, -"}, [(15, -5), (0, 0), (0, 0)]),
        ({**SALE, "stated_values": "10,12,15", "stated_bids": "16,-,-", "rule": "english"}, [(15, -5), (0, 0), (0, 0)]),
        ({**SALE, "stated_values": "10,15", "rule": "first-price", "bids": "equilibrium"}, [(0, 0), (7.5, 7.5)]),
        ({**SALE, "stated_values": "10,15", "reserve": 12}, [(0, 0), (12, 3)]),
        ({"tasks": 1, "stated_costs": "3,4.5,6"}, [(4.5, 1.5), (0, 0), (0, 0)]),
        ({"tasks": 1, "stated_costs": "3,4.5,6", "stated_bids": "5,-,-"}, [(0, 0), (5, 0.5), (0, 0)]),
        ({"tasks": 1, "stated_costs": "3"}, [(6, 3)]),
    ],
)
def test_bids_decide_the_price_and_values_or_costs_the_profit(params, expected):
    assert outcome(params) == expected


def test_stated_amounts_have_no_theory_of_the_price_and_a_newcomer_draws_a_smaller_value():
    sim = launch("auction", {"mode": "single-item", "tasks": 4, "stated_values": "100,200"}, 0, "join contractor")
    sim.finish()
    assert "stated" in sim.scenario.theories(sim, sim.metrics())["revenue_mean"].withheld
    assert 100 <= sim.agents[1].earned / 4 < 200 and not sim.invariant_checker.broken


@pytest.mark.parametrize(
    ("params", "error"),
    [
        ({"stated_costs": "1,000,1,250"}, "stated_costs has the amount '000'; .* without thousands separators"),
        ({"stated_costs": "1,nan"}, "the amount 'nan'"),
        ({"stated_costs": "1,-"}, "the amount '-'"),
        ({"stated_bids": "600000"}, "from 0 to 500000"),
        ({"stated_costs": "0,0"}, "all stated amounts are 0"),
        ({"stated_bids": "1,-"}, "set stated_costs too"),
        ({"stated_costs": "1,2", "stated_bids": "1"}, "stated_costs has 2 amounts, but stated_bids has 1"),
        ({"stated_costs": "1,2", "contractors": 3}, "stated for 2 contractors, but contractors=3"),
        ({**SALE, "reserve": 2}, "reserve=2 exceeds every random value"),
    ],
)
def test_invalid_amounts_are_refused(params, error):
    with pytest.raises(ParameterError, match=error):
        launch("auction", params, 0)


def test_more_amounts_than_the_largest_number_of_contractors_are_refused():
    with pytest.raises(ParameterError, match=f"at most {MAX_AMOUNTS:,} contractors"):
        launch("auction", {"stated_costs": "1 " * (MAX_AMOUNTS + 1)}, 0)


@pytest.mark.parametrize("rule", ["first-price", "english"])
def test_a_shill_changes_the_price_only_in_a_second_price_auction(rule):
    params = {**SALE, "stated_values": "10,15", "rule": rule}
    assert outcome(params, script="at 0s byzantine m-1 shill") == outcome(params)
