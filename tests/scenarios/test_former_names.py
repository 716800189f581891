"""Stored commands may name an attribute of a built-in agent by its former name."""

from operator import attrgetter

import pytest

from engine.declarations.parts import path_to
from engine.runtime.execution.role_selectors import matching_agents
from scenarios.finality.scenario import Finality
from scenarios.launch import launch, launch_sides
from swarmscope import simulate


def assert_former_names_select_their_agents(sim):
    renamed = [
        (agent, former, path)
        for agent in {type(agent): agent for agent in sim.agents}.values()
        for base in type(agent).__mro__
        for former, path in vars(base).get("renamed_attributes", {}).items()
    ]
    assert renamed
    for agent, former, path in renamed:
        value = attrgetter(path_to(agent, path))(agent)
        assert agent.id in (matching_agents(sim, f"{former}:{value}") or ()), former


@pytest.mark.parametrize(
    "scenario", ["auction", "gossip", "hybrid", "messaging", "paxos", "pbft", "pow", "raft", "scaling"]
)
def test_a_selector_with_a_former_name_reads_the_current_attribute(scenario):
    assert_former_names_select_their_agents(launch(scenario, {}, 1))


def test_each_side_of_finality_accepts_the_former_names():
    for sim in launch_sides(Finality, {}, 1)[1:]:
        assert_former_names_select_their_agents(sim)


def test_a_script_with_former_names_gives_the_same_run():
    former, current = (
        simulate("raft", seed=1, until=1, script=f"when s1 {applied} > 0 crash {state}:leader")
        for applied, state in (("applied", "standing"), ("last_applied", "raft_state"))
    )
    assert former.fault_log.has_fault
    assert (former.events, former.metrics()) == (current.events, current.metrics())
