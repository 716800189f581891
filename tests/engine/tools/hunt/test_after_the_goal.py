"""An exhaustive search continues its runs past the goal, as the default search does."""

import pytest

import swarmscope
from tests.support.slow_and_stuck import LateReply

pytestmark = pytest.mark.integration


def test_no_fault_is_blamed_for_a_violation_after_the_goal():
    (found,) = swarmscope.hunt(LateReply, exhaustive=1, jobs=1)
    assert (found["invariant"], found["script"], found["runs"]) == ("one-outcome", [], 1)
