"""Explains how the faults have done a measured harm, or by which rule the run tolerates them."""

from __future__ import annotations

from collections.abc import Collection
from itertools import islice
from operator import attrgetter
from typing import TYPE_CHECKING, Any

from engine.base.duration import format_moment
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.runtime.observers.fault_kinds import FaultKind
from engine.tools.explanation.reasons.fates import MISSED
from engine.tools.explanation.reasons.harms import Measure
from engine.views.stopped import STOP_KINDS
from scenarios.common.reason_facts import faults_of, own_fault
from scenarios.scaling import cluster, messages, notes
from scenarios.scaling.invariants import DEAD_LETTERS, SHED_TASKS, TIMEOUTS
from scenarios.scaling.manager import Manager
from scenarios.scaling.messages import COORDINATOR
from scenarios.scaling.why import attacks, autoscaler, health, load, obstacles, status, tasks
from scenarios.scaling.why.names import manager_name
from scenarios.scaling.worker import Worker

if TYPE_CHECKING:
    from engine.runtime.observers.fault_spans import FaultSpan
    from engine.runtime.trace.trace import Noted
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.harms import HarmPeriod
    from engine.tools.explanation.reasons.hooks import Points

MAX_VERDICTS = 2  # about workers, in one answer
WORKER_FAULTS = (*STOP_KINDS, FaultKind.SLOWDOWN, FaultKind.BYZANTINE)
NETWORK_FAULTS = (FaultKind.LOSS, FaultKind.LATENCY)
FAILURE_NOTES = {SHED_TASKS: notes.Degraded, DEAD_LETTERS: notes.DeadLetter, TIMEOUTS: notes.TimedOut}


