"""The limit order book, and the accounts that its trades change."""

from bisect import bisect_left, insort
from typing import NamedTuple

from msgspec import Struct, field
from msgspec.structs import replace

from engine.declarations.notes import AgentId
from scenarios.market.protocol.messages import Side, Trade


class RestingOrder(Struct, frozen=True):
    """An order in the book. Orders are numbered in order of arrival, and `quantity` is what has not traded yet."""

    number: int
    trader: AgentId
    side: Side
    price: int
    quantity: int


class Match(NamedTuple):
    """A bid and an ask that trade `quantity` units with each other."""

    bid: RestingOrder
    ask: RestingOrder
    quantity: int


def priority(order: RestingOrder) -> tuple[int, int]:
    """Return the sort key for price-time priority: the better price first, and at equal prices the earlier order."""
    return -order.price if order.side == "bid" else order.price, order.number


class BookSide(Struct):
    """The bids or the asks, best first. Each trader has at most one."""

    orders: list[RestingOrder] = []
    by_trader: dict[int, RestingOrder] = {}

    @property
    def best(self) -> RestingOrder | None:
        """The order that trades next."""
        return self.orders[0] if self.orders else None

    def add(self, order: RestingOrder) -> None:
        """Insert `order` in place of its trader's previous one."""
        self.remove(order.trader)
        self.by_trader[order.trader] = order
        insort(self.orders, order, key=priority)

    def remove(self, trader: int) -> RestingOrder | None:
        """Remove and return the order of `trader`, if there is one."""
        order = self.by_trader.pop(trader, None)
        if order is not None:
            del self.orders[bisect_left(self.orders, priority(order), key=priority)]
        return order

    def fill(self, order: RestingOrder, quantity: int) -> None:
        """Take `quantity` units from `order`. A remainder keeps its place in the queue."""
        if quantity < order.quantity:
            self.add(replace(order, quantity=order.quantity - quantity))
        else:
            self.remove(order.trader)

    def keep_best_only(self) -> None:
        """Remove all orders but the best."""
        for order in self.orders[1:]:
            self.remove(order.trader)


class Book(Struct):
    """The resting orders of both sides."""

    bids: BookSide = field(default_factory=BookSide)
    asks: BookSide = field(default_factory=BookSide)

    def side(self, side: Side) -> BookSide:
        """Return the bids or the asks."""
        return self.bids if side == "bid" else self.asks

    @property
    def spread(self) -> int | None:
        """The best ask minus the best bid, or None if a side is empty. At 0 or less, the book is crossed."""
        bid, ask = self.bids.best, self.asks.best
        return None if bid is None or ask is None else ask.price - bid.price

    def take_match(self) -> Match | None:
        """Fill the best bid and the best ask against each other, if the bid is at least the ask."""
        bid, ask = self.bids.best, self.asks.best
        if bid is None or ask is None or bid.price < ask.price:
            return None
        quantity = min(bid.quantity, ask.quantity)
        self.bids.fill(bid, quantity)
        self.asks.fill(ask, quantity)
        return Match(bid, ask, quantity)


class Account(Struct, frozen=True):
    """A trader's net position in one period. Traders deal on credit, so `cash` and `goods` can be negative."""

    cash: int = 0
    goods: int = 0
    fills: int = 0  # the number of trades that led to it

    def after(self, trade: Trade, trader: int) -> Account:
        """Return the account of `trader` after `trade`, to which it is a party."""
        bought = trade.quantity if trader == trade.buyer else -trade.quantity
        return Account(self.cash - bought * trade.price, self.goods + bought, self.fills + 1)
