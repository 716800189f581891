"""Each invariant of the market fails when the rule behind it is broken."""

import pytest
from msgspec.structs import replace

from scenarios.launch import launch
from scenarios.market.protocol import book
from scenarios.market.protocol.maker import Maker
from scenarios.market.protocol.solvers import Aggregator
from scenarios.market.protocol.trader import Trader
from tests.scenarios.market import planted
from tests.scenarios.market.support import MANUAL
from tests.support.planted import Planted, with_fault

TWO_ASKS = "at 1s ask s-1 2 90\nat 2s ask s-2 2 90\nat 3s bid b-1 3 95"


class ForgetsSales(Maker):
    """a restart loses the goods that sellers have delivered"""

    def on_restart(self):
        accounts = self.period.accounts
        for trader, account in accounts.items():
            accounts[trader] = replace(account, goods=max(0, account.goods))
        super().on_restart()


def failing(scenario, params, script="", until=10):
    sim = launch(scenario, params, 1, script)
    sim.run(until=until)
    assert not sim.failures
    return {one["name"] for one in sim.invariants() if not one["holds"]}


@pytest.mark.parametrize(
    ("bug", "params", "script", "invariant"),
    [
        (planted.PaysPerTrade, MANUAL, TWO_ASKS, "money-conserved"),
        (planted.PaysPerTrade, MANUAL, TWO_ASKS, "accounts-agree"),
        (
            ForgetsSales,
            MANUAL,
            f"{TWO_ASKS}\nat 4s crash maker\nat 5s restart maker\nat 6s bid b-2 1 95",
            "goods-conserved",
        ),
        (planted.SkipsReplacements, MANUAL, f"at 0s bid b-1 1 50\n{TWO_ASKS}", "book-not-crossed"),
        (planted.AcceptsLateOrders, {"rate": 50, "quotes": 300, "periods": 1}, "", "no-double-fill"),
    ],
)
def test_a_planted_bug_violates_its_invariant(bug, params, script, invariant):
    assert invariant in failing(with_fault(Planted("market", bug)), params, script)
    assert not failing("market", params, script)


def test_newest_first_violates_price_time_priority(monkeypatch):
    monkeypatch.setattr(book, "priority", lambda order: (order.price, -order.number))
    assert failing("market", MANUAL, TWO_ASKS) == {"price-time-priority"}


def test_a_trader_that_never_polls_does_not_catch_up(monkeypatch):
    script = f"at 0.5s partition b-3 | *\n{TWO_ASKS}\nat 4s heal"
    assert not failing("market", MANUAL, script)
    monkeypatch.setattr(Trader, "poll", lambda self: None)
    assert failing("market", MANUAL, script) == {"subscribers-catch-up"}


def test_a_minority_verdict_is_a_violation(monkeypatch):
    monkeypatch.setattr(Aggregator, "compile", lambda self: not self.answers[1])
    assert failing("market", {"mode": "solvers", "questions": 1}) == {"majority-verdict"}


@pytest.mark.parametrize(("mode", "host"), [("call", "maker"), ("solvers", "aggregator")])
def test_the_run_does_not_complete_without_its_host(mode, host):
    assert "run-completes" in failing("market", {"mode": mode}, f"at 1s crash {host}", until=3)
