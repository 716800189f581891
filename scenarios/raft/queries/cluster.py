"""Queries about the whole cluster, for commands, metrics and views. Servers cannot use them."""

from engine.base.viewdata.main_view import Countdown
from engine.views.memoize import memoize
from engine.views.parts.countdowns import timeout_countdown
from engine.views.stopped import running
from scenarios.common.link_delay import typical_delay
from scenarios.common.silence import can_exchange, is_separated, may_have_closed_links
from scenarios.raft.protocol import rules
from scenarios.raft.protocol.client import NOBODY, Client
from scenarios.raft.protocol.params import timeout_advice
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries.run import RaftRun


def servers(sim: RaftRun) -> list[Server]:
    """Return all servers that have not left the run."""
    return [agent for agent in sim.agents if isinstance(agent, Server) and agent.id not in sim.lifecycle.left]


@memoize()
def current_leader(sim: RaftRun) -> Server | None:
    """Return the leader with the highest term that has not crashed, or None."""
    leaders = [server for server in servers(sim) if server.raft_state == "leader" and sim.lifecycle.is_alive(server.id)]
    return max(leaders, key=lambda leader: leader.term, default=None)


def servers_ever(sim: RaftRun) -> list[Server]:
    """Return all servers of the run, including those that have left it."""
    return [agent for agent in sim.agents if isinstance(agent, Server)]


def running_candidates(sim: RaftRun) -> list[Server]:
    """Return the running servers that have started an election. A pre-vote is not an election."""
    return [server for server in servers(sim) if server.raft_state == "candidate" and sim.is_up(server.id)]


def leading_candidate(candidates: list[Server]) -> Server:
    """Return the candidate that has the most votes in the highest term."""
    return max(candidates, key=lambda server: (server.term, len(server.votes)))


def election_timer(sim: RaftRun, server: Server) -> Countdown | None:
    """Return the virtual time until `server` starts an election, unless a message resets its timer first."""
    if not sim.lifecycle.is_alive(server.id) or not server.can_campaign:
        return None
    return timeout_countdown(server, "election", server.election_timer_start, server.election_timeout)


def vote_counts(sim: RaftRun, server: Server) -> tuple[int, int, int]:
    """Return the votes granted, rejected and needed; all 0 unless the server is a candidate or pre-candidate."""
    if not server.raft_state.endswith("candidate") or not sim.is_up(server.id):
        return 0, 0, 0
    return len(server.votes), len(server.rejections - server.votes), server.members.quorum_size


def log_rank(server: Server) -> tuple[int, ...]:
    """Return the key that sorts servers by how up-to-date their logs are."""
    return rules.log_rank(server.last_entry)


def last_common_index(server: Server, leader: Server) -> int:
    """Return the last index up to which the logs agree. Compacted entries are committed, so they count as equal."""
    index, compacted = min(server.log.last, leader.log.last), max(server.log.start, leader.log.start)
    while index > compacted and server.log.term_at(index) != leader.log.term_at(index):
        index -= 1
    return index


def reachable_members(sim: RaftRun, leader: Server) -> list[Server]:
    """Return the running members that can exchange messages with `leader`, including the leader."""
    members = set(leader.members.servers)
    up = [server for server in servers(sim) if server.id in members and sim.is_up(server.id)]
    if not may_have_closed_links(sim):
        return up
    return [server for server in up if server is leader or can_exchange(sim, leader.id, server.id)]


def reached_members(sim: RaftRun, leader: Server) -> set[int]:
    """Return the ids of the running members that messages from `leader` can reach, including the leader."""
    up = filter(sim.is_up, leader.members.servers)
    return {member for member in up if member == leader.id or sim.network.is_open(leader.id, member)}


def is_cut_off(sim: RaftRun, agent: Server | Client) -> bool:
    """Return whether a partition separates a server from every majority, or a client from every server."""
    if not sim.network.cuts:
        return False
    if isinstance(agent, Client):
        return all(is_separated(sim, agent.id, server.id) for server in servers(sim))
    side = [other for other in agent.members.servers if not is_separated(sim, agent.id, other)]
    return bool(agent.members.voters) and not agent.members.is_quorum(side)


def cut_off_clients(sim: RaftRun, leader: Server) -> list[Client]:
    """Return the running clients that cannot exchange messages with the running `leader`."""
    if not may_have_closed_links(sim):
        return []
    return [client for client in running(sim, Client) if not can_exchange(sim, client.id, leader.id)]


def stopped_clients(sim: RaftRun) -> list[Client]:
    """Return the clients that have crashed or are frozen."""
    clients = [agent for agent in sim.agents if isinstance(agent, Client) and agent.id not in sim.lifecycle.left]
    return [client for client in clients if not sim.is_up(client.id)]


def supporters(sim: RaftRun, leader: Server) -> set[int]:
    """Return the ids of the reachable members that would accept entries from `leader`."""
    return {server.id for server in reachable_members(sim, leader) if server.term <= leader.term}


def can_commit(sim: RaftRun, leader: Server) -> bool:
    """Return whether `leader` could accept and commit a new entry."""
    if not sim.is_up(leader.id) or leader.transfer_target != NOBODY:
        return False
    return leader.members.is_quorum(supporters(sim, leader))


def is_recognized(sim: RaftRun, leader: Server) -> bool:
    """Return whether all reachable members know that `leader` is the leader."""
    return all(server.leader == leader.id for server in reachable_members(sim, leader))


def slow_network_advice(sim: RaftRun) -> str:
    """Return advice if elections time out before the votes can arrive, or else an empty string.

    Raft needs a round trip to take much less than the election timeout (§5.6), and does not adapt that timeout.
    """
    voters = [server for server in sim.alive(Server) if server.can_campaign]
    if len(voters) < 2:
        return ""
    candidate = max(voters, key=lambda server: server.term)
    round_trips = {
        peer.id: typical_delay(sim, candidate.id, peer.id) + typical_delay(sim, peer.id, candidate.id)
        for peer in voters
        if peer is not candidate
    }
    timely = {peer for peer, round_trip in round_trips.items() if round_trip < candidate.min_election_timeout}
    members = candidate.members
    if members.is_quorum({candidate.id, *timely}) or not members.is_quorum({candidate.id, *round_trips}):
        return ""
    return timeout_advice(max(round_trips.values()))
