"""The rules for the faults that need no response, and for the runs in which no story follows an update."""

from engine.declarations.stories import Effect, Rule, StoryStop
from engine.runtime.stories.change import FaultOrRepair
from scenarios.gossip.commentary.why import exchanges
from scenarios.gossip.commentary.why.attacks import UNSIGNED_RULE
from scenarios.gossip.protocol import precedence
from scenarios.gossip.protocol.stopping import stop_rule
from scenarios.gossip.queries.reach import MAX_AGENTS, helpers, running_ids, within_reach
from scenarios.gossip.queries.run import GossipRun


def has_detour(sim: GossipRun, change: FaultOrRepair) -> bool:
    """Return whether `change` affects only some links, and each update can reach all agents without them."""
    agents = running_ids(sim)
    if change.is_repair or not change.agents or not agents.issuperset(change.agents) or len(agents) > MAX_AGENTS:
        return False

    def is_faulty(sender: int, receiver: int) -> bool:
        return change.separates(sender, receiver) or (sender, receiver) in sim.network.links

    return all(within_reach(sim, [agent], is_faulty) == agents for agent in agents)


def _spreading(sim: GossipRun, change: FaultOrRepair) -> StoryStop:
    if len(running_ids(sim)) < 2:
        return StoryStop("An exchange needs two running agents, so no update spread.", tone="warn")
    if sim.params.protocol == "rumour":
        return StoryStop("A rumour can die out before it reaches every agent.", tone="warn")
    if has_detour(sim, change):
        return StoryStop(
            "An update can go around a faulty link, because each end of the link has other peers.",
            "An update has no fixed route, so it goes around a faulty link.",
            tone="good",
        )
    return StoryStop(
        "Every exchange compares all updates, so an agent can get a missed one from any peer that has it.",
        "Each exchange compares all updates, so a missed one can come.",
    )


def _lies(sim: GossipRun, change: FaultOrRepair) -> StoryStop:
    if helpers(sim, change.agents) or not running_ids(sim).issuperset(change.agents):
        return StoryStop(UNSIGNED_RULE, "Updates are not signed, so no agent can recognize a false one.", tone="warn")
    return StoryStop(exchanges.SILENCE_RULE, "A silent agent takes updates, but passes none on.", tone="warn")


def _duplicates(sim: GossipRun, change: FaultOrRepair) -> StoryStop:
    if sim.params.protocol == "rumour" and stop_rule(sim.current_params).counts_duplicates:
        return StoryStop(exchanges.RECOUNT_RULE, "Duplicates can make a rumour die out sooner.", tone="warn")
    return StoryStop(exchanges.COPY_RULE, "A duplicate changes nothing: agents keep the newest version.", tone="good")


def _clock(sim: GossipRun, change: FaultOrRepair) -> StoryStop:
    if sim.params.death_certificates and sim.params.certificate_ttl:
        brief = "A wrong clock changes when a death certificate expires."
        return StoryStop(exchanges.expiry_rule(sim), brief, tone="warn")
    return StoryStop(
        f"A wrong clock does no harm. {precedence.CLOCK_RULE}",
        "A wrong clock does no harm: versions have numbers, not times.",
    )


def _pace(sim: GossipRun, change: FaultOrRepair) -> StoryStop:
    return StoryStop(
        "An agent's speed changes only how often it starts an exchange, because no peer waits for it.",
        "No agent waits for a peer, so a peer's speed holds up nobody.",
    )


RULES: dict[Effect, Rule] = {
    **dict.fromkeys((Effect.SILENCE, Effect.LOSS, Effect.DELAY, Effect.REPAIR), _spreading),
    Effect.LIES: _lies,
    Effect.DUPLICATES: _duplicates,
    Effect.CLOCK: _clock,
    Effect.PACE: _pace,
}
