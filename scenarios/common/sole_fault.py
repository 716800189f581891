"""Tells whether a fault is the only one of a run, for the stories that a second fault would make false."""

from __future__ import annotations

from engine.declarations.agent import Agent
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.stories.change import Change
from engine.simulation import Simulation


def sole_fault(sim: Simulation, trigger: Change, kind: FaultKind) -> FaultSpan | None:
    """Return the fault of this `kind` that has just started, unless another one has started or is active."""
    started = trigger.started_of(kind)
    is_alone = len(started) == len(trigger.started) == 1 and sim.fault_log.spans.active() == started
    return started[0] if is_alone else None


def sole_crash(sim: Simulation, trigger: Change) -> Agent | None:
    """Return the agent whose crash is the `sole_fault`. It still has its volatile state."""
    crash = sole_fault(sim, trigger, FaultKind.CRASH)
    return sim.agent(crash.target) if crash else None
