"""The metrics of the scheduling scenario, and the observers that feed them."""

from typing import Any

from engine.base.duration import SECOND
from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import Row, counter, hears, metric, sees
from engine.declarations.recent import Ratio
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from engine.views.main_metrics import without_makespan
from scenarios.common import busy_time
from scenarios.scheduling.protocol import notes
from scenarios.scheduling.protocol.fleet import Fleet
from scenarios.scheduling.protocol.messages import Assign, Cancel, Result
from scenarios.scheduling.protocol.params import SchedulingParams
from scenarios.scheduling.queries import cluster, counters, history
from scenarios.scheduling.queries.history import Outcome
from scenarios.scheduling.queries.run import SchedulingRun

_OUTCOMES = {"finished": Outcome.FINISHED, "preempted": Outcome.PREEMPTED}


def _busy_totals(sim: SchedulingRun) -> tuple[float, float]:
    return busy_time.totals(sim, sim.params.workers, sim.now)


class SchedulingMetrics(Scenario):
    """The tasks that are done or late, and what they cost."""

    params: SchedulingParams
    fleet: Fleet

    @hears(notes.Started)
    def record_start(self, sim: SchedulingRun, noted: Noted[notes.Started]) -> None:
        history.start_run(sim, noted.agent, noted.data.task)

    @hears(notes.Finished, notes.Preempted, notes.Abandoned, "crash", "leave", "failed")
    def record_stop(self, sim: SchedulingRun, noted: Noted) -> None:
        history.end_run(sim, noted.agent, _OUTCOMES.get(noted.kind, Outcome.LOST), self.fleet)

    @hears(notes.Completed)
    def record_completion(self, sim: SchedulingRun, noted: Noted[notes.Completed]) -> None:
        counters.DONE.add(sim)
        counters.LAST_COMPLETION.set(sim, noted.time)
        counters.MAX_RESPONSE.set(sim, max(noted.data.response, counters.MAX_RESPONSE.value(sim, 0)))

    @hears(notes.FinishedLate)
    def count_late(self, sim: SchedulingRun, noted: Noted[notes.FinishedLate]) -> None:
        counters.LATE.add(sim)

    @hears(notes.WorkerDead, notes.WorkerUnreachable, notes.WorkerSlow, notes.WorkerRestarted, notes.WorkerLeft)
    def count_rebalanced(self, sim: SchedulingRun, noted: Noted[notes.Rebalancing]) -> None:
        counters.REBALANCED.add(sim, noted.data.tasks)

    @sees(Assign, Cancel, Result)
    def count_message(self, sim: SchedulingRun, sender: int, message: Any) -> None:
        counters.WORK_MESSAGES.add(sim)

    done = counter(
        counters.DONE,
        "tasks whose result the scheduler has accepted",
        unit="tasks",
        counts_operations=True,
        row=Row("done", in_summary=False),
    )

    @metric(
        unit="tasks",
        theory="none for a schedulable set of periodic tasks",
        cumulative=True,
        row=Row("deadlines missed", short_label="missed"),
    )
    def missed_deadlines(self, sim: SchedulingRun) -> int:
        """tasks that were completed late, or are unfinished after their deadline"""
        return counters.LATE.value(sim) + cluster.overdue(sim)

    @metric(unit="s", theory="the critical path and Graham's bound, for a task file", row=Row("makespan"))
    def makespan(self, sim: SchedulingRun) -> float | None:
        """time from the start to the latest completion"""
        return counters.LAST_COMPLETION.value(sim, 0) / SECOND if self.done(sim) else None

    @metric(
        theory="Σ 1/k² on average for an optimal assignment, Σ 1/k for a greedy one",
        cumulative=True,
        row=Row("cost", in_summary=False),  # a fault may lower it, by moving tasks to cheaper workers
    )
    def cost(self, sim: SchedulingRun) -> float:
        """busy seconds times the worker's price, including lost work"""
        return history.total_cost(sim, self.fleet)

    @metric(theory="Σ C/T for periodic tasks", is_share=True, recent=Ratio(_busy_totals), row=Row("utilization"))
    def utilisation(self, sim: SchedulingRun) -> float | None:
        """share of the workers' time spent on tasks"""
        return busy_time.utilisation(sim, self.params.workers, cluster.elapsed(sim))

    rebalanced = counter(
        counters.REBALANCED,
        "tasks taken from workers that failed, left or were slow",
        unit="tasks",
        row=Row("tasks rebalanced", short_label="rebalanced"),
    )

    @metric(unit="s", theory="response-time analysis for fixed priorities", cumulative=True, row=Row("max response"))
    def max_response(self, sim: SchedulingRun) -> float | None:
        """longest time from a task's arrival to its completion"""
        longest = max(counters.MAX_RESPONSE.value(sim, 0), cluster.oldest_age(sim))
        return longest / SECOND if longest or self.done(sim) else None

    stolen = counter(
        notes.Stole, "tasks that an idle worker took from another's queue", unit="tasks", row=Row("tasks stolen")
    )
    work_messages = counter(
        counters.WORK_MESSAGES, "assignments, cancellations and results sent", unit="messages", row=Row("work messages")
    )

    def metric_views(self, sim: SchedulingRun) -> tuple[MetricView, ...]:
        """Return the rows of the metrics that apply to this run. With work stealing, `stolen` comes first."""
        rows = without_makespan(super().metric_views(sim), is_endless=self.is_endless)
        if self.params.policy == "work-stealing":
            return tuple(sorted(rows, key=lambda row: row.name != "stolen"))
        return rows
