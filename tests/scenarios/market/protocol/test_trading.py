"""The two auctions: matching, cancellation, strategies, faults and invalid input."""

import pickle

import pytest

from engine.base.errors import CommandError, ParameterError
from scenarios.launch import launch
from scenarios.market.queries.equilibrium import schedules, schedules_of, surplus_of
from tests.scenarios.market.support import MANUAL, notes_of, resting, run_market, run_orders, tape
from tests.support.demos import assert_safe, demo, partition_command

SMALL = {"buyers": 4, "sellers": 4, "quotes": 40, "periods": 2}


def test_a_partly_filled_order_keeps_its_place():
    sim = run_orders("bid b-1 5 90", "bid b-2 5 90", "ask s-1 2 80", "ask s-2 4 90")
    assert tape(sim) == [("b-1", "s-1", 2, 90), ("b-1", "s-2", 3, 90), ("b-2", "s-2", 1, 90)]
    assert resting(sim, "bid") == [("b-2", 4, 90)]
    assert (sim.agents[1].account.goods, sim.agents[1].account.cash) == (5, -450)


def test_a_replaced_order_loses_its_place():
    sim = run_orders("ask s-1 1 90", "ask s-2 1 90", "ask s-1 2 90", "bid b-1 1 83")
    assert resting(sim, "ask") == [("s-2", 1, 90), ("s-1", 2, 90)]
    assert sim.metrics()["spread"] == 7


def test_a_cancelled_order_does_not_trade():
    sim = run_orders("ask s-1 1 90", "withdraw s-1", "bid b-1 1 100")
    assert (tape(sim), resting(sim, "ask"), sim.metrics()["cancelled"]) == ([], [], 1)


def test_an_order_cancels_its_traders_own_order_instead_of_trading_with_it():
    sim = run_orders("ask s-1 1 90", "ask s-2 1 95", "bid s-1 1 100")
    assert (tape(sim), resting(sim, "ask"), sim.metrics()["cancelled"]) == ([("s-1", "s-2", 1, 95)], [], 1)


def test_a_cancellation_that_overtakes_its_order_still_cancels_it():
    script = "at 1s latency 2s\nat 1s ask s-1 1 90\nat 1.1s latency 10ms\nat 1.1s withdraw s-1"
    assert resting(run_market(script, until=10, **MANUAL), "ask") == []


def test_a_lost_order_is_resent_and_a_duplicated_one_trades_once():
    script = "at 1s loss 100%\nat 1s ask s-1 1 90\nat 1s bid b-1 2 90\nat 2s loss 0%\nat 2s duplicate 100%"
    sim = run_market(script, until=15, **MANUAL)
    assert tape(sim) == [("b-1", "s-1", 1, 90)]
    assert not any(trader.unacknowledged for trader in sim.agents[1:])


def test_with_the_best_orders_only_a_worse_order_is_dropped_and_a_trade_clears_both():
    orders = ("bid b-1 1 50", "bid b-2 1 60", "bid b-2 1 55", "bid b-3 1 60")
    assert resting(run_orders(*orders, book="best"), "bid") == [("b-2", 1, 60)]
    sim = run_orders(*orders, "ask s-1 1 40", book="best")
    assert (tape(sim), resting(sim, "bid")) == ([("b-2", "s-1", 1, 60)], [])


def test_a_call_trades_at_one_price_that_no_remaining_order_wants():
    orders = ("bid b-1 2 120", "bid b-2 1 110", "bid b-3 1 96", "ask s-1 1 60", "ask s-2 2 70", "ask s-3 1 100")
    sim = run_orders(*orders, mode="call", call_interval=7)
    assert (tape(sim), sim.metrics()["spread"]) == ([], None)
    sim.run(until=8)
    assert tape(sim) == [("b-1", "s-1", 1, 98), ("b-1", "s-2", 1, 98), ("b-2", "s-2", 1, 98)]
    assert sim.metrics()["spread"] == 4


def test_a_period_closes_after_its_quotes_or_when_the_orders_stop():
    assert [closed.quotes for closed in notes_of(run_market(**SMALL), "closed")] == [40, 40]
    sim = run_market(values="200", costs="1", quotes=1000, periods=1)
    assert sim.over == "the market has closed with an efficiency of 100%"
    assert notes_of(sim, "closed")[0].quotes < 1000


@pytest.mark.parametrize("strategy", ["zero-intelligence", "adaptive"])
@pytest.mark.parametrize("mode", ["double-auction", "call"])
def test_constrained_traders_never_trade_at_a_loss(mode, strategy):
    sim = run_market(mode=mode, strategy=strategy, **SMALL)
    trades = notes_of(sim, "traded")
    assert trades
    assert all(sim.agents[trade.seller].limit <= trade.price <= sim.agents[trade.buyer].limit for trade in trades)


