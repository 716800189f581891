"""The theoretical values of the market's metrics, such as the expected efficiency of random traders.

The expected efficiency is a sample of up to 60,000 quotes from the same model without a network.
"""

from collections.abc import Mapping
from functools import lru_cache
from typing import Any, NamedTuple

from engine.base.streams import Stream
from engine.declarations.theory import Theory, broken_premise, first_false_premise
from scenarios.common.jury import majority_accuracy
from scenarios.market.protocol.messages import Side
from scenarios.market.protocol.params import MarketParams
from scenarios.market.protocol.strategies import price_range
from scenarios.market.queries.equilibrium import schedules, schedules_of
from scenarios.market.queries.run import MarketRun

MODEL_QUOTES = 60_000  # in all trials of one estimate
MIN_MODEL_TRIALS = 30
MAX_MODEL_TRIALS = 2_000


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


def theories(sim: MarketRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Return the equilibrium price and the expected efficiency, or in `solvers` mode the accuracy of a majority."""
    params = sim.params
    disturbance = broken_premise(sim.disturbed) or ("messages are lost" if params.loss else "")
    if not params.is_trading:
        jury = majority_accuracy(params.solvers, params.accuracy)
        correct_share = Theory(withheld=disturbance) if disturbance else Theory(jury)
        return {"correct_share": correct_share, "first_accuracy": Theory(params.accuracy)}
    equilibrium = schedules_of(sim).equilibrium
    if equilibrium is None or not params.rate:
        return {}
    price = Theory(equilibrium.price)
    return {"price": price, "mean_price": price, "efficiency": _efficiency_theory(params, disturbance)}


def _efficiency_theory(params: MarketParams, disturbance: str) -> Theory:
    premises = {
        "the model needs mode=double-auction": params.mode == "double-auction",
        "the model needs book=best": params.book == "best",
        "the model needs random traders": params.strategy != "adaptive",
    }
    if reason := first_false_premise(premises) or disturbance:
        return Theory(withheld=reason)
    estimate = expected_efficiency(params)
    return Theory(withheld="the model cannot be sampled for this market") if estimate is None else Theory(estimate)
