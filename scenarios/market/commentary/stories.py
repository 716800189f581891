"""The stories of a market maker that gets no orders, and of its return with the same order book."""

from engine.base.plural import plural
from engine.declarations.stories import (
    Stories,
    Story,
    StoryStop,
    screen_time,
    stage,
    violation_stop,
)
from engine.runtime.stories.change import FaultOrRepair
from engine.views.stopped import running
from scenarios.common.silence import is_silent
from scenarios.common.stops import fitting_stop
from scenarios.market.commentary.obstacles import obstacles
from scenarios.market.protocol import notes
from scenarios.market.protocol.book import RestingOrder
from scenarios.market.protocol.messages import HOST
from scenarios.market.protocol.trader import Trader
from scenarios.market.queries.cluster import maker_of
from scenarios.market.queries.equilibrium import schedules_of
from scenarios.market.queries.run import MarketRun

HALT_S = 8  # on the screen, before the suggested restart; long enough for a busy market to trade
SETTLEMENT_TIMEOUT_S = 8  # on the screen; a trader that is cut off never hears of its trade
BUSY_BOOK_ORDERS = 3  # on each side


def has_busy_book(sim: MarketRun) -> bool:
    """Return whether a later period has many orders, one of them beyond the equilibrium price, but no trade yet."""
    period, (_, _, equilibrium) = maker_of(sim).period, schedules_of(sim)
    bids, asks = period.book.bids.orders, period.book.asks.orders
    if not (period.is_open and period.last_trade and equilibrium) or min(len(bids), len(asks)) < BUSY_BOOK_ORDERS:
        return False
    return not period.accounts and not bids[0].price < equilibrium.price < asks[0].price


def has_missed_trades(sim: MarketRun) -> bool:
    """Return whether trading has been halted for long enough to differ from a run without the fault."""
    halt = sim.fault_log.stories.latest
    return not isinstance(halt, Halt) or sim.now - halt.start >= screen_time(sim, HALT_S)


def _orders(sim: MarketRun) -> list[RestingOrder]:
    book = maker_of(sim).period.book
    return [*book.bids.orders, *book.asks.orders]


def _is_halted(sim: MarketRun) -> bool:
    """Return whether the market maker has stopped, or no running trader can reach it."""
    traders = running(sim, Trader)
    return not sim.is_up(HOST) or (bool(traders) and all(is_silent(sim, one.id, HOST) for one in traders))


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
            return fitting_stop(
                f"The market maker crashed with {orders} in its durable book. Only it matches orders, "
                "and it has no backup.",
                f"maker, which has no backup, crashed with {orders}.",
                tone="warn",
            )
        rule = "only the market maker matches orders"
        return fitting_stop(
            f"{self.change.cause}. Trading halted with {orders} in the book, because {rule}.",
            f"Trading halted, as {rule}.",
            tone="warn",
        )


class Resumption(Story):
    """Follows the same `orders` to the first trade after the repair."""

    hears = (notes.Placed, notes.Traded, notes.Closed)

    def __init__(self, sim: MarketRun, halt: Halt) -> None:
        super().__init__(sim)
        self.orders, self.accounts, self.fault = halt.orders, halt.accounts, halt.fault

    @classmethod
    def at_change(cls, sim: MarketRun, change: FaultOrRepair) -> Story | None:
        halt = change.previous
        return cls(sim, halt) if isinstance(halt, Halt) and change.is_repair and not maker_of(sim).is_finished else None

    def open(self, sim: MarketRun) -> StoryStop:
        repair, brief = self.change.cause, "maker came back"
        if self.change.has_restarted(sim, HOST):
            repair, brief = "The market maker restarted from its durable state", "maker restarted from disk"
        if _orders(sim) != self.orders or maker_of(sim).period.accounts != self.accounts:
            self.orders = [order for order in self.orders if order in _orders(sim)]
            changed = f"The book had changed since the {self.fault}."
            return fitting_stop(f"{repair}. {changed}", f"{brief}, with a changed book.")
        orders = f"{plural(len(self.orders), 'order')} (*)" if self.orders else "empty book"
        return fitting_stop(
            f"{repair}. maker had the same {orders} and the same accounts as before the {self.fault}.",
            f"{brief} with the same {orders}.",
        )

    @stage("Wait for a trade", "Nothing was traded")
    def trade(self, sim: MarketRun) -> StoryStop | None:
        noted = self.first(notes.Traded)
        if noted is None:
            placed = self.first(notes.Placed)
            closed = self.first(notes.Closed, lambda note: note.index >= placed.index) if placed else None
            text = "maker accepted orders again, but none matched before the period closed."
            return fitting_stop(text, "No orders matched before the period closed.", note=closed) if closed else None
        trade, numbers = noted.data, [order.number for order in self.orders]
        deal = f"{sim.names[trade.buyer]} bought from {sim.names[trade.seller]} at {trade.price}"
        if stored := next((order for order in (trade.bid, trade.ask) if order.number in numbers), None):
            return fitting_stop(
                f"{deal}. The {stored.side} of {sim.names[stored.trader]} at {stored.price} was one of the orders (*) "
                f"from before the {self.fault}.",
                f"{deal}, with {sim.names[stored.trader]}'s stored {stored.side}.",
                note=noted,
            )
        rule = " A stored order (*) stays until it trades or its trader replaces it." if self.orders else ""
        return fitting_stop(f"{deal}, with two new orders.{rule}", f"{deal}, with two new orders.", note=noted)

    @stage("Check the accounts", "The accounts were not checked")
    def verdict(self, sim: MarketRun) -> StoryStop | None:
        traded = self.first(notes.Traded)
        if traded and sim.now - traded.time < screen_time(sim, SETTLEMENT_TIMEOUT_S) and not _is_settled(sim):
            return None
        return violation_stop(sim) or fitting_stop(
            "No money or goods were lost, because the market maker records each trade in its durable state, "
            "in both accounts at once.",
            "No money or goods were lost, as the accounts are durable.",
            tone="good",
        )


def followed(sim: MarketRun) -> Halt | Resumption | None:
    """Return the story whose orders the book marks."""
    stories = sim.fault_log.stories
    story = stories.latest if isinstance(stories.latest, Halt) else stories.current
    return story if isinstance(story, Halt | Resumption) else None


STORIES = Stories(responses=(Halt, Resumption), obstacles=obstacles)
