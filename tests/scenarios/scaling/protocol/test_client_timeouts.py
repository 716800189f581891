"""Clients that give up on slow tasks and retry them."""

import pytest

from engine.declarations.work import work_of
from scenarios.launch import launch

POOL = {
    "policy": "fixed",
    "workers": 3,
    "arrivals": "steady",
    "arrival_rate": 28.0,
    "service": "deterministic",
    "service_rate": 10.0,
    "client_timeout": 1.0,
}
OUTAGE = "at 5s partition clients | *\nat 15s heal"


def rates_between(start, end, script="", **params):
    """Return the tasks submitted, completed and completed in time, per second."""
    sim = launch("scaling", {**POOL, **params}, 1, script)
    totals = []
    for time in (start, end):
        sim.run(until=time)
        totals.append((sim.metrics()["arrived"], sim.metrics()["done"], work_of(sim).done))
    return [(after - before) / (end - start) for before, after in zip(*totals, strict=True)]


def test_a_pool_that_keeps_up_causes_no_retry():
    assert rates_between(2, 6) == pytest.approx([28, 28, 28], abs=0.5)


@pytest.mark.integration
@pytest.mark.parametrize("retries", [1, 2])
def test_retries_keep_the_pool_overloaded_after_an_outage(retries):
    """The example of Bronson et al. (2021), at a tenth of its scale."""
    assert rates_between(25, 35, OUTAGE, client_retries=retries) == pytest.approx([28 * (1 + retries), 30, 0], abs=0.5)


@pytest.mark.integration
def test_a_pool_with_room_for_the_retries_recovers():
    assert rates_between(50, 55, OUTAGE, arrival_rate=10.0) == pytest.approx([10, 10, 10], abs=0.5)


def test_a_run_ends_when_every_attempt_has_a_result_or_a_timeout():
    sim = launch("scaling", {**POOL, "arrival_rate": 60.0, "horizon": 2.0}, 1)
    sim.finish()
    metrics = sim.metrics()
    assert (bool(sim.over), metrics["done"]) == (True, metrics["arrived"])
    assert 0 < metrics["timeouts"] == metrics["arrived"] - work_of(sim).done
