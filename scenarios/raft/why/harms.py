"""Says how faults harm a run of Raft, or which rule tolerates them."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.runtime.observers.fault_kinds import FaultKind
from engine.tools.explanation.reasons.harms import HarmPeriod, Measure
from engine.views.stopped import running
from scenarios.common.quorum_reasons import (
    ABSENT_KINDS,
    SlowRequest,
    delivered,
    describe_lost_quorum,
    describe_period,
    sent_before,
    slow_request,
    troubled,
    with_exact_label,
    worse_direction,
)
from scenarios.common.reason_facts import describe_spans
from scenarios.raft import cluster, notes
from scenarios.raft import messages as m
from scenarios.raft.params import RaftParams
from scenarios.raft.server import Server
from scenarios.raft.stores import NOBODY, Answer, Answered, Ask, Client, Redirect
from scenarios.raft.why import attacks, clients, replication, status

if TYPE_CHECKING:
    from engine.runtime.observers.fault_spans import FaultSpan
    from engine.runtime.trace.trace import Noted
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


READ_INVARIANTS = ("linearizable", "responses-are-current")
READ_MODES = ("answers-alone", "clings-to-power")
STARTUP_TIMEOUTS = 2  # of a client, within which a run without faults has its first leader
USUAL_DELAYS = 8  # message delays, within which a request is answered, even after a redirect
USUAL_COMMIT_DELAYS = 4  # twice those of a round trip
MIN_COMMIT_SHARE = 0.25  # of the wait for a request; a shorter commit does not explain it


def harm(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Say what holds the requests up now, or what delayed the slowest one of `period`."""
    sim, measure = evidence.sim, period.harm.measure
    if measure in (Measure.VIOLATION, Measure.FAILURES):
        yield from _violation(evidence, period)
        return
    idle = [
        span
        for span in period.faults
        if span.kind in (*ABSENT_KINDS, FaultKind.SLOWDOWN) and isinstance(sim.agents[span.target], Client)
    ]
    if idle and measure is not Measure.DELAY:
        yield f"A client makes requests only while it runs, and at its own pace. {describe_spans(evidence, idle)}"
    slow = slow_request(evidence, Answered, period, partial(_waited_for_startup, _startup(evidence), sim.params))
    leader, late = cluster.current_leader(sim), status.late_client(evidence)
    is_blocked = leader is None or not cluster.can_commit(sim, leader)
    is_late = late is not None and (
        slow is None
        or sim.now - late.issued_at > min(slow.answer.data.waited, sim.params.request_timeout)
        or (measure is Measure.OUTAGE)
    )
    if not period.is_over and (is_blocked or is_late):
        yield from _present_obstacle(evidence)
    elif slow is not None and slow.answer.data.waited > USUAL_DELAYS * sim.params.latency * SECOND:
        yield from _past_delay(evidence, slow)
    elif not period.is_over and measure is Measure.OUTAGE:
        yield from _oldest_request(evidence)


def no_harm(evidence: RunEvidence) -> Points:
    """Give the rule that tolerates each kind of active fault."""
    sim = evidence.sim
    leader = cluster.current_leader(sim)
    present = list(_present_obstacle(evidence))
    if leader is None or present:
        yield from present
        return
    for span in sim.fault_log.spans.active():
        if span.kind is FaultKind.BYZANTINE:
            yield from attacks.attack(evidence, sim.agents[span.target])
        elif span.agent is None or not isinstance(sim.agents[span.agent], Client):
            yield _tolerance(evidence, leader, span)


def _tolerance(evidence: RunEvidence, leader: Server, span: FaultSpan) -> str:
    """Return the rule that tolerates a fault of a server or of the network, if one does."""
    rule = replication.commit_rule(leader.members)
    if span.kind in (*ABSENT_KINDS, FaultKind.PARTITION):
        voters = [one for one in cluster.supporters(evidence.sim, leader) if leader.members.has_vote(one)]
        return f"{rule} It can still use {evidence.names(voters)}."
    if span.kind in (FaultKind.LATENCY, FaultKind.SLOWDOWN):
        if span.kind is FaultKind.SLOWDOWN:
            slowed = {span.target}
        else:
            slowed = {
                peer for peer in leader.next_index if span.has_link(leader.id, peer) or span.has_link(peer, leader.id)
            }
        if slowed and leader.id not in slowed and leader.members.is_quorum(set(leader.members.servers) - slowed):
            return f"{rule} It need not wait for {evidence.names(slowed)}."
        followers = [server for server in running(evidence.sim, Server) if server is not leader]
        return status.next_election(evidence, followers) if slowed else ""
    placement = "A follower places each entry by its index and term, and the store executes each command once."
    return {
        FaultKind.LOSS: f"{rule} It resends lost entries when a follower rejects a later request.",
        FaultKind.DUPLICATE: placement,
        FaultKind.REORDER: placement,
        FaultKind.SKEW: "Raft's timeouts and leases measure durations, which the offset of a clock does not change.",
    }.get(span.kind, "")


