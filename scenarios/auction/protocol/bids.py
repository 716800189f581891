"""Bidding strategies and winner determination, as pure functions.

The first-price equilibria assume independent, uniform costs or values (Vickrey 1961; Krishna, Auction Theory, 2002,
§2.3). With n bidders, a bidder with value v bids v·(n−1)/n. In procurement, one with cost c bids c + (h − c)/n, where h
is the highest possible cost. In second-price and English auctions, truthful bidding is dominant.

`rising` is true for a sale, where the highest bid wins, and false for procurement, where the lowest wins.
"""

from __future__ import annotations

from collections.abc import Mapping

from engine.base.portable_math import power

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
    if rule != "first-price" or (rising and worth <= reserve):
        return worth
    if rising:
        return worth * (bidders - 1) / bidders + reserve * power(reserve / worth, bidders - 1) / bidders
    return worth + (highest - worth) / bidders


def weighted_bid(amount: float, trust: float, *, rising: bool) -> float:
    """Return the amount that a bid counts as. A `trust` below 1 makes it worse."""
    return amount * trust if rising else amount / trust


def rank_bidders(amounts: Mapping[int, float], trust: Mapping[int, float], *, rising: bool) -> list[int]:
    """Return the bidders by their weighted bids, best first. The lower id wins a tie."""
    if trust:
        amounts = {one: weighted_bid(amount, trust.get(one, 1.0), rising=rising) for one, amount in amounts.items()}
    return sorted(sorted(amounts), key=amounts.__getitem__, reverse=rising)


def winner_and_price(
    amounts: Mapping[int, float], trust: Mapping[int, float], rule: str, reserve: float, *, rising: bool
) -> tuple[int, float]:
    """Return (winner, price) of a sealed-bid auction with at least one bid.

    Each bid is weighted by its bidder's `trust` (1 is full trust), and the lower id wins a tie. The second price is the
    worst bid with which the winner would still have won: the runner-up's bid if trust is equal, or `reserve` if there
    is no other bid.
    """
    winner, *others = rank_bidders(amounts, trust, rising=rising)
    if rule != "second-price":
        return winner, amounts[winner]
    if not others:
        return winner, reserve
    second = weighted_bid(amounts[others[0]], trust.get(others[0], 1.0), rising=rising)
    winner_trust = trust.get(winner, 1.0)
    return winner, max(reserve, second / winner_trust) if rising else min(reserve, second * winner_trust)
