"""Follows a client's request through its attempts."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import join_with_and
from engine.declarations.decorators import one_of
from engine.views.parts.countdowns import timer_countdown
from scenarios.common.quorum_reasons import (
    SlowRequest,
    delivered,
    describe_absence,
    describe_timer_fault,
    join_sentences,
    sent_before,
    troubled,
)
from scenarios.raft import cluster
from scenarios.raft.server import Server
from scenarios.raft.stores import Answer, Ask, Client, Redirect
from scenarios.raft.why import replication

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.fates import Fates
    from engine.tools.explanation.reasons.hooks import Points


MAX_ATTEMPTS = 3  # that a sentence lists


def retry_rule(client: Client) -> str:
    """Return the sentence about a client's timeout."""
    return f"A client waits {brief_duration(client.request_timeout)} for a reply, and then tries a random server."


def attempts(evidence: RunEvidence, client: Client, start: int, end: int) -> Fates:
    """Return the fates of the requests that `client` sent from the time `start` until before `end` (µs)."""
    return sent_before(evidence.fates(Ask, since=start, senders=[client.id]), end)._replace(senders=[])


def describe_attempts(evidence: RunEvidence, client: Client, sent: Fates) -> str:
    """Return a clause such as `c-1 tried s1 at t=2s and s3 at t=2.3s`."""
    steps = [f"{evidence.sim.names[one.receiver]} at {format_moment(one.sent)}" for one in sent.messages]
    if len(steps) > MAX_ATTEMPTS or not sent.is_complete:
        count = (
            f"sent its request {len(steps):,} times from {format_moment(sent.since)} on, last to"
            if len(steps) > 1
            else "last tried"
        )
        return f"{client.name} {count} {steps[-1]}"
    return f"{client.name} tried {join_with_and(steps)}"


def pending_request(evidence: RunEvidence, client: Client) -> Points:
    """Say what the pending request of `client` waits for."""
    sim = evidence.sim
    sent = attempts(evidence, client, client.issued_at, sim.now + 1)
    sent = sent._replace(messages=[one for one in sent.messages if one.message.command.serial == client.serial])
    timer = timer_countdown(client, "retry")
    if not sent.messages or timer is None:
        yield retry_rule(client)
        return
    yield join_sentences(
        retry_rule(client),
        f"{describe_attempts(evidence, client, sent)}, and retries in {brief_duration(timer.remaining)}.",
        describe_timer_fault(evidence, client.id, sent.messages[-1].sent),
    )
    last = sent._replace(
        since=sent.messages[-1].sent,
        messages=sent.messages[-1:],
        about=f"at {format_moment(sent.messages[-1].sent)}",
        is_complete=True,
    )
    receiver = last.messages[0].receiver
    answers = evidence.fates(
        Answer, since=client.issued_at, to=client.id, where=lambda one: one.serial == client.serial
    )
    redirects = evidence.fates(Redirect, since=last.since, to=client.id, where=lambda one: one.serial == client.serial)
    leader = cluster.current_leader(sim)
    has_earlier_trouble = bool(troubled(sent)) and not troubled(last)
    if answers.messages:
        yield answers._replace(about=f"for request {client.serial}")
    elif not delivered(last):
        yield sent if has_earlier_trouble else last
        if leader is not None and leader.id != receiver and not sim.lifecycle.is_up(receiver):
            yield f"A client learns who leads only from a reply, so {client.name} does not know of {leader.name}."
    elif absence := describe_absence(evidence, [receiver]):
        yield absence
    elif not redirects.messages:
        yield from _held_request(evidence, client, one_of(Server, sim, receiver))
    elif not delivered(redirects):
        yield redirects._replace(about="for that attempt")
    else:
        yield f"{sim.names[receiver]} could not serve the request, and had no leader to name."
    if has_earlier_trouble:
        yield sent
    if leader is None or not sim.lifecycle.is_up(leader.id):
        yield "Only a leader serves requests, and no running server leads."


def _held_request(evidence: RunEvidence, client: Client, server: Server) -> Points:
    """Say why `server` has not answered the request that it has accepted."""
    if server.raft_state != "leader":
        yield f"{server.name} accepted the request as leader, but no longer leads. Only a leader replies."
    elif any(read.command.client == client.id for read in server.pending_reads):
        quorum = replication.describe_quorum(server.members)
        yield (
            f"A leader answers a read only when {quorum} have confirmed that it leads, and its first entry is "
            "committed."
        )
        yield from replication.exchange(evidence, server, replication.other_voters(server), client.issued_at)
    else:
        yield from replication.commit_wait(evidence, server)


def past_request(evidence: RunEvidence, slow: SlowRequest) -> str:
    """Say through which attempts the request `slow` passed, if it had to wait for a timeout."""
    client, end = evidence.sim.agents[slow.answer.agent], slow.answer.time
    assert isinstance(client, Client)
    sent = attempts(evidence, client, slow.sent, end)
    if len(sent.messages) < 2 or end - slow.sent < client.request_timeout:
        return ""
    return (
        f"{retry_rule(client)} {describe_attempts(evidence, client, sent)}, and had its reply at {format_moment(end)}."
    )
