"""The stories of the faults that stop or slow some exchanges. Gossip keeps to its one rule under all of them."""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.commands.values import MILLION
from engine.base.plural import plural
from engine.declarations.stories import Effect, Stage, Story, StoryStop, fitting_brief, stage
from engine.runtime.stories.change import FaultOrRepair
from scenarios.gossip.commentary.stories.rules import has_detour
from scenarios.gossip.commentary.stories.spreading import Spreading, can_follow, can_spread, find_update
from scenarios.gossip.commentary.stories.wording import brief_rule, who
from scenarios.gossip.commentary.why.exchanges import PULL_RULE, SILENCE_RULE, current_mode
from scenarios.gossip.commentary.why.trust import expects_replies
from scenarios.gossip.queries import cluster, propagation
from scenarios.gossip.queries.reach import beyond_reach, confined_publishers, helpers, running_ids
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import Tracked


class Absence(Spreading):
    """An update spreads without the agents that are down, frozen or silent, unless only they have it."""

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        if change.effect not in (Effect.SILENCE, Effect.LIES) or not change.agents or not can_follow(sim):
            return None
        if helpers(sim, change.agents):
            return None
        stranded = find_update(sim, lambda sim, one: not helpers(sim, one.receipts) and beyond_reach(sim, one))
        return cls.following(sim, stranded or find_update(sim, can_spread))

    def open(self, sim: GossipRun) -> StoryStop:
        agents = self.change.agents
        if all(map(sim.lifecycle.is_up, agents)):
            return self.opening(sim, self.change.cause, SILENCE_RULE)
        if all(map(sim.lifecycle.is_frozen, agents)):
            return self.opening(sim, self.change.cause, "An agent that picks a frozen peer does not wait for it.")
        if not all(map(sim.lifecycle.is_down, agents)) or not sim.lifecycle.left.isdisjoint(agents):
            return self.opening(sim, self.change.cause, "The others continue their exchanges.")
        self.cause = "the crash"
        crashed = [agent for agent in sim.present() if not sim.lifecycle.is_alive(agent)]
        down = f"{who(sim, crashed)} {'is' if len(crashed) == 1 else 'are'} down"
        effect = "An agent that picks a crashed peer loses only that exchange."
        return self.opening(sim, down, effect, f"{down}. The others try {brief_rule(sim)}.")

    def takeaway(self, sim: GossipRun) -> str:
        if sim.params.topology != "mesh":
            return "The links between the other agents still connect them."
        is_missing = len(self.holders(sim)) < cluster.live_count(sim)
        if is_missing or confined_publishers(sim) or propagation.blocked_update(sim):
            return f"The others passed it on without {who(sim, self.change.agents)}."
        return "Any agent that has an update can pass it on, so no single agent is needed."


class Partition(Spreading):
    """An update stays on its side, or crosses in the one direction that is open."""

    is_one_way = False

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        if change.effect is not Effect.SILENCE or not can_follow(sim):
            return None
        if not helpers(sim, confined_publishers(sim)):
            return None
        update = find_update(sim, beyond_reach)
        return cls.following(sim, update if update or sim.params.update_interval else find_update(sim, can_spread))

    def open(self, sim: GossipRun) -> StoryStop:
        network, agents = sim.network, running_ids(sim)
        links = [(one, other) for one in agents for other in agents - {one} if self.change.separates(one, other)]
        self.is_one_way = any(network.is_open(*link) for link in links)
        if self.is_one_way:
            rule = PULL_RULE if current_mode(sim) == "pull" else "Updates can cross only in the other direction."
            return self.opening(sim, self.change.cause, rule)
        sizes = [len(group) for group in sim.reachability().groups]
        if len(sizes) < 2 or not all(network.blocks(*link) for link in links):
            return self.opening(sim, self.change.cause, "No update can pass over those links.")
        self.cause = "the partition"
        sides = f"sides of {sizes[0]} and {sizes[1]}" if len(sizes) == 2 else f"{len(sizes)} sides"
        brief = f"Despite the partition, agents try {brief_rule(sim)}."
        return self.opening(
            sim, f"A partition splits the agents into {sides}", "A peer on another side gets nothing.", brief
        )

    def takeaway(self, sim: GossipRun) -> str:
        return "A push needs only one direction." if self.is_one_way and current_mode(sim) != "pull" else ""


class Loss(Spreading):
    """An update spreads although messages are lost."""

    def __init__(self, sim: GossipRun, update: Tracked | None, *, awaits_update: bool) -> None:
        super().__init__(sim, update, awaits_update=awaits_update)
        self.starts_below_half = update is None or 2 * len(self.holders(sim)) < cluster.live_count(sim)
        self.dropped_before = sim.network.dropped

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        if change.effect is not Effect.LOSS or not _has_faulty_links(sim) or not can_follow(sim):
            return None
        if has_detour(sim, change):
            return None
        update = find_update(sim, can_spread)
        is_nearly_done = update and sim.params.update_interval and 2 * len(update.receipts) >= cluster.live_count(sim)
        return cls.following(sim, None if is_nearly_done else update)

    def open(self, sim: GossipRun) -> StoryStop:
        is_detected = sim.params.trust and expects_replies(sim)
        effect = "An agent avoids a peer after several missed replies." if is_detected else "No agent detects a loss."
        share = "Some" if self.change.agents else f"{100 * (sim.network.default_link.loss or 0) / MILLION:g}% of"
        return self.opening(sim, self.change.cause, effect, f"{share} messages are lost. Agents try {brief_rule(sim)}.")

    def takeaway(self, sim: GossipRun) -> str:
        has_lost = sim.network.dropped > self.dropped_before
        return "Later exchanges made up for the lost messages." if has_lost else "No message was lost in that time."

    def middle_stages(self) -> Sequence[Stage]:
        return [Loss.half] * self.starts_below_half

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
            fitting_brief(f"{progress}. Exchanges repeat it.", f"{progress}."),
        )


class Delay(Spreading):
    """An update takes the delay of a message for each hop."""

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        if change.effect is not Effect.DELAY or not _has_faulty_links(sim) or not can_follow(sim):
            return None
        return cls.following(sim, None if sim.params.update_interval else find_update(sim, can_spread))

    def open(self, sim: GossipRun) -> StoryStop:
        return self.opening(sim, self.change.cause, "No agent waits for a reply before its next exchange.")

    def takeaway(self, sim: GossipRun) -> str:
        hops = max([len(propagation.path_to(sim, agent)) - 1 for agent in self.holders(sim)])
        return f"It took up to {plural(hops, 'hop')}: a push costs one message delay, and a pull two."


def _has_faulty_links(sim: GossipRun) -> bool:
    """Return whether the settings of any link have changed. A command for a single message changes none."""
    return bool(sim.network.links) or sim.network.default_link != sim.network.configured
