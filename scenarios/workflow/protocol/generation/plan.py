"""The cases that the executions of a run use, and their order."""

from collections.abc import Sequence
from functools import lru_cache, partial
from typing import Any, NamedTuple

from engine.base.streams import Stream
from scenarios.workflow.protocol.asl.analysis.flow import Analysis
from scenarios.workflow.protocol.asl.analysis.slots import INPUT
from scenarios.workflow.protocol.asl.compiler import Definition
from scenarios.workflow.protocol.asl.model import Transition
from scenarios.workflow.protocol.asl.scope import MISSING
from scenarios.workflow.protocol.generation.cases import Case
from scenarios.workflow.protocol.generation.search import search
from scenarios.workflow.protocol.generation.trials import Feature, Trial, run_trial
from scenarios.workflow.protocol.inputs.mocks import Mocks

SHUFFLED_CASES = 20  # the most useful cases come first, in an order that depends on the seed


class PlannedCase(NamedTuple):
    """A case, and the first feature that no more useful case reaches. A case that `may_be_first` ends well."""

    case: Case
    purpose: Feature
    may_be_first: bool


class Plan:
    """The cases for a definition, the most useful first. They do not depend on the seed, so all runs share them."""

    def __init__(self, definition: Definition, input: Any, mocks: Mocks) -> None:
        """Generate all data except `input`, unless that is MISSING, and the outcomes that `mocks` has."""
        given: dict[str, Sequence[Any]] = {
            state: [response.outcome.result for response in responses if not response.outcome.error]
            for state, responses in mocks.responses.items()
        }
        if input is not MISSING:
            given[INPUT] = [input]
        analysis = Analysis(definition, given)
        self._run_trial = partial(run_trial, definition, input, mocks)
        trials = search(analysis, self._run_trial)
        self._max_steps = trials[0].max_steps
        self.cases = _select(trials)

    def run_cases(self) -> list[Trial]:
        """Run each case, with advice in the causes of its errors."""
        return [self._run_trial(planned.case, self._max_steps, gives_advice=True) for planned in self.cases]

    def case_of(self, seed: int, execution: int) -> Case:
        """Return the case for the execution with this number. After the last case, they repeat."""
        order = _order(self, seed)
        return order[(execution - 1) % len(order)]


def tag_of(seed: int, execution: int) -> str:
    """Return the text that sets the strings of one execution apart from those of the others."""
    return f"{Stream(seed, f'generated/{execution}').below(1 << 16):04x}"


@lru_cache(maxsize=16)
def _order(plan: Plan, seed: int) -> list[Case]:
    head, tail = plan.cases[:SHUFFLED_CASES], plan.cases[SHUFFLED_CASES:]
    Stream(seed, "generated").shuffle(head)
    head.insert(0, head.pop(next(index for index, planned in enumerate(head) if planned.may_be_first)))
    return [planned.case for planned in head + tail]


def _quality(trial: Trial) -> tuple[bool, ...]:
    """Return how suitable `trial` is for the first execution."""
    return not trial.has_task_errors, trial.is_valid, trial.has_ended, trial.has_succeeded


def _select(trials: Sequence[Trial]) -> list[PlannedCase]:
    """Return few cases that reach all that `trials` reach.

    A case with an evaluation error shows a fault in the definition, so it is kept if no valid case gets as far.
    A case in which a task fails can get past a faulty state through a Catch, so the error of a state that no case
    completes is kept too.
    """
    first = max(trials, key=lambda trial: (_quality(trial), len(trial.features)))
    cases = [PlannedCase(_trimmed(first), next(iter(first.features)), may_be_first=True)]
    reached = set(first.features)
    reported = set(first.errors)
    for group in ([trial for trial in trials if trial.is_valid], [trial for trial in trials if trial.has_ended]):
        while group := [trial for trial in group if not reached.issuperset(trial.features)]:
            best = max(group, key=lambda trial: _gain(trial, reached))
            new = [feature for feature in best.features if feature not in reached]
            purpose = next((feature for feature in new if isinstance(feature, str)), new[0])
            cases.append(PlannedCase(_trimmed(best), purpose, _quality(best) == _quality(first)))
            reached.update(new)
            reported.update(best.errors)
    completed = {state for trial in trials for state in trial.completed}
    for trial in trials:
        faulty = [state for state, field in trial.errors if state not in completed and (state, field) not in reported]
        if faulty and trial.has_ended:
            cases.append(PlannedCase(_trimmed(trial), faulty[0], may_be_first=False))
            reported.update(trial.errors)
    return cases


def _gain(trial: Trial, reached: set[Feature]) -> tuple[int, int, int]:
    """Return the numbers of new states, of new transitions and of all new features."""
    new = [feature for feature in trial.features if feature not in reached]
    states = sum([isinstance(feature, str) for feature in new])
    return states, sum([isinstance(feature, Transition) for feature in new]), len(new)


def _trimmed(trial: Trial) -> Case:
    """Return the case of `trial` without the responses that it has not used."""
    counts = {INPUT: 1, **trial.invocations}
    used = {state: responses[: counts[state]] for state, responses in trial.case.responses.items() if state in counts}
    return Case(trial.case.slots, used)
