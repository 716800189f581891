"""Defers the actions that scenario commands ask of a frozen agent, until it resumes."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any

from engine.declarations.agent import Agent

if TYPE_CHECKING:
    from engine.simulation import Simulation


class DeferredActions:
    """The actions that wait for each agent. They are outside the agent, so after a crash they wait for its restart."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self.waiting: dict[int, list[Callable[[Any], None]]] = {}  # by agent id, oldest first

    def run_or_defer[A: Agent](self, agent: A, action: Callable[[A], None]) -> None:
        """Call `action(agent)` now or, if the agent is frozen, when it resumes.

        Checkpoints hold `action`, so it must be picklable and must not refer to an agent.
        """
        if self._sim.lifecycle.is_frozen(agent.id):
            self.waiting.setdefault(agent.id, []).append(action)
            self._sim.warn(f"{agent.name} is frozen, so it gets this command when it resumes")
        else:
            action(agent)

    def run_waiting(self, agent: int) -> None:
        """Run the actions of `agent`, which has resumed. They precede the events that were queued for it."""
        sim = self._sim
        for action in self.waiting.pop(agent, ()):
            if sim.is_up(agent):  # an earlier action may have raised
                sim.guarded(agent, partial(action, sim.agents[agent]))
