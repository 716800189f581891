"""The status line of a scaling run. The words in an expected text only label its names and numbers."""

from itertools import groupby

import pytest

from engine.base.duration import SECOND
from engine.base.viewdata.status_text import RoutineHeadline
from engine.simulation import Simulation
from scenarios.scaling.commentary.why.hooks import REASONS
from scenarios.scaling.commentary.why.obstacles import find_obstacle
from scenarios.scaling.queries import cluster
from scenarios.scaling.screen import details, views
from swarmscope import simulate
from tests.support.stop_facts import assert_gives_in_order, numbers_in, values_in
from tests.support.told_stories import start_demo


def backlog(until: float = 0.5, script: str = "", **params) -> Simulation:
    """Return a run in which three workers get 20 long tasks at once."""
    load = {"arrival_rate": 0, "service": "deterministic", "service_rate": 0.01}
    return simulate("scaling", load | params, 1, until, script=f"at 0s submit 20\n{script}")


def status(sim: Simulation) -> str:
    [line] = REASONS.plain_headlines(sim)
    return line.texts[0]


def assert_shows(sim: Simulation, values: str) -> None:
    """Assert that the status line has the names and the numbers in `values`, in this order, and no others."""
    assert values_in(status(sim)) == values_in(values), status(sim)


def test_a_worker_that_crashes_during_startup_is_not_shown_as_starting() -> None:
    sim = backlog(3, policy="queue-length", max_workers=5)
    assert_shows(sim, "3 of 5 ready, 2 starting; limit 5")
    sim.apply("crash w-4")
    assert_shows(sim, "3 of 5 ready, 1 starting; limit 5")
    sim.apply("crash w-5")
    assert_shows(sim, "limit 5")
    assert details.detail(sim, "w-5").lines[0][0] == "crashed: did not start"
    assert [(tile.text, tile.fill) for tile in views.pool_view(sim).workers[3:]] == [("did not start", 0)] * 2
    sim.apply("restart w-5")
    assert_shows(sim, "3 of 5 ready, 1 starting; limit 5")


def test_a_restarted_worker_counts_as_starting_before_it_registers() -> None:
    sim = backlog(12, script="at 1s crash w-1", policy="fixed", startup=20)
    assert_gives_in_order(status(sim), "2 of 3 ready, 1 starting")
    sim.apply("restart w-1")
    assert_gives_in_order(status(sim), "2 of 3 ready, 2 starting")


@pytest.mark.parametrize(
    ("params", "values"),
    [
        ({"policy": "fixed"}, "3 workers"),
        ({"max_workers": 3}, "3 workers"),
        ({"policy": "budget", "budget": 300, "min_workers": 3, "horizon": 100}, "3 workers"),
        ({"policy": "queue-length", "target": 10}, "20 tasks, 2 workers"),
        ({"heartbeat": 100, "lease": 600}, ""),
        ({"teams": 2, "workers": 4, "max_workers": 4}, "2 workers of lead-1"),
    ],
)
def test_a_backlog_is_shown_with_the_reason_for_not_scaling_up(params: dict, values: str) -> None:
    sim = backlog(**params)
    assert find_obstacle(sim, cluster.busiest_manager(sim)).texts[0] in status(sim)
    assert_shows(sim, values)


def test_a_utilization_at_the_target_is_a_reason_for_not_scaling_up() -> None:
    sim = backlog(15, target=1, interval=60)
    assert_shows(sim, "mean 100%, limit 110%")


def test_an_expired_budget_is_not_blamed_for_being_too_small() -> None:
    with pytest.warns(UserWarning, match="the budget expires at horizon=3"):
        sim = backlog(1, policy="budget", horizon=3, budget=50, continuous=True)
    assert_gives_in_order(views.timelines(sim).notes[0][0], "47 of 50 left, until 3s")
    sim.run(until=5)
    assert_shows(sim, "horizon 3s")


