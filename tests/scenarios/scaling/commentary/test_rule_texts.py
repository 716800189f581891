"""The words of the autoscaler's formula and of the rule for silent workers agree with what the coordinator does."""

from fractions import Fraction
from functools import partial

import pytest

from engine.base.duration import MILLISECOND, SECOND
from scenarios.scaling.commentary.tutorials import KILLED, SUSPICION, TEAMS
from scenarios.scaling.protocol import messages
from scenarios.scaling.protocol.autoscaler import sizer
from scenarios.scaling.protocol.autoscaler.formula import ROUNDING, TOLERANCE, whole_workers
from scenarios.scaling.protocol.autoscaler.policies import Stabiliser
from scenarios.scaling.protocol.manager.silence import SilenceRule
from tests.scenarios.scaling.support import busy_coordinator, fire_at, idle_agent, receive_at, submit_at
from tests.support.stated_rules import assert_states, in_digits, passage_of
from tests.support.stop_facts import numbers_in

passage = partial(passage_of, "scaling")


def first_check_at_which(coordinator, has_happened) -> int:
    """Return the silence (µs) after which a health check has the effect, to the last 100 ms before it."""
    for ms in range(1, 30_000, 100):
        fire_at(coordinator, ms, "check_workers")
        if has_happened():
            return (ms - 1) * MILLISECOND
    raise AssertionError("no health check had the effect")


def test_the_words_for_rounding_describe_it():
    sizes = tuple([whole_workers(Fraction(tenths, 10)) for tenths in (42, 48)])
    assert {(5, 5): "rounds up to", (4, 5): "rounds to", (4, 4): "rounds down to"}[sizes] == ROUNDING


def test_the_size_stays_exactly_within_the_stated_range():
    formula = idle_agent("coordinator").sizer.formula
    kept = [busy for busy in range(101) if formula.desired_size(1000, 0, Fraction(busy, 100)) == 1000]
    low, high = kept[0] / 100, kept[-1] / 100
    assert_states(formula.describe(), "tolerates {} to {}", low, high)
    assert_states(formula.describe_scale_up(), "only above {}", high)
    assert_states(passage("*tolerance*"), "from {} to {}", low, high)


def test_the_manual_and_the_reference_state_the_formula():
    formula = idle_agent("coordinator").sizer.formula
    assert_states(passage("**Decide.**"), "98% × 3 ÷ 70% = 4.2, so {}", formula.size_for(Fraction(294, 100)))
    assert ROUNDING in passage("**Decide.**")
    assert_states(sizer.__doc__, "a tolerance of {}", float(TOLERANCE))
    assert formula.desired_size(10, 0, Fraction(775, 1000)) in numbers_in(sizer.__doc__)


def test_the_window_holds_the_stated_recommendation_for_the_stated_time():
    window = idle_agent("coordinator").sizer.window
    for size in (5, 8, 6):
        window.stabilise(0, 9, size)
    sizes = [window.stabilise(second * SECOND, 9, 1).size for second in range(1, 60)]
    kept, seconds = {8: "highest", 6: "latest", 5: "lowest"}[sizes[0]], 1 + sizes.index(1)
    assert kept in Stabiliser.SUMMARY
    for text in window.describe(), passage("**Stabilization window.**"):
        assert kept in text and numbers_in(text, "s") == [seconds]
    assert window.expiry_of(0) == seconds * SECOND


def test_a_worker_is_suspected_after_the_stated_silence():
    coordinator = idle_agent("coordinator", **SUSPICION.params | {"arrival_rate": 0})
    silence = first_check_at_which(coordinator, lambda: coordinator.records[1].state == "suspected")
    for text in coordinator.health.rule.describe_suspicion("timeout"), in_digits(SUSPICION.steps[0].text):
        assert_states(text, "after {}", silence)


def test_a_worker_is_suspected_at_the_stated_phi():
    coordinator = idle_agent("coordinator")
    worker = coordinator.records[1]
    now = first_check_at_which(coordinator, lambda: worker.state == "suspected") + MILLISECOND
    [threshold] = numbers_in(coordinator.health.rule.describe_suspicion("phi"))
    assert worker.detector.suspicion(now - 100 * MILLISECOND) < threshold <= worker.detector.suspicion(now)


@pytest.mark.parametrize("tutorial", [KILLED, TEAMS], ids=lambda tutorial: tutorial.name)
def test_a_worker_is_declared_dead_after_the_stated_silence(tutorial):
    coordinator = idle_agent("coordinator", **tutorial.params | {"arrival_rate": 0})
    silence = first_check_at_which(coordinator, lambda: 1 not in coordinator.health.leases.held)
    rule = coordinator.health.rule
    for text in rule.describe_death(), rule.describe_suspect(), passage("*lease*"):
        assert_states(text, "a lease of {}", silence)
    assert any(silence / SECOND in numbers_in(in_digits(step.text), "s") for step in tutorial.steps)


def test_a_suspected_worker_keeps_its_tasks_and_gets_more_only_after_a_heartbeat():
    coordinator = busy_coordinator(workers=1, policy="fixed", routing="random")
    fire_at(coordinator, 4000, "check_workers")
    submit_at(coordinator, 4000, 2)
    assert list(coordinator.plans[1].tasks) == [1], SilenceRule.SUMMARY
    receive_at(coordinator, 4100, 1, messages.Heartbeat(0, holds=(1,)))
    fire_at(coordinator, 4100, "check_workers")
    assert list(coordinator.plans[1].tasks) == [1, 2], SilenceRule.TRUST
