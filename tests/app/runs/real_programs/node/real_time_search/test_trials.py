"""A violation counts only if the load of the machine cannot have caused it."""

import threading
from types import SimpleNamespace

import pytest

from app.runs.real_programs.node.real_time_search.results import RealTimeResult
from app.runs.real_programs.node.real_time_search.trials import TrialRunner
from engine.tools.hunt.schedule import Schedule
from engine.tools.hunt.trial import Violation

LOST_VALUE = Violation("no-lost-values", 1, 1, "lost value")


class FakeSpace:
    """Runs no program. `outcome` returns the violation of the next test, and whether that test is late."""

    def __init__(self, outcome):
        self._outcome = outcome

    def setup(self, params):
        return SimpleNamespace(run=lambda schedule: self._outcome())

    def run_trial(self, trial, watch):
        watch(SimpleNamespace(has_started=True, is_late=False))
        violation, is_late = trial()
        watch(SimpleNamespace(has_started=True, is_late=is_late))
        return RealTimeResult(Schedule(0), 1, {}, violation=violation)


@pytest.mark.parametrize(
    ("outcomes", "violation", "dismissed", "unresolved"),
    [
        ([(LOST_VALUE, False)], LOST_VALUE, 0, 0),
        ([(LOST_VALUE, True), (LOST_VALUE, False)], LOST_VALUE, 0, 0),
        ([(LOST_VALUE, True), (None, False)], None, 1, 0),
        ([(LOST_VALUE, True)] * 4, None, 0, 1),
    ],
)
def test_a_late_failure_runs_again(outcomes, violation, dismissed, unresolved):
    runner = TrialRunner(FakeSpace(iter(outcomes).__next__), 2)
    (result,) = runner.results([runner.trial_of(Schedule(0))], lambda: True)
    assert (result.violation, runner.dismissed.total(), runner.unresolved.total()) == (violation, dismissed, unresolved)
    assert len(runner.doubted) == dismissed + 4 * unresolved


@pytest.mark.parametrize(
    ("invariant", "detail", "counts"),
    [
        ("available", "no read request succeeded", False),
        ("nodes-stay-up", "n1 was killed by signal 9 (Killed)", False),
        ("nodes-stay-up", "n1 exited with status 1 (standard error: java.lang.OutOfMemoryError)", False),
        ("nodes-stay-up", "n1 exited with status 1 (standard error: bind: Address already in use)", False),
        ("nodes-stay-up", "n1 exited with status 2 (standard error: invalid memory address or nil pointer)", True),
    ],
)
def test_a_lack_of_resources_counts_only_in_a_test_that_runs_alone(invariant, detail, counts):
    violation = Violation(invariant, 1, 1, detail)
    both_running = threading.Barrier(2)

    def fail_together():
        both_running.wait()
        return violation, False

    runner = TrialRunner(FakeSpace(lambda: (violation if runner.throttle.running > 1 else None, False)), 2)
    results = runner.results([fail_together] * 2, lambda: True)
    assert [result.violation for result in results] == [violation if counts else None] * 2
