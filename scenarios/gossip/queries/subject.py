"""The update that a story follows.

The story has its own record of the receipts, so that the choice of a subject changes no note and no result of the run.
"""

from typing import ClassVar

from msgspec.structs import replace

from engine.declarations.stories import Story
from scenarios.gossip.queries import cluster
from scenarios.gossip.queries.reach import within_reach
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import Tracked, Version


class SubjectStory(Story):
    """A story about one `update`. If it starts without one and `awaits_update`, it takes the next that is published."""

    marked_meaning: ClassVar[str] = ""
    """Describes the exchange that reached `marked_receiver`, for the legend."""

    def __init__(self, sim: GossipRun, update: Tracked | None = None, *, awaits_update: bool = False) -> None:
        super().__init__(sim)
        self.update = update and copy_of(update)
        self.awaits_update = awaits_update
        self.rival: Version | None = None
        """The newest version of the update that was published where it could not arrive."""
        self.marked_receiver: int | None = None
        """The agent whose receipt a stop has reported."""
        self.keeps_view = True

    @property
    def subject(self) -> Tracked:
        """The update, for the stops that come after its publication."""
        assert self.update is not None
        return self.update

    def record_publication(self, sim: GossipRun, version: Version) -> None:
        """Respond to the publication of `version`, before its publisher stores it."""
        update = self.update
        if update is None:
            if self.awaits_update and not self.is_over:
                self.update = Tracked(version)
        elif version.key != update.version.key:
            self.keeps_view &= not self.is_over or bool(sim.params.update_interval and version.version > 1)
        elif version.newer_than(update.version):
            if self.rival or version.origin not in {*update.receipts, *within_reach(sim, update.receipts)}:
                # To count this version too would hide the partition.
                self.rival, self.keeps_view = version, False
            else:
                update.is_superseded = True
                self.keeps_view &= not self.is_over


def latest_story(sim: GossipRun) -> SubjectStory | None:
    """Return the story of the latest fault or repair, which may be over."""
    story = sim.fault_log.stories.latest
    return story if isinstance(story, SubjectStory) else None


def shown_story(sim: GossipRun) -> SubjectStory | None:
    """Return the story whose update the views follow, if there is one."""
    story = sim.fault_log.stories.current
    return story if isinstance(story, SubjectStory) and story.update and story.keeps_view else None


def copy_of(update: Tracked) -> Tracked:
    """Return a record that continues independently of `update`."""
    return replace(update, receipts=dict(update.receipts))


def live_ids(sim: GossipRun) -> set[int]:
    """Return the ids of the live agents."""
    return {agent.id for agent in cluster.live_agents(sim)}
