"""The reasons for the status lines of Raft."""

from engine.base.duration import brief_duration
from engine.declarations.decorators import one_of
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from engine.views.stopped import running
from scenarios.common.quorum_reasons import delivered, describe_absence, has, own_notes, troubled
from scenarios.raft.commentary.why import elections, replication
from scenarios.raft.protocol import messages as m
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.counters import outage_start
from scenarios.raft.queries.run import RaftEvidence


def no_quorum(evidence: RaftEvidence, leader: Server) -> Points:
    """Say which acknowledgements `leader` lacks, and whether the others replace it."""
    sim = evidence.sim
    supporting = cluster.supporters(sim, leader)
    missing = [peer for peer in replication.other_voters(leader) if peer not in supporting]
    since = max([outage_start(sim) or 0, *[note.time for note in own_notes(evidence, notes.Elected, leader.id)]])
    yield by_rule(
        replication.commit_rule(leader.members),
        f"{leader.name} can get no acknowledgement from {evidence.names(missing)}.",
    )
    if later := [server.id for server in cluster.reachable_members(sim, leader) if server.term > leader.term]:
        yield replication.later_term(evidence, later)
        yield from [note for note in evidence.notes(notes.Stands) if note.data.term > leader.term][:1]
        return
    yield next(point for point in replication.exchange(evidence, leader, missing, since) if point)
    others = [server for server in running(sim, Server) if server.can_campaign and server is not leader]
    heartbeats = evidence.fates(m.Heartbeat, since=since, senders=[leader.id], to=[server.id for server in others])
    if candidates := [server for server in others if server.raft_state.endswith("candidate")]:
        yield from elections.candidacy(evidence, cluster.leading_candidate(candidates))
    elif delivered(heartbeats) and not troubled(heartbeats):
        yield elections.kept_leader(evidence, delivered(heartbeats)[-1])
    else:
        unreached = [server for server in others if server.id not in cluster.reached_members(sim, leader)]
        yield from next_election(evidence, unreached or others)


def no_leader(evidence: RaftEvidence, stopped: int = NOBODY) -> Points:
    """Say why no server has become the leader yet. The reader already knows of the server `stopped`."""
    sim = evidence.sim
    voters = [server for server in running(sim, Server) if server.can_campaign]
    newest = max(voters or cluster.servers_ever(sim), key=cluster.log_rank)
    candidates = cluster.running_candidates(sim) or [one for one in voters if one.raft_state == "pre-candidate"]
    if not newest.members.is_quorum([server.id for server in voters]):
        count = f"Only {evidence.names([server.id for server in voters])}" if voters else "No server"
        absent = [server for server in newest.members.servers if server != stopped]
        yield by_rule(elections.vote_rule(newest), f"{count} can vote.", describe_absence(evidence, absent))
    elif candidates:
        campaigns = evidence.notes(notes.Stands, since=outage_start(sim) or 0)
        if len({note.data.term for note in campaigns}) == 1:  # the first election timeout is most of the outage
            yield campaigns[0]
        yield from elections.candidacy(evidence, cluster.leading_candidate(candidates))
    else:
        recent = evidence.fates((m.RequestVote, m.Vote), since=max(0, sim.now - newest.max_election_timeout))
        yield from elections.slow_round_trip(evidence, newest, recent)
        yield from next_election(evidence, voters)
        if (contact := elections.last_contact(evidence, newest)) is not None and contact.sender != stopped:
            yield from elections.leader_silence(evidence, newest, contact)


def next_election(evidence: RaftEvidence, followers: list[Server]) -> Points:
    """Give the rule for an election, with the one of the `followers` whose timer has the least time left."""
    timers = [(timer.remaining, one.id) for one in followers if (timer := cluster.election_timer(evidence.sim, one))]
    if timers:
        yield elections.follower_timer(evidence, one_of(Server, evidence.sim, min(timers)[1]))


def transfer(evidence: RaftEvidence, leader: Server) -> Points:
    """Say what the leadership transfer of `leader` waits for."""
    target = leader.transfer_target
    name, match = evidence.sim.names[target], leader.match_index.get(target, 0)
    yield by_rule(
        f"A leader refuses requests for up to {brief_duration(leader.max_election_timeout)} while the target catches "
        "up and starts an election.",
        f"{name} {has(evidence)} acknowledged index {match:,} of {leader.log.last:,}.",
    )
    yield from transfer_messages(evidence, leader, target)


def transfer_messages(evidence: RaftEvidence, leader: Server, target: int) -> Points:
    """Say what became of the messages of the latest transfer from `leader` to `target`."""
    for start in own_notes(evidence, notes.HandsOver, leader.id)[-1:]:
        yield evidence.fates(m.TimeoutNow, since=start.time, to=target)
        yield from replication.exchange(evidence, leader, [target], start.time)
