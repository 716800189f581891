"""Says what a leader waits for before it commits, and why a follower lacks entries."""

from collections.abc import Collection

from engine.base.duration import brief_duration
from engine.declarations.decorators import one_of
from engine.tools.explanation.reasons.fates import Fates
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from scenarios.common.quorum_reasons import (
    ABSENT_KINDS,
    be,
    delivered,
    describe_absence,
    missed,
    own_notes,
    troubled,
    with_exact_label,
)
from scenarios.common.reason_facts import describe_spans, faults_of, from_disturbed_senders, to_disturbed_receivers
from scenarios.raft.protocol import messages as m
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.membership import Membership
from scenarios.raft.protocol.rules import counts_replicas, is_up_to_date
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.run import RaftEvidence

RECENT_HEARTBEATS = 6  # whose fates show the present state of a link
CONFLICT_RULE = "A follower replaces an entry that conflicts with the leader's, and deletes all later ones."
LEARNER_RULE = "A new server is a learner, and gets a vote only when it has caught up."


def commit_rule(members: Membership) -> str:
    """Return the sentence about the commit of an entry."""
    return f"A leader commits an entry once it is stored on {members.describe_quorum()}."


def read_rule(members: Membership) -> str:
    """Return the sentence about a read that bypasses the log."""
    return (
        f"A leader answers a read only when {members.describe_quorum()} have confirmed that it leads, and its first "
        "entry is committed."
    )


def remaining_voters(evidence: RaftEvidence, leader: Server) -> Statement:
    """Give the rule for a commit, and name the voters that `leader` can still use."""
    voters = [one for one in cluster.supporters(evidence.sim, leader) if leader.members.has_vote(one)]
    return by_rule(
        commit_rule(leader.members), f"The leader {leader.name} can still store one on {evidence.names(voters)}."
    )


def other_voters(server: Server) -> list[int]:
    """Return the voters in the configuration of `server`, without itself."""
    return [peer for peer in server.members.servers if peer != server.id and server.members.has_vote(peer)]


def recent_start(evidence: RaftEvidence, leader: Server) -> int:
    """Return the time (µs) from which the messages of `leader` show the present state of its links."""
    window = _recent_window(leader)
    return max(0, evidence.sim.now - window, *[note.time for note in own_notes(evidence, notes.Elected, leader.id)])


def with_recent_period(evidence: RaftEvidence, leader: Server, fates: Fates) -> Fates:
    """Return `fates` with the length of their period in place of its start, if no event marks that start."""
    window = _recent_window(leader)
    if fates.since != evidence.sim.now - window:
        return fates
    return fates._replace(about=f"in the {'previous' if evidence.is_past else 'last'} {brief_duration(window)}")


def _recent_window(leader: Server) -> int:
    """Return the duration (µs) for which a message of `leader` counts as recent."""
    return max(RECENT_HEARTBEATS * leader.heartbeat_interval, leader.max_election_timeout)


def commit_wait(evidence: RaftEvidence, leader: Server) -> Points:
    """Say which acknowledgements `leader` lacks for its next commit."""
    rule = commit_rule(leader.members)
    if leader.commit_index >= leader.log.last:
        yield by_rule(rule, f"{leader.name} has committed all its entries, up to index {leader.commit_index:,}.")
        return
    uncommitted = range(leader.commit_index + 1, leader.log.last + 1)
    index = next((one for one in uncommitted if counts_replicas(leader.log.term_at(one), leader.term)), uncommitted[-1])
    stored = [one for one, match in leader.match_index.items() if match >= index and leader.members.has_vote(one)]
    holders = "only its own copy" if stored == [leader.id] else f"the copies on {evidence.names(stored) or 'no voter'}"
    yield by_rule(rule, f"For entry {index:,}, {leader.name} knows of {holders}.")
    appended = [one.time for one in own_notes(evidence, notes.Received, leader.id) if one.data.entry == index]
    missing = [peer for peer in other_voters(leader) if peer not in stored]
    yield from exchange(evidence, leader, missing, appended[-1] if appended else recent_start(evidence, leader))


