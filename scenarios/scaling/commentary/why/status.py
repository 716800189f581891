"""Explains the status lines: the arrivals against the capacity, and what limits the capacity now."""

from collections.abc import Callable, Sequence
from itertools import islice

from engine.base.duration import NEVER, brief_duration, format_moment
from engine.base.plural import plural
from engine.runtime.observers.fault_kinds import FaultKind
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.common.quorum_reasons import delayed
from scenarios.common.reason_facts import is_disturbed
from scenarios.common.silence import is_silent
from scenarios.scaling.commentary.why import autoscaler, health, load, tasks
from scenarios.scaling.commentary.why.obstacles import ScaleUpObstacle, find_obstacle
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.protocol.records import NOTABLE_PACE, WorkerPlan, WorkerRecord
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingEvidence

type WorkerReason = Callable[[ScalingEvidence, Manager, WorkerRecord], Points]


def stopped_manager(evidence: ScalingEvidence, manager: Manager) -> Points:
    """Yield what waits for a `manager` that is down or frozen."""
    sim, coordinator = evidence.sim, cluster.coordinator(evidence.sim)
    if manager.id == COORDINATOR:
        rule = "Only the coordinator assigns tasks and accepts results, and it has no standby."
        yield by_rule(rule, f"It holds {plural(len(manager.open), 'open task')}.")
        if unaccepted := cluster.count_unaccepted(sim):
            yield by_rule(
                tasks.client_resend_rule(evidence.sim.params), f"It has yet to accept {plural(unaccepted, 'task')}."
            )
        return
    yield by_rule("A team lead has no standby.", f"The workers of {manager.name} can get no task.")
    if sim.is_up(COORDINATOR):
        yield from health.silent_worker(evidence, coordinator, coordinator.records[manager.id])


def cut_off_coordinator(evidence: ScalingEvidence) -> Points:
    """Yield what a coordinator does when a partition separates it from all its workers."""
    yield from troubled_workers(evidence, with_details=True)
    if all(record.state == "starting" for record in cluster.coordinator(evidence.sim).records.values()):
        yield by_rule("The autoscaler replaces lost workers, but a new one gets tasks only once it has registered.")
        yield from filter(is_disturbed, [evidence.fates(messages.Hello, since=0)])


def absent_clients(evidence: ScalingEvidence) -> Points:
    """Yield what happens to the tasks that cannot reach the coordinator."""
    is_running = evidence.sim.is_up(cluster.clients(evidence.sim).id)
    yield by_rule(tasks.client_resend_rule(evidence.sim.params) if is_running else tasks.RESUME_RULE)
    yield from filter(is_disturbed, [evidence.fates(messages.Submit, since=0)])


def empty_pool(evidence: ScalingEvidence) -> Points:
    """Yield why no worker can take a task, and when the next one can."""
    sim = evidence.sim
    if stopped := [manager for manager in cluster.managers(sim) if not sim.is_up(manager.id)]:
        yield from stopped_manager(evidence, stopped[0])
        return
    yield from troubled_workers(evidence, with_details=True)
    if starting := cluster.starting_workers(sim):
        yield autoscaler.starting_workers(evidence, starting)
    else:
        yield by_rule("The autoscaler replaces a worker only once it has been declared dead.")


def full_pool(evidence: ScalingEvidence) -> Points:
    """Yield the arrivals against the capacity, and the rule that keeps the pool from growing."""
    manager = cluster.busiest_manager(evidence.sim)
    yield load.recent_flow(evidence)
    if obstacle := find_obstacle(evidence.sim, manager):
        yield obstacle.rule()
    if manager.sizing.degraded:
        yield by_rule(load.shedding_rule(evidence))


def overdue_results(evidence: ScalingEvidence, plans: Sequence[WorkerPlan]) -> Points:
    """Yield why the results of the workers of `plans` are overdue, and how the pool keeps up."""
    worker = min(plans, key=_urgency).id
    manager = next(one for one in cluster.managers(evidence.sim) if worker in one.records)
    if not evidence.sim.is_up(manager.id):
        yield from stopped_manager(evidence, manager)
        return
    yield from islice(tasks.overdue_result(evidence, manager, manager.records[worker]), 2)
    yield load.recent_flow(evidence)


