"""Counts the tasks of each side that wait, are finished or are not reported yet, and its messages at the top."""

from engine.declarations.counters import Count
from engine.simulation import Simulation
from scenarios.hierarchy.protocol.member import Member
from scenarios.hierarchy.protocol.root import Root
from scenarios.hierarchy.queries import counters as hierarchy_counters
from scenarios.hierarchy.queries.cluster import root_of
from scenarios.scheduling.protocol.worker import Worker as CentralWorker
from scenarios.scheduling.queries import counters as central_counters
from scenarios.scheduling.queries.cluster import scheduler_of

CENTRAL_TOP_MESSAGES = central_counters.WORK_MESSAGES  # The scheduler sends or receives them all.
HIERARCHY_TOP_MESSAGES = Count("top messages")
EARLY_SHARE = 0.15  # of the tasks of a job


def central_unreported(sim: Simulation) -> int:
    """Count the tasks that a worker has finished, and whose results the scheduler has not received."""
    return len({worker.finished for worker in sim.alive(CentralWorker)} & scheduler_of(sim).tasks.keys())


def hierarchy_unreported(sim: Simulation) -> int:
    """Count the tasks whose results a worker or a lead holds, and the root has not received."""
    return len({task for member in sim.alive(Member) for task in member.values} & root_of(sim).tasks.keys())


def central_waiting(sim: Simulation) -> int:
    """Count the tasks that are ready, and that the scheduler has not assigned."""
    return sum([record.is_ready and record.task.status == "pending" for record in scheduler_of(sim).tasks.values()])


def is_early_in_batch(sim: Simulation) -> bool:
    """Return whether the teams have just begun their job or, on the central side, a task waits for each worker."""
    root = sim.agents[0]
    if not isinstance(root, Root):
        return central_waiting(sim) >= len(scheduler_of(sim).workers)
    finished = hierarchy_unreported(sim) + len(root.values)
    return root.job is not None and 0 < finished <= max(1, EARLY_SHARE * len(root.job.tasks))


def central_finished(sim: Simulation) -> int:
    """Count the tasks that the workers have finished, whether or not the scheduler has their results."""
    return central_counters.DONE.value(sim) + central_unreported(sim)


def hierarchy_finished(sim: Simulation) -> int:
    """Count the tasks that the workers have finished, whether or not the root has their results."""
    return hierarchy_counters.DONE.value(sim) + hierarchy_unreported(sim)