def exchange(evidence: RaftEvidence, leader: Server, peers: Collection[int], since: int) -> Points:
    """Say what has disturbed the requests from `leader` to `peers`, or their replies, from the time `since` (µs) on."""
    sim = evidence.sim
    yield describe_absence(evidence, peers)
    up = [peer for peer in peers if sim.is_up(peer)]
    requests = evidence.fates(m.AppendEntries, since=since, to=up, where=lambda request: request.term == leader.term)
    replies = evidence.fates(m.Appended, since=since, senders=up, to=leader.id)
    directions = to_disturbed_receivers(requests), from_disturbed_senders(replies)
    worse = max(directions, key=lambda fates: (len(missed(fates)), len(troubled(fates))))
    yield with_recent_period(evidence, leader, with_exact_label(worse))
    if later := [peer for peer in up if one_of(Server, sim, peer).term > leader.term]:
        yield later_term(evidence, later)


def later_term(evidence: RaftEvidence, servers: Collection[int]) -> Statement:
    """Say that `servers` no longer accept a leader."""
    state = f"{evidence.names(servers)} {be(evidence, len(servers))} in a later term."
    return by_rule("A server rejects the entries of a leader of an earlier term.", state)


def conflict(evidence: RaftEvidence, leader: Server, server: Server) -> list[Statement]:
    """Name the first entry of `server` that conflicts with the log of `leader`, if it has one."""
    own, leading = server.log, leader.log
    for index in range(max(server.commit_index, own.start, leading.start) + 1, min(own.last, leading.last) + 1):
        if own.term_at(index) != leading.term_at(index):
            # A faulty server can make the cluster lose a committed entry.
            history = "is" if evidence.sim.lifecycle.misbehaved else "was never committed. It is"
            facts = (
                f"{server.name}'s entry {index:,} {history} from term {own.term_at(index)}, and that of the leader "
                f"{leader.name} is from term {leading.term_at(index)}."
            )
            return [by_rule(CONFLICT_RULE, facts)]
    return []


def follower_lag(evidence: RaftEvidence, leader: Server, follower: Server) -> Points:
    """Say why `follower` lacks entries of `leader`, if it does."""
    peer = follower.id
    if peer not in leader.next_index or is_up_to_date(follower.last_entry, leader.last_entry):
        return
    since = recent_start(evidence, leader)
    answers = delivered(evidence.fates(m.Appended, since=since, senders=[peer], to=leader.id))
    position = f"{follower.name}'s log ends at index {follower.log.last:,}, and {leader.name}'s at {leader.log.last:,}."
    if conflicting := conflict(evidence, leader, follower):
        yield from conflicting
    elif peer in leader.snapshot_timeout:
        yield by_rule("A leader sends its snapshot if it has compacted the entries that a follower needs.", position)
        yield with_recent_period(evidence, leader, evidence.fates(m.InstallSnapshot, since=since, to=peer))
    elif answers and not answers[-1].message.success:
        rule = "A follower rejects entries unless it has the one before them."
        yield by_rule(rule, position, f"So {leader.name} resends from index {leader.next_index[peer]:,}.")
    elif leader.next_index[peer] <= leader.log.last:  # Otherwise the leader has sent all its entries.
        count = len(leader.inflight[peer])
        awaited = "its last request" if count == 1 else f"its last {count} requests"
        yield by_rule(f"A leader sends no more entries to a follower that has not acknowledged {awaited}.", position)
    else:
        yield by_rule("A follower gets each new entry from the leader in an AppendEntries request.", position)
    restarts = faults_of(evidence, peer, since, *ABSENT_KINDS)[-1:]
    yield describe_spans(evidence, restarts)
    yield from exchange(evidence, leader, [peer], max([since, *[span.end_time for span in restarts]]))
