"""Trading between neighbours: no task is lost or duplicated, and the total cost never rises."""

import math
from itertools import pairwise
from typing import Any

import pytest

from engine.simulation import Simulation
from scenarios.auction.protocol import workload
from scenarios.auction.protocol.messages import Transfer
from scenarios.auction.protocol.trader import HeldTask, Order, Trader
from scenarios.launch import launch
from swarmscope import simulate
from tests.support.invariants import violations


def play(seed: int = 1, until: float | None = None, script: str = "", **params: Any) -> Simulation:
    return simulate("auction", params={"mode": "neighbours", **params}, seed=seed, until=until, script=script)


def traders(sim: Simulation) -> list[Trader]:
    return [one for one in sim.agents if isinstance(one, Trader)]


def notes(sim: Simulation, kind: str) -> list[Any]:
    return [note for note in sim.trace.notes if note.kind == kind]


def test_there_is_no_manager() -> None:
    sim = play(until=1)
    assert {agent.role for agent in sim.agents} == {"contractor"}


@pytest.mark.parametrize("topology", ["ring", "mesh", "small-world"])
def test_each_trade_lowers_the_cost_and_trading_ends_in_a_local_optimum(topology: str) -> None:
    sim = play(tasks=1, topology=topology, contractors=12, seed=4)
    [task] = workload.scheduled_tasks(sim.params, 4)
    costs = [one.task_cost(task) for one in traders(sim)]
    path = [task.market] + [note.data["to"] for note in notes(sim, "traded")]
    assert all(costs[a] > costs[b] for a, b in pairwise(path))
    assert all(sim.topology.connected(a, b) for a, b in pairwise(path))
    [paid] = notes(sim, "paid")
    last = paid.data["to"]
    assert last == path[-1]
    assert all(costs[other] >= costs[last] for other in sim.topology.neighbours(last)), "no trade helps any more"
    assert notes(sim, "paid")[0].data["amount"] >= costs[last]


def test_a_task_that_no_neighbour_can_do_is_refused() -> None:
    sim = play(tasks=20, contractors=2, skills=1, gap=2)
    values = sim.metrics()
    assert values["tasks_refused"] > 0 and values["tasks_done"] + values["tasks_refused"] == 20
    assert violations(sim) == {}


def test_executors_earn_all_payments_at_no_loss() -> None:
    sim = play(tasks=30, seed=2)
    assert sum(one.earned for one in traders(sim)) == pytest.approx(sim.meters.distributions["payment"].total)
    assert all(one.profit >= 0.0 for one in traders(sim))


@pytest.mark.integration
@pytest.mark.parametrize("loss", [0.1, 0.4])
def test_lost_messages_lose_and_double_no_task(loss: float) -> None:
    for seed in range(4):
        sim = play(seed, tasks=20, loss=loss, topology="small-world", deadline=300)
        assert sim.metrics()["tasks_done"] == 20
        begun = [note.data["task"] for note in notes(sim, "began")]
        assert len(begun) == len(set(begun)) == 20, "each was begun by one agent, once"
        assert violations(sim) == {}


def holders(sim: Simulation, name: str) -> list[str]:
    """Return the traders that hold task `name` and are not transferring it."""
    return [one.name for one in traders(sim) if name in one.held and one.held[name].state != "giving"]


def test_at_any_moment_at_most_one_agent_has_a_task() -> None:
    for seed in range(4):
        sim = launch("auction", {"mode": "neighbours", "loss": 0.3, "tasks": 12, "topology": "ring"}, seed)
        while not sim.over:
            sim.run(events=3)
            for number in range(1, 13):
                assert len(holders(sim, workload.task_name(number, 12))) <= 1


@pytest.mark.integration
def test_a_crash_during_a_trade_loses_no_task_after_a_restart() -> None:
    for seed in range(8):
        sim = launch("auction", {"mode": "neighbours", "tasks": 10, "gap": 0.2, "deadline": 100}, seed)
        sim.run(until=0.5 + 0.05 * seed)
        sim.apply("crash c-01,c-03,c-05")
        sim.run(until=6)
        sim.apply("restart c-01,c-03,c-05")
        sim.finish()
        assert sim.metrics()["tasks_done"] == 10
        assert violations(sim) == {}


def test_tasks_of_a_departed_trader_expire() -> None:
    sim = launch("auction", {"mode": "neighbours", "tasks": 16, "gap": 0.1, "contractors": 4}, 3)
    sim.run(until=1.5)
    assert traders(sim)[1].held
    sim.apply("leave c-02")
    sim.finish()
    values = sim.metrics()
    assert values["tasks_expired"] > 0
    assert sim.over.startswith("every task has ended")
    assert violations(sim) == {}


@pytest.mark.integration
def test_a_defaulter_is_avoided() -> None:
    sim = play(tasks=150, script="at 0s byzantine c-01 defaulter", deadline=10)
    assert sim.metrics()["tasks_expired"] >= 1
    assert sum(one.distrusts(0) for one in traders(sim)) >= 4
    trades = [note.time for note in notes(sim, "traded") if note.data["to"] == 0]
    assert len([time for time in trades if time > 45e6]) < len([time for time in trades if time <= 30e6])


@pytest.mark.integration
def test_an_agent_that_joins_is_traded_with() -> None:
    sim = play(tasks=60, script="at 1s join 3")
    assert [note for note in notes(sim, "traded") if note.data["to"] >= 8]
    assert violations(sim) == {}


def test_a_task_without_the_skill_has_infinite_cost() -> None:
    sim = play(until=0.1, skills=1)
    one = traders(sim)[0]
    tasks = [task for task in workload.scheduled_tasks(sim.params, 1) if task.needs not in one.profile.skills]
    assert tasks and all(one.task_cost(task) == math.inf for task in tasks)


def test_holds_is_resent_until_it_arrives() -> None:
    sim = launch("auction", {"mode": "neighbours", "contractors": 2, "tasks": 0}, 1)
    sim.run(until=0.1)
    taker, owner = sim.agents[0], sim.agents[1]
    assert isinstance(taker, Trader) and isinstance(owner, Trader)
    task = workload.make_task(sim.params, 1, 1, owner.id, 0)
    owner.tasks[task.id] = Order(task)
    sim.apply("partition c-01 | c-02")
    taker.held[task.id] = HeldTask(task, 1.0, 1.0, "working", path=(1,), round=3)
    taker._notify_owner(task, 3)
    sim.run(until=30)
    assert owner.tasks[task.id].holder == -1
    sim.apply("heal")
    sim.run(until=40)
    assert owner.tasks[task.id].holder == taker.id


@pytest.mark.parametrize("round", [0, 10**12])
def test_a_corrupted_transfer_does_not_duplicate_a_task(round: int) -> None:
    for seed in range(6):
        sim = launch("auction", {"tasks": 14, "gap": 0.4, "mode": "neighbours", "topology": "ring", "skills": 2}, seed)
        while not any(isinstance(event[5], Transfer) for event in sim.calendar):
            sim.step()
        sim.apply(f"edit m{next(e[1] for e in sim.calendar if isinstance(e[5], Transfer))} round={round}")
        sim.finish()
        assert [one["detail"] for one in sim.invariants() if not one["holds"]] == []
        delivered = [name for agent in sim.agents if isinstance(agent, Trader) for name in agent.delivered]
        assert len(delivered) == len(set(delivered))


def test_a_task_that_is_announced_before_the_first_event_is_done() -> None:
    sim = launch("auction", {"mode": "neighbours", "tasks": 0}, 1, "at 0s announce c-02")
    sim.finish()
    assert (sim.failures, sim.over) == ((), "every task has ended (1 done)")
