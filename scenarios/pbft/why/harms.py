"""Says how faults harm a run of PBFT, or which rule tolerates them."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import brief_duration
from engine.runtime.observers.fault_kinds import FaultKind
from engine.tools.explanation.reasons.harms import HarmPeriod, Measure
from scenarios.common.quorum_reasons import ABSENT_KINDS, slow_request
from scenarios.common.reason_facts import describe_spans
from scenarios.common.silence import can_exchange
from scenarios.pbft import cluster, notes, waiting
from scenarios.pbft.client import Client
from scenarios.pbft.why import attacks, ordering, requests, status

if TYPE_CHECKING:
    from engine.runtime.observers.fault_spans import FaultSpan
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


def harm(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Say what holds the requests up now, or what delayed the slowest one of `period`."""
    sim, measure = evidence.sim, period.harm.measure
    if measure is Measure.VIOLATION:
        yield from _violation(evidence, period)
        return
    idle = [
        span
        for span in period.faults
        if span.kind in (*ABSENT_KINDS, FaultKind.SLOWDOWN) and isinstance(sim.agents[span.target], Client)
    ]
    if idle and measure is not Measure.DELAY:
        yield f"A client makes requests only while it runs, and at its own pace. {describe_spans(evidence, idle)}"
    late = [] if period.is_over else waiting.late_clients(sim)
    slow = slow_request(evidence, notes.Answered, period)
    longest = max([sim.now - client.sent_at for client in late], default=0)
    is_held_up = (
        measure is Measure.OUTAGE or slow is None or longest > min(sim.params.timeout_us, slow.answer.data.waited)
    )
    if late and is_held_up:
        yield from status.late_request(evidence, late)
    elif slow is not None and not (idle and slow.answer.data.waited <= waiting.late_after(sim.params)):
        yield from requests.past_delay(evidence, slow)


def no_harm(evidence: RunEvidence) -> Points:
    """Give the rule that tolerates each kind of active fault."""
    sim, params = evidence.sim, evidence.sim.params
    if late := waiting.late_clients(sim):
        yield from status.late_request(evidence, late)
        return
    if waiting.count_reachable(sim) < params.quorum:
        yield from status.no_quorum(evidence)
        return
    for span in sim.fault_log.spans.active():
        if span.kind is FaultKind.BYZANTINE:
            yield from attacks.attack(evidence, sim.agents[span.target])
        elif span.agent is None or span.agent < params.replicas:
            yield _tolerance(evidence, span)


def _tolerance(evidence: RunEvidence, span: FaultSpan) -> str:
    """Return the rule that tolerates a fault of a replica or of the network, if one does."""
    sim, params = evidence.sim, evidence.sim.params
    primary = cluster.current_view(sim) % params.replicas
    if span.kind in (*ABSENT_KINDS, FaultKind.PARTITION):
        if sum([can_exchange(sim, primary, replica) for replica in range(params.replicas)]) < params.quorum:
            return "The backups suspect a primary only when a request that they know of has to wait."
        return f"{ordering.quorum_rule(evidence)} {waiting.count_reachable(sim)} can still send theirs."
    if span.kind in (FaultKind.LATENCY, FaultKind.SLOWDOWN):
        timeout = f"Clients and backups time out only after {brief_duration(params.timeout_us)}."
        is_client_link = (
            span.kind is FaultKind.LATENCY and span.target and min(map(max, span.target)) >= params.replicas
        )
        if is_client_link or span.target in (None, primary):
            return timeout
        return f"A replica waits only for the first {params.quorum} of {params.replicas} votes. {timeout}"
    return {
        FaultKind.LOSS: f"{ordering.quorum_rule(evidence)} {ordering.status_rule(evidence)}",
        FaultKind.DUPLICATE: "A replica counts each vote once, and executes each request once.",
        FaultKind.REORDER: "A replica logs votes in any order, and executes batches by their sequence numbers.",
        FaultKind.SKEW: "PBFT never compares clocks. Its timeouts measure durations, which an offset does not change.",
        FaultKind.DRIFT: "A replica's clock only drives its timers, which matter only when a request is held up.",
    }.get(span.kind, "")


def _violation(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Say which assumption of PBFT the attack has broken."""
    sim = evidence.sim
    spans = [span for span in period.faults if span.kind is FaultKind.BYZANTINE and span.target < sim.params.replicas]
    colluders = sorted({span.target for span in spans if span.value in attacks.EQUIVOCATING_MODES})
    byzantine = {span.target for span in spans}
    forgeries = list(attacks.false_results(evidence))
    if forgeries and (period.harm.invariant in ("true-answers", "linearizable") or len(colluders) <= sim.params.f):
        yield from forgeries
    elif len(colluders) > sim.params.f:
        yield attacks.quorum_overlap(evidence, colluders)
        yield from evidence.notes(notes.Equivocates, until=period.end)[-1:]
    elif len(byzantine) > sim.params.f:
        yield (
            f"PBFT is safe only while at most {sim.params.f} of the {sim.params.replicas} replicas have been "
            f"Byzantine. In this run, {evidence.names(byzantine)} have."
        )
