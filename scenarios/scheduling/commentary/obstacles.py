"""The obstacle of the scheduling scenario: a missing scheduler."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.obstacles import Obstacle
from scenarios.common.coordinator import missing_coordinator
from scenarios.scheduling.protocol.messages import SCHEDULER
from scenarios.scheduling.queries.cluster import scheduler_of
from scenarios.scheduling.queries.run import SchedulingRun


def obstacles(sim: SchedulingRun) -> Iterator[Obstacle]:
    """Yield an obstacle if the scheduler can assign no task."""
    effect, workers = "workers finish their tasks and get no new ones", scheduler_of(sim).workers
    return missing_coordinator(sim, SCHEDULER, "scheduler", effect, peers=workers, peer_noun="worker")
