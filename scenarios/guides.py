"""Finds the guide to a scenario. A built-in scenario's guide is in its `guide.py`, which is imported on first use."""

from __future__ import annotations

from importlib import import_module

from msgspec.structs import replace

from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.authoring.overrides import declared_by
from engine.declarations.scenario import Scenario
from engine.simulation import Simulation
from scenarios.launch import launch_sides
from scenarios.presets import DEMO
from scenarios.registry import BUILT_IN, REAL_TIME_SCENARIOS

DEFAULT_FAULTS = (
    FaultToTry("Crash an agent", "crash", "The agent stops, and loses all state that is not durable."),
    FaultToTry("Partition the network", "partition", "Messages between the two sides are dropped until you heal it."),
    FaultToTry("Lose messages", "loss 30%", "Each message is dropped with a probability of 30%."),
)
"""The faults of a guide that declares none. Their effects hold in every simulated scenario."""


def declared_guide(kind: type[Scenario]) -> Guide:
    """Return the guide that `kind` declares, or an empty one."""
    if (declared := declared_by(kind).guide) is not None:
        return declared
    if f"{kind.__module__}:{kind.__name__}" not in BUILT_IN.values():
        return Guide()
    guide: Guide = import_module(f"{kind.__module__.removesuffix('.scenario')}.guide").GUIDE
    return guide


def guide_of(kind: type[Scenario]) -> Guide:
    """Return the guide to `kind`, with defaults for the summary and the faults."""
    guide = declared_guide(kind)
    default_faults = () if kind.name in REAL_TIME_SCENARIOS else DEFAULT_FAULTS
    return replace(guide, summary=guide.summary or declared_by(kind).description, faults=guide.faults or default_faults)


def demo_runs(kind: type[Scenario], seed: int) -> list[Simulation]:
    """Return a new run of each side of `kind`, with the parameters that its guide describes."""
    _, *runs = launch_sides(kind, declared_by(kind).presets.get(DEMO, {}), seed)
    return runs
