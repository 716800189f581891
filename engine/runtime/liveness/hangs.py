"""Decides whether a single run has failed by hanging: it is stuck, and would be stuck without faults too."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from engine.base.duration import NEVER, brief_duration, seconds
from engine.base.errors import SwarmscopeError, abbreviate_detail
from engine.base.muted_output import muted_output
from engine.base.plural import plural
from engine.declarations.authoring.validation import errors_attributed_to
from engine.declarations.params import find_spec
from engine.declarations.work import work_of
from engine.runtime.liveness.follow_up import (
    BASELINE_FACTOR,
    CHEAP_EVENTS,
    MAX_EVENTS,
    MAX_EXTENSION,
    MIN_TIMER_PERIODS,
    Checks,
    Conclusion,
    FollowUp,
    horizon_of,
)
from engine.runtime.liveness.outlook import can_look_ahead, copy_of
from engine.runtime.liveness.progress import longest_delay
from engine.runtime.liveness.verdict import liveness_invariants

if TYPE_CHECKING:
    from engine.simulation import Simulation


def unexplained_hang(sim: Simulation) -> str:
    """Describe how `sim` is stuck, unless a command, a fault, or the parameters' loss or latency may be the cause."""
    if not (hang := confirmed_hang(sim)):
        return ""
    if not (sim.user_commands or is_disturbed(sim)):
        return f"without any fault, {hang}"
    return f"{hang}; it also gets stuck without faults" if _hangs_without_faults(sim) else ""


def confirmed_hang(sim: Simulation) -> str:
    """Describe how `sim` is stuck, if it has no events left or a follow-up confirms that. `sim` does not change."""
    if sim.holds.held or sim.pending or not can_look_ahead(sim):
        return ""
    if unmet := sim.invariant_checker.unmet_promises():
        if sim.calendar and not _is_at_end(sim) and _progresses_soon(sim):
            return ""
        name, detail = next(iter(unmet.items()))
        if proof := _follow_up(sim) if sim.calendar else "no event is left":
            return f"{name} is pending ({abbreviate_detail(detail)}) and {proof}, so the run is stuck"
    elif not sim.calendar and not liveness_invariants(type(sim.scenario)):
        work = work_of(sim)
        if work is not None and work.waiting:
            return f"no event is left, with {plural(work.waiting, work.noun)} not {work.verb}, so the run is stuck"
    return ""


def is_disturbed(sim: Simulation) -> bool:
    """Return whether `sim` has had a fault or a lost message, or has slower links than its scenario's default."""
    network = _good_network(sim)
    has_own_latency = any(network[name] != getattr(sim.params, name) for name in ("latency", "latency_model"))
    has_slow_links = has_own_latency or (sim.network_graph is not None and sim.network_graph.has_latencies)
    return has_slow_links or bool(sim.fault_effects or sim.fault_log.spans.between(0, NEVER))


def _good_network(sim: Simulation) -> dict[str, Any]:
    """Return the parameters of a network that loses nothing, and is no slower than the scenario's default."""
    latency, model = [find_spec(type(sim.params), name).default for name in ("latency", "latency_model")]
    return {"loss": 0.0, "latency": min(sim.params.latency, latency), "latency_model": model}


def _progresses_soon(sim: Simulation) -> bool:
    """Return whether a copy of `sim` makes progress before a follow-up could have any verdict.

    Most runs that were cut short do. This test spares them the follow-up, which copies the state of every agent.
    """
    with muted_output(), suppress(SwarmscopeError):  # such as state that cannot be saved
        copy = copy_of(sim)
        progress, until = _progress_of(copy), copy.now + MIN_TIMER_PERIODS * longest_delay(copy)
        events = 1  # doubles, because a test of the invariants can cost as much as an event of every agent
        while events < CHEAP_EVENTS and copy.run_to(until, events):
            if _progress_of(copy) != progress:
                return True
            events *= 2
    return False


def _follow_up(sim: Simulation, max_events: int = CHEAP_EVENTS) -> str:
    """Continue a copy of `sim`. Say how far it got without progress, or return "" if it is not certain to be stuck.

    A run that was cut short, or has an endless load, is not stuck yet if it makes any further progress. A run
    without faults whose state keeps changing gets the events that it needs for a verdict, up to `MAX_EVENTS`.
    """
    is_at_end = _is_at_end(sim)
    with muted_output():  # what a handler prints has not happened yet
        try:
            copy = copy_of(sim)
            progress = _progress_of(copy)

            def is_pointless() -> bool:
                has_failed = bool(copy.invariant_checker.broken or copy.failures)
                return has_failed or (not is_at_end and _progress_of(copy) != progress)

            checks = Checks(copy.invariant_checker.unmet_promises, is_pointless)
            outcome = FollowUp(copy, checks, copy.now, max_events=max_events).finish()
        except SwarmscopeError:  # such as state that cannot be saved
            return ""
    if outcome is Conclusion.CHANGING and max_events == CHEAP_EVENTS and not is_disturbed(sim):
        needed = CHEAP_EVENTS * (MAX_EXTENSION + 1) * horizon_of(sim) // max(1, copy.now - sim.now)
        return _follow_up(sim, needed) if CHEAP_EVENTS < needed <= MAX_EVENTS else ""
    return f"continuing up to {brief_duration(copy.now)} does not help" if outcome is Conclusion.STUCK else ""


def _is_at_end(sim: Simulation) -> bool:
    return not sim.scenario.is_endless and bool(sim.over or sim.now >= horizon_of(sim))


def _progress_of(sim: Simulation) -> tuple[dict[str, str], int]:
    work = work_of(sim)
    return sim.invariant_checker.unmet_promises(), 0 if work is None else work.done


def _hangs_without_faults(sim: Simulation) -> bool:
    """Return whether the run is also stuck without any command, and on a good network.

    The scenario's own commands are left out too, because they need not report that they are faults.
    """
    twins = () if sim.twins is None else sim.twins.scenarios
    with muted_output():
        try:
            with errors_attributed_to(sim.scenario, "repeating the run"):
                scenario = type(sim.scenario)(replace(sim.params, **_good_network(sim)))
                control = type(sim)(scenario, sim.seed, digest=False, twins=twins, network_graph=sim.network_graph)
            until = None if _is_at_end(sim) else seconds(sim.now)
            control.finish(until, max(CHEAP_EVENTS, BASELINE_FACTOR * sim.events))
            return not (control.failures or is_disturbed(control)) and bool(confirmed_hang(control))
        except SwarmscopeError:  # such as parameters that need the loss or the latency
            return False
