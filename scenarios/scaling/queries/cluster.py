"""Finds the agents of a scaling run, and totals their records."""

from collections.abc import Sequence
from typing import cast

from engine.base.duration import SECOND
from engine.views.memoize import memoize
from scenarios.scaling.protocol.client import Client
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.manager.coordinator import Coordinator
from scenarios.scaling.protocol.messages import COORDINATOR, NO_WORKER
from scenarios.scaling.protocol.records import WorkerPlan, WorkerRecord
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries.run import ScalingRun

MAX_TRANSIT_US = SECOND  # views report a message that takes longer as missing


def coordinator(sim: ScalingRun) -> Coordinator:
    return cast("Coordinator", sim.agents[COORDINATOR])


def managers(sim: ScalingRun) -> Sequence[Manager]:
    """Return the agents that have workers: the team leads, or else the coordinator."""
    leads = sim.params.lead_count
    return cast("Sequence[Manager]", sim.agents[1 : leads + 1] if leads else sim.agents[:1])


def busiest_manager(sim: ScalingRun) -> Manager:
    """Return the agent with workers that has the most open tasks."""
    return max(managers(sim), key=lambda one: len(one.open))


def clients(sim: ScalingRun) -> Client:
    return cast("Client", sim.agents[1 + sim.params.lead_count + sim.params.workers])


def workers(sim: ScalingRun) -> list[Worker]:
    """Return the workers that have not left, including those that are down."""
    return [agent for agent in map(sim.agent, sim.present()) if isinstance(agent, Worker)]


def worker_records(sim: ScalingRun) -> list[tuple[Manager, WorkerRecord]]:
    """Return each worker's manager and record."""
    return [(manager, record) for manager in managers(sim) for record in manager.records.values()]


def find_record(sim: ScalingRun, worker: int) -> tuple[Manager, WorkerRecord] | None:
    """Return a worker's manager and record, or None if it is not in the pool."""
    return next(((manager, manager.records[worker]) for manager in managers(sim) if worker in manager.records), None)


def overdue_plans(sim: ScalingRun) -> list[WorkerPlan]:
    """Return the plans of the ready workers that have fallen behind them."""
    return [plan for manager in managers(sim) for plan in manager.plans.values() if plan.is_ready and plan.stalled]


def records_in_state(sim: ScalingRun, state: str) -> list[WorkerRecord]:
    return [record for manager in managers(sim) for record in manager.records.values() if record.state == state]


def ready_workers(sim: ScalingRun) -> list[WorkerRecord]:
    """Return the records of the workers that are ready, except those that have crashed or frozen unnoticed."""
    return [record for record in records_in_state(sim, "ready") if sim.is_up(record.id)]


def starting_workers(sim: ScalingRun) -> list[WorkerRecord]:
    """Return the records of the workers that are starting, except those that have crashed or frozen unnoticed."""
    return [record for record in records_in_state(sim, "starting") if sim.is_up(record.id)]


def count_starting(sim: ScalingRun) -> int:
    """Return the number of `starting_workers`, plus the restarted ones, of which their manager does not know yet."""
    restarted = {one.id for one in workers(sim) if one.status == "starting" and sim.is_up(one.id)}
    counted = {record.id for _, record in worker_records(sim) if record.state in ("ready", "draining", "leaving")}
    return len({record.id for record in starting_workers(sim)} | (restarted - counted))


def pool_size(sim: ScalingRun) -> int:
    """Return the number of ready, starting and suspected workers."""
    return sum(manager.health.pool_size() for manager in managers(sim))


def desired_size(sim: ScalingRun) -> int:
    return sum(manager.sizer.desired for manager in managers(sim))


def size_limit(manager: Manager) -> int:
    """Return the number of workers beyond which the pool of `manager` cannot grow."""
    return manager.sizer.desired if manager.sizer.policy == "fixed" else manager.sizer.max_size


def total_worker_time(sim: ScalingRun) -> int:
    """Return the total worker time so far in µs, including start-up."""
    return sum(manager.health.total_worker_time(sim.now) for manager in managers(sim))


