"""The root, which decomposes one job after another and combines their results.

It delegates a task of a file once the task has arrived and its dependencies are done. At most 64 tasks per initial
worker are delegated at a time.
"""

from heapq import heappop, heappush
from typing import Any

from engine.declarations.display import AgentDisplay, Field
from scenarios.hierarchy.protocol import notes
from scenarios.hierarchy.protocol.delegator import Delegator, urgency
from scenarios.hierarchy.protocol.jobs import Job, JobSource
from scenarios.hierarchy.protocol.params import MAX_SUBTASKS, HierarchyParams

SERIAL_PART = "finish serial part"  # the name of the work timer


class Root(Delegator):
    """The root has no successor, so it keeps its job and its team on disk. It delegates each task when it is ready."""

    durable = (*Delegator.durable, "jobs", "job", "tasks", "values", "team")

    jobs: JobSource  # set by the scenario
    display = AgentDisplay(
        Field(
            "job",
            "the number of the current job",
            format=lambda value, formatter: formatter.text(value and value.number),
        ),
        Field(
            "phase",
            "the serial or the parallel part of the job",
            lambda agent: agent.job and ("parallel" if agent.job.is_decomposed else "serial"),
        ),
        *Delegator.display.fields,
        timers={SERIAL_PART: "serial part of the job", "release arrivals": "next task arrival"},
    )

    def __init__(self, params: HierarchyParams) -> None:
        super().__init__(params)
        self.job: Job | None = None
        self._max_delegated = MAX_SUBTASKS * self._layout.workers  # limits the size of orders and reports

    @property
    def is_finished(self) -> bool:
        """Whether all jobs are done and no more will come."""
        return self.job is None and self.jobs.remaining == 0

    def on_start(self) -> None:
        super().on_start()
        self.resume()

    def on_restart(self) -> None:
        super().on_restart()
        self.resume()

    def on_timer(self, name: Any) -> None:
        if name == "tick":
            self.tick()
        elif name == SERIAL_PART:
            self.finish_serial_part()
        elif name == "release arrivals":
            self.release_arrivals()
        else:
            super().on_timer(name)

    def tick(self) -> None:
        """Check the team."""
        self.check_team()
        self.ctx.set_timer("tick", self._interval)

    def resume(self) -> None:
        """Continue the current job, or start the next one."""
        if self.job is None:
            self.job = self.jobs.next_job(self.ctx.true_time)
            if self.job is None:
                return
            self.values = {}
            self.ctx.note(notes.JobStarted(len(self.job.tasks), self.job.number))
        if self.job.is_decomposed:
            self.release_arrivals()
        else:
            self.ctx.work(SERIAL_PART, self.job.serial_work)

    def finish_serial_part(self) -> None:
        """Start the parallel part of the job."""
        assert self.job is not None
        self.job.is_decomposed = True
        self.job.backlog.add(self.job.tasks.values())
        self.release_arrivals()

    def release_arrivals(self) -> None:
        """Delegate the tasks that have arrived, and set the timer for the next arrival."""
        assert self.job is not None
        backlog, now = self.job.backlog, self.ctx.true_time
        self.delegate_ready(self.job, backlog.advance(now))
        if backlog.next_arrival is not None:
            self.ctx.set_timer("release arrivals", backlog.next_arrival - now)

    def delegate_ready(self, job: Job, task_ids: list[str]) -> None:
        """Add tasks to those that are ready, and delegate the most urgent ones."""
        for task_id in task_ids:
            job.released += 1
            heappush(job.ready, (urgency(job.tasks[task_id]), job.released, task_id))
        while job.ready and len(self.tasks) < self._max_delegated:
            task_id = heappop(job.ready)[2]
            self.tasks[task_id] = job.tasks[task_id]
        self.delegate()

    def results_arrived(self, task_ids: list[str]) -> None:
        job, now = self.job, self.ctx.true_time
        assert job is not None
        late = sum([self.tasks.pop(task_id).is_late(now) for task_id in task_ids])
        self.ctx.note(notes.TasksDone(len(task_ids), late))
        if not self.is_complete(job):
            self.delegate_ready(job, [ready for task_id in task_ids for ready in job.backlog.finish(task_id)])
            return
        work = job.serial_work + sum(task.size for task in job.tasks.values())
        self.ctx.note(notes.JobDone(job.number, sum(self.values.values()), now - job.started_at, work))
        self.job = None
        self.resume()

    def is_complete(self, job: Job) -> bool:
        """Return whether every task of `job` has a result."""
        return len(self.values) == len(job.tasks)
