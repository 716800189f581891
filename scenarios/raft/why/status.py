"""The reasons for the status lines of Raft."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import brief_duration
from engine.declarations.decorators import one_of
from engine.views.stopped import running
from scenarios.common.quorum_reasons import (
    describe_absence,
    has,
    join_sentences,
)
from scenarios.common.silence import can_exchange
from scenarios.raft import cluster, notes
from scenarios.raft import messages as m
from scenarios.raft.metrics import outage_start
from scenarios.raft.server import Server
from scenarios.raft.stores import NOBODY, Client
from scenarios.raft.views import election_timer
from scenarios.raft.why import elections, replication

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


def late_client(evidence: RunEvidence) -> Client | None:
    """Return the client with the oldest request that has timed out, or whose last attempt cannot reach a server."""
    sim = evidence.sim
    late = [
        client
        for client in running(sim, Client)
        if client.command is not None
        and (
            sim.now - client.issued_at > client.request_timeout
            or (client.leader != NOBODY and not can_exchange(sim, client.id, client.leader))
        )
    ]
    return min(late, key=lambda client: client.issued_at, default=None)


def no_quorum(evidence: RunEvidence, leader: Server) -> Points:
    """Say which acknowledgements `leader` lacks, and whether the others replace it."""
    sim = evidence.sim
    supporting = cluster.supporters(sim, leader)
    missing = [peer for peer in replication.other_voters(leader) if peer not in supporting]
    elected = [note.time for note in evidence.notes(notes.Elected) if note.agent == leader.id][-1:]
    since = max([outage_start(sim) or 0, *elected])
    yield (
        f"{replication.commit_rule(leader.members)} {leader.name} can get no acknowledgement from "
        f"{evidence.names(missing)}."
    )
    if later := [server.id for server in cluster.reachable_members(sim, leader) if server.term > leader.term]:
        yield replication.describe_later_term(evidence, later)
        yield from [note for note in evidence.notes(notes.Stands) if note.data.term > leader.term][:1]
        return
    yield from [one for one in replication.exchange(evidence, leader, missing, since) if one][:1]
    reached = cluster.reached_members(sim, leader)
    others = [server for server in running(sim, Server) if server.can_campaign and server is not leader]
    deserted = [server for server in others if server.id not in reached or server.term > leader.term]
    candidates = [server for server in deserted if server.raft_state.endswith("candidate")]
    if candidates:
        yield from elections.candidacy(evidence, cluster.leading_candidate(candidates))
    elif deserted:
        yield next_election(evidence, deserted)
    else:
        stays = f"The heartbeats of {leader.name} still reach the running followers, so none starts an election."
        yield join_sentences(stays if others else "", describe_check_quorum(leader))


def describe_check_quorum(leader: Server) -> str:
    """Say whether a leader without a majority steps down."""
    if leader.mode == "clings-to-power":
        return f"{leader.name} is Byzantine, and never steps down."
    if leader.params.check_quorum:
        return (
            f"With CheckQuorum, it steps down after {brief_duration(leader.max_election_timeout)} without replies "
            "from a majority."
        )
    return "Without CheckQuorum, a leader steps down only for a higher term."


def no_leader(evidence: RunEvidence, stopped: int = NOBODY) -> Points:
    """Say why no server has become the leader yet. The reader already knows of the server `stopped`."""
    sim = evidence.sim
    voters = [server for server in running(sim, Server) if server.can_campaign]
    if not voters:
        yield (
            "Only a running voter can become the leader. "
            f"{describe_absence(evidence, [one.id for one in cluster.servers(sim) or cluster.servers_ever(sim)])}"
        )
        return
    newest = max(voters, key=cluster.last_entry)
    candidates = cluster.running_candidates(sim) or [one for one in voters if one.raft_state == "pre-candidate"]
    if not newest.members.is_quorum([server.id for server in voters]):
        yield f"{elections.vote_rule(newest)} {describe_absence(evidence, newest.members.servers)}"
        yield f"Only {evidence.names([server.id for server in voters])} can vote, so every election times out."
    elif candidates:
        yield from elections.candidacy(evidence, cluster.leading_candidate(candidates))
    else:
        recent = evidence.fates((m.RequestVote, m.Vote), since=max(0, sim.now - newest.max_election_timeout))
        yield from elections.slow_round_trip(evidence, newest, recent)
        yield next_election(evidence, voters)
        if (contact := elections.last_contact(evidence, newest)) is not None and contact.sender != stopped:
            yield from elections.leader_silence(evidence, newest, contact)


def next_election(evidence: RunEvidence, followers: list[Server]) -> str:
    """Give the rule for an election, and say which of the `followers` times out first."""
    timers = [(timer.remaining, one.id) for one in followers if (timer := election_timer(evidence.sim, one))]
    if not timers:
        return ""
    remaining, first = min(timers)
    server = one_of(Server, evidence.sim, first)
    contact = elections.last_contact(evidence, server)
    subject = server.name if contact is None else f"{elections.describe_contact(evidence, server, contact)}, and"
    return f"{elections.timeout_rule(server)} {subject} times out first, in {brief_duration(remaining)}."


def transfer(evidence: RunEvidence, leader: Server) -> Points:
    """Say what the leadership transfer of `leader` waits for."""
    target = leader.transfer_target
    name, match = evidence.sim.names[target], leader.match_index.get(target, 0)
    yield (
        f"A leader refuses requests for up to {brief_duration(leader.max_election_timeout)} while the target catches "
        f"up and starts an election. {name} {has(evidence)} acknowledged index {match:,} of {leader.log.last:,}."
    )
    yield from transfer_messages(evidence, leader, target)


def transfer_messages(evidence: RunEvidence, leader: Server, target: int) -> Points:
    """Say what became of the messages of the latest transfer from `leader` to `target`."""
    for start in [note.time for note in evidence.notes(notes.HandsOver) if note.agent == leader.id][-1:]:
        yield evidence.fates(m.TimeoutNow, since=start, to=target)
        yield from replication.exchange(evidence, leader, [target], start)
