"""Proposes changes to a case: those that take another transition, and those that may avoid an evaluation error."""

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from itertools import islice

from scenarios.workflow.protocol.asl import errors, model
from scenarios.workflow.protocol.asl.analysis.flow import Analysis
from scenarios.workflow.protocol.asl.analysis.slots import INPUT, Slot, Source
from scenarios.workflow.protocol.asl.model import Transition
from scenarios.workflow.protocol.asl.resources import APPROVE
from scenarios.workflow.protocol.generation.cases import Case, Response
from scenarios.workflow.protocol.generation.samples import Edits, PerItem, forms_of, sample
from scenarios.workflow.protocol.generation.solver import solve
from scenarios.workflow.protocol.generation.trials import Feature, Retried, Trial

MAX_SOLUTIONS = 3  # for one Choice Rule
MAX_FAILING_TASKS = 3  # that are tried for the Retry or the Catch of a Parallel or a Map
MAX_RETRIES = 100  # that a case sits through to reach a Catch


class Mutator:
    """Proposes cases for the definition of an analysis."""

    def __init__(self, analysis: Analysis) -> None:
        self._analysis = analysis
        self._states = analysis.definition.states
        self._solutions: dict[Transition, list[Edits]] = {}

    def first_case(self) -> Case:
        """Return the case with the usual samples, in which every filter selects something.

        Where filters need different values of one field, each item of the array passes one of them.
        """
        wanted: dict[Slot, list[object]] = {}
        positions: dict[Slot, int] = {}  # among the results of a Parallel, which are separate slots
        for formula in self._analysis.findings.filters.values():
            for position, (slot, edit) in enumerate(next(solve([(formula, True)]), {}).items()):
                positions.setdefault(slot, position)
                if edit not in wanted.setdefault(slot, []):
                    wanted[slot].append(edit)
        edits: dict[Slot, object] = {}
        for slot, own in wanted.items():
            if len(own) > 1 and (size := _enclosing_size(slot)):
                edits[slot] = PerItem([sample(slot, {slot: edit}) for edit in own])
                edits[size] = max(len(own), sample(size, edits))
            else:
                edits[slot] = own[positions[slot] % len(own)]
        return _always(Case(self._analysis.slots, {}), edits)

    def goals_of(self, trial: Trial) -> Iterator[Feature]:
        """Yield the transitions and retries that a change to `trial` may lead to."""
        for name in trial.features:
            if isinstance(name, str):
                state = self._states[name]
                is_choice = isinstance(state, model.Choice)
                yield from (step for step in state.transitions() if is_choice or step.is_catch)
                if state.retriers:
                    yield Retried(name)

    def towards(self, goal: Feature, trial: Trial) -> Iterator[Case]:
        """Yield variants of the case of `trial` that may reach `goal`, which is one of its goals."""
        if isinstance(goal, Retried):
            state = self._states[goal.state]
            yield from self._failing(trial, state, [retrier.errors for retrier in state.retriers], only_once=True)
        elif isinstance(goal, Transition) and goal.is_catch:
            state = self._states[goal.source]
            names = [catcher.errors for catcher in state.catchers if catcher.next == goal.target]
            yield from self._failing(trial, state, names, only_once=False)
        elif isinstance(goal, Transition):
            for edits in self._solutions_for(goal):
                yield _once(trial.case, edits, trial.before_choices[goal.source])
                yield _always(trial.case, edits)

    def repairs(self, trial: Trial) -> Iterator[Case]:
        """Yield variants of a case that fails to end, or that ends with an evaluation error."""
        for choice in reversed(list(trial.before_choices)):
            for transition in self._states[choice].transitions():
                yield from (_always(trial.case, edits) for edits in self._solutions_for(transition))
        if trial.has_ended:
            ran = {INPUT, *trial.invocations}
            yield from (
                _always(trial.case, {slot: edit}) for slot, edit in self._other_forms if slot.source.state in ran
            )

    def item_repairs(self, trial: Trial) -> Iterator[Case]:
        """Yield variants in which the last item of an array takes another branch than the items before it."""
        for choice in reversed(list(trial.before_choices)):
            for transition in self._states[choice].transitions():
                for edits in self._solutions_for(transition):
                    yield _always(trial.case, _in_last_item(trial.case, edits))

    # Choices

    def _solutions_for(self, transition: Transition) -> list[Edits]:
        if transition not in self._solutions:
            state = self._states[transition.source]
            assert isinstance(state, model.Choice)
            conditions = self._analysis.conditions[state.name]
            solutions: list[Edits] = []
            for index, target in enumerate(state.successors()):  # the rules, and then the Default
                if target == transition.target:
                    own = [(condition, True) for condition in conditions[index : index + 1]]
                    earlier = [(condition, False) for condition in conditions[:index]]
                    solutions += islice(solve(own + earlier), MAX_SOLUTIONS)
            self._solutions[transition] = solutions
        return self._solutions[transition]

    @cached_property
    def _other_forms(self) -> list[tuple[Slot, object]]:
        """The edits that give a slot another form that the definition needs, or an array a single item."""
        slots = list(self._analysis.slots.values())
        for slot in slots:  # the list grows
            slots += [*slot.members.values(), *slot.contents.values(), *([slot.element] if slot.element else [])]
        forms: list[tuple[Slot, object]] = [(slot, form) for slot in slots for form in forms_of(slot)[1:]]
        return forms + [(slot.size, 1) for slot in slots if slot.size and slot.size.example > 1]

    # Errors

    def _failing(
        self, trial: Trial, state: model.State, handled: Sequence[Sequence[str]], *, only_once: bool
    ) -> Iterator[Case]:
        """Yield cases in which a task in `state` raises an error that one of the lists `handled` matches."""
        tasks = [name for name in trial.invocations if state in self._enclosing(name) and self._can_fail(name)]
        tasks.sort(key=lambda name: bool(self._states[name].catchers))  # a Catch of its own may hide the error
        for task in tasks[:MAX_FAILING_TASKS]:
            slot = self._analysis.slots[Source(task, is_error=True)].members["Error"]
            responses = trial.case.responses_of(task)
            for error in _error_names(handled):
                failure = Response({**responses[0].edits, slot: error}, is_error=True)
                retrying = [one for one in self._enclosing(task, until=state) if not (only_once and one is state)]
                attempts = _attempts(retrying, error)
                if attempts <= MAX_RETRIES:
                    yield trial.case.with_responses({task: (failure,) * attempts + responses})
                    yield trial.case.with_responses({task: (failure,)})

    def _can_fail(self, task: str) -> bool:
        return Source(task, is_error=True) in self._analysis.slots and self._states[task].task_resource != APPROVE

    def _enclosing(self, name: str, until: model.State | None = None) -> list[model.State]:
        """Return a state and the states around it, from the inside out."""
        states = [self._states[name]]
        while states[-1].parent and states[-1] is not until:
            states.append(self._states[states[-1].parent])
        return states


