"""Follows a client's request to the step that holds it up, or through the timeouts that delayed it."""

from __future__ import annotations

from collections.abc import Collection
from statistics import median_low
from typing import TYPE_CHECKING

from engine.base.duration import brief_duration, format_moment
from engine.protocols.replicated import Request
from engine.runtime.observers.fault_kinds import HONEST, FaultKind
from scenarios.common.quorum_reasons import (
    SlowRequest,
    delayed,
    delivered,
    describe_absence,
    describe_lost_quorum,
    describe_period,
    has,
    join_sentences,
    missed,
    sent_before,
    worse_direction,
)
from scenarios.common.reason_facts import describe_spans
from scenarios.pbft import cluster, notes, waiting
from scenarios.pbft import messages as m
from scenarios.pbft.client import Client
from scenarios.pbft.recommendations import REQUEST_DELAYS
from scenarios.pbft.replica import Replica
from scenarios.pbft.why import attacks, ordering, view_changes

if TYPE_CHECKING:
    from engine.runtime.trace.trace import Noted
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


STEPS = (Request, m.PrePrepare, m.Prepare, m.Commit, m.Reply)
DELAY_RULE = f"A request takes {REQUEST_DELAYS} message delays in a row, from REQUEST to REPLY."


def client_rule(client: Client) -> str:
    """Return the sentence about a client's timeout."""
    params = client.params
    timeout = brief_duration(params.timeout_us)
    return f"A client resends its request to all replicas after {timeout} without {params.f + 1} matching replies."


def describe_sending(evidence: RunEvidence, client: Client, request: Request) -> str:
    """Return a clause that says when `client` first sent its pending `request`, and to which replica."""
    copies = ordering.request_fates(evidence, request).messages
    receivers = [copy.receiver for copy in copies if (copy.sender, copy.sent) == (client.id, client.sent_at)]
    to = f" to {evidence.names(receivers)}" if len(receivers) == 1 else ""
    return f"{client.name} sent request {request.timestamp}{to} at {format_moment(client.sent_at)}"


def describe_pending(evidence: RunEvidence, client: Client, request: Request) -> str:
    """Give the rule of `client`, and say how far its pending `request` has come."""
    progress = f"{describe_sending(evidence, client, request)}, and {describe_replies(evidence, client)}"
    return f"{client_rule(client)} {progress}."


def describe_replies(evidence: RunEvidence, client: Client) -> str:
    """Return a predicate that says which replies `client` has."""
    if not client.results:
        return f"{has(evidence)} no reply"
    if len(set(client.results.values())) > 1:
        return f"{has(evidence)} conflicting replies from {evidence.names(client.results)}"
    return f"{has(evidence)} only the result of {evidence.names(client.results)}"


def obstacle(evidence: RunEvidence, client: Client, request: Request) -> Points:
    """Say at which step `request` is held up."""
    sim = evidence.sim
    members, view = cluster.replicas(sim), cluster.current_view(sim)
    primary = members[view % len(members)]
    up = [replica for replica in members if sim.lifecycle.is_up(replica.id)]
    executed = [one.id for one in members if ordering.has_executed(one, request) and one.mode == HONEST]
    informed = [one for one in up if ordering.knows(one, request) and not ordering.has_executed(one, request)]
    changing = waiting.changing_replicas(sim)
    yield describe_slow_quorum(evidence)
    steps = evidence.fates(STEPS, since=client.sent_at)
    if 2 * len(slow := delayed(steps)) > len(steps.messages):
        delay = brief_duration(median_low([message.delay for message in slow]))
        yield (
            f"{DELAY_RULE} Since {format_moment(steps.since)}, a typical message {has(evidence)} needed {delay}, "
            f"against a timeout of {brief_duration(sim.params.timeout_us)}."
        )
    if primary.mode == "slow" and primary in up:
        yield attacks.describe_mode(evidence, primary)
    if len(executed) > sim.params.f:
        yield from _missing_replies(evidence, client, request, executed)
    elif not informed:
        yield from _unknown_request(evidence, client, request, primary)
    elif waiting.count_reachable(sim) < sim.params.quorum:
        yield from no_quorum(evidence)
    elif len(changing) > sim.params.f or len(changing) == len(up):
        wanted = waiting.most_wanted_view(changing)
        yield from view_changes.first_request(evidence, wanted)
        yield from view_changes.new_view_wait(evidence, wanted, next(one for one in changing if one.view == wanted))
    elif active := [replica for replica in informed if not replica.view_pending]:
        furthest = max(active, key=lambda one: (one.mode == HONEST, one.view, one.last_executed, not one.is_primary))
        yield from ordering.execution_wait(evidence, furthest, furthest.view, request)
    else:
        names = evidence.names([replica.id for replica in informed])
        yield f"A replica neither orders nor relays a request during a view change. Only {names} received this one."
        yield ordering.request_fates(evidence, request)


