"""Says what a leader waits for before it commits, and why a follower lacks entries."""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING

from engine.declarations.decorators import one_of
from scenarios.common.quorum_reasons import (
    ABSENT_KINDS,
    be,
    delivered,
    describe_absence,
    has,
    missed,
    troubled,
    with_exact_label,
)
from scenarios.common.reason_facts import describe_spans
from scenarios.raft import cluster, notes
from scenarios.raft import messages as m
from scenarios.raft.membership import Membership, majority
from scenarios.raft.server import Server

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.fates import Fates
    from engine.tools.explanation.reasons.hooks import Points


RECENT_HEARTBEATS = 6  # whose fates show the present state of a link


def describe_quorum(members: Membership) -> str:
    """Return a phrase such as `3 of the 5 voters`."""
    if members.old:
        return "a majority of both the old and the new voters"
    count = len(members.voters)
    return "the only voter" if count == 1 else f"{majority(count)} of the {count} voters"


def commit_rule(members: Membership) -> str:
    """Return the sentence about the commit of an entry."""
    return f"A leader commits an entry once it is stored on {describe_quorum(members)}."


def other_voters(server: Server) -> list[int]:
    """Return the voters in the configuration of `server`, without itself."""
    return [peer for peer in server.members.servers if peer != server.id and server.members.has_vote(peer)]


def recent_start(evidence: RunEvidence, leader: Server) -> int:
    """Return the time (µs) from which the messages of `leader` show the present state of its links."""
    sim = evidence.sim
    window = max(RECENT_HEARTBEATS * leader.heartbeat_interval, leader.max_election_timeout)
    elected = [note.time for note in evidence.notes(notes.Elected) if note.agent == leader.id]
    return max(0, sim.now - window, *elected[-1:])


def commit_wait(evidence: RunEvidence, leader: Server) -> Points:
    """Say which acknowledgements `leader` lacks for its next commit."""
    rule = commit_rule(leader.members)
    if leader.commit_index >= leader.log.last:
        yield f"{rule} {leader.name} {has(evidence)} committed all its entries, up to index {leader.commit_index:,}."
        return
    index = max(leader.commit_index + 1, leader.term_start_index)
    stored = [one for one, match in leader.match_index.items() if match >= index and leader.members.has_vote(one)]
    holders = "only its own copy" if stored == [leader.id] else f"the copies on {evidence.names(stored) or 'no voter'}"
    yield f"{rule} For entry {index:,}, {leader.name} {'knew' if evidence.is_past else 'knows'} of {holders}."
    appended = [one.time for one in evidence.notes(notes.Received) if (one.agent, one.data.entry) == (leader.id, index)]
    missing = [peer for peer in other_voters(leader) if peer not in stored]
    yield from exchange(evidence, leader, missing, appended[-1] if appended else recent_start(evidence, leader))


def exchange(evidence: RunEvidence, leader: Server, peers: Collection[int], since: int) -> Points:
    """Say what became of the requests from `leader` to `peers` from the time `since` (µs) on, and of their replies."""
    sim = evidence.sim
    yield describe_absence(evidence, peers)
    up = [peer for peer in peers if sim.lifecycle.is_up(peer)]
    if not up:
        return
    requests = evidence.fates(m.AppendEntries, since=since, to=up, where=lambda request: request.term == leader.term)
    replies = evidence.fates(m.Appended, since=since, senders=up, to=leader.id)
    parts = [_of_troubled_links(fates) for fates in (requests, replies) if troubled(fates)]
    yield from sorted(parts, key=lambda fates: len(missed(fates)), reverse=True)
    if later := [peer for peer in up if one_of(Server, sim, peer).term > leader.term]:
        yield describe_later_term(evidence, later)
    elif not parts and not delivered(replies):
        awaited = (
            requests._replace(receivers=[]) if len(delivered(requests)) < len(up) else replies._replace(senders=[])
        )
        yield with_exact_label(awaited)


def describe_later_term(evidence: RunEvidence, servers: Collection[int]) -> str:
    """Say that `servers` no longer accept a leader."""
    state = f"{evidence.names(servers)} {be(evidence, len(servers))} in a later term"
    return f"A server rejects the entries of a leader of an earlier term. {state}."


def _of_troubled_links(fates: Fates) -> Fates:
    """Return only the messages on the links on which a fault has affected some."""
    links = {(message.sender, message.receiver) for message in troubled(fates)}
    messages = [message for message in fates.messages if (message.sender, message.receiver) in links]
    senders, receivers = (sorted(set(agents)) for agents in zip(*links, strict=True))
    return with_exact_label(fates._replace(messages=messages, senders=senders, receivers=receivers))


def follower_lag(evidence: RunEvidence, leader: Server, follower: Server) -> Points:
    """Say why `follower` lacks entries of `leader`, if it does."""
    peer, sim = follower.id, evidence.sim
    if peer not in leader.next_index or cluster.last_entry(follower) >= cluster.last_entry(leader):
        return
    since = recent_start(evidence, leader)
    replies = evidence.fates(m.Appended, since=since, senders=[peer], to=leader.id)
    answers = delivered(replies)
    position = f"{follower.name}'s log ends at index {follower.log.last:,}, and {leader.name}'s at {leader.log.last:,}."
    limit = 1 if peer in leader.probing else leader.params.pipeline
    if peer in leader.snapshot_timeout:
        yield f"A leader sends its snapshot if it has compacted the entries that a follower needs. {position}"
        yield evidence.fates(m.InstallSnapshot, since=since, to=peer)
    elif answers and not answers[-1].message.success:
        yield (
            f"A follower rejects entries unless it has the one before them, so the leader goes back and resends from "
            f"index {leader.next_index[peer]:,}. {position}"
        )
    elif len(leader.inflight[peer]) >= limit:
        awaited = "its last request" if limit == 1 else f"its last {limit} requests"
        yield (f"A leader sends no more entries to a follower that has not acknowledged {awaited}. {position}")
    else:
        yield f"A follower gets each new entry from the leader in an AppendEntries request. {position}"
    restarts = [span for span in sim.fault_log.spans.between(since, sim.now, *ABSENT_KINDS) if span.agent == peer]
    if restarts:
        yield describe_spans(evidence, restarts[-1:])
    yield from exchange(evidence, leader, [peer], max([since, *[span.end_time for span in restarts]]))
