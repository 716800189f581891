"""Planted bugs in the market maker and the traders, for `hunt` to find."""

from msgspec.structs import replace

from scenarios.market.protocol.maker import Maker
from scenarios.market.protocol.messages import Trade
from scenarios.market.protocol.trader import Trader


class AcceptsLateOrders(Maker):
    """an order that crossed its trader's own trade is accepted"""

    def handle_order(self, trader, order):
        super().handle_order(trader, order.but(fills=1_000))


class SkipsReplacements(Maker):
    """an order that replaces another is not matched"""

    def place(self, order):
        side = self.period.book.side(order.side)
        if order.trader in side.by_trader:
            side.add(order)
        else:
            super().place(order)


class TradesAtLastPrice(Maker):
    """after a restart, the first trade repeats the price of the last one before it"""

    stale_price = None

    def on_restart(self):
        self.stale_price = getattr(self.trades.records[-1], "price", None) if self.trades.records else None
        super().on_restart()

    def execute(self, match, price, resting_side):
        super().execute(match, self.stale_price or price, resting_side)
        self.stale_price = None


class PaysPerTrade(Maker):
    """a seller is paid for one unit, whatever the quantity"""

    def settle(self, trade):
        super().settle(trade)
        account = self.period.accounts[trade.seller]
        self.period.accounts[trade.seller] = replace(account, cash=account.cash - (trade.quantity - 1) * trade.price)


class BooksDuplicates(Trader):
    """a trade that arrives twice is booked twice"""

    def on_record(self, sender, record):
        if record.position < self.position and isinstance(record.content, Trade):
            self.apply(record.content)
        super().on_record(sender, record)


FAULTY = (
    AcceptsLateOrders,
    SkipsReplacements,
    TradesAtLastPrice,
    PaysPerTrade,
    BooksDuplicates,
)
