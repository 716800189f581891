"""The states of a worker pool that hold up its tasks, and the responses that a lasting fault repeats."""

from collections.abc import Iterator
from functools import partial

from engine.base.plural import plural
from engine.declarations.obstacles import Obstacle, Reach, Repetition
from scenarios.common.silence import can_exchange, describe_isolation
from scenarios.scaling.commentary.why import status
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.queries import arrivals, cluster, counters
from scenarios.scaling.queries.run import ScalingRun

PATTERNS = (
    Repetition("Live workers lose leases", "false failure", counters.FALSE_DEATHS.value),
    Repetition("Results keep timing out", "timeout", counters.OVERDUE_RETRIES.value),
    Repetition("Tasks keep being resent", "resend", counters.RESENDS.value),
    Repetition("Live workers are suspected", "false alarm", counters.FALSE_SUSPICIONS.value),
)


def obstacles(sim: ScalingRun) -> Iterator[Obstacle]:
    """Yield the states that hold up tasks, the worst first."""
    for find in (coordinator_obstacle, client_obstacle, _empty_pool, _overload):
        if obstacle := find(sim):
            yield obstacle


def has_outage(sim: ScalingRun) -> bool:
    """Return whether no new task can run until a repair."""
    return bool(coordinator_obstacle(sim) or client_obstacle(sim))


def coordinator_obstacle(sim: ScalingRun) -> Obstacle | None:
    """Return the obstacle if the coordinator has stopped, or is cut off from its workers and from any new ones."""
    coordinator = cluster.coordinator(sim)
    if not sim.is_up(COORDINATOR):
        return Obstacle(
            Reach.ALL,
            lambda: ("No coordinator assigns tasks or accepts results", "No coordinator assigns tasks"),
            partial(status.stopped_manager, manager=coordinator),
        )
    if not coordinator.has_leads and sim.network.is_open_to_newcomer(COORDINATOR):
        return None
    peers = list(coordinator.records) or [worker.id for worker in cluster.workers(sim)]
    if not peers or any(can_exchange(sim, COORDINATOR, peer) for peer in peers):
        return None
    noun = "team" if coordinator.has_leads else "worker"
    return Obstacle(
        Reach.ALL,
        lambda: (f"The coordinator {describe_isolation(sim, COORDINATOR, peers, noun)}", f"No {noun} is reachable"),
        status.cut_off_coordinator,
        answer="heal" if sim.network.cuts else "",
    )


def client_obstacle(sim: ScalingRun) -> Obstacle | None:
    """Return the obstacle if new tasks cannot reach the coordinator."""
    clients = cluster.clients(sim).id
    if not sim.is_up(clients):
        texts = ("No client submits new tasks", "No new task is submitted")
    elif not sim.network.is_open(clients, COORDINATOR):
        texts = ("New tasks cannot reach the coordinator", "No new task is accepted")
    elif sim.params.loop == "closed" and not sim.network.is_open(COORDINATOR, clients):
        texts = ("The clients get no results, so they submit no new task", "The clients get no results")
    else:
        return None
    if cluster.all_arrived(sim):
        return None
    return Obstacle(Reach.ALL, lambda: texts, status.absent_clients, answer="heal" if sim.network.cuts else "")


def _empty_pool(sim: ScalingRun) -> Obstacle | None:
    """Return the obstacle if failures have left no worker that can get a task. A pool may scale to zero by design."""
    for manager in cluster.managers(sim):
        ready = (record.id for record in manager.records.values() if record.state == "ready")
        if any(can_exchange(sim, worker, manager.id) for worker in ready):
            return None
    may_be_empty = not sim.params.min_workers or not sim.params.workers
    if may_be_empty and not (cluster.coordinator(sim).open and sim.fault_log.spans.active()):
        return None
    return Obstacle(Reach.ALL, partial(_describe_empty_pool, sim), status.empty_pool)


def _describe_empty_pool(sim: ScalingRun) -> tuple[str, ...]:
    brief, starting = "No worker can take a task", cluster.count_starting(sim)
    return (f"{brief} · {starting:,} starting", brief) if starting else (brief,)


def _overload(sim: ScalingRun) -> Obstacle | None:
    """Return the obstacle if a commanded spike exceeds a pool that cannot grow. Periodic spikes are the usual load."""
    if not arrivals.has_commanded_spike(sim):
        return None
    managers = cluster.managers(sim)
    if any(manager.sizing.degraded for manager in managers):
        texts = "The coordinator sheds low-priority tasks", "The coordinator sheds tasks"
        return Obstacle(Reach.SOME, lambda: texts, status.full_pool)
    if arrivals.exceeds_largest_pool(sim) and all(one.sizer.desired >= cluster.size_limit(one) for one in managers):
        return Obstacle(Reach.SLOWS, partial(_describe_excess, sim), status.full_pool)
    return None


def _describe_excess(sim: ScalingRun) -> tuple[str, ...]:
    return (
        f"The load is too high for the limit of {plural(cluster.desired_size(sim), 'worker')}",
        "The pool cannot keep up",
    )
