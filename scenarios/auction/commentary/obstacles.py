"""The states that hold up the tasks of a market, and the responses that a lasting fault repeats."""

from collections.abc import Iterator
from functools import partial

from engine.base.duration import NEVER, format_span
from engine.base.plural import abbreviate_list, plural
from engine.declarations.obstacles import Obstacle, Reach, Repetition
from engine.views.memoize import memoize
from engine.views.parts.countdowns import status_texts
from scenarios.auction.commentary.why import leadership, status
from scenarios.auction.protocol.leases import MAJORITY, VOTERS
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.queries import cluster, counters, waiting
from scenarios.auction.queries.run import AuctionRun
from scenarios.common.silence import is_silent

PATTERNS = (
    Repetition("Leaders keep falling", "takeover", counters.TAKEOVERS.value),
    Repetition("Leases keep expiring", "lost lease", counters.LOST_LEASES.value),
    Repetition("Rounds keep failing", "repeated round", counters.REPEATED_ROUNDS.value),
)


def obstacles(sim: AuctionRun) -> list[Obstacle]:
    """Return the worst obstacle of each market, the worst first. One market cannot stop the work of another."""
    markets = waiting.managers_by_market(sim)
    found = [one for managers in markets if (one := next(_market_obstacles(sim, managers), None))]
    if sum([one.reach is Reach.ALL for one in found]) < len(markets):
        found = [one._replace(reach=min(one.reach, Reach.SOME)) for one in found]
    return sorted(found, key=lambda one: -one.reach)


def _market_obstacles(sim: AuctionRun, managers: list[Manager]) -> Iterator[Obstacle]:
    remedy = "heal" if sim.network.cuts else ""
    leader = waiting.working_leader(sim, managers)
    if leader is None:
        # A leader that cannot renew its lease accepts results until that expires.
        has_lease = any(one.is_leader and sim.is_up(one.id) for one in managers)
        reason = partial(leadership.no_leader, managers=managers)
        texts = partial(_no_leader_texts, sim, managers)
        is_starting = not sim.disturbed and sim.now < sim.params.leadership_lease.length
        if not is_starting:
            yield Obstacle(Reach.SOME if has_lease else Reach.ALL, texts, reason, answer=remedy)
        return
    trips = _round_trips(sim)[leader.id]
    if min(trips.values(), default=NEVER) == NEVER:
        texts, reason = partial(_no_contractor_texts, sim, leader), partial(status.no_contractor, leader=leader)
        holders = [lease.holder for lease in leader.contract_net.leases.held.values()]
        expects_result = any(not is_silent(sim, holder, leader.id) for holder in holders)
        yield Obstacle(Reach.SOME if expects_result else Reach.ALL, texts, reason, answer=remedy)
    if waiting.held_back_tasks(leader):
        yield Obstacle(Reach.SOME, partial(_held_back_texts, leader), partial(leadership.held_back, leader=leader))
    absent = [contractor for contractor, trip in trips.items() if trip > leader.bidding.bid_window]
    if absent and cluster.has_tasks_left(sim):
        reason = partial(status.missing_replies, leader=leader, absent=absent)
        if len(absent) == len(trips):
            yield Obstacle(Reach.SOME, partial(_late_bids_texts, leader, min(trips.values())), reason)
        else:
            yield Obstacle(Reach.SLOWS, partial(_waiting_rounds_texts, sim, leader, absent), reason, answer=remedy)


@memoize(lambda sim: (sim.restores, sim.fault_log.spans.changes, len(sim.commands), len(sim.agents)))
def _round_trips(sim: AuctionRun) -> dict[int, dict[int, int]]:
    """Return the typical µs in which each manager gets a reply from each contractor, or NEVER if it gets none."""
    contractors = [one.id for one in cluster.workers(sim) if one.id not in sim.lifecycle.left]
    return {
        manager.id: {one: waiting.round_trip(sim, manager.id, one) for one in contractors}
        for manager in cluster.managers(sim)
    }


def _no_leader_texts(sim: AuctionRun, managers: list[Manager]) -> tuple[str, ...]:
    """Say why a market has no working leader, and when a standby tries to take over or why none can."""
    holder = next((one for one in managers if one.is_leader and sim.is_up(one.id)), None)
    brief = "No leading manager" if holder is None else f"Leader {holder.name} cannot renew its lease"
    if not any(waiting.has_majority(sim, one) for one in managers):
        return f"{brief}: no manager can get {MAJORITY} of the {VOTERS} votes", brief
    if late := waiting.renewing_manager(sim, managers):
        return f"{brief}: {late.name} got no ack in time to renew its lease", brief
    return status_texts(brief, waiting.failover_wait(sim, managers))


def _no_contractor_texts(sim: AuctionRun, leader: Manager) -> tuple[str, ...]:
    return (f"{leader.name} {waiting.contractor_isolation(sim, leader)}",)


def _held_back_texts(leader: Manager) -> tuple[str, ...]:
    brief = f"{leader.name} holds back {plural(len(waiting.held_back_tasks(leader)), 'task')}"
    return f"{brief} until the old task leases expire", brief


def _late_bids_texts(leader: Manager, round_trip: int) -> tuple[str, ...]:
    brief, window = "Bids arrive too late", format_span(leader.bidding.bid_window)
    return f"{brief}: a round trip of {format_span(round_trip)} exceeds the {window} for bids", brief


def _waiting_rounds_texts(sim: AuctionRun, leader: Manager, absent: list[int]) -> tuple[str, ...]:
    names, window = abbreviate_list([sim.names[one] for one in absent], 2), format_span(leader.bidding.bid_window)
    return (
        f"Each round waits for {names} until the bid deadline of {window}",
        f"Each round waits {window} for {names}",
        "Rounds wait for their deadline",
    )
