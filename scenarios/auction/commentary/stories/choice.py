"""Chooses the story of a fault or a repair. Only the Contract Net has stories: a sale and a trade have no leases."""

from __future__ import annotations

from engine.declarations.stories import Story
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.runtime.stories.change import Change
from scenarios.auction.checks.faults import FAKES_WORK
from scenarios.auction.commentary.stories.cheat import Cheat, CheatStops
from scenarios.auction.commentary.stories.contractors import ContractorRestart, IdleCrash, WinnerCrash, WinnerRestart
from scenarios.auction.commentary.stories.followed_task import FollowedTask, unfinished_award
from scenarios.auction.commentary.stories.managers import Failover, NoMajority, VoterCrash, VoterRestart
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.leases import MAJORITY
from scenarios.auction.protocol.witness import WITNESS_NAME
from scenarios.auction.queries import cluster, waiting
from scenarios.auction.queries.run import AuctionRun
from scenarios.common.silence import can_exchange

_TOLD_KINDS = (*DOWN_KINDS, FaultKind.BYZANTINE)
_UNTOLD_CAUSES = (FaultKind.PARTITION, FaultKind.FREEZE)  # of a failover, which a story would attribute to a crash


def choose(sim: AuctionRun, trigger: Change) -> Story | None:
    """Return the story of a crash, of a defaulter, or of the repair of either. Any other fault ends the story."""
    changes = trigger.started or trigger.ended
    if sim.params.is_sale or sim.params.is_peer_trading or sim.lifecycle.left:
        return None
    if any(span.kind not in _TOLD_KINDS for span in [*trigger.started, *trigger.ended]):
        return None
    agents, is_repair = [span.target for span in changes], not trigger.started
    if not all(isinstance(sim.agents[agent], Contractor) for agent in agents):
        is_crash = all(span.kind in DOWN_KINDS for span in changes)
        return _voter_story(sim, agents, is_repair=is_repair) if is_crash else None
    if not _can_award(sim):
        return None
    if all(span.kind in DOWN_KINDS for span in changes):
        return _restart_story(sim, agents, trigger.previous) if is_repair else _crash_story(sim, agents)
    if all(span.value == FAKES_WORK and sim.lifecycle.is_up(span.target) for span in changes):
        return CheatStops(sim, agents[0]) if is_repair else Cheat(sim, agents)
    return None


def _can_award(sim: AuctionRun) -> bool:
    """Return whether each market has a leader that reaches a contractor. Otherwise the status line says why not."""
    leaders = [waiting.working_leader(sim, managers) for managers in waiting.managers_by_market(sim)]
    workers = cluster.workers(sim)
    return all(leader and any(can_exchange(sim, leader.id, one.id) for one in workers) for leader in leaders)


def _crash_story(sim: AuctionRun, contractors: list[int]) -> Story:
    for contractor in contractors:
        if record := unfinished_award(sim, contractor):
            return WinnerCrash(sim, FollowedTask(sim, record))
    return IdleCrash(sim, contractors[0])


def _restart_story(sim: AuctionRun, contractors: list[int], previous: Story | None) -> Story:
    if isinstance(previous, WinnerCrash) and previous.contractor in contractors and previous.subject.record(sim):
        return WinnerRestart(sim, previous)
    return ContractorRestart(sim, contractors[0])


def _voter_story(sim: AuctionRun, agents: list[int], *, is_repair: bool) -> Story | None:
    """Return the story of managers or a witness that have crashed or restarted, if they belong to one market."""
    markets = {agent.market for agent in cluster.managers(sim) if agent.id in agents}
    managers = [agent for agent in cluster.managers(sim) if agent.market in markets or not markets]  # w-1 is in all
    voters = [*[manager.id for manager in managers], sim.ids[WITNESS_NAME]]
    if len(managers) != 2 or not set(agents) <= set(voters) or sim.fault_log.spans.active(*_UNTOLD_CAUSES):
        return None
    running = [voter for voter in voters if sim.lifecycle.is_up(voter)]
    if len(running) < MAJORITY:
        return NoMajority(sim, len(running), len(voters))
    leader = waiting.renewing_manager(sim, managers)
    if leader is None:
        return Failover(sim, managers[0].market, agents[0])
    return VoterRestart(sim, leader, agents[0]) if is_repair else VoterCrash(sim, leader, agents[0])