def describe_slow_quorum(evidence: RunEvidence) -> str:
    """Say that every quorum must wait for a slow replica, if the others are too few."""
    sim = evidence.sim
    members = range(sim.params.replicas)
    up = [member for member in members if sim.lifecycle.is_up(member)]
    slowdowns = [span for span in sim.fault_log.spans.active(FaultKind.SLOWDOWN) if span.agent in up]
    if not len(up) - len(slowdowns) < sim.params.quorum <= len(up):
        return ""
    return join_sentences(
        f"Each round of votes and each view change needs {sim.params.quorum} of the {len(members)} replicas, so it "
        "waits for a slow one.",
        describe_absence(evidence, members),
        describe_spans(evidence, slowdowns),
    )


def no_quorum(evidence: RunEvidence) -> Points:
    """Say which votes cannot arrive anywhere in sufficient number."""
    sim = evidence.sim
    members, silent = range(sim.params.replicas), waiting.silent_replicas(sim)
    senders = [member for member in members if sim.lifecycle.is_up(member) and member not in silent]
    silences = [span for span in sim.fault_log.spans.active(FaultKind.BYZANTINE) if span.agent in silent]
    faults = join_sentences(describe_absence(evidence, members), describe_spans(evidence, silences))
    if (reachable := waiting.count_reachable(sim)) < len(senders):
        limit = f"With the partition, no replica {'could' if evidence.is_past else 'can'} get more than {reachable}."
        yield f"{ordering.quorum_rule(evidence)} {limit}"
        yield faults
    else:
        yield f"{ordering.quorum_rule(evidence)} {faults}"


