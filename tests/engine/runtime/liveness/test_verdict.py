"""A liveness invariant is judged by how the run ends."""

import pytest

from engine.base.duration import SECOND
from engine.runtime.liveness import verdict
from engine.runtime.liveness.follow_up import Conclusion
from engine.runtime.liveness.verdict import LivenessVerdict, judge_liveness
from scenarios.launch import launch, read_script
from swarmscope import liveness
from tests.support.engine import puppet_run
from tests.support.slow_and_stuck import Collect, Copy, Reconcile


@pytest.fixture(autouse=True)
def short_follow_ups(monkeypatch):
    monkeypatch.setattr(verdict, "CHEAP_EVENTS", 1_500)


def judged(sim, invariant="complete", later=""):
    steps = judge_liveness(sim, invariant, read_script(later, type(sim.scenario)))
    try:
        while True:
            next(steps)
    except StopIteration as end:
        return end.value


def run_of(kind, script="", until=1, **params):
    sim = launch(kind, params, 0, script)
    sim.run(until=until)
    return sim


@pytest.mark.parametrize("size", [3, pytest.param(200, marks=pytest.mark.integration)])
@pytest.mark.parametrize("goal", ["the copy is complete", ""])
def test_a_slow_run_has_the_exact_time_at_which_it_finishes(size, goal):
    sim = run_of(type("Mine", (Copy,), {"goal": goal}), size=size)
    result = judged(sim)
    assert sim.now == SECOND
    while sim.invariant_checker.unmet_liveness():
        sim.run(events=1)
    assert (result.status, result.time) == ("holds", sim.now)


def test_an_invariant_that_already_holds_has_no_time():
    assert judged(run_of(Copy, until=30)) == LivenessVerdict(Conclusion.SETTLED, None)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("kind", "invariant", "params", "status"),
    [
        (Collect, "complete", {"bug": "last-page"}, "stuck"),
        (Copy, "complete", {"size": 10**8}, "unknown"),
        (Reconcile, "converges", {"size": 10**8}, "relapses"),
    ],
)
def test_a_run_that_does_not_finish_has_no_time(kind, invariant, params, status):
    result = judged(run_of(kind, **params), invariant)
    assert (result.status, result.time) == (status, None)


def test_another_invariant_that_is_stuck_does_not_count():
    class Greedy(Collect):
        @liveness
        def impossible(self, sim):
            """Never holds."""
            return "never"

    sim = run_of(Greedy)
    assert [judged(sim, name).status for name in ("complete", "impossible")] == ["holds", "stuck"]


def test_later_commands_run_before_the_verdict():
    crashed = run_of(Copy, "at 0.5s crash mirror")
    assert judged(crashed).status == "stuck"
    result = judged(crashed, later="at 5s restart origin\nat 500s restart mirror")
    assert result.status == "holds" and 500 * SECOND < result.time < 510 * SECOND
    assert judged(run_of(Copy), later="at 2s crash mirror").status == "stuck"


def test_a_new_exception_leaves_the_verdict_unknown():
    sim = puppet_run()
    (invariant,) = sim.invariant_checker.unmet_liveness()
    sim.agents[0].ctx.send(1, "stumble")
    assert judged(sim, invariant).status == "unknown"
    sim.run(until=1)
    assert judged(sim, invariant).status == "stuck"


def test_a_run_that_cannot_be_copied_has_no_verdict():
    sim = run_of(Copy)
    sim.agents[0].callback = lambda: None
    assert judged(sim).status == "unknown"


def test_a_command_beyond_the_event_limit_leaves_the_verdict_unknown():
    assert judged(run_of(Copy, bug="last-page"), later="at 100000s crash origin").status == "unknown"


@pytest.mark.parametrize(
    ("until", "bug", "status"), [(1, "none", "unknown"), (30, "none", "holds"), (30, "last-page", "stuck")]
)
def test_a_run_of_real_programs_is_judged_by_its_current_state(monkeypatch, until, bug, status):
    monkeypatch.setattr(verdict, "can_look_ahead", lambda sim: False)
    assert judged(run_of(Collect, until=until, bug=bug)).status == status