def _urgency(plan: WorkerPlan) -> tuple[bool, int]:
    """Return a sort key that puts the worker with the most overdue result first."""
    return not plan.stalled, min([task.end for task in plan.tasks.values()], default=NEVER)


def not_scaling_up(evidence: ScalingEvidence, obstacle: ScaleUpObstacle) -> Points:
    """Yield the rule that keeps the pool at its size, and why the queue is long."""
    yield obstacle.rule()
    yield from _demand_and_losses(evidence)


def growing_pool(evidence: ScalingEvidence, manager: Manager, obstacle: ScaleUpObstacle | None) -> Points:
    """Yield why the queue is long, and what the growth of the pool of `manager` waits for."""
    if obstacle:
        yield obstacle.rule()
    yield from islice(_demand_and_losses(evidence), 2)
    starting = cluster.starting_workers(evidence.sim)
    yield autoscaler.starting_workers(evidence, starting) if starting else autoscaler.next_decision(evidence, manager)


def _demand_and_losses(evidence: ScalingEvidence) -> Points:
    """Yield the arrivals against the capacity, and then what has reduced the capacity."""
    yield load.recent_flow(evidence)
    recent = max(0, evidence.sim.now - evidence.sim.meters.window)
    if troubles := list(troubled_workers(evidence, with_details=False)):
        yield from troubles
    elif removals := evidence.notes((notes.Dead, notes.Ejected), recent):
        yield removals[-1]
    else:
        yield from list(autoscaler.recent_scale_down(evidence)) or network_delays(evidence, recent, evidence.sim.now)


def troubled_workers(evidence: ScalingEvidence, *, with_details: bool) -> Points:
    """Yield a point for each kind of trouble that workers have now, and perhaps its details."""
    kinds: dict[WorkerReason, Points] = {}
    for manager, record in sorted(watched_records(evidence), key=lambda pair: _urgency(pair[0].plans[pair[1].id])):
        if explain := trouble_of(evidence, manager, record):
            kinds.setdefault(explain, explain(evidence, manager, record))
    for points in kinds.values():
        yield from islice(points, 2 if with_details and len(kinds) == 1 else 1)


def watched_records(evidence: ScalingEvidence) -> list[tuple[Manager, WorkerRecord]]:
    """Return the records that the running managers have of workers and team leads."""
    sim = evidence.sim
    managers = dict.fromkeys([cluster.coordinator(sim), *cluster.managers(sim)])
    return [(one, record) for one in managers if sim.is_up(one.id) for record in one.records.values()]


def trouble_of(evidence: ScalingEvidence, manager: Manager, record: WorkerRecord) -> WorkerReason | None:
    """Return the function that explains why a worker of the pool does less than it could, or None if it does not."""
    sim = evidence.sim
    if record.state not in ("ready", "suspected"):
        return None
    if record.state == "suspected" or is_silent(sim, record.id, manager.id):
        return health.silent_worker
    plan = manager.plans[record.id]
    if plan.is_behind(sim.now, manager.dispatcher.slack):
        return tasks.overdue_result
    return health.slow_worker if plan.pace >= NOTABLE_PACE else None


def network_delays(evidence: ScalingEvidence, start: int, end: int) -> Points:
    """Yield how lost and slow messages have left workers idle from `start` to `end` (µs)."""
    sim, manager = evidence.sim, cluster.managers(evidence.sim)[0]
    if resends := evidence.notes(notes.Resent, start, end):
        first = format_moment(resends[0].time)
        when = f"at {first}" if len(resends) == 1 else f"{len(resends):,} times from {first} on"
        yield by_rule(tasks.resend_rule(manager), f"That happened {when}.")
    messages_of_tasks = evidence.fates((messages.Assign, messages.Result), since=start)
    delays = [one.delay for one in delayed(messages_of_tasks) if one.sent <= end]
    if delays and sim.fault_log.spans.between(start, end, FaultKind.LATENCY, FaultKind.BANDWIDTH, FaultKind.REORDER):
        yield by_rule(delay_rule(manager), f"Assigned tasks and results took up to {brief_duration(max(delays))}.")


def delay_rule(manager: Manager) -> str:
    """State what a slow network does to the tasks of `manager`."""
    if manager.dispatcher.has_central_queue:
        return f"A worker gets no new task while its result is over {brief_duration(manager.dispatcher.slack)} late."
    return "Each task crosses the network as a new task, as an assigned task and as a result."
