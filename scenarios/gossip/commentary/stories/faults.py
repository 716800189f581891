"""The stories of the faults that stop or slow some exchanges. Gossip keeps to its one rule under all of them."""

from engine.base.commands.values import MILLION
from engine.base.duration import SECOND
from engine.declarations.stories import Effect, Story, StoryStop, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.views.messages.traffic import message_of, recent_messages
from scenarios.gossip.commentary.stories.rules import has_detour
from scenarios.gossip.commentary.stories.spreading import Spreading, can_follow, can_spread, find_update
from scenarios.gossip.commentary.stories.wording import Reason, who
from scenarios.gossip.commentary.why.exchanges import PULL_RULE, SILENCE_RULE
from scenarios.gossip.commentary.why.trust import expects_replies
from scenarios.gossip.queries import cluster
from scenarios.gossip.queries.reach import beyond_reach, carries, helpers, is_divided, running_ids
from scenarios.gossip.queries.run import GossipRun

MAX_CAUSE_CELLS = 46  # a longer one, with many names, leaves no room for the rule
NOTICEABLE_DELAY = 0.1  # in cycles; a message that takes less makes no update late
_STOP_VERBS = {"crash": "crashed", "failure": "failed", "freeze": "froze", "departure": "left"}  # by noun


class Absence(Spreading):
    """An update spreads without the agents that are down, frozen or silent, unless only they have it."""

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        if change.effect not in (Effect.SILENCE, Effect.LIES) or not change.agents or not can_follow(sim):
            return None
        is_silenced = change.effect is Effect.LIES and running_ids(sim).issuperset(change.agents)
        if helpers(sim, change.agents) or not (is_silenced or change.noun in _STOP_VERBS):
            return None
        stranded = find_update(sim, lambda sim, one: not helpers(sim, one.receipts) and beyond_reach(sim, one))
        return cls.following(sim, stranded or find_update(sim, can_spread))

    def open(self, sim: GossipRun) -> StoryStop:
        event = f"{who(sim, self.change.agents)} {_STOP_VERBS.get(self.change.noun, 'became silent')}"
        if self.change.effect is Effect.LIES:
            return StoryStop(f"{event}. {SILENCE_RULE}", f"{event}. A silent agent passes nothing on.")
        return StoryStop(
            f"{event}. Agents pick random peers and never wait, so a stopped peer costs only one exchange.",
            f"{event}. A stopped peer costs only one exchange.",
        )


class Partition(Spreading):
    """An update stays on its side, or crosses in the one direction that is open."""

    reason = Reason("an open path led to each of them", "an open path led to each")

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        if change.effect is not Effect.SILENCE or not can_follow(sim) or not is_divided(sim):
            return None
        update = find_update(sim, beyond_reach)
        return cls.following(sim, update if update or sim.params.update_interval else find_update(sim, can_spread))

    def open(self, sim: GossipRun) -> StoryStop:
        network, agents = sim.network, running_ids(sim)
        links = [(one, other) for one in agents for other in agents - {one} if self.change.separates(one, other)]
        if any(network.is_open(*link) for link in links):
            event = "Some links failed in one direction"
            if sim.current_params.mode == "pull":
                return StoryStop(f"{event}. {PULL_RULE}", "Links failed one way, and a pull needs both directions.")
            return StoryStop(
                f"{event}. A push can cross in the other direction, as it needs no reply.",
                "Links failed one way, but a push needs only one direction.",
            )
        sizes = [len(group) for group in sim.reachability().groups]
        if len(sizes) < 2 or not links or not all(network.blocks(*link) for link in links):
            return StoryStop("Links failed, and an update can travel only over open links.")
        sides = f"sides of {sizes[0]} and {sizes[1]}" if len(sizes) == 2 else f"{len(sizes)} sides"
        return StoryStop(
            f"The network split into {sides}. An agent that picks a peer on another side gets nothing.",
            "The network split. A peer on another side gets nothing.",
        )


