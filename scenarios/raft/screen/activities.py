"""Says what each server and client does or waits for, for the Agents pane."""

from engine.base.plural import plural
from engine.base.viewdata.panes import CUT_OFF
from scenarios.common.activities import has_queued, has_repair_since, isolated, unanswered, waits_for
from scenarios.common.silence import is_separated, is_silent
from scenarios.common.wordings import BEHIND, Activity, cut_off, differs, ordinary, waits
from scenarios.raft.protocol.client import NOBODY, Client
from scenarios.raft.protocol.rules import QUORUM
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.cluster import election_timer, is_cut_off, vote_counts
from scenarios.raft.queries.run import RaftRun

LATE_HEARTBEATS = 2  # heartbeat intervals of silence, after which a follower is shown as waiting


def activities(sim: RaftRun) -> dict[int, Activity]:
    """Return the activity of each agent by id. Of the stopped agents, only a leader without a successor has one."""
    servers = cluster.servers(sim)
    leaders = [server for server in servers if server.raft_state == "leader"]
    leader = max(leaders, key=lambda server: server.term, default=None)
    clients = [agent for agent in map(sim.agent, sim.present()) if isinstance(agent, Client)]
    found = {client.id: _client(sim, client) for client in clients if sim.is_up(client.id)}
    for server in servers:
        if sim.is_up(server.id):
            activity = _server(sim, server, leader, usual_lag=len(clients))
            found[server.id] = isolated(sim, server.id, activity) if is_cut_off(sim, server) else activity
        elif server is leader:
            found[server.id] = ordinary("was leader", f"was leader of term {server.term}")
    return found


def _client(sim: RaftRun, client: Client) -> Activity:
    waited = sim.now - client.issued_at
    is_unreachable = client.leader != NOBODY and is_silent(sim, client.leader, client.id)
    if client.command and (
        is_unreachable or waited > client.request_timeout or has_repair_since(sim, client.issued_at)
    ):
        activity = unanswered(waited, len(client.backlog))
    elif client.backlog:
        activity = has_queued(len(client.backlog))
    elif client.command or "next" in client.ctx.timers:
        activity = ordinary("sending", "sends requests")
    else:
        activity = ordinary("idle", "has no request to send")
    return cut_off(activity) if is_cut_off(sim, client) else activity


def _server(sim: RaftRun, server: Server, leader: Server | None, usual_lag: int) -> Activity:
    """Return the activity of `server`. `leader` has the highest term, and `usual_lag` entries can be in flight."""
    if server.is_removed and server.raft_state == "follower":
        return ordinary("removed", "was removed from the cluster")
    if leader is not None and server.term < leader.term and server.term:
        return _in_old_term(server, _entries_behind(server, leader))
    if server.raft_state == "leader":
        return _leader(sim, server)
    if server.raft_state != "follower":
        return _candidate(sim, server)
    if leader is not None and sim.is_up(leader.id):
        lag, is_isolated = _entries_behind(server, leader), is_cut_off(sim, server)
        if lag > usual_lag or (lag and is_isolated):
            return differs(BEHIND, f"{plural(lag, 'entry')} behind", f"{lag:,} behind")
        if is_separated(sim, server.id, leader.id) and not is_isolated and not is_cut_off(sim, leader):
            return differs(CUT_OFF, f"cut off from leader {leader.name}", f"cut off from {leader.name}")
    return _follower(sim, server)


def _entries_behind(server: Server, leader: Server) -> int:
    """Return how many of the entries that `leader` has committed `server` lacks, or has from another term."""
    return max(0, leader.commit_index - cluster.last_common_index(server, leader))


def _in_old_term(server: Server, lag: int) -> Activity:
    term = f"old term {server.term}"
    if server.raft_state == "leader":
        return differs("in an old term", f"still leads {term}", f"leads {term}", "old leader")
    behind = [f"in {term}, {plural(lag, 'entry')} behind", f"{term}, {lag:,} behind"] if lag else []
    return differs("in an old term", *behind, f"in {term}", "old term")


def _leader(sim: RaftRun, leader: Server) -> Activity:
    if leader.transfer_target != NOBODY:
        target = sim.name_of(leader.transfer_target)
        return waits(f"transfers leadership to {target}", f"hands over to {target}")
    if cluster.can_commit(sim, leader):
        return ordinary("leader", f"leads term {leader.term}, replicates its log", f"leads term {leader.term}")
    return differs("no quorum", f"leads term {leader.term} without a {QUORUM}", f"leads, no {QUORUM}", "leads")


def _candidate(sim: RaftRun, server: Server) -> Activity:
    granted, _, needed = vote_counts(sim, server)
    role, vote = server.raft_state, "vote" if server.raft_state == "candidate" else "pre-vote"
    if granted >= needed:  # in joint consensus, the outgoing voters must agree too
        return waits(f"{role}, waits for the outgoing voters", role)
    votes = plural(needed - granted, f"more {vote}")
    return waits(f"{role}, waits for {votes}", f"{role}, needs {votes}", f"needs {votes}", role)


def _follower(sim: RaftRun, server: Server) -> Activity:
    if not server.can_campaign:
        if server.id in server.members.learners:
            return ordinary("learner", "learner, copies the log")
        return ordinary("non-voter", "waits to join the cluster")
    if server.leader == NOBODY:
        if not server.term:
            return ordinary("follower", "waits for the first election", "waits for a leader")
        vote = [] if server.voted_for == NOBODY else [f"voted for {sim.name_of(server.voted_for)}, waits for a leader"]
        return waits(*vote, "waits for a leader", "no leader")
    name = sim.name_of(server.leader)
    is_late = server.ctx.steady - server.last_leader_contact > LATE_HEARTBEATS * server.heartbeat_interval
    timer = election_timer(sim, server) if is_late or is_silent(sim, server.leader, server.id) else None
    if timer is None:
        return ordinary("follower", f"follows {name} in term {server.term}", f"follows {name}")
    return waits_for(name, timer.remaining, role="leader")
