"""The status line of a scaling run: what stops the work, or why the autoscaler does not shorten a long queue."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from engine.base.plural import plural
from engine.base.viewdata.main_view import Wait
from engine.base.viewdata.panes import Headline
from engine.base.viewdata.story_lines import CauseHeadline, ObstacleHeadline
from engine.runtime.behaviours import active_attackers, count_during_attack
from engine.tools.explanation.reasons.hooks import ExplainedHeadline, Reason
from engine.views.headline import ATTACK
from engine.views.parts.countdowns import status_texts, timer_countdown
from scenarios.common.silence import describe_isolation
from scenarios.scaling.commentary.why import attacks, load, obstacles, status
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.protocol.params import UTILIZATION_POLICIES
from scenarios.scaling.queries import cluster, counters, waiting
from scenarios.scaling.queries.run import ScalingRun

BACKLOG_RANK = 45
OBSTACLE_RANK = BACKLOG_RANK + 1
BACKLOG_PER_WORKER = 3  # a longer queue gets the status line


def headlines(sim: ScalingRun) -> Iterator[Headline]:
    """Yield a status line for an obstacle, for a long queue, and for each attack."""
    for explained in explained_headlines(sim):
        yield explained.headline


def explained_headlines(sim: ScalingRun) -> Iterator[ExplainedHeadline]:
    """Yield the status lines with their reasons."""
    yield from _attack_headlines(sim)
    if obstacle := coordinator_obstacle(sim):
        yield obstacle
        return
    if obstacle := client_obstacle(sim):
        yield obstacle
    if has_backlog(sim):
        yield _backlog_headline(sim, f"{cluster.count_queued(sim):,} tasks queued")


def has_backlog(sim: ScalingRun) -> bool:
    """Return whether the queue is long enough for the status line."""
    return cluster.count_queued(sim) > BACKLOG_PER_WORKER * max(1, len(cluster.records_in_state(sim, "ready")))


def coordinator_obstacle(sim: ScalingRun) -> ExplainedHeadline | None:
    """Return the status line if the coordinator has stopped, or is cut off from its workers and from any new ones."""
    coordinator = cluster.coordinator(sim)
    if not sim.lifecycle.is_up(COORDINATOR):
        brief = f"the coordinator is {'frozen' if sim.lifecycle.is_alive(COORDINATOR) else 'down'}"
        harm = "no tasks are assigned and no results accepted"
        headline = ObstacleHeadline(
            (f"{brief}: {harm}", brief), "warn", OBSTACLE_RANK, agent=COORDINATOR, consequence=harm
        )
        return ExplainedHeadline(headline, partial(status.stopped_manager, manager=coordinator))
    if not coordinator.has_leads and sim.network.is_open_to_newcomer(COORDINATOR):
        return None
    peers = coordinator.records or [worker.id for worker in cluster.workers(sim)]
    if not (isolation := describe_isolation(sim, COORDINATOR, peers, "team" if coordinator.has_leads else "worker")):
        return None
    texts = (f"the coordinator {isolation}", "the coordinator is cut off")
    headline = ObstacleHeadline(texts, "warn", OBSTACLE_RANK, "heal" if sim.network.cuts else "")
    return ExplainedHeadline(headline, status.cut_off_coordinator)


def client_obstacle(sim: ScalingRun) -> ExplainedHeadline | None:
    """Return the status line if new tasks cannot reach the coordinator."""
    clients = cluster.clients(sim).id
    if not sim.lifecycle.is_up(clients):
        brief = f"the clients are {'frozen' if sim.lifecycle.is_alive(clients) else 'down'}"
    elif not sim.network.is_open(clients, COORDINATOR):
        brief = "the clients cannot reach the coordinator"
    elif sim.params.loop == "closed" and not sim.network.is_open(COORDINATOR, clients):
        brief = "the clients get no results"
    else:
        return None
    harm = "no new task is accepted"
    headline = ObstacleHeadline((f"{brief}, so {harm}", brief), "warn", OBSTACLE_RANK, agent=clients, consequence=harm)
    return None if cluster.all_arrived(sim) else ExplainedHeadline(headline, status.absent_clients)


def _with_load(sim: ScalingRun, texts: tuple[str, ...]) -> tuple[str, ...]:
    """Return `texts`. During a load spike, add a longer one that names it, so that no fault is blamed for the queue."""
    factor = load.spike_factor(sim, sim.now)
    return (f"{round(factor, 1):g}× load: {texts[0]}", *texts) if factor else texts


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


def _backlog_headline(sim: ScalingRun, queued: str) -> ExplainedHeadline:
    causes, reason, wait = _backlog_causes(sim)
    texts = (*[f"{queued}; {cause}" for cause in causes], queued)
    texts = status_texts(texts[0], wait, queued) if wait else texts
    headline = CauseHeadline(_with_load(sim, texts), "warn", BACKLOG_RANK, causes=causes[-2:])
    return ExplainedHeadline(headline, reason)


def _describe_pool(sim: ScalingRun) -> str:
    """Compare the ready workers with the desired ones, as the chart does."""
    ready, desired = len(cluster.ready_workers(sim)), cluster.desired_size(sim)
    if ready > desired:
        return f"{plural(ready, 'worker')} ready, {desired:,} desired"
    return f"{ready:,} of {plural(desired, 'desired worker')} ready"


def _backlog_causes(sim: ScalingRun) -> tuple[tuple[str, ...], Reason, Wait | None]:
    """Return the texts that say why the queue is long, longest first, their reason, and the wait for a decision."""
    if overdue := cluster.overdue_plans(sim):
        cause = f"results overdue from {len(overdue):,}/{cluster.pool_size(sim):,} workers"
        return (cause,), partial(status.overdue_results, plans=overdue), None
    manager = cluster.busiest_manager(sim)
    pool = _describe_pool(sim)
    if not sim.lifecycle.is_up(manager.id):
        return (f"{manager.name} is not running",), partial(status.stopped_manager, manager=manager), None
    lead = "" if manager.id == COORDINATOR else f" ({manager.name})"
    obstacle = obstacles.find_obstacle(sim, manager)
    reasons = [f"{text}{lead}" for text in obstacle.texts] if obstacle else []
    if starting := len(cluster.starting_workers(sim)):
        brief = f"{pool}, {starting:,} starting"
        causes = (*[f"{brief}; {reason}" for reason in reasons], brief, pool)
        return causes, partial(status.growing_pool, manager=manager, obstacle=obstacle), None
    if obstacle:
        causes = tuple([f"not scaling up: {reason}" for reason in reasons])
        return causes, partial(status.not_scaling_up, obstacle=obstacle), None
    timer = timer_countdown(manager, waiting.SCALE_TIMER)
    wait = None if timer is None else Wait(("next scaling decision in",), timer)
    return (pool,), partial(status.growing_pool, manager=manager, obstacle=None), wait
