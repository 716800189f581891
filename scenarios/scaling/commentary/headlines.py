"""The status line of a scaling run: what the autoscaler does about the load, and what an attack achieves."""

from collections.abc import Iterator
from functools import partial

from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.base.viewdata.main_view import Wait
from engine.base.viewdata.panes import Headline
from engine.base.viewdata.status_text import RoutineHeadline
from engine.runtime.behaviours import active_attackers, count_during_attack
from engine.tools.explanation.reasons.hooks import ExplainedHeadline, Reason
from engine.views.headline import ATTACK, QUIET
from engine.views.parts.countdowns import status_texts, timer_countdown
from scenarios.scaling.commentary.obstacles import coordinator_obstacle
from scenarios.scaling.commentary.why import attacks, autoscaler, load, obstacles, status
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.protocol.params import UTILIZATION_POLICIES
from scenarios.scaling.queries import arrivals, cluster, counters, waiting
from scenarios.scaling.queries.run import ScalingRun

AFTERMATH_US = 20 * SECOND  # after a fault, in which its harm matters more than the routine
BACKLOG_RANK = 45
BACKLOG_PER_WORKER = 3  # a longer queue gets the status line


def explained_headlines(sim: ScalingRun) -> Iterator[ExplainedHeadline]:
    """Yield the status lines with their reasons."""
    yield from _attack_headlines(sim)
    is_healthy = not sim.fault_log.spans.between(sim.now - AFTERMATH_US, sim.now)
    if has_backlog(sim) and not coordinator_obstacle(sim) and not (is_healthy and _follows_periodic_spike(sim)):
        yield _autoscaler_headline(sim)
    elif is_healthy and not cluster.all_arrived(sim):
        manager = cluster.busiest_manager(sim)
        reason = status.full_pool if has_backlog(sim) else partial(autoscaler.pool_size, manager=manager)
        yield ExplainedHeadline(RoutineHeadline(_with_load(sim, _describe_routine(sim)), "dim", QUIET), reason)


def _follows_periodic_spike(sim: ScalingRun) -> bool:
    """Return whether the autoscaler is responding to a periodic spike, for which a long queue is usual."""
    since = max(0, sim.now - round(sim.params.spike_length * SECOND))
    return cluster.managers(sim)[0].sizer.policy != "fixed" and arrivals.has_periodic_spike(sim, since, sim.now)


def _describe_routine(sim: ScalingRun) -> tuple[str, ...]:
    """Say what a healthy pool does. The words follow the autoscaler's decisions, because the queue changes too fast."""
    params, sizers = sim.params, [manager.sizer for manager in cluster.managers(sim)]
    workers = plural(cluster.desired_size(sim), "worker")
    if cluster.coordinator(sim).sizing.degraded:
        return "The pool is full, so the coordinator sheds (drops) low-priority tasks", "The full pool sheds tasks"
    if sizers[0].policy == "fixed":
        return f"The fixed policy keeps {workers}, whatever the load", f"The pool is fixed at {workers}"
    if all(sizer.is_capped for sizer in sizers):
        limit = f"the limit is {workers}" if sizers[0].desired == sizers[0].max_size else f"the budget allows {workers}"
        return f"The autoscaler wants to grow the pool, but {limit}", f"The pool cannot grow: {limit}"
    joined = max([sim.lifecycle.joined.get(record.id, 0) for _, record in cluster.worker_records(sim)], default=0)
    if joined and sim.now - joined <= params.startup * SECOND + sizers[0].interval:
        return f"The pool has grown; a new worker takes {params.startup:g} s to start", "The pool has grown"
    if all(sizer.held_size >= 0 for sizer in sizers):
        return "The autoscaler keeps spare workers, in case the load rises", "The pool keeps spare workers"
    brief = "The autoscaler fits the pool to the load"
    return f"Workers run the clients' tasks, and {brief.lower()}", brief


