"""The invariants of the hierarchy scenario."""

from collections.abc import Iterator
from typing import Any

from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, one_of, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import Harm, Work
from engine.runtime.observers.invariants import NOT_CHECKED
from engine.runtime.trace.trace import Noted
from scenarios.hierarchy.checks.theory import job_time
from scenarios.hierarchy.protocol import notes
from scenarios.hierarchy.protocol.jobs import value_of
from scenarios.hierarchy.protocol.member import Member
from scenarios.hierarchy.protocol.root import Root
from scenarios.hierarchy.protocol.worker import Worker
from scenarios.hierarchy.queries import counters
from scenarios.hierarchy.queries.cluster import root_of
from scenarios.hierarchy.queries.run import HierarchyRun

OVERDUE_JOB_TIMES = 2


def measure_work(sim: HierarchyRun) -> Work:
    """Count the tasks whose result has reached the root, and the other tasks of a job that it has prepared."""
    root = root_of(sim)
    job = root.job if root.job and root.job.is_decomposed else None
    waiting = 0 if root.is_finished else None if job is None else len(job.tasks) - len(root.values)
    harms = (Harm("deadline", "missed", counters.LATE.value(sim)),)
    done = counters.DONE.value(sim)
    return Work("task", "returned to root", done, waiting, 3 * sim.params.work, harms, waiting_label="not returned")


class HierarchyInvariants(Scenario):
    """The guarantees of the root and of the chain of leads."""

    @safety(notes.JobDone)
    def correct_result(self, sim: HierarchyRun, noted: Noted[notes.JobDone], memory: dict[Any, Any]) -> str:
        """the result of a job is the sum of its tasks' correct results, each counted once"""
        job = root_of(sim).job
        assert job is not None
        correct = sum(map(value_of, job.tasks))
        return "" if noted.data.total == correct else f"job {job.number} gave {noted.data.total:,}, not {correct:,}"

    @safety(notes.LeadChanged)
    def no_reporting_cycle(self, sim: HierarchyRun, noted: Noted[notes.LeadChanged], memory: dict[Any, Any]) -> str:
        """the chain of leads from any agent ends at the root"""
        chain = [noted.agent]
        while isinstance(member := sim.agents[chain[-1]], Member):
            if member.lead in chain:
                return f"{' → '.join(map(sim.name_of, [*chain, member.lead]))} is a cycle"
            chain.append(member.lead)
        return ""

    @safety(notes.JobStarted, notes.JobDone)
    def jobs_in_order(
        self, sim: HierarchyRun, noted: Noted[notes.JobStarted | notes.JobDone], memory: dict[Any, Any]
    ) -> str:
        """the root starts and finishes each job once, one after another"""
        job = root_of(sim).job
        assert job is not None
        step = "starts" if isinstance(noted.data, notes.JobStarted) else "finishes"
        due, number = memory.get("next", ("starts", 1))
        memory["next"] = ("finishes", number) if step == "starts" else ("starts", number + 1)
        return "" if (step, job.number) == (due, number) else f"job {job.number} {step} before job {number} {due}"

    @safety(notes.TaskStarted)
    def dependencies_first(self, sim: HierarchyRun, noted: Noted[notes.TaskStarted], memory: dict[Any, Any]) -> str:
        """a task starts only after the root has the results of its dependencies"""
        worker = one_of(Worker, sim, noted.agent)
        task, root = worker.tasks[worker.running], root_of(sim)
        if root.job is None or task.id not in root.job.tasks:
            return NOT_CHECKED  # The worker repeats a task of an earlier job.
        missing = next((one.task for one in task.dependencies if one.task not in root.values), None)
        return "" if missing is None else f"{task.id} started before its dependency {missing} was done"

    @durability
    def state_is_durable(self, sim: HierarchyRun, agent: Agent) -> Iterator[str]:
        """the root keeps its job and the results that it has collected in a crash"""
        if isinstance(agent, Root) and agent.job is not None:
            yield f"job {agent.job.number}"
            yield from [f"the result of {task}" for task in agent.values]
            yield from [f"the task {task}" for task in agent.tasks]

    @liveness(work=measure_work)
    def all_jobs_done(self, sim: HierarchyRun) -> str:
        """every job eventually finishes, unless the root or all workers have left; in an endless run, none is
        overdue
        """
        root = root_of(sim)
        present = {sim.lifecycle.roles[agent] for agent in sim.present()}
        if root.is_finished or not present >= {"root", "worker"}:
            return ""
        if root.job is None:
            return f"job {root.jobs.started + 1} has not started"
        # Under an endless load some job is always unfinished, so only an overdue one counts.
        if self.is_endless and sim.now - root.job.started_at < OVERDUE_JOB_TIMES * job_time(sim.params) * SECOND:
            return ""
        return f"job {root.job.number} has {plural(len(root.job.tasks) - len(root.values), 'unfinished task')}"
