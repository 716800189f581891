"""Runs a case in the interpreter, and records what it reaches."""

from collections.abc import Collection, Mapping
from functools import lru_cache
from typing import Any, NamedTuple

from engine.base.duration import SECOND
from scenarios.workflow.protocol.asl import history, model
from scenarios.workflow.protocol.asl.analysis.slots import INPUT, Source
from scenarios.workflow.protocol.asl.compiler import Definition
from scenarios.workflow.protocol.asl.dry_run import DryRun
from scenarios.workflow.protocol.asl.errors import DATA_LIMIT_EXCEEDED, NO_CHOICE_MATCHED, RUNTIME, StatesError
from scenarios.workflow.protocol.asl.execution import RUNNING, SUCCEEDED, TIMED_OUT, Execution, TaskRequest
from scenarios.workflow.protocol.asl.model import Transition
from scenarios.workflow.protocol.asl.rewriting import without_comments
from scenarios.workflow.protocol.asl.values import to_text
from scenarios.workflow.protocol.generation.cases import Case
from scenarios.workflow.protocol.generation.samples import TRIAL_TAG
from scenarios.workflow.protocol.inputs.mocks import Mocks
from scenarios.workflow.protocol.outcome import Outcome

TASK_TIME = 6 * SECOND // 5  # with the default parameters, including the messages
CHARACTERS_PER_WORK = 200  # of generated data
PATHS_PER_WORK = 8


class Retried(NamedTuple):
    """The feature that a Retry of `state` has handled an error."""

    state: str


Feature = str | Transition | Retried
"""Something that an execution can reach. A string is the name of a state."""


class Trial(NamedTuple):
    """The result of running a case."""

    case: Case
    max_steps: int
    features: Mapping[Feature, None]  # in the order in which it reached them
    completed: Collection[str]  # the states that it has left without an error
    work: int  # in about the time that one simple state takes
    has_ended: bool
    is_valid: bool  # whether it ended as the definition intends, without an evaluation error
    errors: Mapping[tuple[str, str], str]  # by state and field: its evaluation errors
    has_succeeded: bool
    has_task_errors: bool  # generated ones
    is_expensive: bool  # whether an expression reached its limit
    invocations: Mapping[str, int]  # by state
    before_choices: Mapping[str, Mapping[str, int]]  # by Choice: each task's latest invocation at the first visit


class _OutOfStepsError(Exception):
    """Stops a trial that takes too long."""


def run_trial(
    definition: Definition, input: Any, mocks: Mocks, case: Case, max_steps: int, *, gives_advice: bool = False
) -> Trial:
    """Run `case`, with the user's `input` and `mocks` for the sources that it does not generate."""
    if Source(INPUT) in case.slots:
        input = case.input(TRIAL_TAG)
    run = _TrialRun(
        history.ExecutionStarted(0, 1, definition, input, 0), case, mocks, max_steps, gives_advice=gives_advice
    )
    try:
        run.run(max_events=4 * max_steps)
    except _OutOfStepsError:
        assert run.execution.status == RUNNING
    execution = run.execution
    has_ended = execution.status != RUNNING
    is_faulty = execution.status == TIMED_OUT or execution.error in (RUNTIME, DATA_LIMIT_EXCEEDED)
    return Trial(
        case=case,
        max_steps=max_steps,
        errors=execution.failed_fields,
        features=run.features,
        completed=execution.completed,
        work=run.work + execution.steps + execution.threads_started,
        has_ended=has_ended,
        is_valid=has_ended and not (is_faulty or run.has_unmatched_choice or execution.evaluation_errors),
        has_succeeded=execution.status == SUCCEEDED,
        has_task_errors=run.has_task_errors,
        is_expensive=execution.has_exhausted_expression,
        invocations=execution.invocations,
        before_choices=run.before_choices,
    )


@lru_cache(maxsize=8)
def _weights_of(definition: Definition) -> dict[str, int]:
    """Return the work that the expressions of each state take."""
    weights = {}
    for name, state in definition.states.items():
        fields = {field: value for field, value in state.source.items() if field not in model.BRANCH_FIELDS}
        text = to_text(without_comments(fields))  # as in a recording
        weights[name] = text.count('"{%') + text.count('"$') // PATHS_PER_WORK
    return weights


class _TrialRun(DryRun):
    def __init__(
        self, start: history.ExecutionStarted, case: Case, mocks: Mocks, max_steps: int, *, gives_advice: bool
    ) -> None:
        super().__init__(start, gives_advice=gives_advice)
        self.features: dict[Feature, None] = {}
        self.before_choices: dict[str, dict[str, int]] = {}
        self.has_task_errors = False
        self.work = 0  # beyond its steps
        self._weights = _weights_of(start.definition)
        self._outcomes: dict[tuple[str, int], Outcome] = {}
        self._case = case
        self._mocks = mocks
        self._max_steps = max_steps
        self._latest = {INPUT: 0}
        self._open_choices = 0  # entered, and not left

    @property
    def has_unmatched_choice(self) -> bool:
        return self._open_choices > 0 or self.execution.error == NO_CHOICE_MATCHED

    def ending_of(self, task: TaskRequest) -> history.HistoryEvent:
        if Source(task.state) not in self._case.slots:
            return self._mocks.outcome(task).as_event(self.now + TASK_TIME, task.token)
        key = task.state, min(task.invocation, len(self._case.responses_of(task.state)) - 1)
        if key not in self._outcomes:
            self._outcomes[key] = self._case.outcome(*key, TRIAL_TAG)
            self.work += len(to_text(self._outcomes[key].result)) // CHARACTERS_PER_WORK
        outcome = self._outcomes[key]
        self.has_task_errors |= bool(outcome.error)
        return outcome.as_event(self.now + TASK_TIME, task.token)

    def apply(self, event: history.HistoryEvent) -> None:
        if isinstance(event, (history.TaskSucceeded, history.TaskFailed)):
            request = self.execution.tasks[event.token].request
            self._latest[request.state] = request.invocation
        super().apply(event)

    def state_entered(self, execution: Execution, state: str, arrival: Transition | None) -> None:
        if execution.steps > self._max_steps:
            raise _OutOfStepsError
        states = execution.definition.states
        if arrival:
            self.features[arrival] = None
            self._open_choices -= isinstance(states[arrival.source], model.Choice)
        if isinstance(states[state], model.Choice):
            self._open_choices += 1
            if state not in self.features:
                self.before_choices[state] = dict(self._latest)
        self.features[state] = None
        self.work += self._weights[state]

    def retry_scheduled(self, execution: Execution, state: str, error: StatesError, delay: int) -> None:
        self.features[Retried(state)] = None
