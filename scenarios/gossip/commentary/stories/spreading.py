"""The stops that the stories share: an update is published, and reaches every agent that it can reach."""

from collections.abc import Callable
from typing import ClassVar

from engine.base.duration import SECOND
from engine.declarations.stories import Story, StoryStop, stage
from scenarios.gossip.checks.faults import holders_of_false_text
from scenarios.gossip.commentary.stories import wording
from scenarios.gossip.commentary.stories.wording import Reason, who
from scenarios.gossip.protocol import precedence
from scenarios.gossip.protocol.notes import quote
from scenarios.gossip.queries import cluster, counters, propagation, reach
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.subject import SubjectStory, latest_story, live_ids
from scenarios.gossip.queries.tally import Tracked, Version, tally_of

MAX_IDLE_CYCLES = 60  # after the latest receipt
PLATEAU_CYCLES = 2  # without a receipt, after which the curve shows that an update has stopped


def can_follow(sim: GossipRun) -> bool:
    """Return whether a story can follow an update. Each stage reads every agent."""
    if len(sim.agents) > reach.MAX_AGENTS:
        return False
    return len(reach.running_ids(sim)) > 1 and not counters.DELETIONS.value(sim) and not sim.holds.rules


def previous_update(sim: GossipRun) -> Tracked | None:
    """Return the update of the previous story, unless it was invented, or has a rival."""
    story = latest_story(sim)
    update = story.update if story and not story.rival else None
    return update if update and update.version.key in tally_of(sim).published else None


def find_update(sim: GossipRun, accepts: Callable[[GossipRun, Tracked], object]) -> Tracked | None:
    """Return the previous story's update, or else the newest that `accepts` takes, but no replaced version."""
    candidates = filter(None, [previous_update(sim), *reversed(tally_of(sim).tracked)])
    return next((update for update in candidates if not update.is_superseded and accepts(sim, update)), None)


def can_spread(sim: GossipRun, update: Tracked) -> bool:
    """Return whether a path leads from an agent that has `update` to one that lacks it."""
    return bool(reach.running_ids(sim) - update.receipts.keys() - reach.beyond_reach(sim, update))