@memoize()
def count_waiting(sim: ScalingRun) -> int:
    """Return the number of waiting tasks: in the queues and, according to the plan, at the workers."""
    now = sim.now
    loads = [plan.peek_load(now, one.dispatcher.slack) for one in managers(sim) for plan in one.plans.values()]
    queued = sum(manager.dispatcher.waiting for manager in {*managers(sim), coordinator(sim)})
    return queued + sum(load - 1 for load in loads if load)


def count_queued(sim: ScalingRun) -> int:
    """Return the number of waiting tasks for the views.

    The plan behind `count_waiting` ignores network delay. Without a central queue, the rows show the workers' own
    queues, so count those. The plan still applies to a worker whose row shows no queue, such as a crashed one.
    """
    if coordinator(sim).dispatcher.has_central_queue:
        return count_waiting(sim)
    queued = sum(manager.dispatcher.waiting for manager in {*managers(sim), coordinator(sim)})
    for manager, record in worker_records(sim):
        plan = manager.plans[record.id]
        if plan.is_ready and not plan.stalled and sim.is_up(record.id):
            queued += len(cast("Worker", sim.agents[record.id]).waiting)
        else:
            queued += max(0, plan.peek_load(sim.now, manager.dispatcher.slack) - 1)
    return queued


def oldest_arrival(sim: ScalingRun) -> int:
    """Return when the oldest task that has never been assigned arrived (µs), or the present time."""
    return min([task.since for task in coordinator(sim).open.values() if not task.attempts], default=sim.now)


def count_unaccepted(sim: ScalingRun) -> int:
    """Return the number of due tasks that have not reached the coordinator."""
    accepted = coordinator(sim).intake.accepted
    return sum(task not in accepted for task in clients(sim).pending)


def count_stranded(sim: ScalingRun) -> int:
    """Return the number of unaccepted tasks that are too old to be merely in flight."""
    accepted = coordinator(sim).intake.accepted
    pending = clients(sim).pending.values()
    return sum(submit.task not in accepted and sim.now - submit.arrived > MAX_TRANSIT_US for submit in pending)


def all_arrived(sim: ScalingRun) -> bool:
    """Return whether no further task will reach the coordinator."""
    client = clients(sim)
    return client.id in sim.lifecycle.left or (client.closed and not count_unaccepted(sim))


def is_finished(sim: ScalingRun) -> bool:
    """Return whether every task has arrived and ended."""
    return not coordinator(sim).open and all_arrived(sim)


def routing(sim: ScalingRun) -> str:
    """Return the current routing rule, which all managers share."""
    return managers(sim)[0].dispatcher.routing


@memoize()
def open_arrivals(sim: ScalingRun) -> list[int]:
    """Return when each unfinished task was due (µs), including those that the coordinator has not accepted."""
    accepted = coordinator(sim).intake.accepted
    unaccepted = [submit.arrived for task, submit in clients(sim).pending.items() if task not in accepted]
    return [task.since for task in coordinator(sim).open.values()] + unaccepted


def count_unfinished(sim: ScalingRun) -> int:
    """Return the number of tasks that are due and have not ended."""
    return len(coordinator(sim).open) + count_unaccepted(sim)


@memoize()
def waiting_arrivals(sim: ScalingRun) -> list[int]:
    """Return when each task that has not started arrived (µs), in the queueing model, which ignores network delay."""
    first, now = coordinator(sim), sim.now
    tasks = [task for task in first.open.values() if task.worker == NO_WORKER or task.start > now]
    if sim.params.lead_count:  # the team leads plan the starts
        planned = [task for lead in managers(sim) for task in lead.open.values()]
        ids = {task.id for task in planned if task.worker == NO_WORKER or task.start > now}
        tasks = [task for task in first.open.values() if task.worker == NO_WORKER or task.id in ids]
    resent = [
        one.arrived for task, one in clients(sim).pending.items() if one.waited and task not in first.intake.accepted
    ]
    return [task.arrived for task in tasks] + resent