def past_delay(evidence: RunEvidence, slow: SlowRequest) -> Points:
    """Give the steps through which the wait for the request `slow` passed, in their order."""
    sim, start, end = evidence.sim, slow.sent, slow.answer.time
    resends = evidence.notes(notes.AsksAll, since=start, until=end)
    changes = [note for note in evidence.notes(notes.ViewChange, since=start, until=end) if note.data.why]
    new_views = evidence.notes(notes.NewView, since=start, until=end)
    members, quorum = range(sim.params.replicas), sim.params.quorum
    if lost := describe_lost_quorum(evidence, members, lambda group: len(group) >= quorum, start, end):
        yield f"{ordering.quorum_rule(evidence)} {lost}"
    elif not new_views or not changes:
        own = [note for note in resends if note.agent == slow.answer.agent and note.time > slow.sent]
        yield from _slow_steps(evidence, slow, own[:1])
        return
    elif len(new_views) > 1:
        yield changes[0]
        first, last = new_views[0], new_views[-1]
        yield (
            f"The first new view did not complete the request either. {len(new_views)} views started "
            f"{describe_period(first.time, last.time)}."
        )
        return
    elif attack := _attack_of_primary(
        evidence, [(changes[0].data.view - 1) % sim.params.replicas], start, end, attacks.BLOCKING_MODES
    ):
        yield attack
    else:
        # A resend matters only if it came in time to start the timers of the backups.
        yield from [note for note in resends if changes[0].time - note.time > sim.params.timeout_us // 2][:1]
    if new_views:
        yield from changes[-1:] if len(new_views) > 1 else changes[:1]
        yield new_views[-1]
    else:
        yield ordering.status_rule(evidence)
        yield describe_completion(evidence, slow)


def describe_completion(evidence: RunEvidence, slow: SlowRequest) -> str:
    """Return the sentence that says when the request `slow` was sent and completed."""
    answer = slow.answer
    return (
        f"{evidence.sim.names[answer.agent]} sent request {answer.data.timestamp} at {format_moment(slow.sent)}, and "
        f"had {evidence.sim.params.f + 1} matching replies at {format_moment(answer.time)}."
    )


def _slow_steps(evidence: RunEvidence, slow: SlowRequest, resends: list[Noted[notes.AsksAll]]) -> Points:
    """Say what delayed a request that needed no view change."""
    sim, end = evidence.sim, slow.answer.time
    completion = describe_completion(evidence, slow)
    views = [note.data.view for note in evidence.notes(notes.Executed, since=slow.sent, until=end)]
    primaries = {view % sim.params.replicas for view in views}
    spans = sim.fault_log.spans.between(slow.sent, end)
    faults = [span for span in spans if span.agent in (*primaries, slow.answer.agent)]
    if attack := _attack_of_primary(evidence, primaries, slow.sent, end, attacks.OBSTRUCTING_MODES):
        yield attack
        yield completion
        return
    if stops := describe_spans(evidence, [span for span in faults if span.kind in (FaultKind.CRASH, FaultKind.FREEZE)]):
        yield f"A request waits for its client and for the primary, which alone can order it. {stops}"
        yield from resends
        yield completion
        return
    sent = sent_before(evidence.fates(STEPS, since=slow.sent, about=describe_period(slow.sent, end)), end)
    own = worse_direction(sent, slow.answer.agent)
    votes = sent._replace(
        label="proposal and vote",
        messages=[one for one in sent.messages if max(one.sender, one.receiver) < sim.params.replicas],
    )
    if resends and missed(own):
        yield from resends
        yield own
        yield completion
    elif (
        any(sim.lifecycle.is_up(one.receiver) for one in missed(votes))
        and not (delayed(own) or delayed(votes))
        and end - slow.sent > waiting.late_after(sim.params)
        and delivered(sent_before(evidence.fates(m.Status, since=slow.sent), end))
    ):
        yield f"{ordering.status_rule(evidence)} {completion}"
        yield votes
    else:
        causes = [one.fault for one in (*delayed(own), *delayed(votes)) if one.fault is not None]
        slowdowns = {span.number: span for span in causes if span.kind is FaultKind.SLOWDOWN}
        yield join_sentences(DELAY_RULE, completion, describe_spans(evidence, slowdowns.values()))
        yield votes if delayed(votes) else own


def _attack_of_primary(
    evidence: RunEvidence, primaries: Collection[int], start: int, end: int, modes: Collection[str]
) -> str:
    """Say what one of the `primaries` did in one of the `modes` between `start` and `end` (µs), if it did."""
    sim = evidence.sim
    for span in sim.fault_log.spans.between(start, end, FaultKind.BYZANTINE):
        if span.agent in primaries and span.value in modes:
            action = attacks.describe_mode(evidence, sim.agents[span.target], span.value)
            return join_sentences(action, describe_spans(evidence, [span]) if span.end else "")
    return ""


def _missing_replies(evidence: RunEvidence, client: Client, request: Request, executed: list[int]) -> Points:
    yield f"{evidence.names(executed)} {has(evidence, len(executed))} executed the request."
    yield evidence.fates(
        m.Reply,
        since=0,
        senders=[replica for replica in executed if replica not in client.results] or executed,
        to=client.id,
        where=lambda reply: reply.timestamp == request.timestamp,
        about=f"for request {request.timestamp}",
    )


def _unknown_request(evidence: RunEvidence, client: Client, request: Request, primary: Replica) -> Points:
    """Say why no running replica waits for `request`."""
    copies = ordering.request_fates(evidence, request)
    yield copies
    if client.view % client.n != primary.id:
        yield (
            f"A client learns of a new view only from replies. So {client.name} still "
            f"{'took' if evidence.is_past else 'takes'} {evidence.sim.names[client.view % client.n]} for the primary, "
            f"instead of {primary.name}."
        )
    elif not evidence.sim.lifecycle.is_up(primary.id):
        yield "The backups cannot suspect the primary until they know of a request that it has not ordered."
