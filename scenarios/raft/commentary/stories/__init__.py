"""The stories of Raft's faults, and the rules that choose among them."""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.plural import abbreviate_list
from engine.declarations.stories import Story, Trigger
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from scenarios.raft.commentary.stories.elections import Election, LeaderCrash, LeaderCutOff
from scenarios.raft.commentary.stories.followers import FollowerLoss, Rejoin
from scenarios.raft.commentary.stories.outages import NoMajority, SlowNetwork
from scenarios.raft.commentary.stories.subject import could_win, server_of
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.counters import leaders_by_term
from scenarios.raft.queries.run import RaftRun

_MAJORITY_FAULTS = (FaultKind.CRASH, FaultKind.FREEZE, FaultKind.PARTITION)


def choose(sim: RaftRun, trigger: Trigger) -> Story | None:
    """Return the story of the latest fault or repair. A lost majority outranks every other."""
    if not any(could_win(sim, server) for server in cluster.servers(sim)):
        is_new = trigger.started_of(*_MAJORITY_FAULTS) or trigger.ended_of(*_MAJORITY_FAULTS)
        if is_new and NoMajority.applies(sim):
            return NoMajority(sim)
        return trigger.previous if isinstance(trigger.previous, NoMajority) else None
    if trigger.started:
        return _story_of_faults(sim, trigger)
    return _story_of_repairs(sim, trigger)


def _story_of_faults(sim: RaftRun, trigger: Trigger) -> Story | None:
    if any(span.target is None for span in trigger.started_of(FaultKind.LATENCY)):
        return SlowNetwork(sim) if SlowNetwork.applies(sim) else None
    crashed, cuts = _servers_of(sim, trigger.started_of(FaultKind.CRASH)), trigger.started_of(FaultKind.PARTITION)
    if not crashed and not cuts:
        return None
    leader = cluster.current_leader(sim)
    if leader is not None and cluster.can_commit(sim, leader):
        lost = crashed or [server for server in _cut_from(sim, leader, cuts) if sim.lifecycle.is_up(server.id)]
        return FollowerLoss(sim, leader, lost) if lost else None
    if _prevents_election(sim, leader):
        return None
    latest_term = max([term for term, (winner,) in leaders_by_term(sim).items() if winner >= 0], default=0)
    for server in crashed:
        if leaders_by_term(sim).get(latest_term) == (server.id,) and server.term == latest_term:
            return LeaderCrash(sim, server)
    if cuts and leader is not None and sim.lifecycle.is_up(leader.id) and not could_win(sim, leader):
        return LeaderCutOff(sim, leader)
    return Election(sim, f"{_names(crashed)} crashed" if crashed else "The network is partitioned")


def _story_of_repairs(sim: RaftRun, trigger: Trigger) -> Story | None:
    down = _servers_of(sim, trigger.ended_of(FaultKind.CRASH))
    restarted, cuts = [one for one in down if sim.lifecycle.is_up(one.id)], trigger.ended_of(FaultKind.PARTITION)
    is_fast_again = isinstance(trigger.previous, SlowNetwork) and trigger.ended_of(FaultKind.LATENCY)
    if not (restarted or cuts or is_fast_again):
        return None
    leader = cluster.current_leader(sim)
    if leader is not None and cluster.can_commit(sim, leader):
        reachable = cluster.reachable_members(sim, leader)
        back = [one for one in restarted or _cut_from(sim, leader, cuts) if one in reachable and one is not leader]
        return Rejoin(sim, leader, back, has_restarted=bool(restarted)) if back else None
    if _prevents_election(sim, leader):
        return None
    if restarted:
        return Election(sim, f"{_names(restarted)} restarted")
    return Election(sim, "The partition has healed" if cuts else "The latency is back to normal")


def _prevents_election(sim: RaftRun, leader: Server | None) -> bool:
    """Return whether the heartbeats of a `leader` that cannot commit keep a majority from timing out."""
    if leader is None or not sim.lifecycle.is_up(leader.id):
        return False
    reached = cluster.reached_members(sim, leader)
    running = [server for server in cluster.servers(sim) if sim.lifecycle.is_up(server.id)]
    return not leader.members.is_quorum({one.id for one in running if one.id not in reached or one.term > leader.term})


def _servers_of(sim: RaftRun, spans: Sequence[FaultSpan]) -> list[Server]:
    return [server_of(sim, span.target) for span in spans if isinstance(sim.agents[span.target], Server)]


def _cut_from(sim: RaftRun, leader: Server, cuts: Sequence[FaultSpan]) -> list[Server]:
    """Return the members that any of the `cuts` separates from `leader` in both directions."""
    return [
        server
        for server in cluster.servers(sim)
        if leader.members.has_vote(server.id)
        and any(cut.target.blocks(leader.id, server.id) and cut.target.blocks(server.id, leader.id) for cut in cuts)
    ]


def _names(servers: Sequence[Server]) -> str:
    return abbreviate_list([server.name for server in servers])
