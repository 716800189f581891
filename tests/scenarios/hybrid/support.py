"""Helpers for the tests of the `hybrid` scenario."""

from typing import Any

from engine.simulation import Simulation
from scenarios.hybrid.scenario import Hybrid
from scenarios.launch import launch
from tests.support.planted import Planted, with_fault

QUICK = {"mining": "sampled", "interval": 5.0, "transactions": 0.0, "relay": "direct", "confirmations": 3}


def played(script: str = "", until: float = 200, seed: int = 1, fault: Any = None, **params: Any) -> Simulation:
    sim = launch(with_fault(Planted("hybrid", fault)) if fault else Hybrid, {**QUICK, **params}, seed, script)
    sim.run(until=until)
    assert not sim.failures
    return sim
