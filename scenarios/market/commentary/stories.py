"""The stories of a market maker that gets no orders, and of its return with the same order book."""

from __future__ import annotations

from engine.base.duration import format_moment, format_span
from engine.base.plural import plural
from engine.declarations.stories import (
    Stories,
    Story,
    StoryStop,
    fitting_brief,
    fitting_text,
    screen_time,
    stage,
    violation_stop,
)
from engine.runtime.stories.change import FaultOrRepair
from engine.views.stopped import running
from scenarios.common.silence import is_silent
from scenarios.market.commentary.obstacles import obstacles
from scenarios.market.protocol import notes
from scenarios.market.protocol.book import RestingOrder
from scenarios.market.protocol.messages import HOST
from scenarios.market.protocol.trader import Trader
from scenarios.market.queries.cluster import maker_of
from scenarios.market.queries.equilibrium import schedules_of
from scenarios.market.queries.run import MarketRun

OUTAGE_SHOWN_S = 8  # on the screen; long enough for a busy market to trade
SETTLEMENT_TIMEOUT_S = 8  # on the screen; a trader that is cut off never hears of its trade
BUSY_BOOK_ORDERS = 3  # on each side


def has_busy_book(sim: MarketRun) -> bool:
    """Return whether a later period has many orders, one of them beyond the equilibrium price, but no trade yet."""
    period, (_, _, equilibrium) = maker_of(sim).period, schedules_of(sim)
    bids, asks = period.book.bids.orders, period.book.asks.orders
    if not (period.is_open and period.last_trade and equilibrium) or min(len(bids), len(asks)) < BUSY_BOOK_ORDERS:
        return False
    return not period.accounts and not bids[0].price < equilibrium.price < asks[0].price


def _orders(sim: MarketRun) -> list[RestingOrder]:
    book = maker_of(sim).period.book
    return [*book.bids.orders, *book.asks.orders]


def _is_halted(sim: MarketRun) -> bool:
    """Return whether the market maker has stopped, or no running trader can reach it."""
    traders = running(sim, Trader)
    return not sim.lifecycle.is_up(HOST) or (bool(traders) and all(is_silent(sim, one.id, HOST) for one in traders))


def _is_settled(sim: MarketRun) -> bool:
    """Return whether each running trader that has traded has the same account as the market maker keeps for it."""
    accounts = maker_of(sim).period.accounts
    return all(one.account == accounts[one.id] for one in running(sim, Trader) if one.id in accounts)


class Halt(Story):
    """Follows the `orders` that were in the book when trading stopped. `fault` is a word such as `crash`."""

    def __init__(self, sim: MarketRun, fault: str) -> None:
        super().__init__(sim)
        self.orders, self.fault = _orders(sim), fault
        self.accounts = dict(maker_of(sim).period.accounts)

    @classmethod
    def at_change(cls, sim: MarketRun, change: FaultOrRepair) -> Story | None:
        if not (sim.params.is_trading and sim.params.rate and _is_halted(sim)) or maker_of(sim).is_finished:
            return None
        is_cause = any(change.separates(trader.id, HOST) for trader in running(sim, Trader))
        if isinstance(change.previous, Halt):
            change.previous.fault = "faults" if is_cause else change.previous.fault
            return change.previous
        return cls(sim, change.noun) if is_cause and HOST not in sim.lifecycle.left else None

    def open(self, sim: MarketRun) -> StoryStop:
        orders = f"{plural(len(self.orders), 'order')} (*)" if self.orders else "no orders"
        if sim.lifecycle.is_down(HOST):
            return StoryStop(
                f"The market maker crashed with {orders} in its book. The book and the traders' accounts are in its "
                "durable state, which survives a crash. Trading halts.",
                f"maker crashed with {orders} in its durable book. Trading halts.",
            )
        harm = f"Trading halts, with {orders} in the book."
        brief = fitting_brief(f"{self.change.cause}, so no new order can trade.", harm)
        return StoryStop(fitting_text(f"{self.change.cause}. {harm}", harm), brief)

    @stage("Watch the outage", "The outage did not last")
    def halt(self, sim: MarketRun) -> StoryStop | None:
        return self.restate(sim)

    def restate(self, sim: MarketRun) -> StoryStop | None:
        if (waited := sim.now + 1 - self.start) < screen_time(sim, OUTAGE_SHOWN_S):
            return None
        brief = f"Trading has been halted for {format_span(waited)}."
        effect = f"nothing new can trade until {'a trader can reach it' if sim.lifecycle.is_up(HOST) else 'it runs'}"
        if self.orders and not sim.lifecycle.is_up(HOST):
            repair = "restarts" if sim.lifecycle.is_down(HOST) else "thaws"
            effect = f"its {plural(len(self.orders), 'stored order')} (*) cannot trade until it {repair}"
        rule = f"Only the market maker accepts and matches orders, and it has no backup, so {effect}."
        return StoryStop(f"{brief} {rule}", brief, tone="warn")


