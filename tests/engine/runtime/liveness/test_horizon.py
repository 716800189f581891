"""A run covers the whole load that the user has asked for, or else it does not pass."""

import pytest

from scenarios import registry
from swarmscope import liveness, simulate
from tests.support.paths import RELEASES

pytestmark = pytest.mark.integration

ARRIVALS = str(RELEASES / "c3a8b3b4" / "scenarios" / "arrivals.py")


@pytest.fixture
def trace(tmp_path):
    path = tmp_path / "trace.csv"
    path.write_text("time\n1\n30\n90\n200\n", encoding="utf-8")
    return str(path)


@pytest.mark.parametrize("params", [{}, {"horizon": 201}])
def test_the_whole_trace_runs(trace, params):
    sim = simulate(ARRIVALS, {"trace": trace, **params})
    assert (sim.metrics()["tasks"], sim.invariants()[0]["holds"], sim.warnings) == (4, False, ())


def test_a_continuous_load_runs_the_whole_trace(trace):
    sim = simulate("scaling", {"trace": trace, "continuous": True})
    assert sim.seconds > 200 and sim.evidence()["inconclusive"] is None


def test_tasks_arrive_for_as_long_as_the_user_asks():
    assert simulate(ARRIVALS, {"horizon": 90, "arrivals": "steady", "arrival_rate": 1}).metrics()["tasks"] == 89


def test_a_run_that_skips_tasks_does_not_pass(trace):
    with pytest.warns(UserWarning, match="skipped 1 of 4 tasks"):
        sim = simulate(ARRIVALS, {"trace": trace, "horizon": 95})
    assert "last task of the trace, at 200s, never arrived" in sim.evidence()["inconclusive"]


def test_a_run_that_ends_before_its_trace_does_not_pass(trace):
    sim = simulate(ARRIVALS, {"trace": trace}, script="at 2s crash client")
    assert "last task of the trace, at 200s, never arrived" in sim.evidence()["inconclusive"]


def test_until_cuts_off_a_trace(trace):
    assert simulate(ARRIVALS, {"trace": trace}, until=95).evidence()["inconclusive"] is None


def test_a_goal_is_not_reached_before_the_last_task_of_the_trace(trace):
    class WithGoal(registry.find(ARRIVALS)):
        goal = "no task waits"

        @liveness
        def none_waits(self, sim):
            """Every task is served at once."""
            return ""

    assert simulate(WithGoal, {"trace": trace}).metrics()["tasks"] == 4
