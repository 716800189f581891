"""Linearizable reads that bypass the log: ReadIndex and leader leases (§8, thesis §6.4)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec import Struct

from engine.protocols.store import Command
from scenarios.raft.protocol.client import Answer

if TYPE_CHECKING:
    from scenarios.raft.protocol.server import Server


class PendingRead(Struct, frozen=True):
    """A read that waits until `read_index` is applied and a quorum has acknowledged a message sent since it arrived."""

    command: Command
    read_index: int
    received_at: int


def start_read(leader: Server, command: Command) -> None:
    """Record the read index for `command`, and confirm leadership with a round of heartbeats if necessary.

    A new leader does not know the commit index until its no-op entry is committed, so the read also waits for that.
    """
    read_index = max(leader.commit_index, leader.term_start_index)
    leader.pending_reads.append(PendingRead(command, read_index, leader.ctx.steady))
    answer_ready_reads(leader)
    if leader.pending_reads:
        leader.send_heartbeats()


def answer_ready_reads(leader: Server) -> None:
    """Answer each pending read whose read index is applied and for which leadership is confirmed."""
    confirmed_until = leader.quorum_ack_time()
    if leader.params.reads == "lease" and leader.ctx.choose("has lease", _has_lease(leader, confirmed_until)):
        confirmed_until = leader.ctx.steady
    still_pending = []
    for read in leader.pending_reads:
        if read.read_index <= leader.last_applied and read.received_at <= confirmed_until:
            command = read.command
            leader.ctx.send(command.client, Answer(command.serial, leader.store.read(command.key)))
        else:
            still_pending.append(read)
    leader.pending_reads = still_pending


def _has_lease(leader: Server, quorum_ack_time: int) -> bool:
    """Return whether no other leader can have been elected, assuming that all clocks run at the same rate.

    Followers refuse to vote for the minimum election timeout after each heartbeat, except in a leadership transfer.
    Only heartbeats sent after the deadline of the latest transfer count; see `transfer.may_override_lease`.
    """
    is_after_transfer = quorum_ack_time >= leader.transfer_deadline
    return is_after_transfer and leader.ctx.steady < quorum_ack_time + leader.min_election_timeout
