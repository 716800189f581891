"""The status line of a scaling run: a long queue, and why the autoscaler does not shorten it."""

from __future__ import annotations

from collections.abc import Iterator

from engine.base.plural import abbreviate_list, plural
from engine.base.viewdata.main_view import Wait
from engine.base.viewdata.panes import Headline
from engine.simulation import Simulation
from engine.views.behaviours import active_attackers, count_during_attack
from engine.views.headline import ATTACK
from engine.views.parts.countdowns import status_texts, timer_countdown
from scenarios.common.silence import can_exchange
from scenarios.scaling import cluster, waiting
from scenarios.scaling.manager import Manager
from scenarios.scaling.messages import COORDINATOR
from scenarios.scaling.policies import TOLERANCE
from scenarios.scaling.views import SPIKE_FACTOR

BACKLOG_RANK = 45
BACKLOG_PER_WORKER = 3  # a longer queue gets the status line


def headlines(sim: Simulation) -> Iterator[Headline]:
    """Yield a status line if the coordinator is down or cut off, or the queue is long, and one for each attack."""
    yield from _attack_headlines(sim)
    if not sim.lifecycle.is_alive(COORDINATOR):
        brief = "the coordinator is down"
        yield Headline((f"{brief}: no tasks are assigned and no results accepted", brief), "warn", BACKLOG_RANK)
    elif sim.network.cuts and _is_cut_off(sim):
        yield Headline(("the coordinator can reach no worker", "no worker is reachable"), "warn", BACKLOG_RANK, "heal")
    else:
        queued, ready = cluster.count_queued(sim), cluster.records_in_state(sim, "ready")
        if queued > BACKLOG_PER_WORKER * max(1, len(ready)):
            yield Headline(_with_load(sim, _backlog_texts(sim, f"{queued:,} tasks queued")), "warn", BACKLOG_RANK)


def _with_load(sim: Simulation, texts: tuple[str, ...]) -> tuple[str, ...]:
    """Return `texts`. During a load spike, add a longer one that names it, so that no fault is blamed for the queue."""
    clients, usual = cluster.clients(sim), sim.params.arrival_rate
    if not usual or sim.params.loop == "closed" or clients.closed or not sim.lifecycle.is_up(clients.id):
        return texts
    factor = clients.load.rate(sim.now) / usual
    return (f"{round(factor, 1):g}× load: {texts[0]}", *texts) if factor >= SPIKE_FACTOR else texts


def _attack_headlines(sim: Simulation) -> Iterator[Headline]:
    """Yield what each attack has achieved so far. Slow and hoarding workers are ejected, which is a key event."""
    for agent in active_attackers(sim):
        if agent.mode == "liar":
            brief = f"{agent.name} reports 100% utilization"
            pool = f"the pool has {plural(cluster.pool_size(sim), 'worker')}"
            yield Headline((f"{brief}, and is believed: {pool}", f"{brief}; {pool}", brief), "warn", ATTACK)
        elif agent.mode == "duplicator":
            duplicates = plural(count_during_attack(sim, agent, "duplicate-result"), "duplicate")
            full = f"The coordinator accepts one result per task, and has ignored {duplicates}"
            yield Headline((full, f"{duplicates} ignored so far"), "warn", ATTACK)


def _is_cut_off(sim: Simulation) -> bool:
    records = cluster.coordinator(sim).records
    return bool(records) and not any(can_exchange(sim, COORDINATOR, worker) for worker in records)


def _backlog_texts(sim: Simulation, queued: str) -> tuple[str, ...]:
    ready, size = cluster.records_in_state(sim, "ready"), cluster.pool_size(sim)
    if overdue := sum([record.stalled for record in ready]):
        brief = f"results overdue from {overdue:,}/{size:,} workers"
        return f"{queued}; {brief}", brief
    manager = max(cluster.managers(sim), key=lambda one: len(one.open))
    pool = f"{len(cluster.ready_workers(sim)):,}/{size:,} workers ready"
    if not sim.lifecycle.is_up(manager.id):
        return (f"{queued}; {manager.name} is not running",)
    lead = "" if manager.id == COORDINATOR else f" ({manager.name})"
    reasons = [f"{reason}{lead}" for reason in _obstacle(sim, manager)]
    if starting := len(cluster.starting_workers(sim)):
        brief = f"{queued}; {pool}, {starting:,} starting"
        return *[f"{brief}; {reason}" for reason in reasons], brief, f"{queued}; {pool}"
    if reasons:
        return *[f"{queued}; not scaling up: {reason}" for reason in reasons], f"Not scaling up: {reasons[-1]}"
    timer = timer_countdown(manager, waiting.SCALE_TIMER)
    wait = None if timer is None else Wait(("next scaling decision in",), timer)
    return status_texts(f"{queued}; {pool}", wait, queued)


def _obstacle(sim: Simulation, manager: Manager) -> tuple[str, ...]:
    """Say why the next decision of `manager` would add no worker, longest text first. Return () if it may add one."""
    sizer = manager.sizer
    size = sizer.desired
    if manager.pool_size() < size:
        return ()
    if sizer.policy == "fixed":
        return (f"the policy is fixed at {plural(size, 'worker')}", "fixed policy")
    if size >= sizer.max_size:
        group = "pool" if manager.id == COORDINATOR else "team"
        return (
            f"the {group} is at its limit of {plural(sizer.max_size, 'worker')}",
            f"limit of {plural(sizer.max_size, 'worker')}",
        )
    if sizer.policy == "budget" and size >= sizer.max_affordable_size(manager.observe_pool()):
        if sim.seconds >= sim.params.horizon:
            return (f"the budget expired at {sim.params.horizon:g}s (the horizon)", "budget expired")
        return (f"the budget allows only {plural(size, 'worker')}", "budget limit")
    if sizer.scaler.limiter.limit_size(manager.ctx.steady, size, size + 1) == size:
        return (f"the rate limit allows no more within {sim.params.scale_period:g}s", "rate limit")
    if sizer.policy == "predictive":  # computing its recommendation would change its state
        return ()
    recommendation, _ = sizer.recommend_size(manager.observe_pool())
    if recommendation > size:
        return ()
    if sizer.policy == "queue-length":
        tasks = f"{plural(len(manager.open), 'task')} in the system"
        return (
            f"{tasks} need only {plural(recommendation, 'worker')}",
            f"{plural(recommendation, 'worker')} recommended",
        )
    return _utilization_obstacle(sim, manager)


def _utilization_obstacle(sim: Simulation, manager: Manager) -> tuple[str, ...]:
    """Say that the reported utilization is too low, or else which workers lower it by counting as idle."""
    pool = manager.active_workers()
    reports = {one.name: one.busy for one in pool if one.state == "ready" and one.busy is not None}
    if not reports:
        return ("no worker reports its utilization", "no reports")
    mean = sum(reports.values()) / (1000 * len(reports))
    threshold = sim.params.target * (1 + TOLERANCE)
    unknown = [worker for worker in pool if worker.name not in reports]
    if mean <= threshold or not unknown:
        brief = f"utilization {mean:.0%} is not above {threshold:.0%}"
        return f"reported {brief} (target {sim.params.target:.0%} plus tolerance)", brief
    states = {"silent " if worker.state == "suspected" else "new " for worker in unknown}
    state = states.pop() if len(states) == 1 else ""
    idle = f"{abbreviate_list([worker.name for worker in unknown], 2)} {'counts' if len(unknown) == 1 else 'count'}"
    return f"{state}{idle} as idle", f"{idle} as idle"