def _enclosing_size(slot: Slot) -> Slot | None:
    """Return the size of the nearest array that `slot` is in."""
    while slot.parent is not None and slot is not slot.parent.element:
        slot = slot.parent
    return slot.parent and slot.parent.size


def _in_last_item(case: Case, edits: Edits) -> Edits:
    """Return `edits`, with those inside an array limited to its last item. A search of the array then ends there."""
    narrowed = dict(edits)
    for slot, edit in edits.items():
        if size := _enclosing_size(slot):
            current = case.responses_of(slot.source.state)[0].edits
            narrowed[slot] = PerItem(
                [sample(slot, current)] * (sample(size, current) - 1) + [sample(slot, {slot: edit})]
            )
    return narrowed


def _error_names(handled: Sequence[Sequence[str]]) -> list[str]:
    """Return errors to try for these `ErrorEquals`. A timeout gets past an earlier handler for States.TaskFailed."""
    names: list[str] = []
    for listed in handled:
        raisable = [name for name in listed if name != errors.RUNTIME]
        names += [errors.TASK_FAILED, errors.TIMEOUT, "Generated.Error"] if errors.ALL in listed else raisable[:2]
    return list(dict.fromkeys(names))


def _attempts(states: Sequence[model.State], error: str) -> int:
    """Return how often a task must raise `error` to use up the retries of `states`."""
    attempts = 1
    for state in states:
        matching = (retrier for retrier in state.retriers if errors.StatesError(error, "").matches(retrier.errors))
        attempts *= 1 + next((retrier.max_attempts for retrier in matching), 0)
    return attempts


def _by_state(edits: Edits) -> dict[str, dict[Slot, object]]:
    grouped: dict[str, dict[Slot, object]] = {}
    for slot, edit in edits.items():
        grouped.setdefault(slot.source.state, {})[slot] = edit
    return grouped


def _always(case: Case, edits: Edits) -> Case:
    """Return `case` with `edits` in all responses."""
    return case.with_responses(
        {
            state: tuple([response.edited(own) for response in case.responses_of(state)])
            for state, own in _by_state(edits).items()
        }
    )


def _once(case: Case, edits: Edits, invocations: Mapping[str, int]) -> Case:
    """Return `case` with an edited response before the given invocation of each task, so that a loop still ends."""
    changed = {}
    for state, own in _by_state(edits).items():
        if state in invocations:
            index, responses = invocations[state], case.responses_of(state)
            responses += responses[-1:] * (index + 1 - len(responses))
            later = () if state == INPUT else responses[index:]
            changed[state] = (*responses[:index], responses[index].edited(own), *later)
    return case.with_responses(changed)
