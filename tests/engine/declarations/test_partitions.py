"""The partition that the partition dialog proposes by default."""

import pytest

from engine.declarations.partitions import split_by_role
from tests.support.engine import puppet_run


@pytest.mark.parametrize(
    ("agents", "extras", "side"),
    [(5, 0, [0, 1]), (7, 3, [0, 1, 4]), (5, 1, [0, 1, 4]), (2, 1, [0])],
    ids=["one role", "two roles", "a role with one agent", "one agent in each role"],
)
def test_the_first_side_has_half_of_each_role_rounded_down_but_at_least_one(agents, extras, side):
    assert split_by_role(puppet_run(agents, extras=extras)).side == side


def test_crashed_agents_do_not_count():
    sim = puppet_run(6, extras=2)
    sim.apply("crash p-1")
    assert split_by_role(sim).side == [1, 4]
