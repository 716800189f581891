"""The competitive equilibrium, and the surplus of an allocation. Both depend on every trader's private limit."""

from collections.abc import Iterable
from typing import NamedTuple

from engine.declarations.decorators import one_of
from engine.views.memoize import memoize
from scenarios.market.protocol.messages import Side
from scenarios.market.protocol.trader import Trader
from scenarios.market.queries.cluster import maker_of
from scenarios.market.queries.run import MarketRun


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


def _membership(sim: MarketRun) -> object:
    """Return a cache key that changes whenever the set of traders in the market may have changed."""
    period, left = maker_of(sim).period, sim.lifecycle.left
    return sim.restores, len(sim.agents), (len(left), period.number, len(period.accounts)) if left else None


@memoize(_membership)
def schedules_of(sim: MarketRun) -> Schedules:
    """Return the demand and the supply of the latest period.

    A trader that is down counts, so its absence costs efficiency. One that has left counts only if it has traded.
    """
    accounts, left = maker_of(sim).period.accounts, sim.lifecycle.left
    traders = [one for one in sim.agents if isinstance(one, Trader) and (one.id not in left or one.id in accounts)]
    values = [trader.limit for trader in traders if trader.side == "bid"]
    return schedules(values, [trader.limit for trader in traders if trader.side == "ask"])


def period_surplus(sim: MarketRun) -> tuple[int, int]:
    """Return the surplus of the latest period so far, and the largest that is possible."""
    surplus = 0
    for agent, account in maker_of(sim).period.accounts.items():
        trader = one_of(Trader, sim, agent)
        surplus += surplus_of(trader.side, trader.limit, account.goods, sim.params.max_price)
    equilibrium = schedules_of(sim).equilibrium
    return surplus, equilibrium.surplus if equilibrium else 0