def _present_obstacle(evidence: RunEvidence) -> Points:
    """Say why the cluster cannot commit, or why a request is late. Say nothing if neither is so."""
    sim = evidence.sim
    leader = cluster.current_leader(sim)
    if leader is None or not sim.lifecycle.is_up(leader.id):
        yield from status.no_leader(evidence)
    elif leader.transfer_target != NOBODY:
        yield from status.transfer(evidence, leader)
    elif not cluster.can_commit(sim, leader):
        yield from status.no_quorum(evidence, leader)
    elif (client := status.late_client(evidence)) is not None:
        yield from clients.pending_request(evidence, client)


def _startup(evidence: RunEvidence) -> int:
    """Return the time (µs) of the run's first election if it took no longer than usual, and otherwise 0."""
    elections_won = evidence.notes(notes.Elected, until=STARTUP_TIMEOUTS * evidence.sim.params.request_timeout)
    return elections_won[0].time if elections_won else 0


def _waited_for_startup(startup: int, params: RaftParams, request: SlowRequest) -> bool:
    """Return whether `request` waited only for the first election, at the time `startup` (µs), and for one retry."""
    usual = USUAL_DELAYS * params.latency * SECOND
    return request.sent < startup and request.answer.time < startup + params.request_timeout + usual


def _oldest_request(evidence: RunEvidence) -> Points:
    waiting = [client for client in running(evidence.sim, Client) if client.command is not None]
    if waiting:
        yield from clients.pending_request(evidence, min(waiting, key=lambda client: client.issued_at))


def _past_delay(evidence: RunEvidence, slow: SlowRequest) -> Points:
    """Give the steps through which the wait for the request `slow` passed, in their order."""
    sim, start, end = evidence.sim, slow.sent, slow.answer.time
    newest = max(cluster.servers_ever(sim), key=cluster.last_entry)
    members = newest.members
    is_same_cluster = not evidence.notes(notes.Changes, since=start)
    lost = describe_lost_quorum(evidence, members.servers, members.is_quorum, start, end) if is_same_cluster else ""
    # The leader may have failed before the request, and a client may only learn of its successor a timeout later.
    elected = evidence.notes(
        notes.Elected, since=max(_startup(evidence) + 1, start - sim.params.request_timeout), until=end
    )
    elected = [note for note in elected if note.time > start or (not lost and _has_stale_leader(evidence, slow, note))]
    retries = clients.past_request(evidence, slow)
    if lost:
        yield f"Elections and commits both need {replication.describe_quorum(members)}. {lost}"
    elif elected:
        yield from _end_of_term(evidence, slow, elected[-1])
    if elected:
        yield elected[-1]
    elif not lost and (commit := list(_slow_commit(evidence, slow))):
        yield from commit[:2]
    elif not lost:
        sent = evidence.fates((Ask, Answer, Redirect), since=slow.sent, about=describe_period(slow.sent, end))
        yield retries or _round_trips(evidence, slow)
        yield worse_direction(sent_before(sent, end), slow.answer.agent)
        yield _absent_election(evidence, slow)
        return
    yield retries or _round_trips(evidence, slow)


def _absent_election(evidence: RunEvidence, slow: SlowRequest) -> str:
    """Say why no election replaced a leader that a partition kept from receiving the request `slow`."""
    sim, end = evidence.sim, slow.answer.time
    cuts = [span.target for span in sim.fault_log.spans.between(slow.sent, end, FaultKind.PARTITION)]
    heartbeats = delivered(sent_before(evidence.fates(m.Heartbeat, since=slow.sent), end))
    leaders = {one.sender for one in heartbeats if any(cut.blocks(one.receiver, one.sender) for cut in cuts)}
    if len(leaders) != 1 or evidence.notes(notes.Stands, since=slow.sent, until=end):
        return ""
    return (
        f"Only a follower that misses heartbeats starts an election. Those of {evidence.names(leaders)} kept "
        "arriving, so it stayed the leader."
    )