def has_backlog(sim: ScalingRun) -> bool:
    """Return whether the queue is long enough for the status line."""
    return cluster.count_queued(sim) > BACKLOG_PER_WORKER * max(1, len(cluster.records_in_state(sim, "ready")))


def _with_load(sim: ScalingRun, texts: tuple[str, ...]) -> tuple[str, ...]:
    """Return `texts`. During a load spike, add a longer one that names it, so that no fault is blamed for the queue."""
    factor = load.spike_factor(sim, sim.now)
    return (f"At {round(factor, 1):g}× load, {texts[0][0].lower()}{texts[0][1:]}", *texts) if factor else texts


def _attack_headlines(sim: ScalingRun) -> Iterator[ExplainedHeadline]:
    """Yield what each attack has achieved so far. Slow and hoarding workers are ejected, which is a key event."""
    for agent in active_attackers(sim):
        texts: tuple[str, ...]
        if agent.mode == "liar":
            brief = f"{agent.name} reports 100% utilization"
            pool = f"the pool has {plural(cluster.pool_size(sim), 'worker')}"
            texts = (f"{brief}, and is believed: {pool}", f"{brief}; {pool}", brief)
            if cluster.managers(sim)[0].sizer.policy not in UTILIZATION_POLICIES:
                texts = (f"{brief}, which the policy ignores", brief)
        elif agent.mode == "duplicator":
            duplicates = plural(count_during_attack(sim, agent, counters.DUPLICATES.name), "duplicate")
            full = f"The coordinator accepts one result per task, and has ignored {duplicates}"
            texts = (full, f"{duplicates} ignored so far")
        else:
            continue
        yield ExplainedHeadline(Headline(texts, "warn", ATTACK), partial(attacks.attack, agent=agent))


def _autoscaler_headline(sim: ScalingRun) -> ExplainedHeadline:
    texts, reason, wait = _backlog_causes(sim)
    texts = status_texts(texts[0], wait, texts[-1]) if wait else texts
    return ExplainedHeadline(Headline(_with_load(sim, texts), "warn", BACKLOG_RANK), reason)


def _describe_pool(sim: ScalingRun) -> str:
    """Compare the ready workers with the desired ones, as the chart does."""
    ready, desired = len(cluster.ready_workers(sim)), cluster.desired_size(sim)
    if ready > desired:
        return f"{plural(ready, 'worker')} ready, {desired:,} desired"
    return f"{ready:,} of {plural(desired, 'desired worker')} ready"


def _backlog_causes(sim: ScalingRun) -> tuple[tuple[str, ...], Reason, Wait | None]:
    """Return the texts that say why the queue is long, longest first, their reason, and the wait for a decision."""
    if overdue := cluster.overdue_plans(sim):
        cause = f"Results overdue from {len(overdue):,}/{cluster.pool_size(sim):,} workers"
        return (cause,), partial(status.overdue_results, plans=overdue), None
    manager = cluster.busiest_manager(sim)
    pool = _describe_pool(sim)
    if not sim.is_up(manager.id):
        return (f"{manager.name} is not running",), partial(status.stopped_manager, manager=manager), None
    lead = "" if manager.id == COORDINATOR else f" ({manager.name})"
    obstacle = obstacles.find_obstacle(sim, manager)
    reasons = [f"{text}{lead}" for text in obstacle.texts] if obstacle else []
    if starting := cluster.count_starting(sim):
        brief = f"{pool}, {starting:,} starting"
        causes = (*[f"{brief}; {reason}" for reason in reasons], brief, pool)
        return causes, partial(status.growing_pool, manager=manager, obstacle=obstacle), None
    if obstacle:
        causes = tuple([f"Not scaling up: {reason}" for reason in reasons])
        return causes, partial(status.not_scaling_up, obstacle=obstacle), None
    timer = timer_countdown(manager, waiting.SCALE_TIMER)
    wait = None if timer is None else Wait(("next scaling decision in",), timer)
    return (pool,), partial(status.growing_pool, manager=manager, obstacle=None), wait
