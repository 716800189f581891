"""The search adds no agent to a role that only `ctx.spawn` fills."""

import pytest

from engine.tools.hunt.search_space import SearchSpace
from swarmscope import simulate
from tests.support.spawning import Delegation, StaffedDelegation


@pytest.mark.parametrize(("kind", "joins"), [(Delegation, False), (StaffedDelegation, True)])
def test_the_search_adds_agents_only_to_a_role_that_starts_with_some(kind, joins):
    assert ("join" in SearchSpace(kind, {}).base.kinds) is joins


def test_a_requested_join_is_injected():
    assert SearchSpace(Delegation, {}, faults=["join"]).base.kinds == ["join"]


def test_the_command_adds_an_agent_to_such_a_role():
    sim = simulate(Delegation, script="at 1ms join", until=0.01)
    assert [agent.role for agent in sim.agents].count("helper") == 2
