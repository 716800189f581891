"""The market maker: it matches the orders from the bids and asks topics, and publishes the trades.

With `mode=double-auction`, an order trades on arrival, at the prices of the orders that it crosses. With `mode=call`,
orders collect until the next call, so the book can be crossed in between. All trades of a call have one price.

A trader has one order on each side, and a new order replaces it. The market maker rejects an order that was sent before
its trader learned of its latest trade, so no unit trades twice. An order that crosses its trader's own order cancels
that one. A period closes after `quotes` orders, or when the orders stop.
"""

from typing import Any

from msgspec import Struct, field

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field, Formatter
from scenarios.common.timers import unknown_timer
from scenarios.common.topics import Fetch, Topic
from scenarios.market.protocol import messages as m
from scenarios.market.protocol import notes
from scenarios.market.protocol.book import Account, Book, BookSide, Match, RestingOrder
from scenarios.market.protocol.params import MarketParams

PAUSE_S = 1.0  # between two periods
IDLE_GAPS = 10  # a period closes early after a silence of this many mean gaps between one trader's orders


class Period(Struct):
    """The state of one trading period. Order and trade numbers continue from the previous period."""

    number: int = 0
    last_order: int = 0
    last_trade: int = 0
    is_open: bool = False
    quotes: int = 0  # the orders accepted so far
    book: Book = field(default_factory=Book)
    accounts: dict[int, Account] = {}
    sequences: dict[tuple[int, m.Side], int] = {}  # (trader, side) → the latest request that was handled


def _format_best_order(side: BookSide, formatter: Formatter) -> str:
    return "none" if side.best is None else f"{side.best.price} from {formatter.agent(side.best.trader)}"


