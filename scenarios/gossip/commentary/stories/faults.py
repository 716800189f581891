"""The stories of a partition, a crash and message loss. Gossip detects none of them, and keeps to its one rule."""

from __future__ import annotations

from collections.abc import Sequence

from engine.declarations.stories import Stage, StoryStop, stage
from scenarios.gossip.commentary.stories.spreading import Spreading
from scenarios.gossip.commentary.stories.wording import brief_rule, loss_rate, who
from scenarios.gossip.queries import cluster
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import Tracked


class Partition(Spreading):
    """An update stays on its side."""

    cause = "the partition"

    def open(self, sim: GossipRun) -> StoryStop:
        sizes = [len(group) for group in sim.reachability().groups]
        sides = f"sides of {sizes[0]} and {sizes[1]}" if len(sizes) == 2 else f"{len(sizes)} sides"
        return StoryStop(
            self.opening(sim, f"A partition splits the agents into {sides}.", "A peer on another side gets nothing."),
            f"Despite the partition, agents try {brief_rule(sim)}.",
        )


class Crash(Spreading):
    """An update reaches the live agents without those that are down."""

    cause = "the crash"
    conclusion = "Any agent that has an update can pass it on, so no single agent is needed."

    def __init__(self, sim: GossipRun, update: Tracked | None, *, awaits_update: bool) -> None:
        super().__init__(sim, update, awaits_update=awaits_update)
        self.crashed = [agent for agent in sim.present() if not sim.lifecycle.is_alive(agent)]

    def open(self, sim: GossipRun) -> StoryStop:
        down = f"{who(sim, self.crashed)} {'is' if len(self.crashed) == 1 else 'are'} down"
        return StoryStop(
            self.opening(sim, f"{down}.", "An agent that picks a crashed peer loses only that exchange."),
            f"{down}. The others try {brief_rule(sim)}.",
        )


class Loss(Spreading):
    """An update spreads although messages are lost."""

    cause = "the fault"
    conclusion = "Later exchanges made up for the lost messages."

    def __init__(self, sim: GossipRun, update: Tracked | None, *, awaits_update: bool) -> None:
        super().__init__(sim, update, awaits_update=awaits_update)
        self.starts_below_half = update is None or 2 * len(self.holders(sim)) < cluster.live_count(sim)

    def open(self, sim: GossipRun) -> StoryStop:
        return StoryStop(
            self.opening(sim, f"The network loses {loss_rate(sim)} of the messages.", "No agent detects a loss."),
            f"{loss_rate(sim)} of messages are lost. Agents try {brief_rule(sim)}.",
        )

    def middle_stages(self) -> Sequence[Stage]:
        return [Loss.half] * self.starts_below_half

    def stage_timeout(self, sim: GossipRun) -> int:
        """Count from the latest receipt, because under heavy loss an update can spread for minutes."""
        receipts = self.update.receipts.values() if self.update else ()
        latest_stop = sim.fault_log.stories.stops[-1].time
        return super().stage_timeout(sim) + max([0, *[receipt.received_at - latest_stop for receipt in receipts]])

    @stage("Wait for half to have it", "The update did not reach half of the agents")
    def half(self, sim: GossipRun) -> StoryStop | None:
        if ending := self.ending(sim):
            return ending
        holders, live = self.holders(sim), cluster.live_count(sim)
        if 2 * len(holders) < live:
            return None
        progress = f"{len(holders)} of {live} agents had update {self.name}"
        return StoryStop(
            f"{progress} {self.describe_duration(holders)}. A lost message only delays an update, because every "
            "later exchange offers it again.",
            f"{progress}. Exchanges repeat it.",
        )