class Resumption(Story):
    """Follows the same `orders` to the first trade after the repair."""

    hears = (notes.Placed, notes.Traded, notes.Closed)

    def __init__(self, sim: MarketRun, halt: Halt) -> None:
        super().__init__(sim)
        self.orders, self.accounts, self.fault = halt.orders, halt.accounts, halt.fault
        self.outage = sim.now - halt.start

    @classmethod
    def at_change(cls, sim: MarketRun, change: FaultOrRepair) -> Story | None:
        halt = change.previous
        return cls(sim, halt) if isinstance(halt, Halt) and change.is_repair and not maker_of(sim).is_finished else None

    def open(self, sim: MarketRun) -> StoryStop:
        repair, brief = self.change.cause, "maker is back"
        if self.change.has_restarted(sim, HOST):
            repair, brief = "The market maker restarted from its durable state", "maker restarted"
        if _orders(sim) != self.orders or maker_of(sim).period.accounts != self.accounts:
            self.orders = [order for order in self.orders if order in _orders(sim)]
            changed = f"its book has changed since the {self.fault}"
            return StoryStop(f"{repair}. Orders reach maker again, but {changed}.", f"{brief}, but {changed}.")
        orders = f"{plural(len(self.orders), 'order')} (*)" if self.orders else "empty book"
        book = f"The book has the same {orders} as" if self.orders else "The book is empty, as it was"
        return StoryStop(
            f"{repair}. {book} before the {self.fault}, and each account has the same cash and goods.",
            f"{brief} with the same {orders} and accounts.",
        )

    @stage("Wait for a trade", "Nothing was traded")
    def trade(self, sim: MarketRun) -> StoryStop | None:
        noted = self.first(notes.Traded)
        if noted is None:
            placed = self.first(notes.Placed)
            closed = self.first(notes.Closed, lambda note: note.index >= placed.index) if placed else None
            text = "maker accepted orders again, but none matched before the period closed."
            return StoryStop(text, note=closed) if closed else None
        trade, numbers = noted.data, [order.number for order in self.orders]
        deal = f"{sim.names[trade.buyer]} bought from {sim.names[trade.seller]} at {trade.price}"
        if stored := next((order for order in (trade.bid, trade.ask) if order.number in numbers), None):
            return StoryStop(
                f"Trading resumed: {deal}. The {stored.side} of {sim.names[stored.trader]} at {stored.price} was "
                f"one of the orders (*) from before the {self.fault}.",
                f"{deal}, with {sim.names[stored.trader]}'s stored {stored.side}.",
                noted,
            )
        rule = f"An order from before the {self.fault} (*) stays in the book until it trades or its trader replaces it."
        return StoryStop(
            f"Trading resumed: {deal}. Both orders were new.{f' {rule}' if self.orders else ''}",
            f"Trading resumed with new orders: {deal}.",
            noted,
        )

    @stage("Check the accounts", "The accounts were not checked")
    def verdict(self, sim: MarketRun) -> StoryStop | None:
        traded = self.first(notes.Traded)
        if traded and sim.now - traded.time < screen_time(sim, SETTLEMENT_TIMEOUT_S) and not _is_settled(sim):
            return None
        accounts, outage = maker_of(sim).period.accounts.values(), format_span(self.outage)
        paid, received = (sum([max(0, sign * account.cash) for account in accounts]) for sign in (-1, 1))
        bought, sold = (sum([max(0, sign * account.goods) for account in accounts]) for sign in (1, -1))
        cost = f"The {self.fault} stopped trading for {outage}."
        return violation_stop(sim, cost) or StoryStop(
            f"No money or goods were lost: by {format_moment(sim.now + 1)}, this period's buyers paid {paid:,} "
            f"for {plural(bought, 'unit')}, and sellers received {received:,} for {sold:,}. {cost}",
            f"No money or goods were lost; trading stopped for {outage}.",
            tone="good",
        )


def followed(sim: MarketRun) -> Halt | Resumption | None:
    """Return the story whose orders the book marks."""
    stories = sim.fault_log.stories
    story = stories.latest if isinstance(stories.latest, Halt) else stories.current
    return story if isinstance(story, Halt | Resumption) else None


STORIES = Stories(responses=(Halt, Resumption), obstacles=obstacles)
