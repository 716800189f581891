"""The metrics of the hierarchy scenario, and the observers that feed them."""

from typing import Any, cast

from engine.base.duration import SECOND
from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import Row, counter, hears, metric, sees
from engine.declarations.latency import mean_with_open
from engine.declarations.recent import Ratio
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from engine.views.main_metrics import without_makespan
from scenarios.common import busy_time
from scenarios.hierarchy.protocol import notes
from scenarios.hierarchy.protocol.layout import Layout
from scenarios.hierarchy.protocol.messages import Order, Result
from scenarios.hierarchy.queries import counters
from scenarios.hierarchy.queries.cluster import root_of
from scenarios.hierarchy.queries.run import HierarchyRun


def _busy_totals(sim: HierarchyRun) -> tuple[int, int]:
    return busy_time.totals(sim, cast("HierarchyMetrics", sim.scenario).layout.workers, sim.now)


class HierarchyMetrics(Scenario):
    """The jobs that are done, their duration and their messages."""

    layout: Layout

    @hears(notes.TaskStarted)
    def record_start(self, sim: HierarchyRun, noted: Noted[notes.TaskStarted]) -> None:
        busy_time.start(sim, noted.agent)

    @hears(notes.TaskStopped, "crash", "leave", "failed")
    def record_stop(self, sim: HierarchyRun, noted: Noted) -> None:
        busy_time.stop(sim, noted.agent)

    @hears(notes.TasksDone)
    def count_tasks(self, sim: HierarchyRun, noted: Noted[notes.TasksDone]) -> None:
        counters.DONE.add(sim, noted.data.count)
        counters.LATE.add(sim, noted.data.late)

    @hears(notes.JobDone)
    def record_job(self, sim: HierarchyRun, noted: Noted[notes.JobDone]) -> None:
        counters.JOBS.add(sim)
        counters.JOB_WORK.add(sim, noted.data.work)
        counters.JOB_TIME.add(sim, noted.data.duration)
        counters.LAST_JOB_END.set(sim, noted.time)

    @hears(notes.MemberLost, notes.OrderOverdue, notes.Released, notes.Inherited, notes.Shared)
    def count_reassigned(self, sim: HierarchyRun, noted: Noted[notes.AboutTasks]) -> None:
        counters.REASSIGNED.add(sim, noted.data.count)

    @sees(Order, Result)
    def count_message(self, sim: HierarchyRun, sender: int, message: Any) -> None:
        counters.WORK_MESSAGES.add(sim)

    @metric(unit="s", theory="d(bs + 2L) + w for each job", row=Row("makespan"))
    def makespan(self, sim: HierarchyRun) -> float | None:
        """time from the start to the end of the latest job"""
        return counters.LAST_JOB_END.value(sim, 0) / SECOND if self.jobs_done(sim) else None

    work_messages = counter(
        counters.WORK_MESSAGES,
        "orders and results sent",
        unit="messages",
        theory="2(b + … + b^d) for each job",
        row=Row("work messages"),
    )

    @metric(theory="at most 1/((1 − p) + p/N), by Amdahl's law", cumulative=True, row=Row("speedup", place=2))
    def speedup(self, sim: HierarchyRun) -> float | None:
        """time that one worker would need for the finished jobs, over the time that they took"""
        time = counters.JOB_TIME.value(sim)
        return counters.JOB_WORK.value(sim) / time if time else None

    @metric(is_share=True, recent=Ratio(_busy_totals), row=Row("utilization"))
    def utilisation(self, sim: HierarchyRun) -> float | None:
        """share of the workers' time spent on tasks"""
        until = int(counters.LAST_JOB_END.value(sim, 0)) if root_of(sim).is_finished else sim.now
        return busy_time.utilisation(sim, self.layout.workers, until)

    reassigned = counter(
        counters.REASSIGNED,
        "tasks moved to another member, after a failure or to share work",
        unit="tasks",
        row=Row("tasks reassigned", short_label="reassigned"),
    )
    done = counter(
        counters.DONE,
        "tasks whose result has reached the root",
        unit="tasks",
        counts_operations=True,
        row=Row("tasks done", place=1, in_summary=False),
    )

    jobs_done = counter(counters.JOBS, "jobs whose result the root has combined", unit="jobs", row=Row("jobs done"))

    @metric(unit="s", theory="d(bs + 2L) + w", cumulative=True, row=Row("job time"))
    def job_time(self, sim: HierarchyRun) -> float | None:
        """mean duration of a job"""
        job, done = root_of(sim).job, self.jobs_done(sim)
        mean = counters.JOB_TIME.value(sim) / SECOND / done if done else None
        return mean_with_open(sim, mean, done, () if job is None else (job.started_at,))

    @metric(unit="tasks", cumulative=True, row=Row("deadlines missed", short_label="missed"))
    def missed_deadlines(self, sim: HierarchyRun) -> int:
        """tasks whose result reached the root late, or is overdue; only a task file has deadlines"""
        root = root_of(sim)
        tasks = root.job.tasks.values() if root.job else ()
        return counters.LATE.value(sim) + sum(task.is_late(sim.now) and task.id not in root.values for task in tasks)

    def metric_views(self, sim: HierarchyRun) -> tuple[MetricView, ...]:
        """Return the rows of the metrics that apply to this run."""
        return without_makespan(super().metric_views(sim), is_endless=self.is_endless)
