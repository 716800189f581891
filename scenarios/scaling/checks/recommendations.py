"""The parameter changes that the scaling scenario recommends."""

from collections.abc import Iterator

from engine.analysis.findings import Observations, Recommendation
from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.declarations.scenario import LazyMetrics
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun

MIN_QUEUE_PER_WORKER = 2
# The upper limits of the parameters
LARGEST_POOL = 5_000
LARGEST_BUDGET = 1e9


def recommend(sim: ScalingRun, observed: Observations) -> Iterator[Recommendation]:
    """Recommend raising the limit that keeps a saturated pool from growing, while tasks still arrive."""
    params, metrics = sim.params, LazyMetrics(sim)
    are_tasks_arriving = params.continuous or sim.seconds < params.horizon
    if "worker" not in observed.saturated_roles or not are_tasks_arriving:
        return
    if cluster.records_in_state(sim, "starting"):  # the pool may be large enough once they are ready
        return
    workers, queue, shed = metrics["workers"], metrics["queue"], metrics["shed"]
    limit = _binding_limit(sim, workers)
    if limit is None:
        return
    parameter, value = limit
    bound = "the limit of its budget" if parameter == "budget" else f"its limit of {workers}"
    problem = f"The pool is saturated at {bound}"
    evidence = {"workers": workers, "queue": queue}
    # Rejected tasks do not wait, so a larger pool that accepts them can have a longer mean wait.
    if shed:
        yield Recommendation(parameter, value, "shed", f"{problem}, and has rejected {plural(shed, 'task')}", evidence)
    elif queue >= MIN_QUEUE_PER_WORKER * workers and not _is_about_to_shed(sim, workers, queue):
        yield Recommendation(parameter, value, "wait_mean", f"{problem}, and {queue:,} tasks are waiting", evidence)


def _binding_limit(sim: ScalingRun, workers: int) -> tuple[str, float] | None:
    """Return the parameter that keeps the pool at `workers`, and a higher value for it; None if there is none."""
    params, coordinator = sim.params, cluster.coordinator(sim)
    if coordinator.sizer.policy == "budget":
        if sim.seconds > params.horizon:  # the budget has expired, so no limit that could be raised applies
            return None
        cost_at_horizon = cluster.total_worker_time(sim) / SECOND + workers * (params.horizon - sim.seconds)
        if (
            cost_at_horizon > params.budget
            or coordinator.sizer.max_affordable_size(coordinator.sizing.observe_pool()) <= workers < params.max_workers
        ):
            return "budget", min(LARGEST_BUDGET, 2 * params.budget)
    parameter = "workers" if coordinator.sizer.policy == "fixed" else "max_workers"
    if getattr(params, parameter) <= workers < LARGEST_POOL:
        return parameter, min(LARGEST_POOL, 2 * workers)
    return None


def _is_about_to_shed(sim: ScalingRun, workers: int, queue: int) -> bool:
    """Return whether the queue is long enough for the pool to start rejecting tasks."""
    return cluster.coordinator(sim).sizer.policy != "fixed" and 0 < sim.params.shed * workers <= queue
