"""Finds the words in which a built-in scenario says what its agents do.

A scenario's `activities.py` is imported on first use. Its function `activities` returns them by agent id.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from importlib import import_module
from importlib.util import find_spec

from msgspec.structs import replace

from engine.base.viewdata.activities import Activity, Concern
from engine.base.viewdata.panes import AgentsView
from engine.declarations.scenario import Scenario
from engine.runtime.observers.fault_kinds import HONEST
from engine.simulation import Simulation
from scenarios.registry import SCENARIOS, find

Describer = Callable[[Simulation], dict[int, Activity]]


def with_activities(sim: Simulation, view: AgentsView) -> AgentsView:
    """Return `view` with what the agents of `sim` do, or unchanged if its scenario has no words for that."""
    describe = _describer_of(type(sim.scenario))
    if describe is None:
        return view
    activities = describe(sim)
    for agent in sim.lifecycle.misbehaved:
        if agent in activities and sim.lifecycle.is_up(agent) and (mode := sim.agents[agent].mode) != HONEST:
            texts = *[f"{mode}, {text}" for text in activities[agent].texts], mode
            activities[agent] = Activity(texts, mode, Concern.FAULTY)
    return replace(view, activities=activities)


def has_activities(kind: type[Scenario]) -> bool:
    """Return whether `kind` says in words what its agents do."""
    return _describer_of(kind) is not None


def _describer_of(kind: type[Scenario]) -> Describer | None:
    """Return the function of a built-in scenario. A subclass inherits none, because it may have changed the rules."""
    is_built_in = kind.name in SCENARIOS and kind is find(kind.name)
    return _load(kind.name) if is_built_in else None


@cache
def _load(name: str) -> Describer | None:
    module = f"scenarios.{name}.activities"
    describe: Describer | None = import_module(module).activities if find_spec(module) else None
    return describe
