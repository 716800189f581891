"""The invariants of the scaling scenario."""

from collections.abc import Iterator
from typing import Any

from engine.base.duration import SECOND, format_duration
from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import LONGEST_EXPONENTIAL, Harm, Work
from engine.protocols.sequences import Numbers
from engine.runtime.observers.invariants import NOT_CHECKED
from engine.runtime.trace.trace import Noted
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.client import Client
from scenarios.scaling.protocol.manager.coordinator import Coordinator
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster, counters, task_times
from scenarios.scaling.queries.run import ScalingRun

MAX_SUBMISSION_DELAY = 10 * SECOND  # far more than a slow clock can explain

# The noun and verb of each harm
SHED_TASKS = ("task", "shed")
DEAD_LETTERS = ("task", "dead-lettered")
TIMEOUTS = ("task", "timed out")


def measure_work(sim: ScalingRun) -> Work:
    """Count the tasks that are done, and those that wait at the coordinator or on the way to it.

    A result that comes after its client's timeout is useless.
    """
    waiting = cluster.count_unfinished(sim)
    gap = sim.params.startup + LONGEST_EXPONENTIAL / sim.params.service_rate
    harms = (
        Harm(*DEAD_LETTERS, counters.LOST.value(sim)),
        Harm(*SHED_TASKS, cluster.coordinator(sim).sizing.shed),
        Harm(*TIMEOUTS, counters.TIMEOUTS.value(sim)),
    )
    verb, done = "completed", task_times.count_done(sim)
    if sim.params.has_client_timeout:
        verb, done = "completed in time", counters.SUCCESSES.value(sim)
    return Work(
        "task", verb, done, waiting, gap, harms, delay=counters.LATENCY.name, open_arrivals=cluster.open_arrivals
    )


