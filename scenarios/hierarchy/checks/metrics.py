"""The metrics of the hierarchy scenario, and the observers that feed them."""

from __future__ import annotations

from typing import Any, cast

from engine.base.duration import SECOND
from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import counter, hears, metric, sees
from engine.declarations.latency import mean_with_open
from engine.declarations.recent import Ratio
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from engine.views.main_metrics import without_makespan
from scenarios.common import busy_time
from scenarios.hierarchy.protocol import notes
from scenarios.hierarchy.protocol.layout import Layout
from scenarios.hierarchy.protocol.messages import Order, Result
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
        sim.meters.count("done", noted.data.count)
        sim.meters.count("late", noted.data.late)

    @hears(notes.JobDone)
    def record_job(self, sim: HierarchyRun, noted: Noted[notes.JobDone]) -> None:
        meters = sim.meters
        meters.count("jobs")
        meters.count("job work", noted.data.work)
        meters.count("job time", noted.data.duration)
        meters.gauge("last job end", noted.time)

    @hears(notes.MemberLost, notes.OrderOverdue, notes.Released, notes.Inherited, notes.Shared)
    def count_reassigned(self, sim: HierarchyRun, noted: Noted[notes.AboutTasks]) -> None:
        sim.meters.count("reassigned", noted.data.count)

    @sees(Order, Result)
    def count_message(self, sim: HierarchyRun, sender: int, message: Any) -> None:
        sim.meters.count("work messages")

    @metric(unit="s", theory="d(bs + 2L) + w for each job")
    def makespan(self, sim: HierarchyRun) -> float | None:
        """time from the start to the end of the latest job"""
        return sim.meters.gauges["last job end"] / SECOND if self.jobs_done(sim) else None

    work_messages = counter(
        "work messages", "orders and results sent", unit="messages", theory="2(b + … + b^d) for each job"
    )

    @metric(theory="at most 1/((1 − p) + p/N), by Amdahl's law", cumulative=True)
    def speedup(self, sim: HierarchyRun) -> float | None:
        """time that one worker would need for the finished jobs, over the time that they took"""
        time = sim.meters.value("job time")
        return sim.meters.value("job work") / time if time else None

    @metric(is_share=True, recent=Ratio(_busy_totals))
    def utilisation(self, sim: HierarchyRun) -> float | None:
        """share of the workers' time spent on tasks"""
        until = int(sim.meters.gauges.get("last job end", 0)) if root_of(sim).is_finished else sim.now
        return busy_time.utilisation(sim, self.layout.workers, until)

    reassigned = counter("reassigned", "tasks moved to another member, after a failure or to share work", unit="tasks")
    done = counter("done", "tasks whose result has reached the root", unit="tasks", counts_operations=True)

    @metric(unit="jobs", cumulative=True)
    def jobs_done(self, sim: HierarchyRun) -> int:
        """jobs whose result the root has combined"""
        return sim.meters.value("jobs")

    @metric(unit="s", theory="d(bs + 2L) + w", cumulative=True)
    def job_time(self, sim: HierarchyRun) -> float | None:
        """mean duration of a job"""
        job, done = root_of(sim).job, self.jobs_done(sim)
        mean = sim.meters.value("job time") / SECOND / done if done else None
        return mean_with_open(sim, mean, done, () if job is None else (job.started_at,))

    @metric(unit="tasks", cumulative=True)
    def missed_deadlines(self, sim: HierarchyRun) -> int:
        """tasks whose result reached the root late, or is overdue; only a task file has deadlines"""
        root = root_of(sim)
        tasks = root.job.tasks.values() if root.job else ()
        return sim.meters.value("late") + sum(task.is_late(sim.now) and task.id not in root.values for task in tasks)

    def metric_views(self, sim: HierarchyRun) -> tuple[MetricView, ...]:
        """Return the rows of the metrics that apply to this run."""
        return without_makespan(super().metric_views(sim), is_endless=self.is_endless)
