"""The hunt finds what each misbehaviour of Raft and Paxos is said to break, where all who can misbehave so."""

from __future__ import annotations

from itertools import islice
from typing import Any

import pytest

from engine.hunt.ground import Ground
from engine.hunt.hunter import Hunter
from engine.scenario import Scenario
from engine.simulation import Simulation
from scenarios.registry import find

RUNS = 1_500  # about a minute of CPU
HINTS: dict[str, dict[str, Any]] = {
    "clings-to-power": {"params": {"reads": "lease"}, "faults": ("partition",)},
    "changes-at-once": {"params": {"membership": "single"}, "faults": ("partition", "reconfigure")},
    "counts-old-terms": {  # figure 8 takes four leaders in a row, none of which gets far
        "params": {"election_timeout": "30ms-60ms", "pipeline": 1, "loss": 0.3},
        "invariant": "leader-completeness",
    },
}
"""Where the hunt has to be told to look."""
MODES = [(name, one.name) for name in ("raft", "paxos") for one in find(name).misbehaviours]


@pytest.mark.slow
@pytest.mark.parametrize(("name", "mode"), MODES)
def test_the_hunt_finds_what_it_breaks(name: str, mode: str) -> None:
    kind = find(name)
    said = next(one for one in kind.misbehaviours if one.name == mode)

    def begin(self: Scenario, sim: Simulation) -> None:
        kind.begin(self, sim)
        for agent in sim.agents:
            if said.is_for(type(agent)):
                sim.lifecycle.misbehave(agent.id, mode)

    misbehaving = type(kind.__name__, (kind,), {"begin": begin, "name": name})
    hunter = Hunter(Ground(misbehaving, **{"params": {}, **HINTS.get(mode, {})}))
    broken = next((one.broken for one in islice(hunter.outcomes(), RUNS) if one.broken), None)
    assert broken is not None and broken.invariant in (said.breaks or ())
