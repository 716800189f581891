"""Describes a worker's status, for the main view, the agent rows and the details."""

from typing import NamedTuple

from engine.base.tone import Health, Tone
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.notes import format_tenths
from scenarios.scaling.protocol.records import WorkerRecord
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun


class WorkerStatus(NamedTuple):
    health: Health  # including starting and draining
    text: str
    tone: Tone
    category: str = ""  # as in `AgentRow`; the legend names a starting or draining worker by its health


def worker_status(sim: ScalingRun, worker: Worker) -> WorkerStatus:
    """Return a worker's status, from its own state and its manager's record."""
    if sim.is_up(worker.id):
        return running_status(sim, worker)
    health = sim.health(worker.id)
    entry = cluster.find_record(sim, worker.id)
    if entry is None:
        return WorkerStatus(health, "declared dead", "dim")
    _, record = entry
    if record.state == "starting":
        return WorkerStatus(health, "did not start", "dim")
    is_suspected = record.state == "suspected" or record.is_removed_suspect
    return WorkerStatus(health, "suspected" if is_suspected else "undetected", "warn")


def running_status(sim: ScalingRun, worker: Worker) -> WorkerStatus:
    """Return the status that a worker has while it runs. The selector `state:` also uses it for a frozen worker."""
    health = sim.health(worker.id)
    entry = cluster.find_record(sim, worker.id)
    if entry is None:
        return WorkerStatus(health, "starting" if worker.status == "starting" else "not in the pool", "dim")
    manager, record = entry
    plan = manager.plans[worker.id]
    is_running = health in (Health.UP, Health.SLOW)
    if record.state == "starting":
        text = f"starts in {format_tenths(worker.ready_at - sim.now)}" if worker.ready_at > sim.now else "starting"
        if worker.status == "ready" and sim.now > worker.ready_at + cluster.MAX_TRANSIT_US:
            text = "unregistered"
        return WorkerStatus(Health.STARTING if is_running else health, text, "dim")
    if record.state in ("draining", "leaving"):
        text = f"draining, {len(plan.tasks)} left" if plan.tasks else "terminating"
        return WorkerStatus(Health.DRAINING if is_running else health, text, "warn" if plan.stalled else "dim")
    if record.state == "suspected":
        return WorkerStatus(health, "suspected", "warn")
    if plan.stalled:
        return WorkerStatus(health, "overdue", "warn")
    if worker.task is None:
        return WorkerStatus(health, "idle", "good")
    return WorkerStatus(health, f"busy, {len(worker.waiting)} queued" if worker.waiting else "busy", "good", "busy")


def suspicion_level(sim: ScalingRun, manager: Manager, record: WorkerRecord) -> float | None:
    """Return the failure detector's value for a worker, or None if the worker is starting or its manager stopped."""
    is_monitored = record.state != "starting" and sim.is_up(manager.id)
    return record.detector.suspicion(manager.ctx.steady) if is_monitored else None
