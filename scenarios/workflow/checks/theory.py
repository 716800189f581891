"""The ideal execution: every task starts at once and takes its mean time. It gives the theory of the metrics."""

from collections.abc import Mapping
from typing import Any

from engine.base.duration import SECOND, seconds
from engine.declarations.theory import Theory, broken_premise, first_false_premise
from engine.views.memoize import memoize
from scenarios.workflow.protocol.asl import history
from scenarios.workflow.protocol.asl.compiler import Definition
from scenarios.workflow.protocol.asl.dry_run import DryRun
from scenarios.workflow.protocol.asl.errors import TASK_FAILED, StatesError
from scenarios.workflow.protocol.asl.execution import RUNNING, Execution, TaskRequest
from scenarios.workflow.protocol.asl.resources import REJECTED
from scenarios.workflow.protocol.data import RunData
from scenarios.workflow.protocol.outcome import Outcome
from scenarios.workflow.protocol.params import WorkflowParams
from scenarios.workflow.queries.cluster import orchestrator_of
from scenarios.workflow.queries.run import WorkflowRun

MAX_EVENTS = 4_000
TASK_HOPS = 4  # assign, call, response and result
VOTE_HOPS = 2


class IdealExecution(DryRun):
    """The first execution of a run. `peak` is the most tasks that were open at once."""

    def __init__(self, definition: Definition, params: WorkflowParams, data: RunData, seed: int) -> None:
        super().__init__(history.ExecutionStarted(0, 1, definition, data.input_of(seed, 1), seed))
        self.retries = 0
        self.peak = 0
        self._params = params
        self._data = data
        self._seed = seed
        self._open_tasks = 0
        self.run(MAX_EVENTS)

    def ending_of(self, task: TaskRequest) -> history.HistoryEvent:
        params, is_vote = self._params, self._data.is_vote(task)
        end = self.now + round((params.task_time + (VOTE_HOPS if is_vote else TASK_HOPS) * params.latency) * SECOND)
        outcome = self._data.outcome(self._seed, task)
        if params.failure_rate == 1:
            outcome = Outcome(error=REJECTED if is_vote else TASK_FAILED)
        elif is_vote:
            outcome = Outcome({"Approved": True, "Yes": params.workers // 2 + 1, "No": 0})
        if not outcome.error and task.waits_for_callback and params.callback_time:
            return history.TaskSubmitted(end, task.token, outcome.result, round(params.callback_time * SECOND))
        return outcome.as_event(end, task.token)

    def task_scheduled(self, execution: Execution, task: TaskRequest) -> None:
        self._open_tasks += not self._data.is_vote(task)
        self.peak = max(self.peak, self._open_tasks)
        super().task_scheduled(execution, task)

    def task_closed(self, execution: Execution, task: TaskRequest) -> None:
        self._open_tasks -= not self._data.is_vote(task)

    def retry_scheduled(self, execution: Execution, state: str, error: StatesError, delay: int) -> None:
        self.retries += 1


@memoize(lambda sim: orchestrator_of(sim).definition.text)
def ideal_execution(sim: WorkflowRun) -> IdealExecution:
    """Return the ideal execution of the current definition."""
    orchestrator = orchestrator_of(sim)
    return IdealExecution(orchestrator.definition, sim.params, orchestrator.data, sim.seed)


def theories(sim: WorkflowRun, measured: Mapping[str, Any]) -> Mapping[str, Theory]:
    """Return the makespan and the retries of a run in which every execution is ideal."""
    params = sim.params
    withheld = broken_premise(sim.disturbed) or first_false_premise(
        {
            "the run has no end": params.executions > 0,
            "tasks fail at random": params.failure_rate in (0, 1),
            "the executions have different data": params.executions == 1 or not orchestrator_of(sim).data.is_generated,
            "messages are lost": not params.loss,
        }
    )
    if not withheld:
        ideal = ideal_execution(sim)
        overlapping = min(params.executions, int(seconds(ideal.now) * params.rate) + 1)
        withheld = first_false_premise(
            {
                "the execution is too long": ideal.execution.status != RUNNING,
                "tasks may wait for a worker": ideal.peak * overlapping <= params.workers,
                "capabilities limit the workers": not params.capabilities,
            }
        )
    if withheld:
        return dict.fromkeys(("makespan", "retries"), Theory(withheld=withheld))
    last_start = (params.executions - 1) / params.rate
    return {
        "makespan": Theory(last_start + seconds(ideal.now)),
        "retries": Theory(params.executions * ideal.retries),
    }
