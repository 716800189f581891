"""The obstacles of the workflow scenario: a missing orchestrator or service, and tasks that no worker can finish."""

from __future__ import annotations

from collections.abc import Iterator

from engine.base.plural import abbreviate_list, plural
from engine.declarations.decorators import one_of
from engine.declarations.obstacles import Obstacle, Reach
from scenarios.common.coordinator import missing_coordinator, suggested_repair
from scenarios.common.silence import can_exchange
from scenarios.workflow.protocol.messages import ORCHESTRATOR, SERVICE
from scenarios.workflow.protocol.worker import Worker
from scenarios.workflow.queries.cluster import orchestrator_of
from scenarios.workflow.queries.run import WorkflowRun


def is_cut_off_from_service(sim: WorkflowRun, worker: int) -> bool:
    """Return whether `worker` cannot get an answer from the service, while its heartbeats renew its lease."""
    is_calling = one_of(Worker, sim, worker).outcome is None
    return is_calling and can_exchange(sim, worker, ORCHESTRATOR) and not can_exchange(sim, worker, SERVICE)


def obstacles(sim: WorkflowRun) -> Iterator[Obstacle]:
    """Yield what keeps the executions from advancing until a repair."""
    orchestrator, workers = orchestrator_of(sim), [worker.id for worker in sim.alive(Worker)]
    effect = "a restart replays the history of each execution"
    if sim.lifecycle.is_frozen(ORCHESTRATOR):
        effect = "no execution advances"
    yield from missing_coordinator(sim, ORCHESTRATOR, "orchestrator", effect, peers=workers, peer_noun="worker")
    effect = "workers repeat their calls"
    yield from missing_coordinator(sim, SERVICE, "service", effect, peers=workers, peer_noun="worker")
    if callers := tuple([worker for worker in orchestrator.leases if is_cut_off_from_service(sim, worker)]):
        yield Obstacle(Reach.SOME, lambda: _describe_callers(sim, callers), None, callers, suggested_repair(sim))
    if orchestrator.queue.tasks and not orchestrator.leases:
        dead = filter(orchestrator.is_declared_dead, workers)
        if not any(can_exchange(sim, worker, ORCHESTRATOR) for worker in dead):  # such a worker is about to return
            yield Obstacle(Reach.SOME, lambda: describe_queue(sim))


def describe_queue(sim: WorkflowRun) -> tuple[str, ...]:
    """Return the texts about the queued tasks, while no worker has a task."""
    brief = f"{plural(len(orchestrator_of(sim).queue.tasks), 'task')} queued"
    return f"{brief}; no available worker can run them", brief


def _describe_callers(sim: WorkflowRun, workers: tuple[int, ...]) -> tuple[str, ...]:
    names = abbreviate_list([sim.names[worker] for worker in workers])
    return f"{names} cannot call the service", "Calls miss the service"
