"""The stories of the repairs: ordinary exchanges bring what was missed, unless it is a rumour that has died out."""

from collections.abc import Callable, Sequence

from engine.declarations.stories import Story, StoryStop, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.views.stopped import running
from scenarios.gossip.commentary.stories.spreading import (
    Spreading,
    can_follow,
    can_spread,
    find_update,
    previous_update,
)
from scenarios.gossip.commentary.stories.wording import Reason, describe_repair, everyone, who
from scenarios.gossip.commentary.why.exchanges import FREEZE_RULE
from scenarios.gossip.protocol import precedence
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.queries import reach
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import NO_SENDER, Tracked


class Repair(Spreading):
    """Follows an update that some agents have missed. It has none only if all running agents agree."""

    reason = Reason("ordinary exchanges bring what an agent has missed", "exchanges bring what was missed")

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        if not change.is_repair or not can_follow(sim):
            return None
        update = _missed_update(sim)
        first, *others = running(sim, Gossiper)
        if update is None and any(agent.facts != first.facts for agent in others):
            return None
        return cls(sim, update)

    def open(self, sim: GossipRun) -> StoryStop:
        repair = describe_repair(self.change)
        if self.update is None:
            text = f"{repair}. {everyone(sim)} had the same updates, so none was behind."
            return StoryStop(text, f"{repair}, and no agent was behind.", tone="good")
        if not reach.has_died_out(sim, self.update):
            return self.open_with_update(sim, repair)
        name, lacking = self.update.name, who(sim, reach.running_ids(sim) - self.update.receipts.keys())
        return StoryStop(
            f"{repair}, but rumour {name} had died out without reaching {lacking}.",
            f"The repair came too late: rumour {name} had died out.",
            tone="warn",
            is_ending=True,
        )

    def open_with_update(self, sim: GossipRun, repair: str) -> StoryStop:
        """Return the first stop for an update that agents spread. `repair` is a sentence without its full stop."""
        text = f"{repair} when {self.share(sim)} agents had {self.name(sim)}. No agent is told of that."
        return StoryStop(text, f"{repair}, but no agent is told.")

    def completion(self, sim: GossipRun) -> StoryStop:
        stop, update = super().completion(sim), self.subject
        if any(receipt.later_version and receipt.sender != NO_SENDER for receipt in update.receipts.values()):
            event = f"All {len(reach.running_ids(sim))} had {update.name}"
            return stop._replace(text=f"{event}. {precedence.FORWARDING_RULE}")
        return stop

    def mark_receipt(self, sim: GossipRun, accepts: Callable[[int, int], bool]) -> tuple[str, str, str] | None:
        """Mark the first receipt since the repair whose sender and receiver `accepts` takes.

        Return the names of the sender, the receiver and the version that arrived.
        """
        version = self.subject.version
        for agent, receipt in self.subject.receipts.items():
            if receipt.received_at >= self.start and receipt.sender != NO_SENDER and accepts(receipt.sender, agent):
                self.marked_receiver = agent
                arrived = version._replace(version=receipt.later_version or version.version)
                return sim.names[receipt.sender], sim.names[agent], arrived.name
        return None


class Heal(Repair):
    """An update crosses to the side that lacked it."""

    marked_meaning = "first across"
    usual_plan = ("crossing", "outcome")

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        if not change.is_repair or not can_follow(sim):
            return None

        def must_cross(sim: GossipRun, update: Tracked) -> set[int]:
            before = reach.within_reach(sim, update.receipts, change.reconnects)
            return reach.within_reach(sim, update.receipts) - before

        blocked = previous_update(sim)  # even if it is superseded
        update = blocked if blocked and must_cross(sim, blocked) else find_update(sim, must_cross)
        return cls(sim, update) if update else None

    @stage("Wait for it to cross", "No exchange carried the update across")
    def crossing(self, sim: GossipRun) -> StoryStop | None:
        found = self.mark_receipt(sim, self.change.reconnects)
        if found is None:
            return self.ending(sim)
        sender, receiver, name = found
        event = f"{name} crossed from {sender} to {receiver} in an ordinary exchange"
        return StoryStop(f"Update {event}, as agents pick peers at random.", f"{event}.")


class Restart(Repair):
    """An agent that has restarted or thawed catches up."""

    marked_meaning = "catch-up"
    usual_plan = ("catch_up", "outcome")

    def __init__(self, sim: GossipRun, update: Tracked, resumed: Sequence[int], *, has_restarted: bool) -> None:
        super().__init__(sim, update)
        self.has_restarted = has_restarted
        self.resumed = tuple(resumed)
        self.behind = [agent for agent in resumed if agent not in update.receipts]
        if not self.behind:
            self.omit("catch_up")

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        resumed = [agent for agent in change.agents if change.has_resumed(sim, agent)]
        update = _missed_update(sim) if resumed and change.is_repair and can_follow(sim) else None
        return cls(sim, update, resumed, has_restarted=change.has_restarted(sim, resumed[0])) if update else None

    def open_with_update(self, sim: GossipRun, repair: str) -> StoryStop:
        event = f"{who(sim, self.behind or self.resumed)} {'restarted' if self.has_restarted else 'thawed'}"
        if not self.behind:
            reason = "stored updates survive a crash" if self.has_restarted else "a freeze loses no state"
            return StoryStop(f"{event} with update {self.subject.name}, because {reason}.", f"{event}, and {reason}.")
        name = self.subject.version.name
        rule = "An agent misses all exchanges while it is down." if self.has_restarted else FREEZE_RULE
        return StoryStop(f"{event} without update {name}. {rule}", f"{event} without {name}, having missed exchanges.")

    @stage("Wait for it to catch up", "No agent that was stopped received the update")
    def catch_up(self, sim: GossipRun) -> StoryStop | None:
        found = self.mark_receipt(sim, lambda _, agent: agent in self.behind)
        if found is None:
            return self.ending(sim)
        sender, receiver, name = found
        event = f"{receiver} got {name} from {sender}"
        if not self.has_restarted and self.subject.receipts[sim.ids[receiver]].received_at == self.start:
            return StoryStop(f"{event} in a message that awaited the thaw.")
        event += " in an ordinary exchange"
        return StoryStop(f"{event}, because gossip has no separate recovery step.", f"{event}.")


def _missed_update(sim: GossipRun) -> Tracked | None:
    """Return an update that can reach more agents, or else one that another fault still holds back."""
    return find_update(sim, can_spread) or find_update(sim, reach.beyond_reach)
