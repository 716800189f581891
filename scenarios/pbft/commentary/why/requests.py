"""Follows a client's request to the step that holds it up."""

from statistics import median_low

from engine.base.duration import brief_duration, format_moment
from engine.protocols.replicated import Request
from engine.runtime.observers.fault_kinds import HONEST, FaultKind
from engine.tools.explanation.reasons.fate_sentences import describe_fates
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from scenarios.common.quorum_reasons import (
    delayed,
    describe_absence,
    describe_timer_fault,
    has,
)
from scenarios.common.reason_facts import describe_spans
from scenarios.pbft.checks.recommendations import REQUEST_DELAYS
from scenarios.pbft.commentary.why import attacks, ordering, view_changes
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol.client import Client, request_timeout
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftEvidence

STEPS = (Request, m.PrePrepare, m.Prepare, m.Commit, m.Reply)
DELAY_RULE = f"A request takes {REQUEST_DELAYS} message delays in a row, including its reply."
SUSPICION_RULE = "A backup suspects the primary only when a request that it knows of has to wait."


def longest_waiting(clients: list[Client]) -> Client:
    """Return the one of the `clients` whose pending request is the oldest."""
    return min(clients, key=lambda client: client.sent_at)


def client_wait(evidence: PbftEvidence, client: Client) -> Statement:
    """Give the rule of `client`, and say how far its pending request has come."""
    params, request = client.params, client.pending
    assert request is not None
    copies = ordering.request_fates(evidence, request).messages
    receivers = [copy.receiver for copy in copies if (copy.sender, copy.sent) == (client.id, client.sent_at)]
    to = f" to {evidence.names(receivers)}" if len(receivers) == 1 else ""
    if len(set(client.results.values())) > 1:
        replies = f"conflicting replies from {evidence.names(client.results)}"
    else:
        replies = f"a reply only from {evidence.names(client.results)}" if client.results else "no reply"
    return by_rule(
        f"A client resends its request to all replicas after {brief_duration(request_timeout(params))} without "
        f"{params.quorums.reply} matching replies.",
        f"{client.name} sent request {request.timestamp}{to} at {format_moment(client.sent_at)}, and {has(evidence)} "
        f"{replies}{f' at {format_moment(evidence.sim.now)}' if evidence.is_past else ''}.",
        describe_timer_fault(evidence, client.id, client.sent_at),
    )


def obstacle(evidence: PbftEvidence, client: Client) -> Points:
    """Say at which step the pending request of `client` is held up."""
    sim, request = evidence.sim, client.pending
    assert request is not None
    members, view = cluster.replicas(sim), cluster.current_view(sim)
    primary = members[cluster.primary_of(sim, view)]
    up = [replica for replica in members if sim.is_up(replica.id)]
    executed = [one.id for one in members if ordering.has_executed(one, request) and one.mode == HONEST]
    informed = [one for one in up if ordering.knows(one, request) and not ordering.has_executed(one, request)]
    changing = waiting.changing_replicas(sim)
    yield from _slow_network(evidence, client.sent_at)
    if primary.mode == "slow" and primary in up:
        yield attacks.describe_mode(evidence, primary)
    if len(executed) >= sim.params.quorums.reply:
        yield from _missing_replies(evidence, client, executed)
    elif not informed:
        yield ordering.request_fates(evidence, request)
        if (presumed := cluster.primary_of(sim, client.view)) != primary.id:
            yield by_rule(
                "A client learns of a new view only from replies.",
                f"So {client.name} took {sim.names[presumed]} for the primary, and not {primary.name}.",
            )
        elif primary not in up:
            yield by_rule(SUSPICION_RULE)
    elif waiting.count_reachable(sim) < sim.params.quorum:
        yield no_quorum(evidence)
    elif waiting.is_changing_view(sim) or len(changing) == len(up):
        wanted = waiting.most_wanted_view(changing)
        yield from view_changes.new_view_wait(evidence, wanted, next(one for one in changing if one.view == wanted))
    elif active := [replica for replica in informed if not replica.view_pending]:
        furthest = max(active, key=lambda one: (one.mode == HONEST, one.view, one.last_executed, not one.is_primary))
        yield from ordering.execution_wait(evidence, furthest, furthest.view, request)
    else:
        yield by_rule(
            "A replica neither orders nor relays a request during a view change.",
            f"Only {evidence.names([replica.id for replica in informed])} received this one.",
        )
        yield ordering.request_fates(evidence, request)


def _slow_network(evidence: PbftEvidence, since: int) -> Points:
    """Say that every quorum needs a slow replica, or that most messages have been slow from `since` (µs) on."""
    sim = evidence.sim
    members = range(sim.params.replicas)
    up = [member for member in members if sim.is_up(member)]
    slowdowns = [span for span in sim.fault_log.spans.active(FaultKind.SLOWDOWN) if span.agent in up]
    steps = evidence.fates(STEPS, since=since)
    if len(up) - len(slowdowns) < sim.params.quorum <= len(up):
        votes = sim.params.quorums.describe_rounds(with_view_change=True)
        yield by_rule(
            f"Each round of votes and each view change needs {votes} of the {len(members)} replicas, so it "
            "waits for a slow one.",
            describe_absence(evidence, members),
            describe_spans(evidence, slowdowns),
        )
    elif 2 * len(slow := delayed(steps)) > len(steps.messages):
        delay = brief_duration(median_low([message.delay for message in slow]))
        yield by_rule(
            DELAY_RULE, f"Since {format_moment(steps.since)}, a typical message {has(evidence)} needed {delay}."
        )


def no_quorum(evidence: PbftEvidence) -> Statement:
    """Say which votes cannot arrive anywhere in sufficient number."""
    sim = evidence.sim
    members, silent = range(sim.params.replicas), waiting.silent_replicas(sim)
    senders = waiting.sending_replicas(sim)
    silences = [span for span in sim.fault_log.spans.active(FaultKind.BYZANTINE) if span.agent in silent]
    reachable = waiting.count_reachable(sim)
    cause = "the partition" if sim.network.cuts else "the dead links"
    limit = f"With {cause}, no replica {'could' if evidence.is_past else 'can'} get more than {reachable}."
    return by_rule(
        ordering.quorum_rule(evidence),
        limit if reachable < len(senders) else "",
        describe_absence(evidence, members),
        describe_spans(evidence, silences),
    )


def _missing_replies(evidence: PbftEvidence, client: Client, executed: list[int]) -> Points:
    replies = evidence.fates(
        m.Reply,
        since=0,
        senders=[replica for replica in executed if replica not in client.results] or executed,
        to=client.id,
        where=lambda reply: reply.timestamp == client.timestamp,
        about=f"for request {client.timestamp}",
    )
    execution = f"{evidence.names(executed)} {has(evidence, len(executed))} executed the request."
    yield f"{execution} {describe_fates(evidence, replies)}".strip()  # one point, so that neither is left out
