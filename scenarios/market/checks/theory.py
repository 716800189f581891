"""The competitive equilibrium, the surplus of an allocation, and the expected efficiency of random traders.

The expected efficiency is a sample of up to 60,000 quotes from the same model without a network.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import lru_cache
from typing import NamedTuple

from engine.base.streams import Stream
from scenarios.market.protocol.messages import Side
from scenarios.market.protocol.params import MarketParams
from scenarios.market.protocol.strategies import price_range

MODEL_QUOTES = 60_000  # in all trials of one estimate
MIN_MODEL_TRIALS = 30
MAX_MODEL_TRIALS = 2_000


class Equilibrium(NamedTuple):
    """The quantity and the range of prices at which supply meets demand, and the largest possible surplus."""

    quantity: int
    low: int
    high: int
    surplus: int

    @property
    def price(self) -> float:
        """The middle of the price range."""
        return (self.low + self.high) / 2


class Schedules(NamedTuple):
    """The demand and supply schedules: the buyers' values, highest first, and the sellers' costs, lowest first."""

    demand: tuple[int, ...]
    supply: tuple[int, ...]
    equilibrium: Equilibrium | None  # None if no buyer's value reaches a seller's cost


def schedules(values: Iterable[int], costs: Iterable[int]) -> Schedules:
    """Return the schedules of buyers with `values` and sellers with `costs`, for one unit each."""
    demand, supply = tuple(sorted(values, reverse=True)), tuple(sorted(costs))
    gains = [value - cost for value, cost in zip(demand, supply, strict=False) if value >= cost]
    quantity = len(gains)
    if not quantity:
        return Schedules(demand, supply, None)
    low = max((supply[quantity - 1], *demand[quantity : quantity + 1]))
    high = min((demand[quantity - 1], *supply[quantity : quantity + 1]))
    return Schedules(demand, supply, Equilibrium(quantity, low, high, sum(gains)))


def surplus_of(side: Side, limit: int, goods: int, max_price: int) -> int:
    """Return what the net position `goods` adds to the total surplus, for a trader with the value or cost `limit`.

    Units beyond the one that a buyer wants are worthless, and units sold short cost `max_price` to deliver.
    """
    if side == "bid":
        return limit if goods > 0 else goods * max_price
    return 0 if goods >= 0 else -limit + (goods + 1) * max_price


@lru_cache(maxsize=16)
def expected_efficiency(params: MarketParams) -> float | None:
    """Estimate the efficiency of random traders with `book=best`, by Gode and Sunder's model without a network.

    The model has no closed form, so this samples it. Return None if the periods are too long for that, or if there is
    no surplus to gain.
    """
    values, costs = params.buyer_values(), params.seller_costs()
    equilibrium = schedules(values, costs).equilibrium
    trials = min(MAX_MODEL_TRIALS, MODEL_QUOTES // params.quotes)
    if trials < MIN_MODEL_TRIALS or equilibrium is None or not equilibrium.surplus:
        return None
    traders = [_ModelTrader("bid", value, price_range(params, "bid", value)) for value in values]
    traders += [_ModelTrader("ask", cost, price_range(params, "ask", cost)) for cost in costs]
    rng = Stream(0, "expected efficiency")
    total = sum([_model_period(traders.copy(), params.quotes, rng) for _ in range(trials)])
    return total / trials / equilibrium.surplus


class _ModelTrader(NamedTuple):
    side: Side
    limit: int
    prices: tuple[int, int]


def _model_period(remaining: list[_ModelTrader], quotes: int, rng: Stream) -> int:
    """Return the surplus of one period in which only the best bid and ask stand, and a trade clears both."""
    surplus = bid = ask = 0
    buyer = seller = None
    for _ in range(quotes):
        if not remaining:
            break
        trader = rng.choice(remaining)
        price = rng.between(*trader.prices)
        if trader.side == "bid" and (buyer is None or price > bid):
            buyer, bid = trader, price
        elif trader.side == "ask" and (seller is None or price < ask):
            seller, ask = trader, price
        if buyer is not None and seller is not None and bid >= ask:
            surplus += buyer.limit - seller.limit
            remaining.remove(buyer)
            remaining.remove(seller)
            buyer = seller = None
    return surplus
