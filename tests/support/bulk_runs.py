"""Runs for tests that measure a statistic over many seeds. They compute no digest, which saves time."""

from collections.abc import Mapping
from typing import Any

from engine.runtime.topology.placement import scenario_params
from engine.simulation import Simulation
from scenarios.launch import read_script
from scenarios.registry import find


def start_run(name: str, params: Mapping[str, Any], seed: int, script: str = "") -> Simulation:
    """Return a new run of the scenario `name`, with the commands of `script` scheduled."""
    kind = find(name)
    sim = Simulation(kind(scenario_params(kind, params)), seed, digest=False)
    for command in read_script(script, kind, typed=True):
        sim.schedule(command)
    return sim


def finished_run(name: str, params: Mapping[str, Any], seed: int, script: str = "") -> Simulation:
    """Return a run of the scenario `name` at its end."""
    sim = start_run(name, params, seed, script)
    sim.finish()
    assert not sim.failures
    return sim