class Spreading(SubjectStory):
    """Follows an update to its last receiver. Without an update, and without one to wait for, it has only one stop."""

    reason = Reason("any agent that has an update can pass it on", "any peer can pass it on")
    """Why the update reached all running agents."""
    usual_plan: ClassVar[tuple[str, ...]] = ("publication", "outcome")

    def __init__(self, sim: GossipRun, update: Tracked | None = None, *, awaits_update: bool = False) -> None:
        super().__init__(sim, update, awaits_update=awaits_update)
        self.overwritten: dict[int, str] = {}
        """The text of each agent that has held another publisher's version with the same number, which loses."""
        if not awaits_update:
            self.omit("publication")
            if update is None:
                self.plan = []
        self.follow(sim)

    @classmethod
    def following(cls, sim: GossipRun, update: Tracked | None) -> Story:
        """Return the story about `update` unless that has died out, or else about the next periodic version."""
        if update and reach.has_died_out(sim, update):
            update = None
        is_new = propagation.publication_time(update.receipts) == sim.now if update else sim.params.update_interval
        return cls(sim, update, awaits_update=bool(is_new))

    def name(self, sim: GossipRun) -> str:
        """Return a name such as `f1 v2`, or `a-16's f1 v2` if another version has the same number."""
        update = self.subject
        is_contested = self.overwritten and not update.is_superseded
        return f"{sim.names[update.version.origin]}'s {update.name}" if is_contested else update.name

    def share(self, sim: GossipRun) -> str:
        """Return how many of the live agents have the update, as in `8 of 16`."""
        return f"{len(self.holders(sim))} of {cluster.live_count(sim)}"

    def holders(self, sim: GossipRun) -> set[int]:
        """Return the live agents that have the update."""
        return live_ids(sim) & self.subject.receipts.keys()

    def follow(self, sim: GossipRun) -> None:
        if self.update is None:
            return
        own, live = self.update.version, list(live_ids(sim))
        for agent, entry in zip(live, cluster.entries_of(sim, live, own.key), strict=True):
            if entry and entry.version == own.version and own.newer_than(Version(own.key, own.version, entry.origin)):
                self.overwritten[agent] = entry.text

    def stage_timeout(self, sim: GossipRun) -> int:
        """Count from the latest receipt, because under heavy loss an update can spread for minutes."""
        receipts = self.update.receipts.values() if self.update else ()
        latest_stop = sim.fault_log.stories.stops[-1].time
        idle = MAX_IDLE_CYCLES * sim.params.interval + sim.params.update_interval * (self.update is None)
        timeout = max(super().stage_timeout(sim), round(idle * SECOND)) + 2 * sim.network.median_delay
        return timeout + max([0, *[receipt.received_at - latest_stop for receipt in receipts]])

    @stage("Follow the next update", "No agent published an update")
    def publication(self, sim: GossipRun) -> StoryStop | None:
        if self.update is None:
            return None
        if not reach.helpers(sim, self.update.receipts) and (others := reach.beyond_reach(sim, self.update)):
            return self._confinement(sim, others)
        version = self.update.version
        publisher = sim.names[version.origin]
        rule = "Each receiver passes it on." if version.version == 1 else precedence.BRIEF_FORWARDING_RULE
        return StoryStop(
            f"{publisher} published update {version.name}. {wording.exchange_rule(sim)}",
            f"{publisher} published {version.name}. {rule}",
        )

    @stage("Let the update spread", "The update did not reach every agent")
    def outcome(self, sim: GossipRun) -> StoryStop | None:
        return self.ending(sim)

    def ending(self, sim: GossipRun) -> StoryStop | None:
        """Return the last stop, once the update can get no further."""
        update = self.subject
        if counters.DELETIONS.value(sim):
            return StoryStop(f"An agent deleted an update while {update.version.name} was spreading.", is_ending=True)
        if self.rival:
            return self._rivalry(sim, self.rival)
        if not (others := reach.running_ids(sim) - update.receipts.keys()):
            return self._flawed_completion(sim) or self.completion(sim)
        if reach.has_died_out(sim, update):
            return self._extinction(sim)
        awaits_extinction = sim.params.protocol == "rumour" and not update.is_superseded
        if can_spread(sim, update) or (awaits_extinction and reach.helpers(sim, update.receipts)):
            return None
        return self._confinement(sim, others) if self._has_plateau(sim) else None

    def _has_plateau(self, sim: GossipRun) -> bool:
        """Return whether the coverage has been level for a while, or the next periodic version is about to come."""
        latest = max([self.start, *[receipt.received_at for receipt in self.subject.receipts.values()]])
        period = round(sim.params.update_interval * SECOND)
        is_periodic = period > 0 and self.subject.version.key == propagation.PERIODIC_KEY
        is_last_chance = is_periodic and period - sim.now % period <= 2 * sim.fault_log.stories.interval
        return is_last_chance or sim.now - latest >= PLATEAU_CYCLES * sim.params.interval * SECOND

    def completion(self, sim: GossipRun) -> StoryStop:
        """Return the last stop for an update that has reached all running agents."""
        name, count = self.subject.name, len(reach.running_ids(sim))
        text, brief = f"{wording.everyone(sim)} had {name}", f"All {count} had {name}"
        if sim.params.protocol == "rumour":
            risk = "but a rumour can also die out"
            return StoryStop(f"{text}, {risk} before it reaches them all.", f"{brief}, {risk}.", is_ending=True)
        return StoryStop(
            f"{text}, because {self.reason.text}.", f"{brief}: {self.reason.brief}.", tone="good", is_ending=True
        )

    def _flawed_completion(self, sim: GossipRun) -> StoryStop | None:
        """Return the last stop if the update has reached all, but with a false text or in place of a concurrent one."""
        update = self.subject
        if misled := holders_of_false_text(sim, update.version.key) & update.receipts.keys():
            return StoryStop(
                f"All got {update.name}, but {who(sim, misled)} held a false text, because updates are not signed.",
                f"{who(sim, misled)} held a false {update.name}: updates are unsigned.",
                tone="bad",
                is_ending=True,
            )
        if not self.overwritten or update.is_superseded:
            return None
        texts, rule = set(self.overwritten.values()), f"{precedence.WINNING_ORIGIN} wins a tie"
        lost = f"{quote(*texts) if len(texts) == 1 else 'other texts'} on {who(sim, self.overwritten)}"
        return StoryStop(
            f"{self.name(sim)} overwrote {lost}, because {rule}.",
            f"{self.name(sim)} prevailed, as {rule}.",
            tone="warn",
            is_ending=True,
        )

    def _extinction(self, sim: GossipRun) -> StoryStop:
        verb = "stopped" if sim.lifecycle.frozen_queues else "died out"  # a thaw can revive it
        event = f"{self.name(sim)} {verb} at {self.share(sim)}"
        return StoryStop(
            f"Rumour {event} agents, because agents lose interest in a rumour.",
            f"{event}: agents lost interest.",
            tone="warn",
            is_ending=True,
        )

    def _confinement(self, sim: GossipRun, others: set[int]) -> StoryStop:
        version, receipts = self.subject.version, self.subject.receipts
        if reach.helpers(sim, receipts):
            event = f"{self.name(sim)} stopped at {self.share(sim)}"
            barrier = wording.describe_barrier(sim, receipts, others)
            text, brief = f"Update {event} agents, because {barrier.text}.", f"{event}: {barrier.brief}."
        else:
            only = f"Only {who(sim, receipts)} had"
            state = "silent" if any(map(sim.is_up, receipts)) else "stopped"
            text = f"{only} update {version.name}, and a {state} agent passes no update on."
            brief = f"{only} {version.name}, and {state} agents do not gossip."
        return StoryStop(text, brief, tone="warn", is_ending=True)

    def _rivalry(self, sim: GossipRun, rival: Version) -> StoryStop:
        own, publisher = self.subject.version, sim.names[rival.origin]
        if rival.version == own.version:
            event = f"{publisher} published a second {own.name}"
            text, brief = f"{event}. {precedence.BRIEF_ORIGIN_RULE}", f"{event}, as it had missed the first."
        else:
            event = f"{publisher} published {rival.name}"
            text = f"{event} where v{own.version} could not arrive. {precedence.VERSION_RULE}"
            brief = f"{event}, which outranks the v{own.version} that it missed."
        return StoryStop(text, brief, tone="warn", is_ending=True)
