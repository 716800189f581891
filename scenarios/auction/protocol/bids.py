"""Bidding strategies, as pure functions.

The first-price equilibria assume independent, uniform costs or values (Vickrey 1961; Krishna, Auction Theory, 2002,
§2.3). With n bidders, a bidder with value v bids v·(n−1)/n. In procurement, one with cost c bids c + (h − c)/n, where h
is the highest possible cost. In second-price and English auctions, truthful bidding is dominant.

`rising` is true for a sale, where the highest bid wins, and false for procurement, where the lowest wins.
"""

from engine.base.portable_math import power
from scenarios.auction.protocol.pricing import PRICE_RULES

MARGINS = (0.0, 0.1, 0.2, 0.3, 0.4, 0.5, 0.6)  # the margins from which adaptive bidders learn the best


def with_margin(worth: float, margin: float, highest: float, *, rising: bool) -> float:
    """Return a bid that is `margin` below the value (sale) or above the cost (procurement, capped at `highest`)."""
    return max(0.0, worth * (1.0 - margin)) if rising else min(highest, worth * (1.0 + margin))


def equilibrium_bid(
    worth: float, bidders: int, highest: float, rule: str, *, rising: bool, reserve: float = 0.0
) -> float:
    """Return the symmetric equilibrium bid for the value or cost `worth`, among `bidders` in total.

    Above a reserve price r, a bidder with value v bids v·(n−1)/n + rⁿ/(n·vⁿ⁻¹) (Krishna, §2.5).
    """
    if not PRICE_RULES[rule].pays_own_bid or (rising and worth <= reserve):
        return worth
    if rising:
        return worth * (bidders - 1) / bidders + reserve * power(reserve / worth, bidders - 1) / bidders
    return worth + (highest - worth) / bidders
