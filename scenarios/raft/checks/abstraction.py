"""The abstract state of a Raft cluster, by which the fault search measures its coverage."""

from collections.abc import Hashable

from scenarios.raft.protocol import transfer
from scenarios.raft.protocol.rules import log_rank
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries.cluster import servers
from scenarios.raft.queries.run import RaftRun

MAX_TERM_LAG = 2


def abstract_state(sim: RaftRun) -> Hashable:
    """Return the read mode, and the set of the servers' descriptions. Names and absolute numbers are left out."""
    cluster = servers(sim)
    term = max([server.term for server in cluster], default=0)
    newest = max([server.last_entry for server in cluster], key=log_rank, default=(0, 0))
    return sim.params.reads, frozenset(
        (
            server.raft_state if sim.lifecycle.is_alive(server.id) else "down",
            min(term - server.term, MAX_TERM_LAG),
            _log_lag(server, newest),
            _uncommitted(server),
            server.raft_state == "leader" and transfer.is_in_progress(server),
        )
        for server in cluster
    )


def _log_lag(server: Server, newest: tuple[int, int]) -> str:
    """Compare the last entry of `server` with the `newest` in the cluster, which is given as a term and an index."""
    last_term, last_index = server.last_entry
    newest_term, newest_index = newest
    if last_term == newest_term:
        return "none" if last_index == newest_index else "entries"
    return "terms" if last_index < newest_index else "diverged"


def _uncommitted(server: Server) -> str:
    """Return the kind of the entries that `server` does not know to be committed."""
    if server.members_index > server.commit_index:
        return "joint configuration" if server.members.old else "configuration"
    if server.log.last <= server.commit_index:
        return "none"
    return "current term" if server.log.term_at(server.commit_index + 1) == server.term else "earlier term"
