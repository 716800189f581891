"""The invariants of the scheduling scenario."""

from collections.abc import Iterator
from typing import Any

from engine.base.duration import SECOND, format_duration
from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import Harm, Work
from engine.protocols.sequences import Numbers
from engine.runtime.observers.invariants import NOT_CHECKED
from engine.runtime.trace.trace import Noted
from scenarios.common.tasks import Task
from scenarios.scheduling.protocol import notes
from scenarios.scheduling.protocol.fleet import Fleet
from scenarios.scheduling.protocol.messages import SCHEDULER
from scenarios.scheduling.protocol.scheduler import Scheduler
from scenarios.scheduling.protocol.worker import Worker
from scenarios.scheduling.queries import cluster, counters
from scenarios.scheduling.queries.cluster import scheduler_of
from scenarios.scheduling.queries.run import SchedulingRun

MAX_ADMISSION_DELAY = 10 * SECOND  # far more than a slow clock can explain


def measure_work(sim: SchedulingRun) -> Work:
    """Count the tasks that are done or unfinished. Tasks also arrive while the scheduler is not running."""
    scheduler = scheduler_of(sim)
    is_blocked = scheduler.workload.next_time is not None and not sim.is_up(SCHEDULER)
    waiting = cluster.unfinished(sim) or (None if is_blocked else 0)
    harms = (Harm("deadline", "missed", counters.LATE.value(sim) + cluster.overdue(sim)),)
    return Work("task", "marked done", counters.DONE.value(sim), waiting, 5 * sim.params.size, harms)


class SchedulingInvariants(Scenario):
    """The guarantees of the scheduler, under every policy."""

    fleet: Fleet

    @safety(notes.Completed)
    def completed_once(self, sim: SchedulingRun, noted: Noted[notes.Completed], memory: dict[Any, Any]) -> str:
        """the scheduler accepts one result for each task"""
        if "completed" not in memory:
            memory["completed"] = Numbers()
        return "" if memory["completed"].add(noted.data.number) else f"{noted.data.task} was completed twice"

    @safety(notes.Started)
    def capabilities_match(self, sim: SchedulingRun, noted: Noted[notes.Started], memory: dict[Any, Any]) -> str:
        """a task runs only on a worker that has its required capabilities"""
        task = _running_task(sim, noted.agent)
        if not task.capabilities or self.fleet.spec(noted.agent).can_run(task):
            return ""
        return f"{sim.names[noted.agent]} runs {task.id}, which requires {'+'.join(task.capabilities)}"

    @safety(notes.Started)
    def dependencies_first(self, sim: SchedulingRun, noted: Noted[notes.Started], memory: dict[Any, Any]) -> str:
        """a task starts only after its dependencies are done"""
        task = _running_task(sim, noted.agent)
        for dependency, _ in task.dependencies:
            if dependency in scheduler_of(sim).tasks:
                return f"{task.id} started before its dependency {dependency} was done"
        return ""

    @safety(notes.Finished, notes.Completed)
    def done_by_a_worker(
        self, sim: SchedulingRun, noted: Noted[notes.Finished | notes.Completed], memory: dict[Any, Any]
    ) -> str:
        """a result is accepted only from a worker that has run the task to its end"""
        task = noted.data.task
        if isinstance(noted.data, notes.Finished):
            if task in scheduler_of(sim).tasks:
                memory.setdefault(task, []).append(noted.agent)
            return NOT_CHECKED
        worker = noted.data.worker
        return "" if worker in memory.pop(task, ()) else f"{task} is done, but {sim.names[worker]} never finished it"

    @durability
    def state_is_durable(self, sim: SchedulingRun, agent: Agent) -> Iterator[str]:
        """the scheduler keeps its unfinished tasks and their dependencies in a crash"""
        if isinstance(agent, Scheduler):
            yield from [f"the task {task}" for task in agent.tasks]
            for task, dependents in agent.backlog.dependents.items():
                yield from [f"the dependency of {dependent} on {task}" for dependent in dependents]

    @liveness(work=measure_work)
    def all_tasks_done(self, sim: SchedulingRun) -> str:
        """every task is eventually admitted and done; in an endless run, none is overdue"""
        scheduler = scheduler_of(sim)
        arrival = scheduler.workload.next_time
        if arrival is not None and arrival < sim.now - MAX_ADMISSION_DELAY and SCHEDULER not in sim.lifecycle.left:
            return f"a task that arrived at {format_duration(arrival)} has not been admitted"
        not_due = cluster.not_yet_due(sim) if self.is_endless else set()
        unfinished = scheduler.backlog.added - counters.DONE.value(sim) - len(not_due)
        if unfinished <= 0:
            return ""
        oldest = next((task_id for task_id in scheduler.tasks if task_id not in not_due), None)
        return f"{plural(unfinished, 'task')} unfinished" + (f"; the oldest is {oldest}" if oldest else "")


def _running_task(sim: SchedulingRun, agent: int) -> Task:
    worker = sim.agents[agent]
    assert isinstance(worker, Worker) and worker.task is not None
    return worker.task