class Slowdown(Spreading):
    """A fault of the links makes an update late. The story tells the first instance of that, and then the rule."""

    usual_plan = ("publication", "instance", "half", "outcome")

    def first_instance(self, sim: GossipRun) -> StoryStop | None:
        """Return the stop about a message with the update that the fault has affected, once there is one."""
        raise NotImplementedError

    def rule(self, sim: GossipRun) -> Reason:
        """Return why each update needs more cycles."""
        raise NotImplementedError

    def opening(self, rule: str, brief: str) -> StoryStop:
        """Return the first stop, with the `rule` by which agents meet the fault."""
        cause = self.change.cause
        return StoryStop(f"{cause}. {rule}" if len(cause) <= MAX_CAUSE_CELLS else brief, brief)

    @stage("Follow the update's messages", "The fault affected no message with the update")
    def instance(self, sim: GossipRun) -> StoryStop | None:
        return self.ending(sim) or self.first_instance(sim)

    @stage("Wait for half to have it", "The update did not reach half of the agents")
    def half(self, sim: GossipRun) -> StoryStop | None:
        if ending := self.ending(sim):
            return ending
        if 2 * len(self.holders(sim)) < cluster.live_count(sim):
            return None
        event, rule = f"{self.share(sim)} had {self.subject.name}", self.rule(sim)
        return StoryStop(
            f"{event}. Updates need more cycles, because {rule.text}.", f"{event}. {rule.brief.capitalize()}."
        )


class Loss(Slowdown):
    """An update spreads although messages are lost."""

    reason = Reason("every later exchange offers a lost update again", "each exchange offers it again")

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        if change.effect is not Effect.LOSS or not _slows_updates(sim, change):
            return None
        update = find_update(sim, can_spread)
        is_nearly_done = update and sim.params.update_interval and 2 * len(update.receipts) >= cluster.live_count(sim)
        return cls.following(sim, None if is_nearly_done else update)

    def open(self, sim: GossipRun) -> StoryStop:
        is_detected = sim.params.trust and expects_replies(sim)
        rule = "An agent avoids a peer after several missed replies." if is_detected else "No agent detects a loss."
        return self.opening(rule, "The network began to lose messages, and no agent resends one.")

    def first_instance(self, sim: GossipRun) -> StoryStop | None:
        update, lacking = self.subject, running_ids(sim) - self.subject.receipts.keys()
        for passage in recent_messages(sim, since=max(self.start, sim.now - sim.fault_log.stories.interval)):
            if passage.fate == "lost" and passage.target in lacking and carries(message_of(sim, passage), update):
                event, sender = f"{sim.names[passage.target]} missed {update.name}", sim.names[passage.source]
                return StoryStop(
                    f"{event}, because {sender}'s message was lost. A lost message is not sent again.",
                    f"{event}, as {sender}'s message was lost.",
                )
        return None

    def rule(self, sim: GossipRun) -> Reason:
        brief = "each loss wastes an exchange"
        if sim.network.links:
            return Reason("each lost message wastes an exchange", brief)
        chance = 100 * (MILLION - (sim.network.default_link.loss or 0)) / MILLION
        return Reason(f"a message's chance to arrive is {chance:g}%", brief)


class Delay(Slowdown):
    """An update takes the delay of a message for each hop."""

    reason = Reason("a late message delivers an update all the same", "late messages deliver it too")

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        if change.effect is not Effect.DELAY or not _slows_updates(sim, change):
            return None
        return cls.following(sim, None if sim.params.update_interval else find_update(sim, can_spread))

    def open(self, sim: GossipRun) -> StoryStop:
        return self.opening(
            "No agent waits for a reply before it gossips again.",
            "Message delays changed, but no agent waits for a reply.",
        )

    def first_instance(self, sim: GossipRun) -> StoryStop | None:
        for agent, receipt in self.subject.receipts.items():
            delay = (receipt.received_at - receipt.sent_at) / SECOND
            if receipt.sent_at >= self.start and delay >= NOTICEABLE_DELAY * sim.params.interval:
                event, sender = f"{sim.names[agent]} got {self.subject.name}", sim.names[receipt.sender]
                return StoryStop(
                    f"{event} from {sender} after {delay:.3g} s in flight, and could pass it on only then.",
                    f"{event} late, as the message took {delay:.3g} s.",
                )
        return None

    def rule(self, sim: GossipRun) -> Reason:
        return Reason("each hop adds the delay of a message", "each hop adds a delay")


def _slows_updates(sim: GossipRun, change: FaultOrRepair) -> bool:
    """Return whether a story can follow an update over faulty links. A command for a single message changes no link."""
    has_faulty_links = bool(sim.network.links) or sim.network.default_link != sim.network.configured
    return has_faulty_links and can_follow(sim) and not has_detour(sim, change)
