"""Finds out whether work has stopped, so that no stop of a story is marked as good news meanwhile."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.declarations.obstacles import Reach
from engine.declarations.stories import Stories, StoryStop, obstacle_of
from engine.runtime.liveness.stalls import stall_of

if TYPE_CHECKING:
    from engine.simulation import Simulation


def has_obstacle(sim: Simulation) -> bool:
    """Return whether the scenario reports work that cannot be completed."""
    obstacle = obstacle_of(sim)
    return obstacle is not None and obstacle.reach > Reach.SLOWS


def has_stopped_work(sim: Simulation) -> bool:
    """Return whether the run is stalled, or its scenario reports an obstacle."""
    return stall_of(sim) is not None or has_obstacle(sim)


def guarantee_stop(sim: Simulation, stories: Stories) -> StoryStop:
    """Return a last stop with the guarantee."""
    return StoryStop(stories.guarantee, tone="warn" if has_stopped_work(sim) else "plain", is_ending=True)
