"""Helpers for the tests of the `generals` scenario."""

from typing import Any

from engine.simulation import Simulation
from scenarios.launch import launch

FOUR = {"generals": 4, "m": 1, "traitors": 0}


def run_campaign(script: str = "", seed: int = 1, **params: Any) -> Simulation:
    sim = launch("generals", {**FOUR, **params}, seed, script)
    sim.finish()
    assert not sim.failures
    return sim
