"""Finds why the next decision of an autoscaler would add no worker, for the status line and for its reason."""

from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from engine.base.duration import SECOND
from engine.base.plural import abbreviate_list, plural
from engine.tools.explanation.reasons.statements import Statement, by_rule
from scenarios.scaling.protocol.autoscaler.sizer import mean_utilization, utilization_reports
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.protocol.params import UTILIZATION_POLICIES
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun

MAX_IDLE_NAMES = 2


class ScaleUpObstacle(NamedTuple):
    """The `texts` for the status line, longest first, and a function that states the `rule` with this run's numbers."""

    texts: tuple[str, ...]
    rule: Callable[[], Statement]


def find_obstacle(sim: ScalingRun, manager: Manager) -> ScaleUpObstacle | None:
    """Return why the next decision of `manager` would add no worker, or None if it may add one."""
    sizer, params = manager.sizer, sim.params
    size = sizer.desired
    workers = plural(size, "worker")
    if manager.health.pool_size() < size:
        return None
    if sizer.policy == "fixed":
        return ScaleUpObstacle(
            (f"the policy is fixed at {workers}", "fixed policy"),
            lambda: by_rule(f"The fixed policy ignores the load. It only replaces lost workers, to keep {size:,}."),
        )
    if size >= sizer.max_size:
        group, limit = "pool" if manager.id == COORDINATOR else "team", plural(sizer.max_size, "worker")
        return ScaleUpObstacle(
            (f"the {group} is at its limit of {limit}", f"limit of {limit}"),
            partial(_size_limit_rule, manager, group),
        )
    if sizer.policy == "budget" and size >= sizer.max_affordable_size(manager.sizing.observe_pool()):
        if sim.seconds >= params.horizon:
            return ScaleUpObstacle(
                (f"the budget expired at {params.horizon:g}s (the horizon)", "budget expired"),
                lambda: by_rule(f"After {params.horizon:g}s, the budget ends and the pool keeps its minimum size."),
            )
        return ScaleUpObstacle(
            (f"the budget allows only {workers}", "budget limit"), partial(_budget_rule, sim, manager)
        )
    if sizer.scaler.limiter.limit_size(manager.ctx.steady, size, size + 1) == size:
        return ScaleUpObstacle(
            (f"the rate limit allows no more within {params.scale_period:g}s", "rate limit"),
            partial(_rate_limit_rule, manager),
        )
    if sizer.policy == "predictive":  # computing its recommendation would change its state
        return None
    recommendation, _ = sizer.recommend_size(manager.sizing.observe_pool())
    if recommendation > size or (manager.open and not size):  # an open task starts an empty pool
        return None
    if sizer.policy == "queue-length":
        tasks, needed = f"{plural(len(manager.open), 'task')} in the system", plural(recommendation, "worker")
        return ScaleUpObstacle(
            (f"{tasks} need only {needed}", f"{needed} recommended"),
            lambda: by_rule(f"The autoscaler allows {params.target:g} open tasks per worker."),
        )
    return _utilization_obstacle(manager) if sizer.policy in UTILIZATION_POLICIES else None


def _utilization_obstacle(manager: Manager) -> ScaleUpObstacle:
    """Say that the reported utilization is too low, or else which workers lower it by counting as idle."""
    pool = manager.health.active_workers()
    reports = utilization_reports(pool)
    formula = manager.sizer.formula
    rule = formula.describe_scale_up()
    if not reports:
        return ScaleUpObstacle(
            ("no worker reports its utilization", "no reports"),
            lambda: by_rule(rule, "Without a report from a ready worker, it keeps the size."),
        )
    utilization = mean_utilization(reports)
    mean, threshold = float(utilization), float(formula.highest_tolerated)
    unknown = [worker for worker in pool if not utilization_reports([worker])]
    if utilization <= formula.highest_tolerated or not unknown:
        comparison = f"{mean:.0%}, not above {threshold:.0%}"
        return ScaleUpObstacle(
            (
                f"utilization over the last few heartbeats averaged {comparison}",
                f"recent utilization averaged {comparison}",
            ),
            lambda: by_rule(rule, f"The heartbeats of the ready workers report a mean of {mean:.0%}."),
        )
    states = {"silent " if worker.state == "suspected" else "new " for worker in unknown}
    state = states.pop() if len(states) == 1 else ""
    names = abbreviate_list([worker.name for worker in unknown], MAX_IDLE_NAMES)
    idle = f"{names} {'counts' if len(unknown) == 1 else 'count'} as idle"
    starting = sum(worker.state == "starting" for worker in unknown)
    load, count = formula.damped_load(len(reports), starting, utilization, len(unknown) - starting)
    damped = float(load / count)
    return ScaleUpObstacle(
        (f"{state}{idle}", idle),
        lambda: by_rule(rule, f"Without a report, {idle}, which lowers the mean from {mean:.0%} to {damped:.0%}."),
    )


def _size_limit_rule(manager: Manager, group: str) -> Statement:
    unready = sum([worker.state != "ready" for worker in manager.health.active_workers()])
    return by_rule(
        f"The {group} never grows beyond its maximum of {plural(manager.sizer.max_size, 'worker')}.",
        f"It has that many{f', including {unready:,} starting or suspected' if unready else ''}.",
    )


def _budget_rule(sim: ScalingRun, manager: Manager) -> Statement:
    used, params = cluster.total_worker_time(sim) / SECOND, manager.params
    return by_rule(
        f"The budget policy saves enough for the minimum pool until t={params.horizon:g}s, and spends only the rest.",
        f"The pool has used {used:,.0f} of {params.budget:,g} worker-seconds.",
    )


def _rate_limit_rule(manager: Manager) -> Statement:
    limit = manager.sizer.describe_rate_limit(manager.ctx.steady)
    return by_rule("The autoscaler limits how fast the pool grows.", f"Now {limit}.")
