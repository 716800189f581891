"""The base class of the stories of proof of work."""

from engine.base.duration import SECOND
from engine.base.viewdata.main_view.followed_fork import FollowedFork
from engine.declarations.stories import Story
from scenarios.pow.queries.cluster import mean_find_time
from scenarios.pow.queries.run import PowRun

MAX_STAGE_INTERVALS = 120  # block intervals that a stage may take


class MiningStory(Story):
    """A story that advances with the blocks, and so at the pace of the block interval."""

    def stage_timeout(self, sim: PowRun) -> int:
        interval = max(round(sim.params.interval * SECOND), mean_find_time(sim) or 0)
        return max(super().stage_timeout(sim), MAX_STAGE_INTERVALS * interval)

    def followed_fork(self, sim: PowRun) -> FollowedFork | None:
        """Return the fork that the block tree draws large, or None for the whole tree. This must change nothing."""
        return None
