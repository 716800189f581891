"""The words of the autoscaler's formula and of the rule for silent workers agree with what the coordinator does."""

import re
from fractions import Fraction

import pytest

from engine.base.duration import MILLISECOND, SECOND
from scenarios.scaling.commentary.tutorials import KILLED, SUSPICION, TEAMS
from scenarios.scaling.protocol import messages
from scenarios.scaling.protocol.autoscaler import sizer
from scenarios.scaling.protocol.autoscaler.formula import ROUNDING, TOLERANCE, whole_workers
from scenarios.scaling.protocol.autoscaler.policies import Stabiliser
from scenarios.scaling.protocol.manager.silence import SilenceRule
from tests.scenarios.scaling.support import busy_coordinator, fire_at, idle_agent, receive_at, submit_at
from tests.support.paths import ROOT

NUMBERS = {6: "six", 10: "ten"}


def manual() -> str:
    return " ".join((ROOT / "docs" / "scenarios" / "scaling.md").read_text(encoding="utf-8").split())


def first_check_at_which(coordinator, has_happened) -> float:
    """Return the seconds of silence after which a health check has the effect, to the last 100 ms before it."""
    for ms in range(1, 30_000, 100):
        fire_at(coordinator, ms, "check_workers")
        if has_happened():
            return (ms - 1) * MILLISECOND / SECOND
    raise AssertionError("no health check had the effect")


def test_the_words_for_rounding_describe_it():
    sizes = tuple([whole_workers(Fraction(tenths, 10)) for tenths in (42, 48)])
    assert {(5, 5): "rounds up to", (4, 5): "rounds to", (4, 4): "rounds down to"}[sizes] == ROUNDING


def test_the_size_stays_exactly_within_the_stated_range():
    formula = idle_agent("coordinator").sizer.formula
    kept = [busy for busy in range(101) if formula.desired_size(1000, 0, Fraction(busy, 100)) == 1000]
    assert f"It tolerates {kept[0]}% to {kept[-1]}%." in formula.describe()
    assert f"only above {kept[-1]}% utilization" in formula.describe_scale_up()
    assert f"from {kept[0]}% to {kept[-1]}% by default" in manual()


def test_the_manual_and_the_reference_state_the_formula():
    formula = idle_agent("coordinator").sizer.formula
    assert f"98% × 3 workers ÷ 70% = 4.2, which it {ROUNDING} {formula.size_for(Fraction(294, 100))}." in manual()
    assert f"within a {NUMBERS.get(1 / TOLERANCE)}th of the target" in manual()
    assert f"Its tolerance is fixed at {float(TOLERANCE):.0%}" in sizer.__doc__
    assert f"this autoscaler asks for {formula.desired_size(10, 0, Fraction(775, 1000))}." in sizer.__doc__


def test_the_window_holds_the_stated_recommendation_for_the_stated_time():
    window = idle_agent("coordinator").sizer.window
    for size in (5, 8, 6):
        window.stabilise(0, 9, size)
    sizes = [window.stabilise(second * SECOND, 9, 1).size for second in range(1, 60)]
    kept, seconds = {8: "highest", 6: "latest", 5: "lowest"}[sizes[0]], 1 + sizes.index(1)
    assert f"the {kept} recommendation of the last {seconds}s" in window.describe()
    assert f"the {kept} recent recommendation" in Stabiliser.SUMMARY
    assert f"the {kept} size that was recommended in the last {NUMBERS.get(seconds)} seconds" in manual()
    assert window.expiry_of(0) == seconds * SECOND


def test_a_worker_is_suspected_after_the_stated_silence():
    coordinator = idle_agent("coordinator", **SUSPICION.params | {"arrival_rate": 0})
    seconds = first_check_at_which(coordinator, lambda: coordinator.records[1].state == "suspected")
    assert coordinator.health.rule.describe_suspicion("timeout") == f"after {seconds:g}s without a heartbeat"
    assert f"After {seconds:g} seconds without one" in SUSPICION.steps[0].text


def test_a_worker_is_suspected_at_the_stated_phi():
    coordinator = idle_agent("coordinator")
    worker = coordinator.records[1]
    now = round(first_check_at_which(coordinator, lambda: worker.state == "suspected") * SECOND) + MILLISECOND
    threshold = float(re.search(r"φ ≥ ([\d.]+)", coordinator.health.rule.describe_suspicion("phi"))[1])
    assert worker.detector.suspicion(now - 100 * MILLISECOND) < threshold <= worker.detector.suspicion(now)


@pytest.mark.parametrize("tutorial", [KILLED, TEAMS], ids=lambda tutorial: tutorial.name)
def test_a_worker_is_declared_dead_after_the_stated_silence(tutorial):
    coordinator = idle_agent("coordinator", **tutorial.params | {"arrival_rate": 0})
    seconds = first_check_at_which(coordinator, lambda: 1 not in coordinator.health.leases.held)
    rule = coordinator.health.rule
    assert rule.describe_death().startswith(f"After {seconds:g}s without a heartbeat")
    assert f"its lease of {seconds:g}s expires" in rule.describe_suspect()
    assert any(f"waits {seconds:g} seconds" in step.text for step in tutorial.steps)
    assert f"a *lease* of {NUMBERS.get(seconds)} seconds" in manual()


def test_a_suspected_worker_keeps_its_tasks_and_gets_more_only_after_a_heartbeat():
    assert "gets no new tasks" in SilenceRule.SUMMARY and "once a heartbeat renews" in SilenceRule.TRUST
    coordinator = busy_coordinator(workers=1, policy="fixed", routing="random")
    fire_at(coordinator, 4000, "check_workers")
    submit_at(coordinator, 4000, 2)
    assert list(coordinator.plans[1].tasks) == [1]
    receive_at(coordinator, 4100, 1, messages.Heartbeat(0, holds=(1,)))
    fire_at(coordinator, 4100, "check_workers")
    assert list(coordinator.plans[1].tasks) == [1, 2]
