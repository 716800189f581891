"""The rules by which the Contract Net absorbs a fault that ends no lease and causes no failover."""

from functools import partial

from engine.declarations.agent import Agent
from engine.declarations.stories import Effect, StoryStop
from engine.runtime.stories.change import FaultOrRepair
from scenarios.auction.commentary.stories import sentences
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.leases import REPORTS_PER_LEASE
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.queries import cluster, waiting
from scenarios.auction.queries.run import AuctionRun

_ATTACK_OUTCOMES = {
    "late": StoryStop("{} gained nothing: a closed round takes no late bid."),
    "doubler": StoryStop("{} gained nothing: only its first bid counts."),
    "overbidder": StoryStop("{} could underbid, because no manager can check a bid.", tone="warn"),
    "shill": StoryStop("{} could fake a second bid, because bids are sealed.", tone="warn"),
}
_UNCHECKED = {
    "greedy": "No manager checks a contractor's capacity.",
    "pretender": "No manager checks a result before it pays.",
}


def absorbing_rule(sim: AuctionRun, change: FaultOrRepair) -> StoryStop | None:
    """Return the rule for the effect of `change`, if a manager leads and no lease has expired since then."""
    leader = next(iter(waiting.leaders(sim)), None)
    recent = [note for note in sim.trace.notes if note.index >= change.event]
    if leader is None or any(note.kind == "lease-lost" for note in recent):
        return None
    no_expiry = f"The {change.noun} had ended no lease"
    match change.effect:
        case Effect.SILENCE if not any(change.separates(leader.id, other) for other in sim.present()):
            return StoryStop(
                f"The fault closed no link of {leader.name}, and bids, awards and heartbeats use only "
                "the manager's links.",
                f"The fault spared the links of {leader.name}, which carry all bids.",
            )
        case Effect.LOSS:
            return StoryStop(
                f"{no_expiry}, because a contractor reports {REPORTS_PER_LEASE} times per lease.",
                f"No lease had expired: contractors report {REPORTS_PER_LEASE} times per lease.",
            )
        case Effect.DELAY | Effect.PACE:
            late = next((note for note in recent if isinstance(note.data, notes.Late)), None)
            if late is not None:
                event = f"{sim.names[late.agent]} rejected a bid from {sim.names[late.data.bidder]}"
                return StoryStop(
                    f"{event} as late. It widens the time for bids only if all replies are late.",
                    f"{event}, because it came too late.",
                )
            return StoryStop(
                f"{no_expiry}, because the reports came in time.",
                "No lease had expired, because the reports came in time.",
            )
        case Effect.DUPLICATES:
            return StoryStop(
                "Duplicates changed nothing, because each bid, award and payment counts only once.",
                "Duplicates changed nothing: each message counts only once.",
            )
        case Effect.CLOCK:
            return StoryStop(
                f"{no_expiry}: leases ignore a clock's offset, but depend on its rate.",
                "No lease had expired. Only a clock's rate affects a lease.",
            )
        case Effect.LIES:
            return _attack(sim, sim.agents[change.agents[0]])
        case Effect.REPAIR:
            contractors = [one.id for one in cluster.workers(sim)]
            least_trusted = min(contractors, key=partial(cluster.next_trust, leader))
            if cluster.next_trust(leader, least_trusted) < 1:
                return sentences.tell_trust(sim, leader, least_trusted)
    return None


def _attack(sim: AuctionRun, attacker: Agent) -> StoryStop | None:
    """Return the rule that has decided an attack which has failed no award."""
    if attacker.id in sim.lifecycle.yet_to_act:
        if isinstance(attacker, Manager):
            return StoryStop(f"{attacker.name} had faked no bid, because it had set no second price.")
        return StoryStop(f"{attacker.name} had found no occasion to break the protocol.")
    if attacker.mode in _UNCHECKED and sim.invariant_checker.broken:
        return StoryStop(_UNCHECKED[attacker.mode], tone="bad")
    outcome = _ATTACK_OUTCOMES.get(attacker.mode)
    return outcome and outcome._replace(text=outcome.text.format(attacker.name))
