"""Cluster membership changes (§6, thesis chapter 4).

A new server is a learner until it catches up. After four election timeouts, other changes proceed without it, if
the other target voters are a quorum.

A new leader completes any membership change that is in its log. A server that missed its removal is notified when it
asks for votes, and only `reconfigure` adds it again.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING

from msgspec import Struct

from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY
from scenarios.raft.protocol.messages import AddServer, Removed
from scenarios.raft.protocol.rules import log_rank

if TYPE_CHECKING:
    from scenarios.raft.protocol.server import Server

REJOIN_TIMEOUTS = 4  # A new server asks again after this many election timeouts without a leader.
MAX_CATCH_UP_ROUNDS = 4


class CatchUp(Struct, frozen=True):
    """A round in which a learner has one election timeout to replicate the log up to `index` (thesis §4.2.1)."""

    started_at: int
    index: int
    failed_rounds: int = 0
    has_succeeded: bool = False  # in the previous round


def ask_to_join(server: Server) -> None:
    """Send AddServer to a random server, if this non-voter has not been removed and no leader is in contact with it.

    Earlier contact is not enough: a later leader may have overwritten the entry that added this server.
    """
    silence = server.ctx.steady - server.last_leader_contact
    is_orphaned = not server.members.voters or silence > REJOIN_TIMEOUTS * server.max_election_timeout
    if is_orphaned and not server.is_removed and server.ctx.peers("server"):
        server.ctx.send(server.rng.choice(server.ctx.peers("server")), AddServer(server.id))


def on_add_server(server: Server, sender: int, request: AddServer) -> None:
    """Add the new server to the target voters, or forward the request to the leader (thesis §4.1)."""
    if request.server in server.members.removed:
        notify_removed(server, request.server)
    elif server.raft_state == "leader":
        if request.server not in server.members.servers:  # Otherwise the request is late, and could undo a removal.
            start_change(server, {*server.target_voters, request.server})
    elif server.leader != NOBODY:
        server.ctx.send(server.leader, request)


def notify_removed(server: Server, peer: int) -> None:
    """Tell `peer` of its removal once that is committed. No leader replicates to it, so it may never see the entry."""
    committed, _ = server.members_at(server.commit_index)
    if peer in committed.removed:
        server.ctx.send(peer, Removed(server.log.term_at(server.commit_index), server.commit_index))


def on_removed(server: Server, sender: int, notice: Removed) -> None:
    """Stop campaigning and asking to join. The notice stops applying if a leader adds this server again."""
    was_removed = server.is_removed
    server.removed_as_of = max(server.removed_as_of, (notice.commit_term, notice.commit_index), key=log_rank)
    if server.is_removed and not was_removed:
        server.become_follower(server.term, "it was removed from the cluster")
        server.ctx.note(notes.LearnsOfRemoval(sender))


def start_change(leader: Server, voters: Collection[int]) -> None:
    """Start changing the configuration until exactly `voters` have a vote."""
    leader.target_voters = tuple(sorted(voters))
    advance_change(leader)


def advance_change(leader: Server) -> None:
    """Append the next configuration on the way to the target voters, if that is safe.

    The previous configuration must be committed, and so must an entry of the leader's own term (Ongaro, "bug in
    single-server membership changes", raft-dev, 2015). A learner must catch up before it gets a vote (thesis §4.2.1).
    """
    is_settled = leader.commit_index >= max(leader.term_start_index, leader.members_index)
    if leader.members.is_final(leader.target_voters) or not leader.ctx.choose("may change", is_settled):
        return
    leader.catch_up = {learner: _current_round(leader, learner) for learner in leader.members.learners}
    caught_up = {
        learner
        for learner, progress in leader.catch_up.items()
        if progress.has_succeeded or leader.match_index.get(learner, 0) >= leader.commit_index
    }
    slow = {learner for learner, progress in leader.catch_up.items() if progress.failed_rounds >= MAX_CATCH_UP_ROUNDS}
    step = leader.members.next_step(
        leader.target_voters,
        leader=leader.id,
        joint=leader.params.membership == "joint",
        caught_up=caught_up,
        stalled=slow - caught_up,
    )
    if step != leader.members:
        leader.append_entry(step)
        leader.ctx.note(notes.Changes(step.describe(leader.ctx.name_of)))


def _current_round(leader: Server, learner: int) -> CatchUp:
    """Return the catch-up round of `learner`, starting a new one after each election timeout.

    Under load, a distant learner always trails the commit index. It is close enough if it completes a round in time.
    """
    now = leader.ctx.steady
    current = leader.catch_up.get(learner)
    if current is None:
        return CatchUp(now, leader.commit_index)
    if now < current.started_at + leader.max_election_timeout:
        return current
    if leader.match_index.get(learner, 0) >= current.index:
        return CatchUp(now, leader.commit_index, has_succeeded=True)
    if current.failed_rounds + 1 == MAX_CATCH_UP_ROUNDS:
        leader.ctx.note(notes.LearnerStalled(learner))
    return CatchUp(now, leader.commit_index, current.failed_rounds + 1)


def on_committed(leader: Server) -> None:
    """Announce that a configuration is committed, and stop replicating to the servers that it removes.

    A leader that has removed itself steps down (thesis §4.2.2), but only once its log has the latest target, so that
    its successor can complete the change.
    """
    leader.send_heartbeats()
    members = leader.members.servers
    for peer in [peer for peer in leader.next_index if peer not in members]:
        del leader.next_index[peer], leader.match_index[peer]
    leader.catch_up = {peer: progress for peer, progress in leader.catch_up.items() if peer in leader.members.learners}
    if not leader.members.has_vote(leader.id) and leader.members.target_voters == leader.target_voters:
        leader.become_follower(leader.term, "it was removed from the cluster")
