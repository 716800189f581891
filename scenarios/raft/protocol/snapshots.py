"""Log compaction with snapshots (§7)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scenarios.raft.protocol import notes
from scenarios.raft.protocol.messages import Appended, InstallSnapshot, Snapshot

if TYPE_CHECKING:
    from scenarios.raft.protocol.server import Server

MAX_TIMEOUT_FACTOR = 8  # the longest wait for a snapshot's outcome, in maximum election timeouts


def take_snapshot(server: Server) -> None:
    """Snapshot the state machine and compact the log. Keep some entries for followers that are slightly behind."""
    index = server.last_applied
    members, _ = server.members_at(index)
    server.snapshot = Snapshot(index, server.log.term_at(index), members, server.store.copy())
    server.log.compact(index - server.params.snapshot_every // 2)


def send_snapshot(leader: Server, peer: int) -> None:
    """Send the snapshot to `peer`, and pause replication to it until it responds or the wait times out.

    The timeout doubles with each resend, so that a slow transfer is not repeated many times.
    """
    leader.ctx.send(peer, InstallSnapshot(leader.term, leader.snapshot, leader.ctx.steady))
    leader.next_index[peer] = leader.snapshot.index + 1
    leader.inflight[peer] = [leader.snapshot.index]
    leader.probing.add(peer)
    leader.snapshot_sent_at[peer] = leader.ctx.steady
    shortest = leader.max_election_timeout
    doubled = 2 * leader.snapshot_timeout.get(peer, 0)
    leader.snapshot_timeout[peer] = min(max(shortest, doubled), MAX_TIMEOUT_FACTOR * shortest)


def on_install_snapshot(server: Server, leader: int, request: InstallSnapshot) -> None:
    """Replace the state machine with the snapshot, unless the server has already committed that far (Figure 13)."""
    snapshot = request.snapshot
    is_current = request.term == server.term
    if is_current:
        server.accept_leader(leader, request.sent)
    if is_current and snapshot.index > server.commit_index:
        discarded: tuple[str, ...] = ()
        if server.log.term_at(snapshot.index) != snapshot.term:
            discarded = server.requests_from(server.commit_index + 1)
            server.log.reset(snapshot.index, snapshot.term)
        server.snapshot = snapshot
        server.store = snapshot.store.copy()
        server.commit_index = server.last_applied = snapshot.index
        server.reload_members()
        server.ctx.note(notes.Installed(snapshot.index, leader, discarded))
    server.ctx.note(notes.AnswersSnapshot())
    server.ctx.send(leader, Appended(server.term, is_current, server.commit_index, request.sent))
