"""The status line of a Raft run: the leader's progress, or why the cluster cannot commit."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from engine.base.viewdata.panes import Headline
from engine.base.viewdata.story_lines import ObstacleHeadline
from engine.tools.explanation.reasons.hooks import ExplainedHeadline
from engine.views.stopped import running
from scenarios.common.silence import can_exchange
from scenarios.raft.commentary.obstacles import cut_off_clients, describe_cut_off, describe_shortage
from scenarios.raft.commentary.why import clients, replication, status
from scenarios.raft.protocol.client import NOBODY, Client
from scenarios.raft.protocol.rules import quorum_size
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries.cluster import (
    can_commit,
    current_leader,
    leading_candidate,
    reachable_members,
    reached_members,
    running_candidates,
    servers,
    slow_network_advice,
    supporters,
    vote_counts,
)
from scenarios.raft.queries.electorate import are_votes_late, best_connected_loser, disruptors, is_election_due
from scenarios.raft.queries.run import RaftRun

TOO_MANY_CANDIDATES = 6  # With this many at once, nearly every vote is split.
NO_QUORUM_RANK = 52
ELECTION_RANK = 50
CUT_OFF_CLIENT_RANK = 42
WAITING_CLIENT_RANK = 40
DISRUPTOR_RANK = 38
PROGRESS_RANK = 15  # below the headlines about recent key events and partitions


def headlines(sim: RaftRun) -> Iterator[Headline]:
    """Yield the headlines of `explained_headlines` without their reasons."""
    return (explained.headline for explained in explained_headlines(sim))


def explained_headlines(sim: RaftRun) -> Iterator[ExplainedHeadline]:
    """Yield the status line: the leader's progress, or why the cluster cannot commit."""
    leader = current_leader(sim)
    if leader is not None and can_commit(sim, leader):
        brief = f"{leader.name} leads term {leader.term}"
        texts = f"{brief} and has committed up to index {leader.commit_index:,}", brief
        progress = partial(replication.commit_wait, leader=leader)
        yield ExplainedHeadline(Headline(texts, "accent", PROGRESS_RANK), progress)
        yield from _waiting_client_headline(sim, leader)
        if not running(sim, Client):
            yield ExplainedHeadline(
                ObstacleHeadline(("no client runs, so no request arrives",), "warn", CUT_OFF_CLIENT_RANK), progress
            )
        for server in [one for one in disruptors(sim, leader) if one.leader != leader.id][:1]:
            texts = (
                f"{server.name} cannot hear {leader.name}, so it forces elections",
                f"{server.name} forces elections",
            )
            reasons = partial(status.next_election, followers=[server])
            yield ExplainedHeadline(ObstacleHeadline(texts, "warn", DISRUPTOR_RANK), reasons)
    elif (leader is None or not sim.lifecycle.is_up(leader.id)) and (best := best_connected_loser(sim)):
        shortage, needed = describe_shortage(sim, best)
        texts = f"no leader can be elected: {shortage}, and {needed}", "no leader can be elected"
        yield ExplainedHeadline(ObstacleHeadline(texts, "warn", NO_QUORUM_RANK), status.no_leader)
    elif leader is None or (not sim.lifecycle.is_up(leader.id) and _has_had_successor(sim, leader)):
        yield ExplainedHeadline(_no_leader_headline(sim), status.no_leader)
    elif not sim.lifecycle.is_up(leader.id):
        headline = Headline((f"leader {leader.name} is frozen",), "warn", NO_QUORUM_RANK)
        yield ExplainedHeadline(headline, status.no_leader)
    elif leader.transfer_target != NOBODY:
        brief = f"{leader.name} is transferring leadership to {sim.name_of(leader.transfer_target)}"
        headline = Headline((f"{brief} · no requests accepted", brief), "warn", ELECTION_RANK)
        yield ExplainedHeadline(headline, partial(status.transfer, leader=leader))
    else:
        yield ExplainedHeadline(_no_quorum_headline(sim, leader), partial(status.no_quorum, leader=leader))


