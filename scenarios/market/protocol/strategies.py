"""How traders choose prices: at random (Gode and Sunder 1993), or by learning a profit margin (Cliff 1997).

Adaptive traders use Cliff's ZIP rules, scaled to whole prices, and also subscribe to the best quotes.
"""

from msgspec import Struct

from engine.base.streams import Stream
from scenarios.market.protocol.messages import Quote, Side, Trade
from scenarios.market.protocol.params import MarketParams

# ZIP draws each of these uniformly from its range.
INITIAL_MARGIN = (0.05, 0.35)
LEARNING_RATE = (0.1, 0.5)
MOMENTUM = (0.0, 0.1)
RELATIVE_STEP = (0.0, 0.05)  # how far a target lies beyond an observed price, as a share of that price
ABSOLUTE_STEP = (0.0, 2.0)  # and in price units


class ZeroIntelligence(Struct):
    """Quotes a uniformly random price from `low` to `high`, and learns nothing."""

    low: int
    high: int

    def next_price(self, rng: Stream) -> int:
        """Return the price of the next order."""
        return rng.between(self.low, self.high)


class ZeroIntelligencePlus(Struct):
    """Quotes `price`, and moves it between `low` and `high` towards the prices that it observes (ZIP)."""

    side: Side
    low: int
    high: int
    price: float
    learning_rate: float
    momentum: float
    last_change: float = 0.0

    def next_price(self, rng: Stream) -> int:
        """Return the price of the next order."""
        return round(self.price)

    def observe_trade(self, trade: Trade, rng: Stream, *, is_active: bool) -> None:
        """Raise the margin if this trader's price would have traded too.

        Otherwise, a trader that still wants to trade lowers its margin if a competitor took an order that it missed.
        """
        if self._advantage_over(trade.price) >= 0:
            self._move_towards(trade.price, rng, raises_margin=True)
        elif is_active and trade.resting_side != self.side:
            self._move_towards(trade.price, rng, raises_margin=False)

    def observe_quote(self, quote: Quote, rng: Stream) -> None:
        """Lower the margin if an order that is at least as competitive has not traded."""
        if quote.side == self.side and self._advantage_over(quote.price) <= 0:
            self._move_towards(quote.price, rng, raises_margin=False)

    def _advantage_over(self, price: int) -> int:
        """Return how much more attractive than `price` this trader's price is to the other side."""
        return round(self.price) - price if self.side == "bid" else price - round(self.price)

    def _move_towards(self, price: int, rng: Stream, *, raises_margin: bool) -> None:
        """Apply the Widrow-Hoff rule with momentum, for a target just beyond `price`."""
        step = price * _draw(rng, RELATIVE_STEP) + _draw(rng, ABSOLUTE_STEP)
        is_upwards = raises_margin == (self.side == "ask")
        target = price + step if is_upwards else price - step
        change = self.learning_rate * (target - self.price)
        self.last_change = self.momentum * self.last_change + (1 - self.momentum) * change
        self.price = min(self.high, max(self.low, self.price + self.last_change))


Strategy = ZeroIntelligence | ZeroIntelligencePlus


def price_range(params: MarketParams, side: Side, limit: int) -> tuple[int, int]:
    """Return the lowest and the highest price that a trader with the value or cost `limit` quotes."""
    if params.strategy == "unconstrained":
        return 1, params.max_price
    return (1, limit) if side == "bid" else (limit, params.max_price)


def new_strategy(params: MarketParams, side: Side, limit: int, rng: Stream) -> Strategy:
    """Return the strategy of a trader with the value or cost `limit`."""
    low, high = price_range(params, side, limit)
    if params.strategy != "adaptive":
        return ZeroIntelligence(low, high)
    margin = _draw(rng, INITIAL_MARGIN)
    price = min(high, max(low, limit * (1 - margin if side == "bid" else 1 + margin)))
    return ZeroIntelligencePlus(side, low, high, price, _draw(rng, LEARNING_RATE), _draw(rng, MOMENTUM))


def _draw(rng: Stream, bounds: tuple[float, float]) -> float:
    low, high = bounds
    return low + rng.uniform() * (high - low)
