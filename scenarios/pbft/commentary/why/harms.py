"""Says how faults harm a run of PBFT, or which rule tolerates them."""

from engine.base.duration import brief_duration
from engine.judge.harms import HarmPeriod, Measure
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from engine.views.stopped import stopped_label
from scenarios.common.quorum_reasons import ABSENT_KINDS, hindered_clients, slow_request
from scenarios.common.silence import can_exchange
from scenarios.pbft.commentary.why import attacks, delays, ordering, requests, status
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.client import request_timeout
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftEvidence


def harm(evidence: PbftEvidence, period: HarmPeriod) -> Points:
    """Say what holds the requests up now, or what delayed the slowest one of `period`."""
    sim, measure = evidence.sim, period.harm.measure
    if measure is Measure.VIOLATION:
        yield from _violation(evidence, period)
        return
    hindered = hindered_clients(evidence, period)
    yield from hindered
    late = [] if period.is_over else waiting.late_clients(sim)
    slow = slow_request(evidence, notes.Answered, period)
    longest = max([sim.now - client.sent_at for client in late], default=0)
    is_held_up = (
        measure is Measure.OUTAGE or slow is None or longest > min(sim.params.timeout_us, slow.answer.data.waited)
    )
    if late and is_held_up:
        yield from status.late_request(evidence, late)
    elif slow is not None and not (hindered and slow.answer.data.waited <= waiting.late_after(sim.params)):
        yield from delays.past_delay(evidence, slow)


def no_harm(evidence: PbftEvidence) -> Points:
    """Give the rule that meets each fault that the question is about."""
    sim = evidence.sim
    for span in evidence.active_faults():
        if span.kind is FaultKind.BYZANTINE:
            yield from attacks.attack(evidence, sim.agents[span.target])
        elif span.kind in (*ABSENT_KINDS, FaultKind.PARTITION):
            yield from _without_some_agents(evidence)
        else:
            yield by_rule(_tolerance(evidence, span))


def _without_some_agents(evidence: PbftEvidence) -> Points:
    """Say whether a quorum remains after a stop or a partition, and whether it has the primary."""
    sim, params = evidence.sim, evidence.sim.params
    primary = cluster.primary_of(sim, cluster.current_view(sim))
    connected = [replica for replica in range(params.replicas) if can_exchange(sim, primary, replica)]
    if waiting.count_reachable(sim) < params.quorum:
        yield from status.no_quorum(evidence)
    elif len(connected) < params.quorum:
        stopped = stopped_label(sim, primary)
        problem = f"{sim.names[primary]} {f'is {stopped.text}' if stopped else 'reaches too few of them'}"
        fact = f"Enough replicas are left, but only the primary orders requests, and {problem}."
        yield by_rule(ordering.quorum_rule(evidence), fact)
        yield by_rule(attacks.replacement_rule(evidence))
    else:
        yield by_rule(
            ordering.quorum_rule(evidence), f"The primary {sim.names[primary]} can still get {len(connected)}."
        )


def _tolerance(evidence: PbftEvidence, span: FaultSpan) -> str:
    """Return the rule that meets a fault of the messages or of a clock, if one does."""
    params = evidence.sim.params
    delay = (
        f"{requests.DELAY_RULE} Each round of votes waits for the first {params.quorums.describe_rounds()} of "
        f"{params.replicas}, and a client resends after {brief_duration(request_timeout(params))}."
    )
    return {
        FaultKind.LATENCY: delay,
        FaultKind.SLOWDOWN: delay,
        FaultKind.LOSS: f"{ordering.quorum_rule(evidence)} {ordering.status_rule(evidence)}",
        FaultKind.DUPLICATE: "A replica counts each vote once, and executes each request once.",
        FaultKind.REORDER: "A replica logs votes in any order, and executes batches by their sequence numbers.",
        FaultKind.SKEW: "PBFT never compares clocks. Its timeouts measure durations, which an offset does not change.",
        FaultKind.DRIFT: "A replica's clock only drives its timers.",
    }.get(span.kind, "")


def _violation(evidence: PbftEvidence, period: HarmPeriod) -> Points:
    """Say which assumption of PBFT the attack has broken."""
    sim = evidence.sim
    spans = [span for span in period.faults if span.kind is FaultKind.BYZANTINE and span.target < sim.params.replicas]
    colluders = sorted({span.target for span in spans if span.value in attacks.EQUIVOCATING_MODES})
    byzantine = {span.target for span in spans}
    forgeries = attacks.false_results(evidence)
    can_fork = len(colluders) >= sim.params.quorums.overlap
    if forgeries and (period.harm.invariant in ("true-answers", "linearizable") or not can_fork):
        yield from forgeries
    elif can_fork:
        yield attacks.quorum_overlap(evidence, colluders)
        yield attacks.past_attack(evidence, colluders, 0, period.end, attacks.EQUIVOCATING_MODES)
    elif len(byzantine) > sim.params.f:
        yield by_rule(
            f"PBFT is safe only if at most {sim.params.f} of the {sim.params.replicas} replicas have been Byzantine.",
            f"In this run, {evidence.names(byzantine)} have.",
        )
