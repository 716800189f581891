"""A fault is marked as needed only if the run without it has no such violation."""

import re

import pytest

from app.runs.cause_search import explainer, violation_search
from engine.base.commands.grammar import parse
from engine.base.duration import NEVER
from engine.runtime.liveness import verdict
from engine.tools.explanation.violations.symptom import symptom_of
from scenarios.registry import find
from tests.engine.tools.explanation.violations.support import Majority
from tests.support.explanations import played
from tests.support.slow_and_stuck import Copy, Reconcile

pytestmark = pytest.mark.integration

SCRIPT = "at 0s duplicate 100% r1 > c1\nat 0s partition c1,r1 | *\nat 500ms skew r2 +1s"


@pytest.fixture(autouse=True)
def short_follow_ups(monkeypatch):
    monkeypatch.setattr(verdict, "CHEAP_EVENTS", 1_500)


def marks(faults):
    """Return the mark of each fault, or an empty string."""
    return [next(iter(re.findall(r"\(((?:not )?needed)\)", text)), "") for text in faults]


def explained(history, invariant="linearizable"):
    """Return the lines about faults, and the remark."""
    report = explainer.Explainer(history, symptom_of(history.sim, invariant)).finish()
    return [text for _, text in report.details if text.startswith("Fault")], report.remark


def test_each_fault_is_marked_by_a_replay_without_it():
    faults, remark = explained(played(Majority, {}, 0, SCRIPT, 3))
    assert [text.rpartition(" (")[2] for text in faults] == ["needed)", "needed)", "not needed)"]
    assert remark == "“Needed” means that a replay without that fault has no such failure up to 60s."


def test_commands_that_were_typed_during_the_run_are_replayed():
    history = played(Majority, {}, 0, "", 0.5)
    for line in ("slow r3 2x", "duplicate 100% r1 > c1", "partition c1,r1 | *"):
        history.apply(parse(line, {}))
    history.go_to_time(3_000_000)
    assert [text.endswith("(needed)") for text in explained(history)[0]] == [False, True, True]


def test_a_fault_that_only_hastens_the_violation_is_not_needed():
    faults, _ = explained(played(Majority, {}, 0, f"{SCRIPT}\nat 0s latency 3s r2 > c2\nat 1s latency 1ms r2 > c2", 3))
    assert "Fault: latency 1ms r2 > c2 (not needed)" in faults


def test_faults_beyond_the_limit_get_no_verdict(monkeypatch):
    monkeypatch.setattr(violation_search, "MAX_FAULTS", 1)
    faults, remark = explained(played(Majority, {}, 0, SCRIPT, 3))
    assert ["needed" in text for text in faults] == [False, False, True]
    assert remark == "Whether the unmarked faults were needed is unknown."


def test_a_fault_is_not_marked_as_needed_if_the_invariant_keeps_failing_without_it():
    faults, remark = explained(played(Reconcile, {"size": 10**8}, 0, "at 1s crash device", 30), "converges")
    assert faults and not any("needed" in text for text in faults)
    assert remark.endswith("Without the fault at 1.000s, the invariant holds at times, but does not keep holding.")


@pytest.mark.parametrize("moment", [30, 100])
def test_a_fault_is_needed_if_the_run_without_it_finishes_after_the_horizon(moment):
    script = "at 1s skew mirror +1s\nat 3s crash origin"
    faults, remark = explained(played(Copy, {"size": 100}, 0, script, moment), "complete")
    assert marks(faults) == ["not needed", "needed"]
    assert remark.endswith("“Needed” means that a replay without that fault satisfies the invariant in the end.")


def test_a_fault_has_no_mark_if_the_run_without_it_is_still_working_at_the_limit():
    faults, remark = explained(played(Copy, {"size": 10**8}, 0, "at 3s crash origin", 30), "complete")
    assert marks(faults) == [""]
    assert remark.endswith("Whether the unmarked faults were needed is unknown.")


def test_a_fault_that_makes_the_invariant_keep_failing_is_needed_although_the_load_lasts_longer():
    script = "at 1s skew controller +1s\nat 3s crash device\nat 4s restart device"
    history = played(Reconcile, {"size": 30, "bug": "restart"}, 0, script, 60)
    while not history.sim.invariant_checker.unmet_liveness():
        history.advance(NEVER, 1)
    faults, _ = explained(history, "converges")
    assert marks(faults)[:2] == ["not needed", "needed"]


def test_an_invariant_that_is_only_late_blames_no_fault():
    history = played(find("gossip"), {"agents": 3}, 0, "at 0s skew a-01 +1ms", 0.01)
    (invariant,) = history.sim.invariant_checker.unmet_liveness()
    faults, remark = explained(history, invariant)
    assert faults == ["Fault: skew a-01 +1ms"] and "Which faults were needed is unknown" in remark
