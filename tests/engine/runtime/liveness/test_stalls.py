"""Without a declaration, the status line names a liveness invariant on which the run is stuck."""

import pytest

from engine.views.framing import Framer
from scenarios.launch import launch
from swarmscope import Role
from tests.support.headlines import headline
from tests.support.slow_and_stuck import Copy, FlaggedCopy, LazyCopy, Mirror, Origin, Reconcile


def at(sim, seconds):
    sim.run(until=seconds)
    return headline(sim)


def start(kind, script="", **params):
    return launch(kind, params, 0, script, record=True)


@pytest.mark.parametrize("kind", [Copy, FlaggedCopy])
@pytest.mark.parametrize("params", [{"size": 100}, {"size": 2, "unit": 90}])
def test_a_long_healthy_run_is_not_stalled(kind, params):
    sim = start(kind, **params)
    assert not any(at(sim, seconds).invariant for seconds in range(0, 240, 8))


def test_a_run_that_only_polls_is_stalled_after_its_last_progress():
    sim = start(FlaggedCopy, size=20, bug="last-page", backoff=2)
    assert not at(sim, 35).invariant
    line = at(sim, 61)
    assert line.texts[0] == "Stalled: complete pending for 60 s (pages are missing)"
    assert (line.invariant, line.answer) == ("complete", "cause")


@pytest.mark.integration(everywhere=True)
def test_a_wait_for_a_deadline_without_a_timer_is_not_a_stall():
    sim = start(LazyCopy, size=300)
    assert not any(at(sim, seconds).invariant for seconds in range(0, 300, 20))


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(("bug", "text"), [("none", "Done: "), ("restart", "Not settled: converges holds now")])
def test_a_run_is_done_only_if_its_invariants_keep_holding(bug, text):
    class WithGoal(Reconcile):
        goal = "the device has its setting"

    sim = start(WithGoal, "at 3s crash device\nat 4s restart device", bug=bug)
    assert at(sim, 60).texts[0].startswith(text)
    assert bool(Framer(sim).status().over) == (bug == "none")


@pytest.mark.integration(everywhere=True)
def test_a_repair_ends_the_stall_and_looking_ahead_does_not_change_the_run():
    script = "at 1s crash origin\nat 30s restart origin"
    sim, unwatched = start(Copy, script, size=50, backoff=2), start(Copy, script, size=50, backoff=2)
    assert [at(sim, seconds).invariant for seconds in (5, 25, 31)] == ["", "complete", ""]
    unwatched.run(until=31)
    assert sim.digest == unwatched.digest


def test_a_deadlock_is_stalled_at_once_and_not_done():
    class NoRetry(Mirror):
        def on_timer(self, name):
            pass

    kind = type("Deadlock", (Copy,), {"roles": (Role("mirror", NoRetry, 1), Role("origin", Origin, 1))})
    line = at(start(kind, size=1, bug="last-page"), 7)
    assert line.texts[0] == "Stalled: complete is pending (pages are missing), and no events are left"
    assert line.invariant == "complete" and line.index
