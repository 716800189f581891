"""A number counts as a time only if it was derived from a clock."""

import pytest

from engine.tools.explanation.violations.clock_values import ClockValues
from swarmscope import SECOND, Agent, Role, Scenario, safety
from tests.support.explanations import assert_tells, checked_summary, played

NOW = 1_388_483


@pytest.mark.parametrize(
    ("clock", "name", "value", "times"),
    [
        (NOW, "x", NOW + 10_000_000, {NOW + 10_000_000}),
        (NOW, "x", {"a": (7, NOW)}, {NOW}),
        (NOW, "deadline", NOW + 1, set()),
        (NOW, "x", [NOW, 50_001, 50_002], set()),  # a coincidence
        (1_000_000, "balance", 2_000_000, set()),
        (1_000_000, "deadline", 2_000_000, {2_000_000}),
    ],
)
def test_a_value_is_a_time_if_it_is_the_clock_plus_a_round_duration(clock, name, value, times):
    values = ClockValues()
    values.observe(0, [clock], None, [(name, value)])
    assert values.times() == times


def test_a_time_may_be_derived_from_one_in_a_message():
    values = ClockValues()
    values.observe(0, [NOW], None, [("asked", NOW)])
    values.observe(1, [NOW + 17], ("grant", NOW), [("x", NOW + 8_000_000)])
    assert values.times() == {NOW, NOW + 8_000_000}


def test_all_values_of_an_attribute_are_times_if_some_are():
    values = ClockValues()
    values.observe_replaced("until", 9_000_123)
    values.observe(0, [3_441_000], None, [("until", 13_441_000)])
    values.observe(1, [NOW], None, [("until", 14_001_000)])
    assert values.times() == {9_000_123, 13_441_000, 14_001_000}


def test_an_amount_beside_a_time_or_equal_to_a_round_one_makes_no_other_amount_a_time():
    values = ClockValues()
    values.observe(0, [NOW], None, [("bid", (50_000, NOW))])
    values.observe(1, [1_000_000], None, [("deadline", 2_000_000), ("balance", [2_000_000, 70_000, 80_000])])
    assert values.times() == {NOW, 2_000_000}


class Leaseholder(Agent):
    def __init__(self, params):
        self.expires = 0

    def on_restart(self):
        self.expires = self.ctx.steady + 10 * SECOND
        self.ctx.set_timer("check", SECOND)

    def on_timer(self, name):
        self.ctx.note("checked")


class Leasing(Scenario):
    name, title = "leasing", "Leasing"
    roles = (Role("lock", Leaseholder, 1),)

    @safety("checked")
    def no_lease(self, sim, noted, memory):
        """The lock has no lease."""
        return "the lock has a lease" if sim.agents[0].expires else ""


def test_a_time_that_an_agent_sets_during_its_restart_is_printed_as_a_time():
    history = played(Leasing, {}, 1, "at 4s crash lock\nat 4.001s restart lock", 6)
    assert_tells(checked_summary(history, "no-lease"), r"Fault: .* State of lock: expires 0 → 14\.001s")
