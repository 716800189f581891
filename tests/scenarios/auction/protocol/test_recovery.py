"""After a lost message or a slow period, the market works as well as it did before."""

from typing import Any

import pytest

from engine.base.duration import SECOND
from engine.declarations.agent import flat_state
from scenarios.auction.protocol.manager.agent import Manager
from swarmscope import simulate
from tests.support.handlers import agent_named

pytestmark = pytest.mark.integration

SLOW_PERIOD = "at 5s latency 500ms\nat 15s latency default\n"


@pytest.mark.parametrize("crash", ["", "at 1s crash c-01\n"], ids=["all reply", "one has crashed"])
def test_the_timeouts_return_to_their_initial_values_after_a_slow_period(crash: str) -> None:
    sim = simulate("auction", seed=13000, until=15, script=crash + SLOW_PERIOD, preset="demo")
    manager, initial = agent_named(sim, "m-1"), sim.params.reply_timeout
    assert manager.bidding.bid_window > initial and manager.replicator.copy_timeout > initial
    sim.run(until=30)
    assert manager.bidding.bid_window == manager.replicator.copy_timeout == initial


def test_an_earlier_slow_period_does_not_make_a_crash_worse() -> None:
    alone, later = (
        simulate("auction", seed=13000, until=120, script=earlier + "at 30s crash c-01", preset="demo").metrics()
        for earlier in ("", SLOW_PERIOD)
    )
    assert later["tasks_expired"] == 0 and later["wait_mean"] < 1.5 * alone["wait_mean"]


def test_a_contractor_whose_bid_was_lost_wins_the_next_round() -> None:
    params = {"continuous": False, "contractors": 1, "tasks": 1}
    sim = simulate("auction", params, 1, script="drop bid", preset="demo")
    assert [record.tries for record in agent_named(sim, "m-1").tasks.values()] == [2]
    assert sim.metrics()["wait_mean"] == pytest.approx(1.9, abs=0.05)


def test_duplicates_do_not_raise_the_prices() -> None:
    plain, duplicated = (
        simulate("auction", seed=1, until=60, script=script, preset="demo").metrics()["revenue_mean"]
        for script in ("", "duplicate 30%")
    )
    assert duplicated == pytest.approx(plain, rel=0.05)


@pytest.mark.parametrize(("name", "value"), [("copy_timeout", 30_000), ("bid_window", 3 * SECOND // 2)])
def test_a_manager_keeps_its_own_timeout_through_a_start_and_a_restart(name: str, value: int, monkeypatch) -> None:
    init = Manager.__init__

    def init_with_own_timeout(self: Manager, *args: Any, **kwargs: Any) -> None:
        init(self, *args, **kwargs)
        setattr(self.replicator if name == "copy_timeout" else self.bidding, name, value)

    monkeypatch.setattr(Manager, "__init__", init_with_own_timeout)
    sim = simulate("auction", {"latency": 0.001}, 1, 3, script="at 3.5s crash m-1\nat 4s restart m-1", preset="demo")
    assert flat_state(agent_named(sim, "m-1"))[name] == value
    sim.run(until=10)
    assert flat_state(agent_named(sim, "m-1"))[name] == value
