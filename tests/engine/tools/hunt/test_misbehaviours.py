"""For each misbehaviour of Raft and Paxos, the search finds a violation that the misbehaviour declares."""

from itertools import islice

import pytest

from engine.tools.hunt.hunter import Hunter
from engine.tools.hunt.search_space import SearchSpace
from scenarios.registry import find

RUNS = 1_500  # about a minute of CPU
MODES = [(name, item.name) for name in ("raft", "paxos") for item in find(name).misbehaviours]


@pytest.mark.slow
@pytest.mark.parametrize(("name", "mode"), MODES)
def test_the_declared_violation_is_found(name: str, mode: str) -> None:
    scenario_class = find(name)
    misbehaviour = next(item for item in scenario_class.misbehaviours if item.name == mode)
    hunter = Hunter(SearchSpace(scenario_class, {}, faults=(mode,)))
    violation = next((item.violation for item in islice(hunter.results(), RUNS) if item.violation), None)
    assert violation is not None and violation.invariant in (misbehaviour.breaks or ())
