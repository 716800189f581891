"""Repeats a run with all its work and without its faults, to learn whether the faults are why it is stuck."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from engine.base.duration import NEVER, seconds
from engine.base.errors import SwarmscopeError
from engine.base.muted_output import muted_output
from engine.declarations.authoring.validation import errors_attributed_to
from engine.declarations.params import find_spec
from engine.runtime.liveness.copies import new_run_like
from engine.runtime.liveness.follow_up import BASELINE_FACTOR, CHEAP_EVENTS
from engine.runtime.observers.fault_log import SharedCommand, rank_at

if TYPE_CHECKING:
    from engine.simulation import Simulation


def is_disturbed(sim: Simulation) -> bool:
    """Return whether `sim` has had a fault or a lost message, or has slower links than its scenario's default."""
    network = _good_network(sim)
    has_own_latency = any(network[name] != getattr(sim.params, name) for name in ("latency", "latency_model"))
    has_slow_links = has_own_latency or (sim.network_graph is not None and sim.network_graph.has_latencies)
    has_fault_command = len(sim.fault_log.commands) < len(sim.user_commands)
    return has_slow_links or has_fault_command or bool(sim.fault_effects or sim.fault_log.spans.between(0, NEVER))


def repeat_without_faults(sim: Simulation, commands: Iterable[SharedCommand], *, to_the_end: bool) -> Simulation | None:
    """Repeat `sim` on a good network, with only these `commands`. Stop at its time, or `to_the_end`.

    Return None if there is no such run: a fault has kept a command from running, the repeat refuses a command or
    grows too large to reach it, the parameters ask for a fault, or code raises an exception.
    """
    if sim.fault_log.has_skipped_command:
        return None
    max_events = max(CHEAP_EVENTS, BASELINE_FACTOR * sim.events)
    with muted_output():
        try:
            with errors_attributed_to(sim.scenario, "repeating the run"):
                repeat = new_run_like(sim, replace(sim.params, **_good_network(sim)), digest=False)
            if is_disturbed(repeat) or not all(_run_shared(repeat, one, max_events) for one in commands):
                return None
            repeat.finish(None if to_the_end else seconds(sim.now), max_events)
        except SwarmscopeError:  # such as parameters that need the loss or the latency
            return None
    return None if repeat.failures or is_disturbed(repeat) else repeat


def _run_shared(repeat: Simulation, shared: SharedCommand, max_events: int) -> bool:
    """Run `repeat` to the moment of `shared`, and apply that. Return False if `max_events` come first."""
    time, rank, _ = shared.moment
    if repeat.now < time:
        repeat.run_to(time - 1, max(0, max_events - repeat.events))
        if repeat.now < time - 1:
            return False
    if rank:
        repeat.run_to(time, max(0, rank - rank_at(repeat, time)))
    repeat.calendar.now = time
    repeat.apply(shared.command)
    return True


def _good_network(sim: Simulation) -> dict[str, Any]:
    """Return the parameters of a network that loses nothing, and is no slower than the scenario's default."""
    latency, model = [find_spec(type(sim.params), name).default for name in ("latency", "latency_model")]
    return {"loss": 0.0, "latency": min(sim.params.latency, latency), "latency_model": model}
