"""The status line of a Raft run without an obstacle: the leader's progress, or what a client waits for."""

from collections.abc import Iterator
from functools import partial

from engine.base.viewdata.panes import Headline
from engine.tools.explanation.reasons.hooks import ExplainedHeadline
from engine.views.stopped import running
from scenarios.common.silence import can_exchange
from scenarios.raft.commentary.why import clients, replication, status
from scenarios.raft.protocol.client import NOBODY, Client
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries.cluster import can_commit, current_leader
from scenarios.raft.queries.run import RaftRun

TRANSFER_RANK = 50
WAITING_CLIENT_RANK = 40
PROGRESS_RANK = 15  # below the headlines about recent key events and partitions


def explained_headlines(sim: RaftRun) -> Iterator[ExplainedHeadline]:
    """Yield what a running leader does. `obstacles.py` says why the cluster has none that can commit."""
    leader = current_leader(sim)
    if leader is None or not sim.is_up(leader.id):
        return
    if can_commit(sim, leader):
        brief = f"{leader.name} leads term {leader.term}"
        committed = f"has committed up to index {leader.commit_index:,}"
        texts = (
            f"{brief}: it copies each request to the followers, and {committed}",
            f"{brief} and {committed}",
            brief,
        )
        progress = partial(replication.commit_wait, leader=leader)
        yield ExplainedHeadline(Headline(texts, "accent", PROGRESS_RANK), progress)
        yield from _waiting_client_headline(sim, leader)
    elif leader.transfer_target != NOBODY:
        brief = f"{leader.name} is transferring leadership to {sim.name_of(leader.transfer_target)}"
        headline = Headline((f"{brief} · no requests accepted", brief), "warn", TRANSFER_RANK)
        yield ExplainedHeadline(headline, partial(status.transfer, leader=leader))


def _waiting_client_headline(sim: RaftRun, leader: Server) -> Iterator[ExplainedHeadline]:
    """Yield a headline if a client that could reach `leader` waits for a stopped or cut-off server."""
    for client in running(sim, Client):
        if (
            client.command
            and client.leader not in (NOBODY, leader.id)
            and can_exchange(sim, leader.id, client.id)
            and not can_exchange(sim, leader.id, client.leader)
        ):
            start, server = f"{leader.name} leads, but {client.name}", sim.name_of(client.leader)
            state = "cut off" if sim.is_up(client.leader) else "not running"
            texts = f"{start} sent its request to {server}, which is {state}", f"{start} waits for {server}"
            headline = Headline(texts, "warn", WAITING_CLIENT_RANK)
            yield ExplainedHeadline(headline, partial(clients.pending_request, client=client))
            return
