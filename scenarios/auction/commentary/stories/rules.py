"""The rules by which the Contract Net absorbs a fault that ends no lease and causes no failover."""

from __future__ import annotations

from functools import partial

from engine.base.duration import format_span
from engine.base.tone import Tone
from engine.declarations.stories import Effect, StoryStop
from engine.runtime.stories.change import FaultOrRepair
from engine.tools.explanation.reasons.statements import Statement
from scenarios.auction.commentary.headlines import attack_texts
from scenarios.auction.commentary.stories import sentences
from scenarios.auction.commentary.why import attacks, rounds
from scenarios.auction.protocol.leases import REPORTS_PER_LEASE
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.queries import cluster, waiting
from scenarios.auction.queries.run import AuctionRun


def absorbing_rule(sim: AuctionRun, change: FaultOrRepair) -> StoryStop | None:
    """Return the rule for the effect of `change`, if a manager leads and no lease has expired since then."""
    leader = next(iter(waiting.leaders(sim)), None)
    if leader is None or any(note.kind == "lease-lost" and note.index >= change.event for note in sim.trace.notes):
        return None
    window, usual = format_span(leader.bidding.bid_window), format_span(sim.params.reply_timeout)
    least_trusted = min([one.id for one in cluster.workers(sim)], key=partial(cluster.next_trust, leader))
    match change.effect:
        case Effect.SILENCE if not any(change.separates(leader.id, other) for other in sim.present()):
            brief = f"The fault closes no link of the manager {leader.name}."
            rule = "Bids, awards and heartbeats use only its links, so the auctions continue."
        case Effect.LOSS:
            brief = "The fault has ended no lease so far, because lost messages are repeated."
            rule = f"A contractor reports {REPORTS_PER_LEASE} times per lease, and resends its result."
        case Effect.DELAY if window != usual:
            brief = f"{leader.name} now waits {window} for bids, instead of {usual}."
            rule = "It widens that time when replies come too late, so awards take longer."
        case Effect.DELAY | Effect.PACE:
            brief = "Progress reports still arrive in time, so the fault has ended no lease."
            rule = f"{leader.name} waits up to {window} for bids, and ignores later ones."
        case Effect.DUPLICATES:
            brief = "A duplicate changes nothing: only a contractor's first reply counts."
            rule = "An award starts work once, and a payment is booked once."
        case Effect.CLOCK:
            brief = "The fault has ended no lease: agents time a lease on a monotonic clock."
            rule = "An offset does not matter, but a wrong rate can."
        case Effect.LIES:
            return _attack(sim, change.agents[0])
        case Effect.REPAIR if cluster.next_trust(leader, least_trusted) < 1:
            brief, rule = "A repair restores no trust.", sentences.trust_effect(sim, leader, least_trusted)[0]
        case Effect.REPAIR:
            brief, rule = f"{leader.name} leads, and trusts every contractor fully.", "No lease has expired since."
        case _:
            return None
    return StoryStop(f"{brief} {rule}", brief)


def _attack(sim: AuctionRun, attacker: int) -> StoryStop | None:
    """Return the rule that decides an attack which has failed no award, after what the attack has achieved."""
    agent = sim.agents[attacker]
    if isinstance(agent, Manager) and attacker in sim.lifecycle.yet_to_act:
        brief = f"{agent.name} has faked no bid so far."
        return StoryStop(f"{brief} Only a leader makes awards, and only a second price can hide a fake bid.", brief)
    point = rounds.fake_bid(agent) if isinstance(agent, Manager) else attacks.describe_mode(agent, agent.mode)
    if not isinstance(point, Statement):
        return None
    if agent.mode in ("greedy", "pretender") and sim.invariant_checker.broken:
        return StoryStop(point.rule, tone="bad")
    *_, brief = attack_texts(sim, agent) or (f"No award to {agent.name} has failed so far",)
    tone: Tone = "plain" if agent.mode in ("late", "doubler") else "warn"
    return StoryStop(f"{brief}. {point.rule}", f"{brief}.", tone=tone)