class Maker(Agent):
    """Runs the order book and keeps the accounts. It takes no position of its own."""

    durable = ("trades", "period")
    display = AgentDisplay(
        Field("period", "the current trading period", "period.number"),
        Field("open", "whether it accepts orders", "period.is_open"),
        Field("bestBid", "the highest offer to buy in the book", "period.book.bids", _format_best_order),
        Field("bestAsk", "the lowest offer to sell in the book", "period.book.asks", _format_best_order),
        Field("spread", "the best ask minus the best bid", "period.book.spread"),
        Field("ordersAccepted", "the orders accepted in this period", "period.quotes"),
        Field("tradeCount", "the trades in all periods so far", "period.last_trade"),
        timers={"open period": "pause between periods", "close if idle": "idle timeout", "call": "call interval"},
    )

    def __init__(self, params: MarketParams) -> None:
        self._params = params
        self.trades = Topic(m.TRADES_TOPIC)
        self.period = Period()
        self._checked_quotes = 0  # the number of orders at the last idle check

    @property
    def is_finished(self) -> bool:
        """Whether the last period has closed."""
        return not self.period.is_open and self.period.number == self._params.periods > 0

    def on_start(self) -> None:
        for topic in m.ORDER_TOPICS.values():
            self.ctx.subscribe(topic)
        if self.period.is_open:
            self.start_timers()
        elif not self.is_finished:
            self.ctx.set_timer("open period", 0)

    def on_timer(self, name: Any) -> None:
        match name:
            case "open period":
                self.open_period()
            case "close if idle":
                self.close_if_idle()
            case "call":
                self.call()
            case _:
                raise unknown_timer(self, name)

    def on_fetch(self, sender: int, fetch: Fetch) -> None:
        self.trades.serve(self.ctx, sender, fetch)

    # Periods

    def open_period(self) -> None:
        """Start the next period with an empty book and empty accounts."""
        last = self.period
        self.period = Period(last.number + 1, last.last_order, last.last_trade, is_open=True)
        self.trades.begin_epoch(self.ctx, m.Open(self.period.number))
        self.ctx.note(notes.Opened(self.period.number))
        self.start_timers()

    def start_timers(self) -> None:
        """Start the timers of an open period."""
        if self._params.mode == "call":
            self.schedule_call()
        if self._params.rate:
            self.schedule_idle_check()

    def schedule_idle_check(self) -> None:
        self._checked_quotes = self.period.quotes
        self.ctx.set_timer("close if idle", self._params.with_round_trips(IDLE_GAPS / self._params.rate))

    def close_if_idle(self) -> None:
        """Close a period whose orders have stopped, as they do when every trader has traded."""
        if self.period.quotes == self._checked_quotes > 0:
            self.close_period()
        else:
            self.schedule_idle_check()

    def close_period(self) -> None:
        """Stop trading, after a last call if the mode has calls."""
        if self._params.mode == "call":
            self.call()
        self.period.is_open = False
        self.ctx.cancel_timer("call")
        self.ctx.cancel_timer("close if idle")
        self.trades.append(self.ctx, m.Close(self.period.number))
        self.ctx.note(notes.Closed(self.period.number, self.period.quotes))
        if not self.is_finished:
            self.ctx.set_timer("open period", round(PAUSE_S * SECOND))

    # Orders

    def accept(self, trader: int, request: m.Request) -> bool:
        """Record `request`, and return whether it is for the open period and neither a duplicate nor superseded."""
        period = self.period
        if not period.is_open or request.period != period.number:
            return False
        if request.needs_ack:
            self.ctx.send(trader, m.Ack(request.side, request.sequence))
        if request.sequence <= period.sequences.get((trader, request.side), 0):
            return False
        period.sequences[trader, request.side] = request.sequence
        return True

    def on_cancel(self, sender: int, cancel: m.Cancel) -> None:
        if self.accept(sender, cancel):
            self.remove_order(sender, cancel.side)

    def remove_order(self, trader: int, side: m.Side) -> None:
        """Cancel the order of `trader` on `side`, if it has one."""
        if order := self.period.book.side(side).remove(trader):
            self.ctx.note(notes.Cancelled(trader, side, order.price, order.quantity))

    def on_bid(self, sender: int, bid: m.Bid) -> None:
        self.handle_order(sender, bid)

    def on_ask(self, sender: int, ask: m.Ask) -> None:
        self.handle_order(sender, ask)

    def handle_order(self, trader: int, order: m.Order) -> None:
        """Put an order in the book, and match it unless it has to wait for a call."""
        period = self.period
        if not self.accept(trader, order):
            return
        # The order was meant to replace one that has traded since. Accepting it would fill the trader twice.
        if trader in period.accounts and order.fills < period.accounts[trader].fills:
            self.ctx.note(notes.Rejected(trader, order.side))
            return
        period.quotes += 1
        period.last_order += 1
        resting = RestingOrder(period.last_order, trader, order.side, order.price, order.quantity)
        self.prevent_self_trade(resting)
        self.place(resting)
        best = period.book.side(order.side).best
        if best is not None and best.price == order.price:
            self.ctx.publish(m.QUOTES_TOPIC, m.Quote(order.side, order.price))
        self.ctx.note(notes.Placed(resting.number, trader, order.side, order.sequence))
        if period.quotes >= self._params.quotes:
            self.close_period()

    def prevent_self_trade(self, order: RestingOrder) -> None:
        """Cancel the same trader's order on the other side, if `order` could trade with it."""
        other_side = m.OPPOSITE[order.side]
        own = self.period.book.side(other_side).by_trader.get(order.trader)
        if own is not None and (order.price >= own.price if order.side == "bid" else order.price <= own.price):
            self.remove_order(order.trader, other_side)

    def place(self, order: RestingOrder) -> None:
        """Add `order` to the book by the rules of the mode."""
        side = self.period.book.side(order.side)
        if self._params.mode == "call":
            side.add(order)
        elif self._params.book == "full":
            side.add(order)
            self.match(order)
        elif side.best is None or _improves(order, side.best):
            side.add(order)
            side.keep_best_only()
            self.match(order)

    # Matching

    def match(self, incoming: RestingOrder) -> None:
        """Trade `incoming` against the other side for as long as the book is crossed, at the resting orders' prices."""
        while match := self.period.book.take_match():
            resting = match.ask if incoming.side == "bid" else match.bid
            self.execute(match, resting.price, resting.side)

    def schedule_call(self) -> None:
        self.ctx.set_timer("call", round(self._params.call_interval * SECOND))

    def call(self) -> None:
        """Trade all crossing orders at one price: the middle of the range in which supply equals demand."""
        book = self.period.book
        matches = list(iter(book.take_match, None))
        price = 0
        if matches:
            # The marginal pair must accept the price, and the best orders that are left must not want to trade at it.
            marginal, next_bid, next_ask = matches[-1], book.bids.best, book.asks.best
            low = max(marginal.ask.price, next_bid.price if next_bid else 0)
            high = min(marginal.bid.price, next_ask.price if next_ask else marginal.bid.price)
            price = (low + high) // 2
        for match in matches:
            self.execute(match, price, None)
        self.ctx.note(notes.Called(sum([match.quantity for match in matches]), price))
        self.schedule_call()

    def execute(self, match: Match, price: int, resting_side: m.Side | None) -> None:
        """Settle `match` at `price` and publish the trade."""
        self.period.last_trade += 1
        trade = m.Trade(self.period.last_trade, match.bid.trader, match.ask.trader, price, match.quantity, resting_side)
        self.settle(trade)
        self.trades.append(self.ctx, trade)
        self.ctx.note(
            notes.Traded(trade.number, trade.buyer, trade.seller, price, trade.quantity, match.bid, match.ask)
        )

    def settle(self, trade: m.Trade) -> None:
        """Move the money and the goods of `trade` between the two accounts."""
        accounts = self.period.accounts
        for trader in (trade.buyer, trade.seller):
            accounts[trader] = accounts.get(trader, Account()).after(trade, trader)


def _improves(order: RestingOrder, best: RestingOrder) -> bool:
    return order.price > best.price if order.side == "bid" else order.price < best.price