@pytest.mark.integration
def test_adaptive_traders_find_the_equilibrium_and_a_spoofer_moves_the_price_its_way():
    params = {"strategy": "adaptive", "buyers": 7, "sellers": 7, "quotes": 120, "periods": 5}
    honest = run_market(**params).metrics()
    assert honest["price_error"] < 0.05 < 0.9 < honest["efficiency"]
    seller = run_market("at 0s byzantine s-1 spoof", **params).metrics()
    buyer = run_market("at 0s byzantine b-1 spoof", **params).metrics()
    assert buyer["mean_price"] < honest["mean_price"] < seller["mean_price"]
    assert seller["cancelled"] > 10


def test_a_spoofer_that_turns_honest_cancels_its_fake_order():
    sim = run_orders("bid b-1 1 50", "ask s-1 1 90")
    sim.apply("byzantine s-2 spoof")
    sim.run(until=2.1)
    assert resting(sim, "bid")[0] == ("s-2", 10, 70)
    sim.apply("byzantine s-2 honest")
    sim.run(until=3)
    assert resting(sim, "bid") == [("b-1", 1, 50)]


def test_a_restarted_trader_recovers_its_account_and_does_not_trade_again():
    sim = run_market("at 20s crash b-1\nat 21s restart b-1", values="200", costs="1,1", quotes=50, periods=1)
    assert sim.metrics()["trades"] == sim.agents[1].account.goods == 1


def test_a_trader_that_joins_trades_and_moves_the_equilibrium():
    sim = run_market("at 1s join 1 seller", values="200,200", costs="1", quotes=100, periods=1)
    assert sorted(seller for _, seller, _, _ in tape(sim)) == ["s-1", "s-2"]
    assert sim.metrics()["efficiency"] == 1


def test_a_trader_that_leaves_moves_the_equilibrium_but_one_that_crashes_does_not():
    sim = run_orders("crash b-1")
    assert schedules_of(sim).demand == (150, 105, 60)
    sim.apply("leave b-2")
    assert schedules_of(sim).demand == (150, 60)
    sim.apply("leave role:buyer,role:seller")
    assert sim.scenario.stage(sim).parts[0].equilibrium is None


@pytest.mark.integration
@pytest.mark.parametrize("script", ["at 0s loss 40%", "at 0s latency 3s"])
def test_the_market_closes_on_a_bad_network(script):
    sim = run_market(script, **SMALL)
    assert sim.over.startswith("the market has closed")
    assert sim.metrics()["trades"]


@pytest.mark.integration
def test_the_default_partition_lowers_the_efficiency():
    sim = demo("market")
    sim.apply(partition_command(sim))
    sim.run(until=60)
    assert sim.metrics()["efficiency"] < 0.2


@pytest.mark.integration
def test_the_demo_keeps_a_bounded_state():
    sim = demo("market")
    sim.run(until=400)
    assert sim.metrics()["trades"] > len(sim.meters.tables["trades"])
    assert len(pickle.dumps([agent.state() for agent in sim.agents])) < 8_000
    assert_safe(sim)


def test_the_equilibrium():
    assert schedules_of(launch("market", {}, 1)).equilibrium == (5, 100, 105, 275)
    assert schedules([90, 80], [10]).equilibrium == (1, 80, 90, 80)
    assert schedules([10], [20]).equilibrium is None
    assert run_market(values="10", costs="20", quotes=5, periods=1).metrics()["efficiency"] is None


@pytest.mark.parametrize(
    ("side", "goods", "surplus"),
    [
        ("bid", 0, 0),
        ("bid", 1, 70),
        ("bid", 3, 70),
        ("bid", -1, -200),
        ("ask", -1, -70),
        ("ask", -2, -270),
        ("ask", 2, 0),
    ],
)
def test_the_surplus_of_a_position(side, goods, surplus):
    assert surplus_of(side, 70, goods, 200) == surplus


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"values": "100,abc"}, "give whole prices from 1"),
        ({"costs": "1,000"}, "give whole prices from 1"),
        ({"costs": "9.5"}, "give whole prices from 1"),
        ({"values": ","}, "give whole prices from 1"),
        ({"values": "300"}, "300 is above max_price=200"),
        ({"values": "5," * 1001}, "it has 1,001 prices, but the limit is 1,000"),
    ],
)
def test_invalid_limits_are_refused(params, message):
    with pytest.raises(ParameterError, match=message):
        launch("market", params, 1)


@pytest.mark.parametrize(
    ("params", "command", "message"),
    [
        ({}, "bid b-01 0 100", "the quantity must be 1 to 1,000, not 0"),
        ({}, "ask s-01 1 201", "the price must be 1 to 200"),
        ({}, "withdraw maker", "maker does not have the role trader"),
        ({}, "bid b-02 1 100", "b-02 is down"),
        ({"mode": "solvers"}, "withdraw sol-1", "there are no traders with mode=solvers"),
    ],
)
def test_an_invalid_command_is_refused(params, command, message):
    sim = launch("market", params, 1)
    sim.apply(f"crash {sim.names[2]}")
    with pytest.raises(CommandError, match=message):
        sim.apply(command)
