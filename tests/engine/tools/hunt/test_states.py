"""Abstract states, and how a search counts them."""

from itertools import islice

import pytest

from engine.base.errors import ScenarioError
from engine.tools.hunt.hunter import Hunter
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.states import abstract_state
from scenarios.launch import launch
from scenarios.registry import find


def state_after(scenario: str, command: str) -> object:
    sim = launch(scenario, {}, 0)
    sim.apply(command)
    return abstract_state(sim)


def test_the_default_state_has_roles_and_health_but_no_names() -> None:
    assert state_after("paxos", "crash a-1") == state_after("paxos", "crash a-2") != state_after("paxos", "crash p-1")


def test_the_state_of_raft_has_roles_and_terms_but_no_names() -> None:
    assert state_after("raft", "campaign s1") == state_after("raft", "campaign s2") != state_after("raft", "heal")


def test_a_state_that_cannot_be_hashed_is_reported() -> None:
    scenario = type("Listing", (find("gossip"),), {"abstract_state": lambda self, sim: []})
    with pytest.raises(ScenarioError, match=r"abstract_state\(\) returned an unhashable type: 'list'; use tuples"):
        abstract_state(launch(scenario, {}, 0))


@pytest.mark.integration
def test_a_search_counts_the_distinct_states_of_its_chains() -> None:
    scenario = type("Counting", (find("gossip"),), {"abstract_state": lambda self, sim: sim.events > 10})
    hunter = Hunter(SearchSpace(scenario, {}), ("chain",))
    assert len(list(islice(hunter.results(), 5))) == 5
    assert hunter.states == {False, True}
