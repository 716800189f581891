"""The metrics of the workflow scenario, and the observers that feed them."""

from engine.base.duration import seconds
from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import Row, counter, hears, metric
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from engine.views.main_metrics import without_makespan
from scenarios.workflow.checks import report
from scenarios.workflow.protocol import notes
from scenarios.workflow.queries import counters, coverage
from scenarios.workflow.queries.cluster import orchestrator_of
from scenarios.workflow.queries.run import WorkflowRun


class WorkflowMetrics(Scenario):
    """The metrics, as a base class of the scenario."""

    @hears(notes.StateEntered)
    def count_visit(self, sim: WorkflowRun, noted: Noted[notes.StateEntered]) -> None:
        counters.VISITS.per(noted.data.state).add(sim)
        counters.LAST_VISIT.per(noted.data.state).set(sim, noted.index)
        coverage.count_transition(sim, noted.data)

    @hears(notes.Retrying, notes.Caught)
    def count_error(self, sim: WorkflowRun, noted: Noted[notes.Retrying | notes.Caught]) -> None:
        counters.ERRORS.per(noted.data.state).add(sim)

    @hears(notes.Retrying, notes.WorkerLost)
    def count_retry(self, sim: WorkflowRun, noted: Noted[notes.Retrying | notes.WorkerLost]) -> None:
        counters.RETRIES.add(sim)

    @hears(notes.TaskCompleted)
    def count_completion(self, sim: WorkflowRun, noted: Noted[notes.TaskCompleted]) -> None:
        counters.COMPLETED.add(sim)
        counters.COMPLETED_BY.per(noted.data.worker).add(sim)

    @hears(notes.ExecutionStarted)
    def record_start(self, sim: WorkflowRun, noted: Noted[notes.ExecutionStarted]) -> None:
        report.record_start(sim, noted.data.execution)

    @hears(*notes.ENDINGS)
    def record_ending(self, sim: WorkflowRun, noted: Noted) -> None:
        report.record_end(sim, noted.data.execution)
        counters.MAKESPAN.set(sim, seconds(noted.time))

    started = counter(notes.ExecutionStarted, "executions started", row=Row("started", place=8))
    succeeded = counter(
        notes.ExecutionSucceeded,
        "executions that succeeded",
        row=Row("executions succeeded", place=1, short_label="succeeded"),
    )
    failed = counter(counters.FAILED, "executions that failed or timed out", row=Row("failed", place=2))
    retries = counter(
        counters.RETRIES,
        "attempts repeated by a Retry, and tasks taken from a dead or restarted worker",
        row=Row("retries", place=4),
    )
    compensated = counter(
        notes.Compensated,
        "executions that ran a Task that only a Catch leads to, and did not succeed on the normal path",
        row=Row("compensated", place=5),
    )
    recoveries = counter(
        notes.Recovered,
        "restarts of the orchestrator, each with a replay of the histories",
        row=Row("recoveries", place=6),
    )

    @metric(unit="s", theory="the last start plus the critical path; a Map takes ⌈n/c⌉·t", row=Row("makespan", place=7))
    def makespan(self, sim: WorkflowRun) -> float | None:
        """time from the start of the run to the latest end of an execution"""
        return counters.MAKESPAN.value(sim, None)

    @metric(row=Row("executions running", place=3, short_label="running"))
    def running(self, sim: WorkflowRun) -> int:
        """executions that have started and not ended"""
        return len(orchestrator_of(sim).histories)

    @metric(row=Row("queued tasks", place=9))
    def queued(self, sim: WorkflowRun) -> int:
        """tasks that wait for a worker"""
        return len(orchestrator_of(sim).queue.tasks)

    cancelled = counter(notes.ExecutionCancelled, "executions stopped by cancel-execution", row=Row("cancelled"))
    effects = counter(counters.EFFECTS, "effects that the service has applied", row=Row("effects", place=10))
    deduplicated = counter(
        notes.Deduplicated,
        "repeated calls that the service answered with a stored result",
        row=Row("deduplicated", place=11),
    )

    def metric_views(self, sim: WorkflowRun) -> tuple[MetricView, ...]:
        """Return the rows of the metrics that apply to this run."""
        return without_makespan(super().metric_views(sim), is_endless=self.is_endless)
