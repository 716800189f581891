"""Says whether the servers can elect a leader with the present faults, and whether they will try."""

from engine.base.duration import NEVER
from engine.declarations.decorators import one_of
from engine.views.memoize import memoize
from scenarios.common.link_delay import typical_delay
from scenarios.common.silence import may_have_closed_links
from scenarios.raft.protocol.client import NOBODY
from scenarios.raft.protocol.messages import RequestVote
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries.cluster import (
    can_commit,
    current_leader,
    reachable_members,
    reached_members,
    servers,
    servers_ever,
)
from scenarios.raft.queries.counters import leaders_by_term, winnable_terms
from scenarios.raft.queries.run import RaftRun


def running_voters(sim: RaftRun) -> list[Server]:
    return [server for server in servers(sim) if sim.is_up(server.id) and server.can_campaign]


def latest_winner(sim: RaftRun) -> Server | None:
    """Return the winner of the latest election that had one. It may have stopped or stepped down."""
    wins = [(term, winner) for term, (winner,) in leaders_by_term(sim).items() if winner != NOBODY]
    return one_of(Server, sim, max(wins)[1]) if wins else None


def count_failed_elections(sim: RaftRun) -> int:
    """Count the winnable elections since the latest win, except for the newest, which may yet be won."""
    won = max([term for term, (winner,) in leaders_by_term(sim).items() if winner != NOBODY], default=0)
    return max(0, sum([term > won for term in winnable_terms(sim)]) - 1)


def _faults_and_voters(sim: RaftRun) -> object:
    """Return the cache key of the queries that may examine every link."""
    return sim.restores, sim.fault_log.spans.changes, [(one.id, one.members_index) for one in running_voters(sim)]


def could_win(sim: RaftRun, server: Server) -> bool:
    """Return whether `server` runs, and can exchange messages with a majority."""
    if not sim.is_up(server.id) or not server.can_campaign:
        return False
    return server.members.is_quorum({member.id for member in reachable_members(sim, server)})


def count_reachable(sim: RaftRun, server: Server) -> int:
    """Return the number of voters with which `server` can exchange messages, including itself."""
    voters = set(server.members.voters)
    return sum([member.id in voters for member in reachable_members(sim, server)])


@memoize(_faults_and_voters)
def best_connected_loser(sim: RaftRun) -> Server | None:
    """Return the server that reaches the most voters if no server reaches a majority, or else None."""
    if any(could_win(sim, server) for server in servers(sim)):
        return None
    return max(running_voters(sim) or servers_ever(sim), key=lambda server: count_reachable(sim, server))


def quorum_round_trip(sim: RaftRun, server: Server) -> int:
    """Return the typical time (µs) until a majority has answered `server`, or NEVER if it reaches none."""
    margins = {
        peer.id: NEVER - typical_delay(sim, server.id, peer.id) - typical_delay(sim, peer.id, server.id)
        for peer in reachable_members(sim, server)
    }
    return NEVER - server.members.quorum_value({**margins, server.id: NEVER})


@memoize(_faults_and_voters)
def are_votes_late(sim: RaftRun) -> bool:
    """Return whether a majority is connected, but the votes for any candidate outlast the longest election timeout."""
    is_late = (quorum_round_trip(sim, server) > server.max_election_timeout for server in running_voters(sim))
    return best_connected_loser(sim) is None and all(is_late)


def disruptors(sim: RaftRun, leader: Server) -> list[Server]:
    """Return the voters that cannot hear `leader`, and whose requests for votes will depose it (thesis §9.6)."""
    if not may_have_closed_links(sim):
        return []
    reached = reached_members(sim, leader)
    return [
        server
        for server in running_voters(sim)
        if server.id not in reached
        and server.id in leader.members.servers
        and not leader.may_disregard(server.id, RequestVote(server.term + 1, 0, 0, sim.params.prevote))
        and any(sim.network.is_open(server.id, other) and sim.network.is_open(other, leader.id) for other in reached)
    ]


def is_election_due(sim: RaftRun) -> bool:
    """Return whether no leader can commit, and a majority that can elect one will time out."""
    leader = current_leader(sim)
    if best_connected_loser(sim) or (leader and can_commit(sim, leader)):
        return False
    if leader is None or not sim.is_up(leader.id):
        return True
    reached = reached_members(sim, leader)  # its heartbeats keep these from timing out
    voters = running_voters(sim)
    return (
        any(one.term > leader.term for one in voters if one.id in reached)
        or leader.members.is_quorum({one.id for one in voters if one.id not in reached})
        or (not could_win(sim, leader) and (sim.params.check_quorum or bool(disruptors(sim, leader))))
    )
