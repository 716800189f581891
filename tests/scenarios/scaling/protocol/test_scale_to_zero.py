"""With `min_workers=0`, an idle pool terminates all workers, and the next task pays for a cold start."""

from itertools import groupby

import pytest

from engine.base.errors import ParameterError
from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.scaling.protocol.params import POLICIES
from scenarios.scaling.queries import cluster

RARE_TASKS = {"min_workers": 0, "arrivals": "poisson", "arrival_rate": 0.015, "horizon": 200, "startup": 5}


@pytest.mark.parametrize("policy", [policy for policy in POLICIES if policy != "fixed"])
@pytest.mark.parametrize(("workers", "routing"), [(0, "central"), (2, "two-choices")])
def test_the_pool_scales_to_zero_and_back(policy, workers, routing):
    sim = launch("scaling", {**RARE_TASKS, "policy": policy, "workers": workers, "routing": routing}, 1)
    sizes = []
    for second in range(0, 220, 2):
        sim.run(until=second)
        sizes.append(str(min(1, cluster.pool_size(sim))))
    assert "101" in "".join(size for size, _ in groupby(sizes))
    metrics = sim.metrics()
    assert metrics["done"] == metrics["arrived"] > 1
    assert metrics["wait_p95"] > RARE_TASKS["startup"]
    assert all(report["holds"] for report in sim.invariants())
    assert not sim.failures


def test_an_empty_pool_can_be_shown():
    sim = launch("scaling", {**RARE_TASKS, "workers": 0, "routing": "random"}, 1, record=True)
    sim.run(until=1)
    timelines, pool = sim.scenario.stage(sim).parts
    assert timelines.title == "Arrivals 0 tasks/s over 0.96 s, capacity 0/s"
    assert (pool.actual, pool.wanted) == (0, 0)
    assert [row.name for row in Framer(sim).agents().rows] == ["coordinator", "clients"]


@pytest.mark.parametrize(("settings", "script"), [({"policy": "budget", "budget": 1}, ""), ({}, "at 0s policy fixed")])
def test_tasks_are_never_left_without_a_worker(settings, script):
    sim = launch("scaling", {**RARE_TASKS, "workers": 0, "arrival_rate": 0.5, "horizon": 10, **settings}, 1, script)
    sim.run(until=40)
    assert sim.metrics()["done"] == sim.metrics()["arrived"] > 0


def test_a_fixed_pool_needs_a_worker():
    with pytest.raises(ParameterError, match="needs workers=1 or more"):
        launch("scaling", {"policy": "fixed", "workers": 0}, 1)


@pytest.mark.parametrize(("workers", "is_short"), [(2, True), (3, True), (6, False)])
def test_teams_without_an_initial_worker_give_a_warning(workers, is_short):
    sim = launch("scaling", {"teams": 6, "workers": workers}, 1)
    assert any("some teams have no worker" in warning for warning in sim.warnings) == is_short


def test_teams_do_not_scale_to_zero():
    sim = launch("scaling", {"workers": 0, "teams": 2}, 1)
    assert [lead.sizer.min_size for lead in cluster.managers(sim)] == [1, 1]
