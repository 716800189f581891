"""Says how faults harm a run of Raft, or which rule tolerates them."""

from functools import partial
from typing import Any

from engine.base.duration import SECOND, brief_duration
from engine.judge.harms import HarmPeriod, Measure
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from engine.views.stopped import running
from scenarios.common.quorum_reasons import (
    ABSENT_KINDS,
    SlowRequest,
    delivered,
    describe_lost_quorum,
    describe_period,
    hindered_clients,
    missed,
    sent_before,
    slow_request,
    troubled,
    with_exact_label,
    worse_direction,
)
from scenarios.raft.commentary.why import attacks, clients, elections, replication, status
from scenarios.raft.protocol import messages as m
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY, Answer, Answered, Ask, Client, Redirect
from scenarios.raft.protocol.params import RaftParams
from scenarios.raft.protocol.rules import QUORUM
from scenarios.raft.queries import cluster
from scenarios.raft.queries.run import RaftEvidence

READ_INVARIANTS = ("linearizable", "responses-are-current")
READ_MODES = ("answers-alone", "clings-to-power")
STARTUP_TIMEOUTS = 2  # of a client, within which a run without faults has its first leader
USUAL_DELAYS = 8  # message delays, within which a request is answered, even after a redirect
PLACEMENT_RULE = "A follower places each entry by its index and term, and the store executes each command once."
TOLERANCES = {
    FaultKind.LOSS: f"A commit needs only a {QUORUM}. A leader resends lost entries if a follower rejects later ones.",
    FaultKind.DUPLICATE: PLACEMENT_RULE,
    FaultKind.REORDER: PLACEMENT_RULE,
    FaultKind.SKEW: "Raft's timeouts and leases measure durations, which the offset of a clock does not change.",
}


def harm(evidence: RaftEvidence, period: HarmPeriod) -> Points:
    """Say what holds the requests up now, or what delayed the slowest one of `period`."""
    sim, measure = evidence.sim, period.harm.measure
    if measure in (Measure.VIOLATION, Measure.FAILURES):
        yield from _violation(evidence, period)
        return
    yield from hindered_clients(evidence, period)
    slow = slow_request(evidence, Answered, period, partial(_waited_for_startup, _startup(evidence), sim.params))
    waiting = [client for client in running(sim, Client) if client.command is not None]
    oldest = min(waiting, key=lambda client: client.issued_at, default=None)
    is_slow = slow is not None and slow.answer.data.waited > USUAL_DELAYS * sim.params.latency * SECOND
    limit = min(slow.answer.data.waited, sim.params.request_timeout) if slow and is_slow else 0
    leader = cluster.current_leader(sim)
    if not period.is_over and (leader is None or not cluster.can_commit(sim, leader)):
        yield from _blockage(evidence)
    elif oldest and not period.is_over and (measure is Measure.OUTAGE or sim.now - oldest.issued_at > limit):
        yield from _leaderless_waits(evidence, oldest.id, oldest.issued_at, sim.now)
        yield from clients.pending_request(evidence, oldest)
    elif slow is not None and is_slow:
        yield from _past_delay(evidence, slow)


def no_harm(evidence: RaftEvidence) -> Points:
    """Give the rule that meets each fault that the question is about."""
    sim = evidence.sim
    leader = cluster.current_leader(sim)
    for span in evidence.active_faults():
        if span.kind is FaultKind.BYZANTINE:
            yield from attacks.attack(evidence, sim.agents[span.target])
        elif span.kind in (FaultKind.LATENCY, FaultKind.SLOWDOWN):
            server = leader or cluster.servers_ever(sim)[0]
            if cluster.slow_network_advice(sim):
                yield by_rule(elections.round_trip_rule(server))
            yield by_rule(f"A commit takes a round trip between the leader and the fastest {QUORUM} of the voters.")
            yield by_rule(elections.timeout_rule(server))
        elif span.kind not in (*ABSENT_KINDS, FaultKind.PARTITION):
            yield by_rule(TOLERANCES.get(span.kind, ""))
        elif leader is not None and cluster.can_commit(sim, leader):
            yield replication.remaining_voters(evidence, leader)
        else:
            yield from _blockage(evidence)


def _blockage(evidence: RaftEvidence) -> Points:
    """Say why the cluster cannot commit."""
    sim = evidence.sim
    leader = cluster.current_leader(sim)
    if leader is None or not sim.is_up(leader.id):
        yield from status.no_leader(evidence)
    elif leader.transfer_target != NOBODY:
        yield from status.transfer(evidence, leader)
    else:
        yield from status.no_quorum(evidence, leader)


def _startup(evidence: RaftEvidence) -> int:
    """Return the time (µs) of the run's first election if it took no longer than usual, and otherwise 0."""
    elections_won = evidence.notes(notes.Elected, until=STARTUP_TIMEOUTS * evidence.sim.params.request_timeout)
    return elections_won[0].time if elections_won else 0


def _waited_for_startup(startup: int, params: RaftParams, request: SlowRequest) -> bool:
    """Return whether `request` waited only for the first election, at the time `startup` (µs), and for one retry."""
    usual = USUAL_DELAYS * params.latency * SECOND
    return request.sent < startup and request.answer.time < startup + params.request_timeout + usual


