"""Adaptive routing shifts towards the rule that performs best."""

import pytest

from scenarios.scaling.protocol import messages
from scenarios.scaling.protocol.manager.adaptive import MAX_REWARD, RULES, AdaptiveRouting
from scenarios.scaling.protocol.messages import NORMAL
from scenarios.scaling.protocol.records import Task
from swarmscope import simulate
from tests.scenarios.scaling.support import busy_coordinator, receive_at, result_of
from tests.support.handlers import receive

LOAD = {"policy": "fixed", "arrivals": "poisson", "workers": 8, "arrival_rate": 6.4, "horizon": 300}


@pytest.mark.integration
@pytest.mark.parametrize("seed", [1, 2])
def test_it_learns_to_prefer_the_shortest_queue(seed: int) -> None:
    adaptive = simulate("scaling", params={**LOAD, "routing": "adaptive"}, seed=seed)
    random = simulate("scaling", params={**LOAD, "routing": "random"}, seed=seed)
    router = adaptive.agents[0].dispatcher.adaptive
    assert router.bandit.most_tried_choice == "least-loaded"
    assert min(router.bandit.tries) > 10
    assert router.routed == {}
    assert adaptive.metrics()["wait_mean"] < random.metrics()["wait_mean"] / 2


def test_tasks_of_crashed_workers_are_not_remembered() -> None:
    params = {"routing": "adaptive", "horizon": 10, "retries": 0}
    sim = simulate("scaling", params=params, script="at 3s kill 2")
    assert sim.metrics()["lost"] > 0
    assert sim.agents[0].dispatcher.adaptive.routed == {}


def test_the_rules_take_turns_at_first_and_a_false_result_earns_a_bounded_reward() -> None:
    honest, cheated = AdaptiveRouting(), AdaptiveRouting()
    tasks = [Task(number, 1600, 0, NORMAL, 0) for number in range(len(RULES))]
    for routing, time in ((honest, round(1600 / MAX_REWARD)), (cheated, 1)):
        assert tuple(map(routing.rule_for, tasks)) == RULES
        routing.record_result(tasks[0], time)
    assert cheated.bandit.rewards == honest.bandit.rewards


def test_the_most_used_rule_is_named_once_every_rule_has_a_result() -> None:
    router = AdaptiveRouting()
    for index in range(len(RULES)):
        assert router.describe() == "measuring"
        router.bandit.record_reward(index, 1.0)
    for _ in range(10 - len(RULES)):
        router.bandit.record_reward(1, 1.0)
    assert router.describe() == f"{RULES[1]} {10 * (11 - len(RULES))}%"


def test_selecting_adaptive_routing_again_keeps_its_measurements() -> None:
    coordinator = simulate("scaling", {"routing": "adaptive"}, 1, 3).agents[0]
    coordinator.dispatcher.set_routing("adaptive")
    assert any(coordinator.dispatcher.adaptive.bandit.tries)


def test_the_fastest_rule_is_chosen_once_every_rule_has_a_result() -> None:
    router, tasks = AdaptiveRouting(), [Task(number, 8, 0, NORMAL, 0) for number in (4, 3, 2, 1, 0)]
    for task, time in zip(tasks, (16, 0, 8, 32, 16), strict=True):
        assert router.rule_for(task) == RULES[task.id]
        router.record_result(task, time)
    assert list(router.bandit.rewards) == [0.5, 0.25, 1.0, 8.0, 0.5]
    assert router.rule_for(tasks[0]) == RULES[3]


def test_the_reward_includes_the_wait_and_is_zero_for_a_reclaimed_task() -> None:
    coordinator = busy_coordinator(2, routing="adaptive")
    receive_at(coordinator, 4000, coordinator.open[1].worker, result_of(1, waited_ms=3000))
    worker = coordinator.open[2].worker
    receive(coordinator, worker, messages.Gone())
    receive(coordinator, worker, result_of(2))
    bandit = coordinator.dispatcher.adaptive.bandit
    assert (list(bandit.tries), list(bandit.rewards)) == ([0, 1, 1, 0, 0], [0, 0.25, 0, 0, 0])