def _waiting_client_headline(sim: RaftRun, leader: Server) -> Iterator[ExplainedHeadline]:
    """Yield a headline if a client waits for a stopped or cut-off server, although `leader` can commit."""
    if cut_off := cut_off_clients(sim, leader):
        agent, harm = cut_off[0].id if len(cut_off) == 1 else None, f"{cut_off[0].name} can get no answer"
        texts = describe_cut_off(sim, cut_off, leader), harm
        reasons = partial(clients.cut_off, client=cut_off[0], leader=leader)
        yield ExplainedHeadline(
            ObstacleHeadline(texts, "warn", CUT_OFF_CLIENT_RANK, agent=agent, consequence=harm), reasons
        )
        return
    for client in running(sim, Client):
        if (
            client.command
            and client.leader not in (NOBODY, leader.id)
            and not can_exchange(sim, leader.id, client.leader)
        ):
            start, server = f"{leader.name} leads, but {client.name}", sim.name_of(client.leader)
            state = "cut off" if sim.lifecycle.is_up(client.leader) else "not running"
            texts = f"{start} sent its request to {server}, which is {state}", f"{start} waits for {server}"
            headline = Headline(texts, "warn", WAITING_CLIENT_RANK)
            yield ExplainedHeadline(headline, partial(clients.pending_request, client=client))
            return


def _has_had_successor(sim: RaftRun, leader: Server) -> bool:
    """Return whether the leader of a later term has appended an entry."""
    return any(server.log.term_at(server.log.last) > leader.term for server in servers(sim))


def _no_quorum_headline(sim: RaftRun, leader: Server) -> Headline:
    """Say whether the leader lacks a majority for its requests, for their replies, or for its term."""
    supporting = supporters(sim, leader)
    voters = set(leader.members.voters_without_quorum(supporting) or ())
    needed = quorum_size(len(voters))
    reached = voters & reached_members(sim, leader)
    answering = voters & {server.id for server in reachable_members(sim, leader)}
    if len(reached) < needed:
        cause = f"it reaches {len(reached)}/{len(voters)} voters and needs {needed}"
    elif len(answering) < needed:
        others = answering - {leader.id}
        heard = f"only {len(others)}" if others else "none"
        cause = f"it reaches {len(reached)}/{len(voters)} voters, but hears from {heard}"
    else:
        later = len(answering - supporting)
        cause = f"{later}/{len(voters)} voters {'is' if later == 1 else 'are'} in a later term"
    brief = f"leader {leader.name} cannot commit"
    kind = Headline if is_election_due(sim) else ObstacleHeadline
    return kind((f"{brief}: {cause}", brief), "warn", NO_QUORUM_RANK)


def _no_leader_headline(sim: RaftRun) -> Headline:
    if advice := slow_network_advice(sim):
        texts = f"no leader · {advice}", advice, "no leader"
        if are_votes_late(sim):
            causes = f"the votes arrive too late, because {advice}", advice, "the votes arrive too late"
            return ObstacleHeadline((f"no leader · {causes[0]}", *texts), "warn", ELECTION_RANK, causes=causes)
        return Headline(texts, "warn", ELECTION_RANK)
    if candidates := running_candidates(sim):
        return _election_headline(sim, candidates)
    return Headline(("no leader",), "warn", ELECTION_RANK)


def _election_headline(sim: RaftRun, candidates: list[Server]) -> Headline:
    front_runner = leading_candidate(candidates)
    granted, _, needed = vote_counts(sim, front_runner)
    brief = f"{front_runner.name} is a candidate in term {front_runner.term}: {granted} of {needed} votes"
    advice = ""
    if len(candidates) >= TOO_MANY_CANDIDATES:
        advice = f" · {len(candidates)} candidates at once: widen election_timeout"
    return Headline(tuple(dict.fromkeys((brief + advice, brief))), "warn", ELECTION_RANK)
