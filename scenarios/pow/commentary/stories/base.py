"""The base class of the stories of proof of work, and the check of their endings."""

from __future__ import annotations

from engine.base.duration import SECOND
from engine.base.viewdata.main_view.followed_fork import FollowedFork
from engine.declarations.stories import Story, StoryStop
from scenarios.pow.queries.run import PowRun

MAX_STAGE_INTERVALS = 120  # block intervals that a stage may take


class MiningStory(Story):
    """A story that advances with the blocks, and so at the pace of the block interval."""

    def stage_timeout(self, sim: PowRun) -> int:
        interval: float = sim.params.interval
        return max(super().stage_timeout(sim), round(MAX_STAGE_INTERVALS * interval * SECOND))

    def followed_fork(self, sim: PowRun) -> FollowedFork | None:
        """Return the fork that the block tree draws large, or None for the whole tree. This must change nothing."""
        return None


def unless_violated(sim: PowRun, stop: StoryStop) -> StoryStop:
    """Return the last `stop` of a story, or one that names the violated safety invariant if there is one."""
    broken = [one["name"] for one in sim.invariants() if one["kind"] == "safety" and one["holds"] is False]
    return StoryStop(f"The invariant {broken[0]} is violated.", tone="bad", is_ending=True) if broken else stop