@pytest.mark.parametrize(("command", "health"), [("crash", "crashed"), ("freeze", "frozen")])
def test_a_stopped_worker_has_no_work_and_adds_no_capacity(command: str, health: str) -> None:
    sim = backlog(script=f"at 0.4s {command} w-1", policy="queue-length")
    lines = [text for text, _ in details.detail(sim, "w-1").lines]
    assert lines[:2] == [f"{health}: undetected", "0 tasks done"] and lines[-1].endswith("stalled, attempt 1")
    assert_gives_in_order(status(sim), "2 of 3 ready")
    assert views.pool_view(sim).workers[0].fill == 0
    assert views.node_style(sim, sim.agents[1]) == ("warn", "")


def test_a_backlog_during_a_spike_names_the_load() -> None:
    assert numbers_in(status(backlog(script="at 0.1s spike x3 for 5s", arrival_rate=0.01)), "×") == [3]


def test_a_script_selects_a_frozen_worker_by_its_last_state() -> None:
    sim = backlog(script="at 0.4s freeze w-1\nat 0.45s crash state:busy")
    assert sim.lifecycle.is_down(sim.ids["w-1"])


def test_the_rate_limit_is_named_after_the_pool_has_grown_by_four() -> None:
    sim = backlog(3, policy="queue-length")
    assert_shows(sim, "3 of 7 ready, 4 starting; period 5s")


@pytest.mark.parametrize("policy", ["queue-length", "predictive"])
def test_a_pool_that_can_grow_counts_down_to_its_next_decision(policy: str) -> None:
    assert_shows(backlog(policy=policy), "3 of 3 ready; decision in 1.5 s")


def test_a_frozen_autoscaler_has_no_status_line() -> None:
    assert not list(REASONS.plain_headlines(backlog(script="at 0.4s freeze coordinator")))


def test_overdue_results_are_the_reason_for_a_backlog() -> None:
    sim = backlog(3, "at 0s byzantine w-1 hoarder", service_rate=1, policy="fixed")
    assert_shows(sim, "1 of 3 workers")


@pytest.mark.parametrize(("mode", "values"), [("liar", "w-1 reports 100%"), ("duplicator", "2 duplicates")])
def test_the_effect_of_a_byzantine_worker_is_shown(mode: str, values: str) -> None:
    params = {"arrival_rate": 0, "policy": "fixed", "workers": 1, "service": "deterministic", "continuous": True}
    assert_shows(simulate("scaling", params, 1, 3, script=f"at 0s byzantine w-1 {mode}\nat 0s submit 1"), values)


def test_a_false_report_is_believed_by_a_policy_that_uses_utilization() -> None:
    params = {"arrival_rate": 0, "workers": 1, "min_workers": 1, "max_workers": 1, "continuous": True}
    sim = simulate("scaling", params, 1, 5.5, script="at 0s byzantine w-1 liar")
    assert_shows(sim, "w-1 reports 100%; 1 worker")


def test_a_fixed_pool_that_has_lost_a_worker_counts_down_to_its_replacement() -> None:
    sim = backlog(9, "at 0.5s crash w-1", policy="fixed", interval=20)
    assert_shows(sim, "2 of 3 ready; decision in 11 s")


@pytest.mark.integration
@pytest.mark.parametrize("policy", ["target-utilisation", "queue-length", "predictive", "budget"])
def test_the_line_of_a_healthy_pool_is_routine_and_does_not_flicker(policy: str) -> None:
    driver, texts = start_demo("scaling", 7, policy=policy), []
    for step in range(1, 120):
        driver.go_to_time(step * SECOND // 4)
        [line] = REASONS.plain_headlines(driver.sim)
        assert isinstance(line, RoutineHeadline)
        texts.append(line.texts[-1])
    runs = [(text, len(list(run))) for text, run in groupby(texts)]
    interruptions = [steps for (a, _), (_, steps), (b, _) in zip(runs, runs[1:], runs[2:], strict=False) if a == b]
    assert len(runs) > 2 and min(interruptions, default=4) >= 4
