"""A follow-up tells a run that works from one that polls or never settles, by continuing it."""

import pytest

from engine.base.duration import NEVER, SECOND
from engine.runtime.liveness import follow_up
from engine.runtime.liveness.follow_up import Baseline, Checks, Conclusion, FollowUp
from scenarios.launch import launch
from swarmscope import counter
from tests.support.slow_and_stuck import (
    Applied,
    Collect,
    Copy,
    FlaggedCopy,
    FruitlessCopy,
    LateReply,
    LazyCopy,
    Reconcile,
    TickingCollect,
)

RESTART = "at 3s crash origin\nat 4s restart origin"


def followed(kind, script="", *, until=60, baseline=None, **params):
    sim = launch(kind, params, 0, script)
    sim.run(until=until)
    checks = Checks(sim.invariant_checker.unmet_liveness, lambda: sim.invariant_checker.broken)
    result = FollowUp(sim, checks, sim.now, baseline=baseline, max_events=1_500)
    result.finish()
    return result


@pytest.mark.parametrize("kind", [Copy, FlaggedCopy])
@pytest.mark.parametrize(("size", "unit"), [(300, 2), (3, 900)])
def test_a_long_run_and_a_long_job_are_continued_to_their_end(kind, size, unit):
    result = followed(kind, size=size, unit=unit)
    assert result.outcome is Conclusion.SETTLED
    assert result.settled_at[0] == pytest.approx(size * (unit + 0.1) * SECOND, rel=0.05)


@pytest.mark.parametrize("kind", [Copy, FlaggedCopy])
@pytest.mark.parametrize("backoff", [1, 2])
def test_a_run_that_counts_its_attempts_is_stuck_after_its_last_page(kind, backoff):
    result = followed(kind, size=60, bug="last-page", backoff=backoff)
    assert result.outcome is Conclusion.STUCK
    assert 120 < result.unmet.time / SECOND < 140


@pytest.mark.parametrize("size", [2, 3, 4])
def test_a_run_whose_events_run_out_is_stuck_at_its_last_event(size):
    params = {"size": size, "unit": 50, "bug": "last-page"}
    whole_run = launch(Collect, params, 0, "")
    whole_run.run_to(NEVER)
    result = followed(Collect, **params)
    assert result.outcome is Conclusion.STUCK
    assert (result.unmet.event, result.unmet.time) == (whole_run.events, whole_run.now)
    assert whole_run.now > size * 50 * SECOND


@pytest.mark.parametrize("counts", [False, True])
@pytest.mark.parametrize("size", [1, 2])
def test_a_run_that_polls_is_not_stuck_before_its_last_long_job_has_ended(size, counts):
    baseline = Baseline(SECOND, 10)
    result = followed(TickingCollect, baseline=baseline, size=size, unit=100, bug="last-page", counts=counts)
    assert result.outcome is Conclusion.STUCK
    assert size * 100 + 0.1 < result.unmet.time / SECOND < size * 150


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("kind", [Copy, FlaggedCopy])
def test_a_run_that_outlasts_the_event_limit_is_still_working(kind):
    assert followed(kind, size=10**8).outcome is Conclusion.WORKING


@pytest.mark.parametrize(("needed", "outcome"), [(100 * SECOND, Conclusion.STUCK), (NEVER, Conclusion.CHANGING)])
def test_a_changing_run_with_faults_is_stuck_only_if_the_run_without_faults_ends(needed, outcome):
    assert followed(FlaggedCopy, RESTART, bug="restart", baseline=Baseline(needed, 0)).outcome is outcome


@pytest.mark.parametrize("counts", [False, True])
@pytest.mark.parametrize("stores", ["deadline", "start"])
@pytest.mark.parametrize("seconds", [70, 900])
def test_a_wait_for_a_deadline_without_a_timer_is_continued_to_its_end(seconds, stores, counts):
    result = followed(LazyCopy, until=1, baseline=Baseline(SECOND, 10), size=seconds, stores=stores, counts=counts)
    assert result.outcome is Conclusion.SETTLED
    assert result.settled_at[0] == pytest.approx(seconds * SECOND, rel=0.05)


def test_a_stored_deadline_extends_the_wait(monkeypatch):
    monkeypatch.setattr(follow_up, "CHEAP_EVENTS", 100)
    assert followed(LazyCopy, size=1_200).outcome is Conclusion.SETTLED


@pytest.mark.parametrize(("seconds", "outcome"), [(100, Conclusion.STUCK), (50_000, Conclusion.UNKNOWN)])
def test_a_run_is_stuck_only_after_its_stored_deadline(seconds, outcome):
    assert followed(LazyCopy, size=seconds, bug="last-page").outcome is outcome


@pytest.mark.parametrize("unit", [1, 1.3, 2])
def test_a_job_that_only_repeats_is_a_poll(unit):
    assert followed(FruitlessCopy, counts=True, unit=unit).outcome is Conclusion.STUCK


def test_an_invariant_may_fail_again_until_the_load_ends():
    result = followed(Reconcile, until=0, size=50)
    assert (result.outcome, result.relapses) == (Conclusion.SETTLED, 50)


def test_an_invariant_must_not_keep_failing_after_the_load():
    result = followed(Reconcile, RESTART.replace("origin", "device"), bug="restart", baseline=Baseline(12 * SECOND, 20))
    assert result.outcome is Conclusion.RELAPSING and result.relapses >= follow_up.MIN_RELAPSES


def test_completed_operations_show_that_the_load_has_not_ended():
    class Serving(Reconcile):
        applied = counter(Applied, "settings applied", counts_operations=True)

    assert followed(Serving, size=10**8).outcome is Conclusion.LOADED


def test_work_in_flight_at_the_goal_is_checked():
    assert followed(LateReply, until=1.5).outcome is Conclusion.FAILED
