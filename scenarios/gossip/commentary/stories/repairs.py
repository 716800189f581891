"""The stories of the repairs: ordinary exchanges bring what was missed."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from engine.base.duration import format_span
from engine.declarations.stories import Stage, Story, StoryStop, fitting_brief, fitting_text, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.views.stopped import running
from scenarios.gossip.commentary.stories.faults import Loss
from scenarios.gossip.commentary.stories.spreading import (
    SHORTEST_DURATION,
    Spreading,
    can_follow,
    can_spread,
    find_update,
    previous_update,
)
from scenarios.gossip.commentary.stories.wording import everyone, who
from scenarios.gossip.protocol import precedence
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.queries import cluster, propagation, reach
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import NO_SENDER, Tracked


class Repair(Spreading):
    """Follows an update that some agents have missed. It has none only if all running agents agree."""

    cause = "the repair"
    conclusion = "The agents needed only their ordinary exchanges."

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        if not change.is_repair or not can_follow(sim):
            return None
        update = _missed_update(sim)
        first, *others = running(sim, Gossiper)
        if update is None and any(agent.facts != first.facts for agent in others):
            return None
        story = cls(sim, update)
        if isinstance(change.previous, Loss) and not story.has_other_key:
            story.conclusion = change.previous.takeaway(sim)
        return story

    def open(self, sim: GossipRun) -> StoryStop:
        if self.update:
            return self.open_with_progress(sim, self.change.cause)
        agreement = f"{everyone(sim).capitalize()} already had the same updates."
        text, is_whole = f"{self.change.cause}. {agreement}", not reach.confined_publishers(sim)
        return StoryStop(text, fitting_brief(text, agreement), tone="good" if is_whole else "plain")

    def takeaway(self, sim: GossipRun) -> str:
        return self.conclusion

    def open_with_progress(self, sim: GossipRun, repair: str, rule: str = "") -> StoryStop:
        """Return a first stop that says how far the update has come at the `repair`."""
        count = f"{len(self.holders(sim))} of {cluster.live_count(sim)}"
        text = f"{repair}, and {self.describe_progress(sim)}. {rule}".rstrip()
        if self.has_other_key and self.subject.version.key == propagation.PERIODIC_KEY and sim.params.update_interval:
            period = f"{propagation.PERIODIC_KEY} gets a new version every {sim.params.update_interval:g} s"
            text = fitting_text(f"{text} Update {period}, and this one has yet to reach the others.", text)
        return StoryStop(text, fitting_brief(f"{repair}; update {self.name} has reached {count}.", self.change.brief))

    def mark_receipt(self, sim: GossipRun, accepts: Callable[[int, int], bool]) -> tuple[str, str, str, str] | None:
        """Mark the first receipt since the repair whose sender and receiver `accepts` takes.

        Return the sender, the receiver, the version that arrived, and words such as `0.4 s after`.
        """
        version = self.subject.version
        for agent, receipt in self.subject.receipts.items():
            if receipt.received_at >= self.start and receipt.sender != NO_SENDER and accepts(receipt.sender, agent):
                self.marked_receiver = agent
                arrived = version._replace(version=receipt.later_version or version.version)
                delay = receipt.received_at - self.start
                name = arrived.name if arrived == version else f"the newer update {arrived.name}"
                after = f"{format_span(delay) if delay > SHORTEST_DURATION else 'right'} after"
                return sim.names[receipt.sender], sim.names[agent], name, after
        return None


class Heal(Repair):
    """An update crosses to the side that lacked it."""

    marked_meaning = "first across"
    conclusion = "No agent had to detect the fault or the repair."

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

    def open(self, sim: GossipRun) -> StoryStop:
        if not any(outage.end == sim.now for outage in sim.network.outages[-1:]):
            return self.open_with_progress(sim, self.change.cause, "No agent is told of the repair.")
        self.cause, self.conclusion = "the heal", "No agent had to detect the heal."
        return self.open_with_progress(sim, "The partition is healed", "No agent is told of the heal.")

    def middle_stages(self) -> Sequence[Stage]:
        return [Heal.crossing]

    @stage("Wait for it to cross", "No exchange carried the update across")
    def crossing(self, sim: GossipRun) -> StoryStop | None:
        found = self.mark_receipt(sim, self.change.reconnects)
        if found is None:
            return self.ending(sim)
        sender, receiver, name, after = found
        passing = f" {receiver} now passes it on as well." if reach.helpers(sim, [sim.ids[receiver]]) else ""
        return StoryStop(
            f"An ordinary exchange carried {name} across, from {sender} to {receiver}, {after} {self.cause}.{passing}",
            f"An exchange carried {name} across, from {sender} to {receiver}.",
        )


class Restart(Repair):
    """An agent that has restarted or thawed catches up."""

    marked_meaning = "catch-up"
    conclusion = "Gossip needs no separate recovery protocol."

    def __init__(self, sim: GossipRun, update: Tracked, resumed: Sequence[int], *, has_restarted: bool) -> None:
        super().__init__(sim, update)
        self.has_restarted = has_restarted
        self.resumed = tuple(resumed)
        self.behind = [agent for agent in resumed if agent not in update.receipts]
        self.cause = "the restart" if has_restarted else "the thaw"

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        resumed = [agent for agent in change.agents if change.has_resumed(sim, agent)]
        update = _missed_update(sim) if resumed and change.is_repair and can_follow(sim) else None
        return cls(sim, update, resumed, has_restarted=change.has_restarted(sim, resumed[0])) if update else None

    def open(self, sim: GossipRun) -> StoryStop:
        version, verb = self.subject.version, "restarted" if self.has_restarted else "thawed"
        if not self.behind:
            start, progress = f"{who(sim, self.resumed)} {verb} with update {self.name}", self.describe_progress(sim)
            reason = "stored updates survive a crash" if self.has_restarted else "a freeze loses no state"
            return StoryStop(f"{start}, because {reason}. {progress}.", f"{start}.")
        held, *others = cluster.entries_of(sim, self.behind, version.key)
        is_older = held and not others and precedence.is_older(held.version, version.version)
        kept = f"with v{held.version}{' in storage' * self.has_restarted}, and " if held and is_older else ""
        start = f"{who(sim, self.behind)} {verb}"
        then = "Random exchanges resume." if self.has_restarted else "Any messages that waited now arrive."
        return StoryStop(
            f"{start} {kept}without update {version.name}. {then}",
            f"{start} without update {version.name}. Exchanges resume.",
        )

    def middle_stages(self) -> Sequence[Stage]:
        return [Restart.catch_up] * bool(self.behind)

    @stage("Wait for it to catch up", "No agent that was stopped received the update")
    def catch_up(self, sim: GossipRun) -> StoryStop | None:
        found = self.mark_receipt(sim, lambda _, agent: agent in self.behind)
        if found is None:
            return self.ending(sim)
        sender, receiver, name, after = found
        received = f"{receiver} received {name} from {sender}"
        if not self.has_restarted and self.subject.receipts[sim.ids[receiver]].received_at == self.start:
            return StoryStop(f"{received}, in a message that had waited for the thaw.", f"{received}.")
        when = f"{after} its {'restart' if self.has_restarted else 'thaw'}"
        rule = "" if reach.confined_publishers(sim) else " Any peer that has it can supply it."
        return StoryStop(f"{received} in an ordinary exchange, {when}.{rule}", f"{received} in an exchange.")


def _missed_update(sim: GossipRun) -> Tracked | None:
    """Return an update that can reach more agents, or else one that another fault still holds back."""
    return find_update(sim, can_spread) or find_update(sim, reach.beyond_reach)
