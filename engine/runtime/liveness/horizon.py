"""Finds the time for which a run normally lasts, so that it cuts off none of the load that the user has asked for."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import NEVER, SECOND
from engine.declarations.params import find_spec
from engine.protocols.workload import LoadParams

if TYPE_CHECKING:
    from engine.declarations.scenario import Scenario
    from engine.simulation import Simulation


def horizon_of(sim: Simulation) -> int:
    """Return the horizon of `sim` in µs."""
    return scenario_horizon(sim.scenario)


def scenario_horizon(scenario: Scenario) -> int:
    """Return the `horizon` of `scenario` in µs. If the user's load lasts longer, return one such horizon after it."""
    horizon, params = scenario.horizon, scenario.params
    if isinstance(params, LoadParams) and params.horizon > horizon:
        is_users_load = params.file_parameters() or params.horizon != find_spec(type(params), "horizon").default
        horizon += params.horizon if is_users_load else 0
    return round(min(horizon * SECOND, NEVER))