class ScalingInvariants(Scenario):
    """The guarantees of the coordinator and of the autoscaler."""

    params: ScalingParams

    @safety(notes.Done, notes.DeadLetter, notes.Shed)
    def done_once(
        self, sim: ScalingRun, noted: Noted[notes.Done | notes.DeadLetter | notes.Shed], memory: dict[Any, Any]
    ) -> str:
        """only accepted tasks end, each at most once; a task may still run again if its result is lost or late"""
        task = noted.data.task
        coordinator = cluster.coordinator(sim)
        if task not in coordinator.intake.accepted:
            return f"task {task} ended but was never accepted"
        if task in coordinator.open:
            return f"task {task} ended but is still open"
        is_first = memory.setdefault("ended", Numbers()).add(task)
        return "" if is_first else f"task {task} ended twice"

    @safety(notes.Executed, notes.Done, notes.DeadLetter)
    def done_by_a_worker(
        self, sim: ScalingRun, noted: Noted[notes.Executed | notes.Done | notes.DeadLetter], memory: dict[Any, Any]
    ) -> str:
        """a result is accepted only if a worker has run the task"""
        task = noted.data.task
        if isinstance(noted.data, notes.Executed):
            if task in cluster.coordinator(sim).open:
                memory.setdefault(task, []).append(noted.agent)
            return NOT_CHECKED
        run_by = memory.pop(task, ())
        if isinstance(noted.data, notes.DeadLetter):
            return NOT_CHECKED
        worker = sim.agents[noted.data.worker] if 0 <= noted.data.worker < len(sim.agents) else None
        if not isinstance(worker, Worker):
            return f"task {task} is done, but its result names no worker"
        return "" if worker.id in run_by else f"task {task} is done, but {worker.name} never ran it"

    @safety(notes.Done, notes.DeadLetter, notes.Closed)
    def none_lost(
        self, sim: ScalingRun, noted: Noted[notes.Done | notes.DeadLetter | notes.Closed], memory: dict[Any, Any]
    ) -> str:
        """every task that arrived is done, dead-lettered, shed, open at the coordinator, or still at its client"""
        return _missing_tasks(sim)

    @safety(notes.Pool)
    def pool_within_bounds(self, sim: ScalingRun, noted: Noted[notes.Pool], memory: dict[Any, Any]) -> str:
        """the pool never exceeds its maximum, and the desired size stays within the bounds"""
        pool = noted.data
        low, high = self.params.pool_size_bounds(noted.agent)
        if pool.size > high:
            return f"the pool has {pool.size} workers, but the maximum is {high}"
        return "" if low <= pool.wanted <= high else f"the desired size {pool.wanted} is outside {low} to {high}"

    @safety(notes.Drained)
    def drained_empty(self, sim: ScalingRun, noted: Noted[notes.Drained], memory: dict[Any, Any]) -> str:
        """a worker that is scaled down leaves with no assigned tasks"""
        for manager in cluster.managers(sim):
            open_tasks = [manager.open[task] for task in noted.data.held if task in manager.open]
            assigned = {task.id for task in open_tasks if task.worker == noted.agent}
            if noted.agent in manager.plans:
                assigned |= manager.plans[noted.agent].tasks.keys()
            if assigned:
                return f"{sim.names[noted.agent]} leaves with {plural(len(assigned), 'task')} from {manager.name}"
        return ""

    @safety(notes.Retry, notes.DeadLetter)
    def retried_before_dead_letter(
        self, sim: ScalingRun, noted: Noted[notes.Retry | notes.DeadLetter], memory: dict[Any, Any]
    ) -> str:
        """a task is dead-lettered exactly when it has used all its retries"""
        if isinstance(note := noted.data, notes.Retry):
            return "" if note.attempt <= self.params.retries else f"task {note.task} has no retry {note.attempt}"
        task, attempts = note.task, note.attempts
        return "" if attempts > self.params.retries else f"task {task} was given up after {plural(attempts, 'attempt')}"

    @durability
    def state_is_durable(self, sim: ScalingRun, agent: Agent) -> Iterator[str]:
        """the coordinator keeps its tasks and workers in a crash, and the clients their unanswered tasks"""
        if isinstance(agent, Coordinator):
            yield f"the ids of {plural(len(agent.intake.accepted), 'accepted task')}"
            yield from [f"task {task}" for task in agent.open]
            yield from [f"its record of {worker.name}" for worker in agent.records.values()]
        elif isinstance(agent, Client):
            yield from [f"task {task}" for task in agent.pending]

    @liveness(work=measure_work)
    def all_tasks_end(self, sim: ScalingRun) -> str:
        """every task is eventually done, dead-lettered or shed"""
        if open_tasks := cluster.coordinator(sim).open:
            return f"{plural(len(open_tasks), 'task')} unfinished; the oldest is task {min(open_tasks)}"
        client = cluster.clients(sim)
        if client.id in sim.lifecycle.left:
            return ""
        if at_clients := cluster.count_unaccepted(sim):
            return f"{plural(at_clients, 'task')} not yet accepted by the coordinator"
        if self.params.loop == "closed" and client.pending:
            return f"the user of task {min(client.pending)} still waits for its result"
        if client.load.next_at is not None and client.load.next_at < sim.now - MAX_SUBMISSION_DELAY:
            return f"a task that arrived at {format_duration(client.load.next_at)} has not been submitted"
        return _missing_tasks(sim)


def _missing_tasks(sim: ScalingRun) -> str:
    """Describe any difference between the tasks that have arrived and those that are accounted for."""
    arrived, coordinator = cluster.clients(sim).arrived, cluster.coordinator(sim)
    at_clients = cluster.count_unaccepted(sim)
    ended = task_times.count_done(sim) + counters.LOST.value(sim) + coordinator.sizing.shed
    if (accounted := ended + len(coordinator.open) + at_clients) != arrived:
        return f"{arrived} tasks arrived, but {accounted} are accounted for"
    known = len(coordinator.intake.accepted) + at_clients
    return "" if known == arrived else f"{arrived} tasks arrived, but {known} are accepted or at the clients"
