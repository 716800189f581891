"""Follows a client's request through its attempts."""

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import join_with_and
from engine.declarations.decorators import one_of
from engine.runtime.events import SENT
from engine.tools.explanation.reasons.fates import Fates
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from engine.views.parts.countdowns import timer_countdown
from scenarios.common.quorum_reasons import (
    SlowRequest,
    delivered,
    describe_absence,
    describe_timer,
    describe_timer_fault,
    sent_before,
)
from scenarios.raft.commentary.why import replication
from scenarios.raft.protocol.client import NOBODY, Answer, Ask, Client, Redirect
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.run import RaftEvidence

MAX_ATTEMPTS = 3  # that a sentence lists


def retry_rule(client: Client) -> str:
    """Return the sentence about a client's timeout."""
    return f"A client waits {brief_duration(client.request_timeout)} for a reply, and then tries a random server."


def attempts(evidence: RaftEvidence, client: Client, start: int, end: int) -> Fates:
    """Return the fates of the requests that `client` sent from the time `start` until before `end` (µs)."""
    return sent_before(evidence.fates(Ask, since=start, senders=[client.id]), end)._replace(senders=[])


def describe_attempts(evidence: RaftEvidence, client: Client, start: int, sent: Fates) -> str:
    """Return a clause such as `c-1 tried s1 at t=2s and s3 at t=2.3s`, for a request of the time `start` (µs)."""
    steps = [f"{evidence.sim.names[one.receiver]} at {format_moment(one.sent)}" for one in sent.messages]
    if len(steps) > MAX_ATTEMPTS or not sent.is_complete:
        return f"{client.name} began at {format_moment(start)}, last tried {steps[-1]}"
    return f"{client.name} tried {join_with_and(steps)}"


def pending_request(evidence: RaftEvidence, client: Client) -> Points:
    """Say what the pending request of `client` waits for."""
    sim = evidence.sim
    sent = attempts(evidence, client, client.issued_at, sim.now + 1)
    sent = sent._replace(messages=[one for one in sent.messages if one.message.command.serial == client.serial])
    timer = timer_countdown(client, "retry")
    if not sent.messages or timer is None:
        yield by_rule(retry_rule(client))
        return
    last = sent.messages[-1]
    was_redirected = last.sent > client.ctx.timers["retry"][SENT]
    yield by_rule(
        retry_rule(client),
        f"{describe_attempts(evidence, client, client.issued_at, sent)}, and {describe_timer(timer)}.",
        "The last try followed a redirect, which does not restart the timer." if was_redirected else "",
        describe_timer_fault(evidence, client.id, last.sent),
    )
    yield sent._replace(since=0)  # the point above has their times
    answers, redirects = (
        evidence.fates(kind, since=since, to=client.id, where=lambda one: one.serial == client.serial)
        for kind, since in ((Answer, client.issued_at), (Redirect, last.sent))
    )
    leader = cluster.current_leader(sim)
    if answers.messages:
        yield answers._replace(about=f"for request {client.serial}")
    elif last not in delivered(sent):
        if leader is not None and leader.id != last.receiver and not sim.is_up(last.receiver):
            yield by_rule(
                "A client learns who leads only from a reply.", f"So {client.name} does not know of {leader.name}."
            )
    elif absence := describe_absence(evidence, [last.receiver]):
        yield absence
    elif not redirects.messages:
        yield from _held_request(evidence, client, one_of(Server, sim, last.receiver))
    elif not delivered(redirects):
        yield redirects._replace(about="for the last attempt")
    elif delivered(redirects)[-1].message.leader == NOBODY:
        yield by_rule("Only a leader serves requests.", f"{sim.names[last.receiver]} had no leader to name.")
    else:
        yield f"{sim.names[last.receiver]} named {sim.name_of(delivered(redirects)[-1].message.leader)} as the leader."


def cut_off(evidence: RaftEvidence, client: Client, leader: Server) -> Points:
    """Say why `client` gets no answer from `leader`."""
    if client.command:
        yield from pending_request(evidence, client)
    else:
        yield by_rule("Only a leader serves requests.", f"The next request of {client.name} needs {leader.name}.")


def _held_request(evidence: RaftEvidence, client: Client, server: Server) -> Points:
    """Say why `server` has not answered the request that it has accepted."""
    if server.raft_state != "leader":
        yield by_rule("Only a leader replies.", f"{server.name} accepted the request as leader, but no longer leads.")
    elif any(read.command.client == client.id for read in server.pending_reads):
        yield by_rule(replication.read_rule(server.members))
        yield from replication.exchange(evidence, server, replication.other_voters(server), client.issued_at)
    else:
        yield from replication.commit_wait(evidence, server)


def past_request(evidence: RaftEvidence, slow: SlowRequest) -> Statement:
    """Say how long the request `slow` took, and through which attempts it passed if it waited for a timeout."""
    client, end = one_of(Client, evidence.sim, slow.answer.agent), slow.answer.time
    sent = attempts(evidence, client, slow.sent, end)
    reply = f"and had its reply at {format_moment(end)}."
    if len(sent.messages) < 2 or end - slow.sent < client.request_timeout:
        rule = "A client sends one request at a time, and waits for the leader's reply."
        return by_rule(rule, f"{client.name} sent one at {format_moment(slow.sent)}, {reply}")
    return by_rule(retry_rule(client), f"{describe_attempts(evidence, client, slow.sent, sent)}, {reply}")