def harm(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Yield how the faults have done the harm of `period`. No fault of this scenario violates an invariant."""
    if period.harm.measure is Measure.VIOLATION:
        return
    kind = FAILURE_NOTES.get(period.harm.kind)
    failures = evidence.notes(kind, until=period.end)[-1:] if kind else []
    yield from failures
    if kind is notes.Degraded and not failures:
        yield load.shedding_rule(evidence)
    stops = list(_stopped_managers(evidence, period))
    yield from stops
    if stops and not period.is_over:
        yield autoscaler.recent_scale_down(evidence)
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
        yield from _replacement(evidence, verdicts[0], period)
    if not troubled and not verdicts:
        yield from _slow_tasks(evidence, period)
    if not period.is_over:
        yield from _present_limit(evidence)


def _stopped_managers(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Yield the stop of a manager in `period`, and that of the clients."""
    sim = evidence.sim
    stops = {span.target: span for span in period.faults if span.kind in STOP_KINDS}
    if not period.is_over and not sim.lifecycle.is_up(COORDINATOR):
        yield from status.stopped_manager(evidence, cluster.coordinator(sim))
        return
    managers = [one for one in (cluster.coordinator(sim), *cluster.managers(sim)) if one.id in stops]
    for manager in managers[:1]:
        scope = "" if manager.id == COORDINATOR else " of its team"
        yield (
            f"Only {manager_name(manager)} assigns the tasks{scope} and accepts their results. "
            f"Its {_describe_stop(stops[manager.id])}."
        )
    if span := stops.get(cluster.clients(sim).id):
        yield (
            "The clients submit the tasks that they have missed all at once when they resume. "
            f"Their {_describe_stop(span)}."
        )


def _describe_stop(span: FaultSpan) -> str:
    start = format_moment(span.start.time)
    return (
        f"{span.noun} began at {start}"
        if span.end is None
        else f"{span.noun} lasted from {start} to {format_moment(span.end.time)}"
    )


def _spike(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Yield the arrivals against the completions of a spike in `period`, and how slowly the pool grew."""
    for spike in evidence.notes(notes.Spike, until=period.end)[-1:]:
        end = min(period.end, spike.time + spike.data.length)
        params = evidence.sim.params
        counts = load.count_flow(evidence, spike.time, end)
        yield f"The spike multiplied the load by {spike.data.factor / 1000:g}. {counts}".rstrip()
        if growth := evidence.notes(notes.Grows, spike.time, period.end):
            yield (
                f"The autoscaler decides every {params.interval:g}s, and a new worker needs {params.startup:g}s to "
                f"start. It asked for {plural(growth[-1].data.wanted, 'worker')} at {format_moment(growth[-1].time)}."
            )


def _verdicts(evidence: RunEvidence, period: HarmPeriod, skipped: Collection[str]) -> list[Noted[Any]]:
    """Return how workers other than the `skipped` ones left the pool in `period`, once for each kind of fault."""
    removals = evidence.notes((notes.Dead, notes.Ejected), period.start, period.end)
    by_faults: dict[frozenset[FaultKind], Noted[Any]] = {}
    for note in [*removals, *evidence.notes(notes.Suspected, period.start, period.end)]:
        spans = faults_of(evidence, evidence.sim.ids[note.data.worker], period.start, *WORKER_FAULTS)
        if note.data.worker not in skipped:
            by_faults.setdefault(frozenset([span.kind for span in spans]), note)
    return sorted(list(by_faults.values())[:MAX_VERDICTS], key=attrgetter("serial"))


def _replacement(evidence: RunEvidence, verdict: Noted[Any], period: HarmPeriod) -> Points:
    """Yield how long the pool took to replace the worker of `verdict`."""
    params, name = evidence.sim.params, verdict.data.worker
    losses = [one for one in evidence.notes(notes.Reconciled, verdict.time, period.end) if name in one.data.lost]
    if not losses and isinstance(verdict.data, notes.Suspected):
        rule = "A suspected worker still counts towards the size of the pool, so it gets no replacement."
        yield f"{rule} {load.count_flow(evidence, period.start, period.end)}".rstrip()
    if not losses or losses[0].data.desired <= losses[0].data.workers:
        return
    start = losses[0].time
    ready = [
        one
        for one in evidence.notes(notes.Ready, start)
        if evidence.sim.lifecycle.joined.get(evidence.sim.ids[one.data.worker]) == start
    ]
    outcome = f", and {ready[0].data.worker} was ready at {format_moment(ready[0].time)}" if ready else ""
    yield (
        f"A replacement waits for the next scaling decision, and needs {params.startup:g}s to start. That decision was "
        f"at {format_moment(start)}{outcome}."
    )


def _lost_submissions(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Yield how many submissions the network has lost in `period`."""
    submissions = evidence.fates(messages.Submit, since=period.start)
    lost = [
        one
        for one in submissions.with_outcome(*MISSED)
        if one.sent <= period.end and not (one.fault and one.fault.kind in STOP_KINDS)
    ]
    if lost:
        yield (
            f"{tasks.client_resend_rule(evidence)} The network lost {plural(len(lost), 'submission')} from "
            f"{format_moment(lost[0].sent)} on."
        )


def _slow_tasks(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Yield how a worker that was neither suspected nor ejected in `period` has delayed its tasks."""
    sim = evidence.sim
    for span in period.faults:
        if span.kind not in WORKER_FAULTS or not isinstance(worker := sim.agents[span.target], Worker):
            continue
        manager = one_of(Manager, sim, worker.manager)
        if span.kind in STOP_KINDS:
            yield f"{health.lease_rule(manager)} {own_fault(evidence, worker.id, period.start, span.kind)}."
        elif delay := tasks.delayed_work(evidence, worker.id, period.start):
            why = "hoards" if span.value == "hoarder" else "slow"
            yield f"{delay} {health.ejection_rule(manager, why)}" if why == "hoards" or sim.params.eject else delay
        else:
            yield from attacks.attack(evidence, worker)
        retries = evidence.notes(notes.Retry, period.start, period.end)
        yield from [note for note in retries if note.data.worker == worker.name][:1]
        return


def _present_limit(evidence: RunEvidence) -> Points:
    """Yield why a pool with waiting tasks has no more workers now."""
    sim, manager = evidence.sim, cluster.busiest_manager(evidence.sim)
    if not sim.lifecycle.is_up(manager.id) or not cluster.count_queued(sim):
        return
    if obstacle := obstacles.find_obstacle(sim, manager):
        yield obstacle.rule()
    elif starting := cluster.starting_workers(sim):
        yield autoscaler.starting_workers(evidence, starting)


def no_harm(evidence: RunEvidence) -> Points:
    """Yield the rule that tolerates each kind of active fault."""
    for span in evidence.sim.fault_log.spans.active():
        if span.kind is FaultKind.BYZANTINE:
            yield from islice(attacks.attack(evidence, evidence.sim.agents[span.target]), 1)
        else:
            yield from _tolerance(evidence, span)


def _tolerance(evidence: RunEvidence, span: FaultSpan) -> Points:
    sim = evidence.sim
    if span.kind is FaultKind.SKEW:
        yield "A manager times heartbeats and leases on its own monotonic clock, which a skew does not move."
    elif span.kind is FaultKind.DUPLICATE:
        yield (
            "The coordinator admits each task once and accepts one result for it. A worker ignores a second assignment."
        )
    elif span.kind is FaultKind.LOSS:
        yield tasks.resend_rule(cluster.managers(sim)[0])
        yield tasks.client_resend_rule(evidence)
    elif span.kind is FaultKind.SCENARIO:
        yield load.recent_flow(evidence)
    elif troubles := list(status.troubled_workers(evidence, with_details=False)):
        yield from troubles
    elif (
        span.kind in WORKER_FAULTS
        and isinstance(worker := sim.agents[span.target], Worker)
        and not cluster.find_record(sim, worker.id)
    ):
        yield f"{worker.name} is no longer in the pool. {load.recent_flow(evidence)}"
