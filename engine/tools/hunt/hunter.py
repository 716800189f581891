"""The search loop: plans trials in rounds, and counts what they have covered."""

from collections.abc import Callable, Hashable, Iterable, Iterator
from typing import NamedTuple

from engine.base.streams import Stream
from engine.tools.hunt.local import LocalCorpus, can_run_locally
from engine.tools.hunt.outages import can_run_outages
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.states import has_own_abstract_state
from engine.tools.hunt.strategies import CHAIN_STRATEGIES, LOCAL, STRATEGIES, TITLE_STRATEGIES, TrialPlan, run_plan
from engine.tools.hunt.trial import NotePair, TrialResult
from engine.tools.hunt.verdicts import Verdicts


class RoundSize(NamedTuple):
    """The plans in a round. It depends only on earlier rounds, so its plans can run in parallel.

    `upfront` plans choose the times of all faults before the run, and `chains` choose them during the run. Each `local`
    plan has up to about twenty trials.
    """

    upfront: int
    chains: int
    local: int


DEFAULT_ROUND = RoundSize(upfront=60, chains=14, local=12)
ROUND_WITH_OWN_STATE = RoundSize(upfront=5, chains=50, local=2)  # for a scenario that overrides `abstract_state`
LOCAL_EVENT_SHARE = 1 / 2  # above it, a round has no local plans
LOCAL_RUN_SHARE = 1 / 3  # the same for runs, which a budget may count
MAX_STATES = 50_000  # bounds the memory of a long search
TITLE_INTERVALS = {"handover": 2, "late": 3}  # a round ends with one such plan for this many chain plans


def _upfront_rotation(space: SearchSpace, strategies: tuple[str, ...]) -> list[str]:
    """Return those of `strategies` that take turns in the upfront plans."""
    names = [name for name in strategies if name not in (*CHAIN_STRATEGIES, LOCAL)]
    return [name for name in names if name != "outage" or can_run_outages(space.base)] or names


class Hunter:
    """Plans trials and accumulates their results. The same search space always gives the same sequence of trials."""

    def __init__(
        self, space: SearchSpace, strategies: tuple[str, ...] = STRATEGIES, verdicts: Verdicts | None = None
    ) -> None:
        self._verdicts = verdicts or Verdicts(space)
        self._space = space
        self._upfront_strategies = _upfront_rotation(space, strategies)
        self._has_chains = "chain" in strategies
        self._title_strategies = [name for name in strategies if name in TITLE_STRATEGIES]
        self._is_local_enabled = LOCAL in strategies
        if self._upfront_strategies or self._has_chains:  # otherwise a round could be empty
            self._is_local_enabled &= can_run_locally(space.base)
            self._title_strategies = [name for name in self._title_strategies if TITLE_STRATEGIES[name](space.base)]
        self._round_size = ROUND_WITH_OWN_STATE if has_own_abstract_state(space.scenario) else DEFAULT_ROUND
        self._rounds = 0
        self._local = LocalCorpus(space.base, Stream(space.seed, LOCAL))
        self._local_events = 0
        self._local_runs = 0
        self.runs = 0
        self.events = 0
        self.coverage: set[NotePair] = set()
        self.states: set[Hashable] = set()
        self.counterexample: TrialResult | None = None

    def results(
        self, run_plans: Callable[[list[TrialPlan]], Iterable[list[TrialResult]]] | None = None
    ) -> Iterator[TrialResult]:
        """Yield the result of each trial, up to and including the first confirmed violation.

        `run_plans` can run a round elsewhere. It must return the results in the order of the plans.
        """
        while True:
            plans = self._plan_round()
            for results in run_plans(plans) if run_plans else (run_plan(self._space, plan) for plan in plans):
                for result in map(self._verdicts.decide, results):
                    self._record_trial_result(result)
                    yield result
                    if self.counterexample:
                        return

    def _plan_round(self) -> list[TrialPlan]:
        """Plan the next round. Only the local search depends on earlier results."""
        plans: list[TrialPlan] = []
        if rotation := self._upfront_strategies:
            numbers = self._plan_numbers(self._round_size.upfront)
            plans += [TrialPlan(rotation[number % len(rotation)], number) for number in numbers]
        if self._has_chains:
            plans += [TrialPlan("chain", number) for number in self._plan_numbers(self._round_size.chains)]
        for name in self._title_strategies:
            numbers = self._plan_numbers(self._round_size.chains)  # the same variants, which are already surveyed
            plans += [TrialPlan(name, number) for number in numbers[:: TITLE_INTERVALS[name]]]
        if self._is_local_enabled and not (plans and self._is_local_over_its_share()):
            tries = dict(self._local.tries)
            numbers = self._plan_numbers(self._round_size.local)
            plans += [TrialPlan(LOCAL, number, self._local.choose(), tries) for number in numbers]
        self._rounds += 1
        return plans

    def _is_local_over_its_share(self) -> bool:
        return self._local_events > LOCAL_EVENT_SHARE * self.events or self._local_runs > LOCAL_RUN_SHARE * self.runs

    def _plan_numbers(self, per_round: int) -> range:
        return range(self._rounds * per_round, (self._rounds + 1) * per_round)

    def _record_trial_result(self, result: TrialResult) -> None:
        self.runs += 1
        self.events += result.events
        self.coverage.update(result.coverage)
        if len(self.states) < MAX_STATES:
            self.states.update(result.states)
        if result.violation is not None:
            self.counterexample = result
        self._local.add(result)
        if result.strategy == LOCAL:
            self._local_events += result.events
            self._local_runs += 1
