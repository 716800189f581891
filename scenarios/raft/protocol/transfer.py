"""Leadership transfer (thesis §3.10)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY
from scenarios.raft.protocol.messages import TimeoutNow

if TYPE_CHECKING:
    from scenarios.raft.protocol.server import Server


def start_transfer(leader: Server, target: int) -> None:
    """Start transferring leadership to `target`. The leader rejects client requests for one election timeout."""
    leader.transfer_target = target
    leader.transfer_deadline = leader.ctx.steady + leader.max_election_timeout
    leader.ctx.note(notes.HandsOver(target))
    send_timeout_now(leader)


def is_in_progress(server: Server) -> bool:
    """Return whether `server` has started a transfer that has not timed out."""
    return server.transfer_target != NOBODY and server.ctx.steady < server.transfer_deadline


def abort_if_expired(leader: Server) -> None:
    """End a transfer whose target has not taken over in time."""
    target = leader.transfer_target
    if target != NOBODY and not is_in_progress(leader):
        leader.transfer_target = NOBODY
        leader.ctx.note(notes.TransferAborted(target))


def may_override_lease(server: Server, deadline: int) -> bool:
    """Return whether `server` may take part in the election of a transfer that ends at `deadline`.

    After a failed transfer, the leader relies on its lease again once a quorum has acknowledged a request sent after
    the deadline. Those servers must therefore disregard the transfer's delayed messages. So must a server that has
    just restarted, because it does not know what it acknowledged.
    """
    if server.params.reads != "lease":
        return True
    leader_clock = server.ctx.steady if server.raft_state == "leader" else server.leader_clock
    return leader_clock < deadline and server.ctx.steady - server.restarted_at >= server.min_election_timeout


def send_timeout_now(leader: Server) -> None:
    """Tell the target to start an election, if its log is up to date."""
    if is_in_progress(leader) and leader.match_index.get(leader.transfer_target) == leader.log.last:
        leader.ctx.send(leader.transfer_target, TimeoutNow(leader.term, leader.transfer_deadline))


def on_timeout_now(server: Server, leader: int, request: TimeoutNow) -> None:
    if request.term == server.term and server.can_campaign and may_override_lease(server, request.deadline):
        server.start_election(transfer_deadline=request.deadline)
