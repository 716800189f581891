"""Makes copies of a run, so that a verdict can continue or repeat it while the run itself does not change."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from engine.declarations.authoring.validation import errors_attributed_to

if TYPE_CHECKING:
    from engine.simulation import Simulation


def can_look_ahead(sim: Simulation) -> bool:
    """Return whether a copy of `sim` can be continued, which is impossible with real programs."""
    return not (type(sim.scenario).external_commands or sim.scenario.hunt_window or sim.scenario.program_states(sim))


def copy_of(sim: Simulation, *, with_commands: bool = False) -> Simulation:
    """Return a copy of `sim`, by default without its scheduled commands. Raise SwarmscopeError if that fails."""
    with errors_attributed_to(sim.scenario, "copying the run"):
        copy = new_run_like(sim, sim.params, record=sim.record)
        copy.restore(sim.checkpoint())
    copy.record = False
    if not with_commands:
        copy.cancel_pending()
    return copy


def new_run_like(sim: Simulation, params: Any, *, record: bool = False, digest: bool = True) -> Simulation:
    """Return a run with `params` that has not started, and has the scenario, the seed and the topology of `sim`."""
    twins = () if sim.twins is None else sim.twins.scenarios
    scenario = type(sim.scenario)(params)
    return type(sim)(scenario, sim.seed, record=record, digest=digest, twins=twins, network_graph=sim.network_graph)
