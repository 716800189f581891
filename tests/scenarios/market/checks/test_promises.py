"""The invariants notice trades, orders and periods that are repeated or lost."""

import pytest

from scenarios.market.protocol.maker import Maker
from scenarios.market.protocol.trader import Trader
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class SettlesTwice(Maker):
    def settle(self, trade):
        super().settle(trade)
        super().settle(trade)


class IgnoresOwnTrades(Trader):
    def apply_trade(self, trade):
        pass


class OpensPeriodOnRestart(Maker):
    def on_restart(self):
        self.period.number -= 1
        self.open_period()


class AcceptsDuplicates(Maker):
    def accept(self, trader, request):
        self.period.sequences.clear()
        return super().accept(trader, request)


def test_the_market_maker_books_a_trade_once():
    assert_violates("trades-booked-once", Planted("market", SettlesTwice))


def test_a_trader_books_each_of_its_trades():
    assert_violates("trades-booked-once", Planted("market", IgnoresOwnTrades))


def test_a_period_opens_once():
    assert_violates(
        "each-round-once",
        Planted("market", OpensPeriodOnRestart),
        "at 100ms crash maker\nat 200ms restart maker",
        until=1,
    )


def test_a_duplicate_order_is_not_placed():
    assert_violates("orders-in-sequence", Planted("market", AcceptsDuplicates), "duplicate 100%", until=2)
