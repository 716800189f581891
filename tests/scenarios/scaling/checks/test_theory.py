"""The limits of the queueing formulas."""

import math

from scenarios.scaling.checks import theory
from tests.support.handlers import started_run

STEADY = {"policy": "fixed", "arrivals": "poisson", "workers": 4}


def test_a_pool_at_full_load_is_never_idle_and_has_unbounded_queues() -> None:
    assert theory.probability_of_wait_over(2, 2.0, 1.0, time=100.0) == 1
    assert theory.wait_percentile(2, 2.0, 1.0, share=0.5) == math.inf
    assert theory.idle_probability(2, load=2.0) == 0
    assert theory.share_with_tasks(3, choices=2, load=1.5) == 1


def test_no_wait_is_predicted_for_an_infinite_variance_or_round_robin_routing() -> None:
    for params in ({"service": "pareto", "tail": 1.5}, {"routing": "round-robin"}):
        assert list(theory.predicted_metrics(started_run("scaling", **STEADY, **params))) == ["utilisation"]
