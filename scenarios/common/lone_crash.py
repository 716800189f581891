"""Recognizes a crash in an otherwise healthy run, which is the only fault that some scenarios have a story for."""

from __future__ import annotations

from engine.declarations.agent import Agent
from engine.declarations.stories import Trigger
from engine.runtime.observers.fault_kinds import FaultKind
from engine.simulation import Simulation


def lone_crash(sim: Simulation, trigger: Trigger) -> Agent | None:
    """Return the agent that has just crashed, if that is the only active fault. It still has its volatile state."""
    crashes = trigger.started_of(FaultKind.CRASH)
    if len(crashes) != 1 or crashes != sim.fault_log.spans.active():
        return None
    return sim.agent(crashes[0].target)
