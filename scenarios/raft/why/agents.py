"""Says what a server or a client of Raft waits for, and what the others do about one that has stopped."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import NEVER, SECOND, brief_duration, format_moment
from engine.declarations.agent import Agent
from engine.views.parts.countdowns import timer_countdown
from engine.views.stopped import running_until
from scenarios.common.quorum_reasons import (
    describe_timer_fault,
    join_sentences,
    troubled,
    with_exact_label,
)
from scenarios.raft import cluster, notes
from scenarios.raft import messages as m
from scenarios.raft.server import Server
from scenarios.raft.stores import NOBODY, Client
from scenarios.raft.views import election_timer
from scenarios.raft.why import clients, elections, replication, status

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


def running_agent(evidence: RunEvidence, agent: Agent) -> Points:
    """Say what `agent` waits for."""
    if isinstance(agent, Client):
        yield from _client(evidence, agent)
        return
    assert isinstance(agent, Server)
    if agent.raft_state == "leader":
        yield from _leader(evidence, agent)
    elif agent.raft_state != "follower":
        yield from elections.candidacy(evidence, agent)
    elif not agent.can_campaign:
        yield from _non_voter(evidence, agent)
    else:
        yield from _follower(evidence, agent)


def stopped_agent(evidence: RunEvidence, agent: Agent) -> Points:
    """Say how the cluster continues without `agent`, or why it cannot."""
    sim = evidence.sim
    leader = cluster.current_leader(sim)
    if isinstance(agent, Client):
        yield f"No server waits for a client. Only the requests of {agent.name} are missing."
    elif leader is None or not sim.lifecycle.is_up(leader.id):
        yield from status.no_leader(evidence, stopped=agent.id)
    elif not leader.members.has_vote(agent.id):
        yield f"{agent.name} is not a voter, so no majority needs it."
    elif not leader.members.is_quorum(cluster.supporters(sim, leader)):
        yield from status.no_quorum(evidence, leader)
    else:
        voters = [one for one in cluster.supporters(sim, leader) if leader.members.has_vote(one)]
        yield f"{replication.commit_rule(leader.members)} {evidence.names(voters)} are enough without {agent.name}."
        yield from evidence.notes(notes.Elected, since=running_until(sim, agent.id))[:1]


def _client(evidence: RunEvidence, client: Client) -> Points:
    if client.command is not None:
        yield from clients.pending_request(evidence, client)
    elif timer := timer_countdown(client, "next"):
        yield join_sentences(
            "After each reply, a client pauses for a random time, "
            f"{brief_duration(round(SECOND / client.params.rate))} on average.",
            f"{client.name} has no request pending, and its next is due in {brief_duration(timer.remaining)}.",
            describe_timer_fault(evidence, client.id, evidence.sim.now - 1),
        )
    else:
        yield f"{client.name} has no more requests to make. It sends one on the command put, get or cas."


def _leader(evidence: RunEvidence, leader: Server) -> Points:
    sim = evidence.sim
    current = cluster.current_leader(sim)
    if current is not None and current.term > leader.term:
        yield (
            f"A leader learns of its successor only from a message with a higher term. {leader.name} is still in term "
            f"{leader.term}, although {current.name} leads term {current.term}."
        )
        yield evidence.fates(
            m.Heartbeat, since=replication.recent_start(evidence, current), senders=[current.id], to=leader.id
        )
        yield from replication.commit_wait(evidence, leader)
    elif leader.transfer_target != NOBODY:
        yield from status.transfer(evidence, leader)
    elif not cluster.can_commit(sim, leader):
        yield from status.no_quorum(evidence, leader)
    else:
        yield from replication.commit_wait(evidence, leader)
        elected = [note for note in evidence.notes(notes.Elected) if note.agent == leader.id]
        since = f" since {format_moment(elected[-1].time)}" if elected else ""
        yield join_sentences(
            f"{leader.name} has led term {leader.term}{since}, and sends a heartbeat every "
            f"{brief_duration(leader.heartbeat_interval)} to prevent an election.",
            describe_timer_fault(evidence, leader.id, sim.now - 1),
        )


def _follower(evidence: RunEvidence, server: Server) -> Points:
    sim = evidence.sim
    leader = cluster.current_leader(sim)
    contact, timer = elections.last_contact(evidence, server), election_timer(sim, server)
    is_led = leader is not None and sim.lifecycle.is_up(leader.id) and leader.term >= server.term
    lag = list(replication.follower_lag(evidence, leader, server)) if leader is not None and is_led else []
    heard = (
        f"{server.name} has no recent message from a leader"
        if contact is None
        else elections.describe_contact(evidence, server, contact)
    )
    has_voted = server.leader == NOBODY and server.voted_for not in (NOBODY, server.id)
    if server.last_leader_contact == server.restarted_at > -NEVER:
        heard = f"{server.name} has accepted no leader since its restart"
    elif has_voted:
        heard = f"{server.name} has voted for {sim.names[server.voted_for]} in term {server.term}"
    elif server.leader == NOBODY and contact is not None:
        heard = f"{server.name} knows no leader of term {server.term}"
    timeout = join_sentences(
        elections.timeout_rule(server),
        f"{heard}, and its timer has {brief_duration(timer.remaining)} left." if timer else f"{heard}.",
        describe_timer_fault(evidence, server.id, sim.now - 1),
    )
    if lag:
        yield from [point for point in lag if point][:2]
        yield timeout
        return
    yield timeout
    for candidate in cluster.running_candidates(sim):
        if has_voted and (candidate.id, candidate.term) == (server.voted_for, server.term):
            yield from elections.candidacy(evidence, candidate)
    if contact is not None and contact.sender == server.leader:
        yield from elections.leader_silence(evidence, server, contact)
    if leader is not None and is_led:
        replies = evidence.fates(
            m.Appended, since=replication.recent_start(evidence, leader), senders=[server.id], to=leader.id
        )
        if troubled(replies):
            yield with_exact_label(replies)
        if server.commit_index < server.log.last and server.leader == leader.id:
            yield (
                f"A follower commits an entry only when the leader says so. {server.name} has committed up to index "
                f"{server.commit_index:,} of {server.log.last:,}, and {leader.name} up to {leader.commit_index:,}."
            )


def _non_voter(evidence: RunEvidence, server: Server) -> Points:
    leader = cluster.current_leader(evidence.sim)
    if server.is_removed:
        yield (
            f"{server.name} was removed from the configuration. It neither votes nor rejoins, unless reconfigure adds "
            "it."
        )
        return
    if server.id in server.members.learners or (leader is not None and server.id in leader.members.learners):
        yield (
            f"A new server is a learner, and gets a vote only when it has caught up. {server.name}'s log ends at "
            f"index {server.log.last:,}."
        )
    else:
        yield (
            f"{server.name} has no vote until a leader adds it to the configuration. A new server asks for that with "
            "AddServer."
        )
        yield evidence.fates(m.AddServer, since=0, where=lambda request: request.server == server.id)
    if leader is not None and evidence.sim.lifecycle.is_up(leader.id):
        yield from replication.follower_lag(evidence, leader, server)
