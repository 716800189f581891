"""Finds out whether work has stopped, so that no stop of a story is marked as good news meanwhile."""

from __future__ import annotations

from collections.abc import Iterable
from operator import attrgetter
from typing import TYPE_CHECKING

from engine.base.viewdata.panes import Headline
from engine.base.viewdata.story_lines import ObstacleHeadline
from engine.declarations.obstacles import Reach
from engine.declarations.stories import Stories, StoryStop, obstacle_of
from engine.runtime.liveness.stalls import stall_of

if TYPE_CHECKING:
    from engine.simulation import Simulation


def worst_obstacle(headlines: Iterable[Headline]) -> ObstacleHeadline | None:
    """Return the obstacle with the highest rank among the `headlines`, or None."""
    return max([one for one in headlines if isinstance(one, ObstacleHeadline)], key=attrgetter("rank"), default=None)


def has_obstacle(sim: Simulation) -> bool:
    """Return whether the scenario reports work that cannot be done until a repair."""
    obstacle = obstacle_of(sim)
    if obstacle is not None:
        return obstacle.reach > Reach.SLOWS
    return worst_obstacle(sim.scenario.headlines(sim) or ()) is not None


def has_stopped_work(sim: Simulation) -> bool:
    """Return whether the run is stalled, or its scenario reports an obstacle."""
    return stall_of(sim) is not None or has_obstacle(sim)


def guarantee_stop(sim: Simulation, stories: Stories) -> StoryStop:
    """Return a last stop with the guarantee."""
    return StoryStop(stories.guarantee, tone="warn" if has_stopped_work(sim) else "plain", is_ending=True)