def _past_delay(evidence: RaftEvidence, slow: SlowRequest) -> Points:
    """Give the steps through which the wait for the request `slow` passed, in their order."""
    client, start, end = slow.answer.agent, slow.sent, slow.answer.time
    if waits := _leaderless_waits(evidence, client, start, end):
        yield from (*waits, clients.past_request(evidence, slow))
        return
    sent, appends, acknowledgements = (
        sent_before(evidence.fates(kinds, since=start, about=describe_period(start, end)), end)
        for kinds in ((Ask, Answer, Redirect), m.AppendEntries, m.Appended)
    )
    own = worse_direction(sent, client)
    yield from (clients.past_request(evidence, slow), own)
    cuts = [span.target for span in evidence.sim.fault_log.spans.between(start, end, FaultKind.PARTITION)]
    unanswered = [one for one in delivered(appends) if any(cut.blocks(one.receiver, one.sender) for cut in cuts)]
    replicated = max(appends, acknowledgements, key=lambda fates: len(troubled(fates)))
    if missed(own) and unanswered and not evidence.notes(notes.Stands, start, end):
        yield elections.kept_leader(evidence, unanswered[-1])
    elif troubled(replicated) and not troubled(own):
        yield by_rule(_reply_rule(evidence, slow))
        yield with_exact_label(replicated)


def _reply_rule(evidence: RaftEvidence, request: SlowRequest) -> str:
    """Return the sentence about what the leader needed before it answered `request`."""
    sim = evidence.sim
    if request.answer.data.call == "read" and sim.params.reads != "log":
        return replication.read_rule(max(cluster.servers_ever(sim), key=cluster.log_rank).members)
    return f"A leader replies only once a {QUORUM} has acknowledged the entry."


def _leaderless_waits(evidence: RaftEvidence, client: int, start: int, end: int) -> list[Statement | Noted[Any]]:
    """Return at most two points about the time without a leader in a wait of `client` from `start` to `end` (µs)."""
    sim = evidence.sim
    members = max(cluster.servers_ever(sim), key=cluster.log_rank).members
    # The leader may have failed before the request, and a client may only learn of its successor a timeout later.
    elected = evidence.notes(notes.Elected, max(_startup(evidence) + 1, start - sim.params.request_timeout), end)[-1:]
    lost = describe_lost_quorum(evidence, members.servers, members.is_quorum, start, end)
    if lost and not evidence.notes(notes.Changes, since=start):
        rule = f"Elections and commits both need {members.describe_quorum()}."
        return [by_rule(rule, lost), *[note for note in elected if note.time > start]]
    first_attempt = evidence.fates(Ask, since=start, senders=[client]).messages[:1]
    for note in elected:
        if note.time > start or any(attempt.receiver != note.agent for attempt in first_attempt):
            return [*_end_of_term(evidence, start, note), note]
    return []


def _end_of_term(evidence: RaftEvidence, start: int, elected: Noted[notes.Elected]) -> list[Noted[Any]]:
    """Return the note that ended the previous leader's term for a request of the time `start` (µs).

    That is the first campaign against that leader, or its step down.
    """
    earlier = [note for note in evidence.notes(notes.Elected) if note.index < elected.index]
    since, term = (earlier[-1].time, earlier[-1].data.term) if earlier else (0, 0)
    campaigns = [note for note in evidence.notes(notes.Stands, since, elected.time) if note.data.term > term]
    steps_down = [
        note
        for note in evidence.notes(notes.StepsDown, since, elected.time)
        if earlier and note.agent == earlier[-1].agent
    ]
    # The leader may have served requests for long after a campaign that it could not hear.
    recent = [note for note in campaigns[:1] if start - note.time <= evidence.sim.params.request_timeout]
    return sorted([*recent, *steps_down], key=lambda note: note.index)[:1] or campaigns[:1]


def _violation(evidence: RaftEvidence, period: HarmPeriod) -> Points:
    """Say which assumption of Raft the faults have broken."""
    sim = evidence.sim
    spans = sim.fault_log.spans.between(0, period.end)
    is_about_reads = period.harm.measure is Measure.FAILURES or period.harm.invariant in READ_INVARIANTS
    faulty = [span for span in spans if span.kind is FaultKind.BYZANTINE]
    for span in sorted(faulty, key=lambda span: (span.value in READ_MODES) != is_about_reads):
        restart = attacks.describe_restart(evidence, span.target, span.start.time, min(span.end_time, period.end))
        if span.value not in attacks.RESTART_MODES or restart:
            yield attacks.broken_rule(sim.names[span.target], span.value, has_ended=span.end is not None)
            yield restart if span.value in attacks.RESTART_MODES else ""
    drifts = [span for span in spans if span.kind is FaultKind.DRIFT]
    if is_about_reads and drifts and sim.params.reads == "lease":
        lease = brief_duration(cluster.servers_ever(sim)[0].min_election_timeout)
        yield by_rule(
            f"With a lease, a leader answers reads alone for {lease}. That needs all clocks to run at the same rate.",
            f"The clock of {evidence.names({span.target for span in drifts})} drifted.",
        )
