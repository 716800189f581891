"""The predicted revenue of an auction with a reserve price."""

import math

import pytest

from scenarios.auction.checks.theory import payment_moments

STEPS = 4000


@pytest.mark.parametrize("bids", ["truthful", "equilibrium"])
@pytest.mark.parametrize(("bidders", "reserve"), [(1, 0.5), (2, 0.5), (5, 0.7), (200, 0.01), (2000, 0.5)])
def test_first_price_revenue_matches_numerical_integration(bidders: int, reserve: float, bids: str) -> None:
    """The highest value has the distribution function v^n. Its equilibrium bid is v − ∫ (x/v)^(n−1) dx from r to v."""
    sold = 1 - reserve**bidders
    values = [(1 - sold * (step + 0.5) / STEPS) ** (1 / bidders) for step in range(STEPS)]
    prices = values if bids == "truthful" else [v - v * (1 - (reserve / v) ** bidders) / bidders for v in values]
    mean, square = (sold * math.fsum([price**power for price in prices]) / STEPS for power in (1, 2))
    predicted = payment_moments(bidders, "first-price", bids, 0.0, rising=True, reserve=reserve)
    assert predicted == pytest.approx((mean, math.sqrt(square - mean * mean)), abs=1e-5)


def test_there_is_no_revenue_if_every_shaded_bid_is_below_the_reserve() -> None:
    assert payment_moments(4, "first-price", "shaded", 0.5, rising=True, reserve=0.6) == (0, 0)