def _has_stale_leader(evidence: RunEvidence, slow: SlowRequest, elected: Noted[notes.Elected]) -> bool:
    """Return whether the request `slow` first went to another server than the one that had just been `elected`."""
    sent = evidence.fates(Ask, since=slow.sent, senders=[slow.answer.agent]).messages
    return bool(sent) and sent[0].receiver != elected.agent


def _end_of_term(evidence: RunEvidence, slow: SlowRequest, elected: Noted[notes.Elected]) -> Points:
    """Yield the note with which the previous leader was replaced: the first campaign against it, or its step down."""
    earlier = [note for note in evidence.notes(notes.Elected) if note.index < elected.index]
    since, term = (earlier[-1].time, earlier[-1].data.term) if earlier else (0, 0)
    campaigns = [note for note in evidence.notes(notes.Stands, since, elected.time) if note.data.term > term]
    steps_down = [
        note
        for note in evidence.notes(notes.StepsDown, since, elected.time)
        if earlier and note.agent == earlier[-1].agent
    ]
    # The leader may have served requests for long after a campaign that it could not hear.
    recent = [note for note in campaigns[:1] if slow.sent - note.time <= evidence.sim.params.request_timeout]
    yield from sorted([*recent, *steps_down], key=lambda note: note.index)[:1] or campaigns[:1]


def _round_trips(evidence: RunEvidence, slow: SlowRequest) -> str:
    return (
        "A client sends one request at a time, and waits for the leader's reply. "
        f"{evidence.sim.names[slow.answer.agent]} "
        f"sent one at {format_moment(slow.sent)}, and had the reply after {brief_duration(slow.answer.data.waited)}."
    )


def _slow_commit(evidence: RunEvidence, slow: SlowRequest) -> Points:
    """Explain the slowest commit during the request `slow`, if a fault of its messages delayed it."""
    sim, end = evidence.sim, slow.answer.time
    commits = evidence.notes(notes.Committed, since=slow.sent, until=end)
    waits = [
        (commit.time - append.time, append, commit)
        for append in evidence.notes(notes.Received, since=slow.sent, until=end)
        for commit in commits
        if commit.agent == append.agent
        and commit.data.first <= append.data.entry <= commit.data.last
        and commit.index >= append.index
    ]
    if not waits:
        return
    wait, append, commit = max(waits, key=lambda one: one[0])
    during = describe_period(append.time, commit.time)
    requests = evidence.fates(m.AppendEntries, since=append.time, senders=[append.agent], about=during)
    replies = evidence.fates(m.Appended, since=append.time, to=append.agent, about=during)
    directions = [sent_before(fates, commit.time)._replace(senders=[]) for fates in (requests, replies)]
    worst = max(directions, key=lambda fates: len(troubled(fates)))
    if troubled(worst) and wait >= max(
        MIN_COMMIT_SHARE * (end - slow.sent), USUAL_COMMIT_DELAYS * sim.params.latency * SECOND
    ):
        yield (
            f"A leader commits an entry once a majority has acknowledged it. {sim.names[append.agent]} appended entry "
            f"{append.data.entry:,} at {format_moment(append.time)}, and committed it {brief_duration(wait)} later."
        )
        yield with_exact_label(worst)


def _violation(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Say which assumption of Raft the faults have broken."""
    sim = evidence.sim
    spans = sim.fault_log.spans.between(0, period.end)
    is_about_reads = period.harm.measure is Measure.FAILURES or period.harm.invariant in READ_INVARIANTS
    faulty = [span for span in spans if span.kind is FaultKind.BYZANTINE]
    for span in sorted(faulty, key=lambda span: (span.value in READ_MODES) != is_about_reads):
        restart = attacks.describe_restart(evidence, span.target, span.start.time, min(span.end_time, period.end))
        if span.value not in attacks.RESTART_MODES or restart:
            yield attacks.describe_mode(sim.names[span.target], span.value)
            yield restart if span.value in attacks.RESTART_MODES else ""
    drifts = [span for span in spans if span.kind is FaultKind.DRIFT]
    if is_about_reads and drifts and sim.params.reads == "lease":
        lease = brief_duration(cluster.servers_ever(sim)[0].min_election_timeout)
        yield (
            f"With a lease, a leader answers reads alone for {lease} by its own clock. That is safe only if all "
            f"clocks run at the same rate, but that of {evidence.names({span.target for span in drifts})} drifted."
        )
