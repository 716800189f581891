"""Explains how the faults have done a measured harm, or by which rule the run tolerates them."""

from collections.abc import Collection
from operator import attrgetter
from typing import Any

from engine.base.duration import format_moment
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.judge.harms import HarmPeriod, Measure
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.fates import MISSED
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from engine.views.stopped import STOP_KINDS
from scenarios.common.reason_facts import faults_of, own_fault
from scenarios.scaling.checks.invariants import DEAD_LETTERS, SHED_TASKS, TIMEOUTS
from scenarios.scaling.commentary.why import agents, attacks, autoscaler, health, load, obstacles, status, tasks
from scenarios.scaling.commentary.why.names import manager_name
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingEvidence

MAX_VERDICTS = 2  # about workers, in one answer
WORKER_FAULTS = (*STOP_KINDS, FaultKind.SLOWDOWN, FaultKind.BYZANTINE)
NETWORK_FAULTS = (FaultKind.LOSS, FaultKind.LATENCY)
FAILURE_NOTES = {SHED_TASKS: notes.Degraded, DEAD_LETTERS: notes.DeadLetter, TIMEOUTS: notes.TimedOut}


def harm(evidence: ScalingEvidence, period: HarmPeriod) -> Points:
    """Yield how the faults have done the harm of `period`. No fault of this scenario violates an invariant."""
    if period.harm.measure is Measure.VIOLATION:
        return
    kind = FAILURE_NOTES.get(period.harm.kind)
    failures = evidence.notes(kind, until=period.end)[-1:] if kind else []
    yield from failures
    if kind is notes.Degraded and not failures:
        yield by_rule(load.shedding_rule(evidence))
    stops = list(_stopped_managers(evidence, period))
    yield from stops
    if stops and not period.is_over:
        yield from autoscaler.recent_scale_down(evidence)
    if any(span.kind is FaultKind.SCENARIO for span in period.faults) and kind is not notes.Degraded:
        yield from _spike(evidence, period)
    records = [] if period.is_over else status.watched_records(evidence)
    troubles = {record.name: status.trouble_of(evidence, manager, record) for manager, record in records}
    troubled = [name for name, explain in troubles.items() if explain]
    verdicts = _verdicts(evidence, period, troubled)
    network = [*status.network_delays(evidence, period.start, period.end), *_lost_submissions(evidence, period)]
    # A bad network explains the overdue results, so its rule comes first.
    leading = 1 if network and any(span.kind in NETWORK_FAULTS for span in period.faults) else 0
    yield from network[:leading]
    if troubled and not (leading and (verdicts or set(troubles.values()) <= {None, tasks.overdue_result})):
        yield from status.troubled_workers(evidence, with_details=not (verdicts or leading))
    yield from verdicts
    yield from network[leading:]
    if len(verdicts) == 1 and not network:
        yield from _replacement(evidence, verdicts[0], period.end)
    if not troubled and not verdicts:
        yield from _slow_tasks(evidence, period)
    if not period.is_over:
        yield from _present_limit(evidence)


def _stopped_managers(evidence: ScalingEvidence, period: HarmPeriod) -> Points:
    """Yield the stop of a manager in `period`, and that of the clients."""
    sim = evidence.sim
    stops = {span.target: span for span in period.faults if span.kind in STOP_KINDS}
    if not period.is_over and not sim.is_up(COORDINATOR):
        yield from status.stopped_manager(evidence, cluster.coordinator(sim))
        return
    managers = [one for one in (cluster.coordinator(sim), *cluster.managers(sim)) if one.id in stops]
    for manager in managers[:1]:
        scope = "" if manager.id == COORDINATOR else " of its team"
        rule = f"Only {manager_name(manager)} assigns the tasks{scope} and accepts their results."
        yield by_rule(rule, f"Its {_describe_stop(stops[manager.id])}.")
    if span := stops.get(cluster.clients(sim).id):
        yield by_rule(tasks.RESUME_RULE, f"Their {_describe_stop(span)}.")


def _describe_stop(span: FaultSpan) -> str:
    start = format_moment(span.start.time)
    return (
        f"{span.noun} began at {start}"
        if span.end is None
        else f"{span.noun} lasted from {start} to {format_moment(span.end.time)}"
    )


def _spike(evidence: ScalingEvidence, period: HarmPeriod) -> Points:
    """Yield the arrivals against the completions of a spike in `period`, and how slowly the pool grew."""
    for spike in evidence.notes(notes.Spike, until=period.end)[-1:]:
        if load.describe_spike(evidence) and not period.is_over:
            yield load.recent_flow(evidence)  # as for the warning about the queue, so that an answer has it once
        else:
            counts = load.count_flow(evidence, spike.time, min(period.end, spike.time + spike.data.length))
            yield f"The spike multiplied the load by {spike.data.factor / 1000:g}. {counts}".rstrip()
        for growth in evidence.notes(notes.Grows, spike.time, period.end)[-1:]:
            facts = f"The autoscaler asked for {plural(growth.data.wanted, 'worker')} at {format_moment(growth.time)}."
            yield by_rule(autoscaler.start_up_rule(evidence), facts)


def _verdicts(evidence: ScalingEvidence, period: HarmPeriod, skipped: Collection[str]) -> list[Noted[Any]]:
    """Return how workers other than the `skipped` ones left the pool in `period`, once for each kind of fault."""
    removals = evidence.notes((notes.Dead, notes.Ejected), period.start, period.end)
    by_faults: dict[frozenset[FaultKind], Noted[Any]] = {}
    for note in [*removals, *evidence.notes(notes.Suspected, period.start, period.end)]:
        spans = faults_of(evidence, evidence.sim.ids[note.data.worker], period.start, *WORKER_FAULTS)
        if note.data.worker not in skipped:
            by_faults.setdefault(frozenset([span.kind for span in spans if span.start.time <= note.time]), note)
    return sorted(list(by_faults.values())[:MAX_VERDICTS], key=attrgetter("serial"))


