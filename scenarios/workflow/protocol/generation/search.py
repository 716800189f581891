"""Searches for cases that reach the states and the transitions of a definition."""

from collections import Counter, deque
from collections.abc import Callable, Iterable
from itertools import islice

from engine.base.streams import Stream
from scenarios.workflow.protocol.asl.analysis.flow import Analysis
from scenarios.workflow.protocol.generation.cases import Case
from scenarios.workflow.protocol.generation.mutations import Mutator
from scenarios.workflow.protocol.generation.trials import Feature, Trial

# Work is counted in states and expressions, so that the result is the same on every machine.
MAX_WORK = 6_000
WORK_PER_STATE = 20  # added for each state of the definition
ITEM_WORK = 1_000  # for varying the items of arrays, after the search
TRIAL_OVERHEAD = 5
SHORT_TRIAL = 150  # steps, and five more for each state; a case that needs more probably loops forever
LONG_TRIAL = 3_000  # if no case ends sooner
MAX_ATTEMPTS = 4  # at one goal, each from another case
QUICK_REPAIRS = 4  # of a case that reaches its goal and then goes wrong
RANDOM_WALKS = 40
WALK_LENGTH = 3

TrialRunner = Callable[[Case, int], Trial]
"""Runs a case for at most a number of steps."""


def search(analysis: Analysis, run_trial: TrialRunner) -> list[Trial]:
    """Return trials of which each has reached something new. There is at least one."""
    states = len(analysis.definition.states)
    mutator = Mutator(analysis)
    work = MAX_WORK + WORK_PER_STATE * states
    short = _Search(mutator, run_trial, SHORT_TRIAL + 5 * states, work)
    short.explore()
    if short.valid:
        short.wander(analysis.definition.states)
    short.vary_items()
    if any(trial.has_ended for trial in short.trials):
        return short.trials
    long = _Search(mutator, run_trial, LONG_TRIAL + 5 * states, work // 2)
    long.explore()
    return long.trials


class _Search:
    """A coverage-guided search. `valid` has the features that a valid trial has reached."""

    def __init__(self, mutator: Mutator, run_trial: TrialRunner, max_steps: int, work: int) -> None:
        self.trials: list[Trial] = []
        self.valid: set[Feature] = set()
        self._mutator = mutator
        self._run_trial = run_trial
        self._max_steps = max_steps
        self._work = work  # that is left
        self._reached: set[Feature] = set()  # by any trial
        self._has_happy_path = False
        self._unexpanded: deque[Trial] = deque()
        self._tried: dict[object, Trial] = {}
        self._attempts: Counter[Feature] = Counter()

    def explore(self) -> None:
        """Start from the usual samples, and try to reach each goal from each case that has reached something new."""
        self._try(self._mutator.first_case())
        self._expand_trials()

    def wander(self, states: Iterable[str]) -> None:
        """Combine changes at random, for the `states` that only a combination of branches leads to."""
        stream = Stream(0, "generation")
        for _ in range(RANDOM_WALKS):
            if self._work <= 0 or self.valid.issuperset(states):
                return
            trial = stream.choice(self.trials)
            for _ in range(WALK_LENGTH):
                goals = [goal for goal in self._mutator.goals_of(trial) if goal not in trial.features]
                if goals and (cases := list(self._mutator.towards(stream.choice(goals), trial))):
                    trial = self._try(stream.choice(cases))
            self._expand_trials()

    def vary_items(self) -> None:
        """Repair the remaining cases that fail because all items of an array are alike."""
        if not any(trial.is_expensive for trial in self._tried.values()):
            self._work = ITEM_WORK
        for trial in list(self.trials):
            if trial.errors and not self.valid.issuperset(trial.features):
                goal = next(feature for feature in trial.features if feature not in self.valid)
                self._try_until(self._mutator.item_repairs(trial), goal, may_repair=True)

    def _expand_trials(self) -> None:
        while self._unexpanded and self._work > 0:
            trial = self._unexpanded.popleft()
            if not trial.is_valid and not self.valid.issuperset(trial.features):
                self._try_until(self._mutator.repairs(trial), None)
            for goal in self._mutator.goals_of(trial):
                if goal not in self.valid and goal not in trial.features and self._attempts[goal] < MAX_ATTEMPTS:
                    self._attempts[goal] += 1
                    self._try_until(self._mutator.towards(goal, trial), goal, may_repair=trial.is_valid)

    def _try_until(self, cases: Iterable[Case], goal: Feature | None, *, may_repair: bool = False) -> bool:
        """Try `cases` until one is valid and reaches `goal`, and return whether one did."""
        for case in cases:
            if self._work <= 0:
                break
            trial = self._try(case)
            if goal is not None and goal not in trial.features:
                continue
            if trial.is_valid:
                return True
            if may_repair and self._try_until(islice(self._mutator.repairs(trial), QUICK_REPAIRS), goal):
                return True
        return False

    def _try(self, case: Case) -> Trial:
        """Run `case`, and keep it if it reaches something new."""
        key = case.key()
        self._work -= 1
        if key in self._tried:
            return self._tried[key]
        trial = self._tried[key] = self._run_trial(case, self._max_steps)
        self._work = 0 if trial.is_expensive else self._work - trial.work - TRIAL_OVERHEAD
        is_happy = trial.is_valid and trial.has_succeeded and not trial.has_task_errors
        known = self.valid if trial.is_valid else self._reached
        if not known.issuperset(trial.features) or (is_happy and not self._has_happy_path):
            self.trials.append(trial)
            # Valid cases go first: their variants are more likely to be valid, and end sooner.
            (self._unexpanded.appendleft if trial.is_valid else self._unexpanded.append)(trial)
            self._reached.update(trial.features)
            known.update(trial.features)
            self._has_happy_path |= is_happy
        return trial
