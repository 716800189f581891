"""The line about a fault says what the fault did."""

from tests.support.deposits import Deposits
from tests.support.explanations import assert_tells, checked_summary, played


def test_a_crash_of_several_agents_shows_the_state_that_an_involved_agent_lost():
    history = played(Deposits, {}, 15, "at 100ms crash *\nat 101ms restart *", 1)
    assert_tells(checked_summary(history, "at-most-once"), r"Fault: crash \*.* State of bank: seen \[1, 2\] → none")
