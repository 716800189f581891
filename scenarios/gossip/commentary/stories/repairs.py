"""The stories of a heal, a restart and the end of message loss: ordinary exchanges bring what was missed."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from engine.base.duration import format_span
from engine.declarations.stories import Stage, StoryStop, stage
from engine.runtime.topology.connectivity import Cut
from scenarios.gossip.commentary.stories.spreading import Spreading
from scenarios.gossip.commentary.stories.wording import everyone, loss_rate, who
from scenarios.gossip.queries import cluster
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import NO_SENDER, Tracked


class Repair(Spreading):
    """Follows an update that some agents have missed. It has none only if all live agents agree."""

    def open_in_agreement(self, sim: GossipRun, repair: str) -> StoryStop:
        """Return the only stop of a `repair` that leaves nothing to catch up on."""
        return StoryStop(f"{repair}. {everyone(sim).capitalize()} hold the same updates.", tone="good")

    def mark_receipt(self, sim: GossipRun, accepts: Callable[[int, int], bool]) -> tuple[str, str, str, str] | None:
        """Mark the first receipt since the repair whose sender and receiver `accepts` takes.

        Return the sender, the receiver, the version that arrived, and the time since the repair.
        """
        version = self.subject.version
        for agent, receipt in self.subject.receipts.items():
            if receipt.received_at >= self.start and receipt.sender != NO_SENDER and accepts(receipt.sender, agent):
                self.marked_receiver = agent
                arrived = version._replace(version=receipt.later_version or version.version)
                delay = format_span(receipt.received_at - self.start)
                name = arrived.name if arrived == version else f"the newer update {arrived.name}"
                return sim.names[receipt.sender], sim.names[agent], name, delay
        return None


class Heal(Repair):
    """An update crosses to the side that lacked it."""

    cause = "the heal"
    marked_meaning = "first across"
    conclusion = "No agent had to detect the partition or the heal."

    def __init__(self, sim: GossipRun, update: Tracked | None, cuts: Sequence[Cut]) -> None:
        super().__init__(sim, update)
        self.cuts = tuple(cuts)

    def open(self, sim: GossipRun) -> StoryStop:
        healed = "One partition is healed" if sim.network.cuts else "The partition is healed"
        if self.update is None:
            return self.open_in_agreement(sim, healed)
        return StoryStop(
            f"{healed}, and {self.describe_progress(sim)}. No agent is told of the heal.",
            f"{healed}; {self.describe_progress_briefly(sim)}.",
        )

    def middle_stages(self) -> Sequence[Stage]:
        return [Heal.crossing]

    @stage("Wait for it to cross", "No exchange carried the update across")
    def crossing(self, sim: GossipRun) -> StoryStop | None:
        found = self.mark_receipt(sim, lambda sender, agent: any(cut.blocks(sender, agent) for cut in self.cuts))
        if found is None:
            return self.ending(sim)
        sender, receiver, name, delay = found
        return StoryStop(
            f"An ordinary exchange carried {name} across, from {sender} to {receiver}, {delay} after the heal. "
            f"{receiver} now passes it on as well.",
            f"An exchange carried {name} across, from {sender} to {receiver}.",
        )


class Restart(Repair):
    """A restarted agent catches up."""

    cause = "the restart"
    marked_meaning = "catch-up"
    conclusion = "Gossip needs no separate recovery protocol."

    def __init__(self, sim: GossipRun, update: Tracked | None, restarted: Sequence[int]) -> None:
        super().__init__(sim, update)
        self.restarted = tuple(restarted)

    def open(self, sim: GossipRun) -> StoryStop:
        if self.update is None:
            return self.open_in_agreement(sim, f"{who(sim, self.restarted)} restarted")
        version = self.update.version
        behind = [agent for agent in self.restarted if agent not in self.update.receipts]
        if not behind:
            restarted = f"{who(sim, self.restarted)} restarted with update {self.name}"
            return StoryStop(
                f"{restarted}, because stored updates survive a crash. {self.describe_progress(sim)}.",
                f"{restarted} in storage.",
            )
        held, *others = cluster.entries_of(sim, behind, version.key)
        is_older = held and not others and held.version < version.version
        kept = f"with v{held.version} in storage, and " if held and is_older else ""
        return StoryStop(
            f"{who(sim, behind)} restarted {kept}without update {version.name}. Random exchanges resume.",
            f"{who(sim, behind)} restarted without update {version.name}. Exchanges resume.",
        )

    def middle_stages(self) -> Sequence[Stage]:
        receipts = self.subject.receipts
        is_behind = any(agent not in receipts or receipts[agent].received_at >= self.start for agent in self.restarted)
        return [Restart.catch_up] * is_behind

    @stage("Wait for it to catch up", "No restarted agent received the update")
    def catch_up(self, sim: GossipRun) -> StoryStop | None:
        found = self.mark_receipt(sim, lambda _, agent: agent in self.restarted)
        if found is None:
            return self.ending(sim)
        sender, receiver, name, delay = found
        received = f"{receiver} received {name} from {sender}"
        return StoryStop(
            f"{received} in an ordinary exchange, {delay} after its restart. Any peer that has it can supply it.",
            f"{received} in an exchange.",
        )


class LossEnded(Repair):
    """The newest update reaches the agents that the loss has held back."""

    cause = "the repair"
    conclusion = "Later exchanges made up for the lost messages."

    def open(self, sim: GossipRun) -> StoryStop:
        repaired = f"The loss is back to {loss_rate(sim)}"
        if self.update is None:
            return self.open_in_agreement(sim, repaired)
        return StoryStop(
            f"{repaired}, and {self.describe_progress(sim)}.", f"{repaired}; {self.describe_progress_briefly(sim)}."
        )
