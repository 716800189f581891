"""Says what a server or a client of Raft waits for, and what the others do about one that has stopped."""

from engine.declarations.agent import Agent
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from engine.views.stopped import running_until
from scenarios.common.quorum_reasons import idle_client, own_notes, troubled, with_exact_label
from scenarios.raft.commentary.why import clients, elections, replication, status
from scenarios.raft.protocol import messages as m
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY, Client
from scenarios.raft.protocol.rules import QUORUM
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.run import RaftEvidence


def running_agent(evidence: RaftEvidence, agent: Agent) -> Points:
    """Say what `agent` waits for, and give its latest decision."""
    if isinstance(agent, Client):
        yield from (
            clients.pending_request(evidence, agent)
            if agent.command
            else [idle_client(agent, "next", "put, get or cas")]
        )
        return
    assert isinstance(agent, Server)
    if agent.raft_state == "leader":
        points = _leader(evidence, agent)
    elif agent.raft_state != "follower":
        points = elections.candidacy(evidence, agent)
    else:
        points = _follower(evidence, agent) if agent.can_campaign else _non_voter(evidence, agent)
    wait, *details = points
    decision = _latest_decision(evidence, agent)
    # What a leader or a candidate lacks now matters more than how it came to be one.
    yield from (wait, *decision, *details) if agent.raft_state == "follower" else (wait, *details, *decision)


def _latest_decision(evidence: RaftEvidence, server: Server) -> Points:
    """Return the note of the latest decision that still explains the state or the snapshot of `server`."""
    if server.raft_state != "follower":
        return own_notes(evidence, notes.Elected if server.raft_state == "leader" else notes.Stands, server.id)[-1:]
    return [
        note
        for note in own_notes(evidence, (notes.StepsDown, notes.Installed), server.id)
        if (
            note.data.term == server.term
            if isinstance(note.data, notes.StepsDown)
            else note.data.index == server.snapshot.index
        )
    ][-1:]


def stopped_agent(evidence: RaftEvidence, agent: Agent) -> Points:
    """Say how the cluster continues without `agent`, or why it cannot."""
    sim = evidence.sim
    leader = cluster.current_leader(sim)
    if isinstance(agent, Client):
        yield by_rule("No server waits for a client.", f"Only the requests of {agent.name} are missing.")
    elif leader is None or not sim.is_up(leader.id):
        yield from status.no_leader(evidence, stopped=agent.id)
    elif not leader.members.has_vote(agent.id):
        yield f"{agent.name} is not a voter, so no {QUORUM} needs it."
    elif not leader.members.is_quorum(cluster.supporters(sim, leader)):
        yield from status.no_quorum(evidence, leader)
    else:
        yield replication.remaining_voters(evidence, leader)
        yield from evidence.notes(notes.Elected, since=running_until(sim, agent.id))[:1]


def _leader(evidence: RaftEvidence, leader: Server) -> Points:
    current = cluster.current_leader(evidence.sim)
    if current is not None and current.term > leader.term:
        yield by_rule(
            "A leader learns of its successor only from a message with a higher term.",
            f"{leader.name} is still in term {leader.term}, although {current.name} leads term {current.term}.",
        )
        heartbeats = evidence.fates(m.Heartbeat, since=replication.recent_start(evidence, current), to=leader.id)
        yield replication.with_recent_period(evidence, current, heartbeats)
        yield from replication.conflict(evidence, current, leader)
    elif leader.transfer_target != NOBODY:
        yield from status.transfer(evidence, leader)
    elif not cluster.can_commit(evidence.sim, leader):
        yield from status.no_quorum(evidence, leader)
    else:
        yield from replication.commit_wait(evidence, leader)


def _follower(evidence: RaftEvidence, server: Server) -> Points:
    sim = evidence.sim
    leader = cluster.current_leader(sim)
    if leader is not None and (not sim.is_up(leader.id) or leader.term < server.term):
        leader = None
    if leader is not None and (lag := list(replication.follower_lag(evidence, leader, server))):
        yield from lag
        return
    yield elections.follower_timer(evidence, server)
    if (contact := elections.last_contact(evidence, server)) is not None and contact.sender == server.leader:
        yield from elections.leader_silence(evidence, server, contact)
    if leader is not None:
        since = replication.recent_start(evidence, leader)
        if troubled(replies := evidence.fates(m.Appended, since=since, senders=[server.id], to=leader.id)):
            yield replication.with_recent_period(evidence, leader, with_exact_label(replies))
        if server.commit_index < server.log.last and server.leader == leader.id:
            yield by_rule(
                "A follower commits an entry only when the leader says so.",
                f"{server.name} has committed up to index {server.commit_index:,} of {server.log.last:,}, and "
                f"{leader.name} up to {leader.commit_index:,}.",
            )


def _non_voter(evidence: RaftEvidence, server: Server) -> Points:
    leader = cluster.current_leader(evidence.sim)
    if server.is_removed:
        yield by_rule("A removed server neither votes nor rejoins, unless the command reconfigure adds it.")
        return
    if server.id in server.members.learners or (leader is not None and server.id in leader.members.learners):
        yield by_rule(replication.LEARNER_RULE, f"{server.name}'s log ends at index {server.log.last:,}.")
    else:
        yield by_rule("A new server asks to join, and has no vote until a leader adds it to the configuration.")
        yield evidence.fates(m.AddServer, since=0, where=lambda request: request.server == server.id)
    if leader is not None and evidence.sim.is_up(leader.id):
        yield from replication.follower_lag(evidence, leader, server)