def _replacement(evidence: ScalingEvidence, verdict: Noted[Any], until: int) -> Points:
    """Yield how long the pool took to replace the worker of `verdict`, if it decided to by `until` (µs)."""
    sim, name = evidence.sim, verdict.data.worker
    losses = [one for one in evidence.notes(notes.Reconciled, verdict.time, until) if name in one.data.lost]
    if not losses and isinstance(verdict.data, notes.Suspected):
        yield by_rule("A suspected worker still counts towards the size of the pool, so it gets no replacement.")
    if not losses or losses[0].data.desired <= losses[0].data.workers:
        return
    start = losses[0].time
    ready = [
        one for one in evidence.notes(notes.Ready, start) if sim.lifecycle.joined.get(sim.ids[one.data.worker]) == start
    ]
    outcome = f", and {ready[0].data.worker} was ready at {format_moment(ready[0].time)}" if ready else ""
    rule = "A replacement waits for the next scaling decision, and then for its start-up."
    yield by_rule(rule, f"That decision was at {format_moment(start)}{outcome}.")


def _lost_submissions(evidence: ScalingEvidence, period: HarmPeriod) -> Points:
    """Yield how many new tasks the network has lost in `period`."""
    if not any(span.kind in (FaultKind.LOSS, FaultKind.PARTITION) for span in period.faults):
        return
    submissions = evidence.fates(messages.Submit, since=period.start)
    lost = [
        one
        for one in submissions.with_outcome(*MISSED)
        if one.sent <= period.end and not (one.fault and one.fault.kind in STOP_KINDS)
    ]
    if lost:
        facts = f"The network lost {plural(len(lost), 'new task message')} from {format_moment(lost[0].sent)} on."
        yield by_rule(tasks.client_resend_rule(evidence.sim.params), facts)


def _slow_tasks(evidence: ScalingEvidence, period: HarmPeriod) -> Points:
    """Yield how a worker that was neither suspected nor ejected in `period` has delayed its tasks."""
    sim = evidence.sim
    for span in reversed(period.faults):
        if span.kind not in WORKER_FAULTS or not isinstance(worker := sim.agents[span.target], Worker):
            continue
        manager = one_of(Manager, sim, worker.manager)
        if span.kind in STOP_KINDS:
            yield by_rule(
                manager.health.rule.describe_death(), f"{own_fault(evidence, worker.id, period.start, span.kind)}."
            )
        elif delay := tasks.delayed_work(evidence, worker.id, period.start):
            yield by_rule(health.ejection_rule(manager, "hoards" if span.value == "hoarder" else "slow"), delay)
        else:
            yield from attacks.attack(evidence, worker)
        return


def _present_limit(evidence: ScalingEvidence) -> Points:
    """Yield why a pool with waiting tasks has no more workers now."""
    sim, manager = evidence.sim, cluster.busiest_manager(evidence.sim)
    if not sim.is_up(manager.id) or not cluster.count_queued(sim):
        return
    if obstacle := obstacles.find_obstacle(sim, manager):
        yield obstacle.rule()
    elif starting := cluster.starting_workers(sim):
        yield autoscaler.starting_workers(evidence, starting)


def no_harm(evidence: ScalingEvidence) -> Points:
    """Yield the rule that meets each kind of fault that the question is about."""
    for span in {span.kind: span for span in evidence.active_faults()}.values():
        yield from _effect(evidence, span)


def _effect(evidence: ScalingEvidence, span: FaultSpan) -> Points:
    """Yield the rule that meets the fault `span`, whichever other faults the run has."""
    sim, kind, manager = evidence.sim, span.kind, cluster.busiest_manager(evidence.sim)
    if kind is FaultKind.BYZANTINE:
        yield from attacks.attack(evidence, sim.agents[span.target])
    elif kind in STOP_KINDS:
        yield from agents.stopped_agent(evidence, sim.agents[span.target])
        deaths = [
            one for one in evidence.notes(notes.Dead, span.start.time) if one.data.worker == sim.names[span.target]
        ]
        if deaths:
            yield from _replacement(evidence, deaths[-1], sim.now)
    elif kind is FaultKind.SKEW:
        yield by_rule("Heartbeats and leases are timed on monotonic clocks, which a skew does not move.")
    elif kind is FaultKind.DUPLICATE:
        yield by_rule("The coordinator accepts each task and its result once, and a worker ignores a second copy.")
    elif kind is FaultKind.LOSS:
        yield by_rule(tasks.resend_rule(manager))
        yield by_rule(tasks.client_resend_rule(evidence.sim.params))
    elif kind in (FaultKind.LATENCY, FaultKind.BANDWIDTH, FaultKind.REORDER):
        yield by_rule(status.delay_rule(manager))
    elif kind is FaultKind.SCENARIO:
        yield by_rule(manager.sizer.describe())
        yield by_rule(autoscaler.start_up_rule(evidence) if manager.sizer.policy != "fixed" else "")
    elif kind is FaultKind.PARTITION or (kind is FaultKind.SLOWDOWN and isinstance(sim.agents[span.target], Worker)):
        yield by_rule(
            health.ejection_rule(manager, "slow")
            if kind is FaultKind.SLOWDOWN
            else manager.health.rule.describe_death()
        )
        yield by_rule(health.suspicion_rule(manager))
