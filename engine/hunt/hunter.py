"""The search loop: plans trials in rounds, and uses the coverage of earlier rounds to guide later ones."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from msgspec.structs import replace

from engine.base.streams import Stream
from engine.hunt.local import LocalCorpus, can_run_locally
from engine.hunt.outages import can_run_outages
from engine.hunt.schedule import CorpusEntry
from engine.hunt.search_space import SearchSpace
from engine.hunt.states import StateCorpus, has_own_abstract_state
from engine.hunt.strategies import (
    CHAIN_STRATEGIES,
    CORPUS_STRATEGIES,
    LOCAL,
    STRATEGIES,
    TITLE_STRATEGIES,
    TrialPlan,
    run_plan,
)
from engine.hunt.trial import NotePair, TrialResult


class RoundSize(NamedTuple):
    """The plans in a round. It depends only on earlier rounds, so its plans can run in parallel.

    `upfront` plans choose the times of all faults before the run, and `chains` choose them during the run. Each `local`
    plan has up to about twenty trials.
    """

    upfront: int
    chains: int
    local: int


DEFAULT_ROUND = RoundSize(upfront=60, chains=10, local=12)
ROUND_WITH_OWN_STATE = RoundSize(upfront=5, chains=50, local=2)  # for a scenario that overrides `abstract_state`
LOCAL_SHARE = 1 / 2  # of all events; above it, a round has no local plans
FRONTIER_INTERVAL = 10  # every tenth chain plan starts from the corpus, and has several trials
TITLE_INTERVALS = {"handover": 2, "late": 3}  # a round ends with one such plan for this many chain plans

# Limits on what precedes a corpus entry. They keep schedules from growing with each generation.
MAX_PRIOR_FAULTS = 6
MAX_PRIOR_WINDOWS = 6
REPLACEMENT_CHANCE = 1 / 16  # that a newer trial replaces the corpus entry of a note pair


def _upfront_rotation(space: SearchSpace, strategies: tuple[str, ...]) -> list[str]:
    """Return the order of the upfront `strategies`. Where outages apply, every second plan has them."""
    names = [name for name in strategies if name not in (*CHAIN_STRATEGIES, LOCAL)]
    others = [name for name in names if name != "outage"]
    if "outage" in names and can_run_outages(space.base):
        return [name for other in others for name in (other, "outage")] or names
    return others or names


class Hunter:
    """Plans trials and accumulates their results. The same search space always gives the same sequence of trials."""

    def __init__(self, space: SearchSpace, strategies: tuple[str, ...] = STRATEGIES) -> None:
        self._space = space
        self._upfront_strategies = _upfront_rotation(space, strategies)
        self._chain_strategies = [
            name for name in strategies if name in CHAIN_STRATEGIES and name not in TITLE_STRATEGIES
        ]
        self._title_strategies = [name for name in strategies if name in TITLE_STRATEGIES]
        self._is_local_enabled = LOCAL in strategies
        if self._upfront_strategies or self._chain_strategies:  # otherwise a round could be empty
            self._is_local_enabled &= can_run_locally(space.base)
            self._title_strategies = [name for name in self._title_strategies if TITLE_STRATEGIES[name](space.base)]
        self._round_size = ROUND_WITH_OWN_STATE if has_own_abstract_state(space.scenario) else DEFAULT_ROUND
        self._stream = Stream(space.seed, "hunter")
        self._rounds = 0
        self._corpus: dict[NotePair, CorpusEntry] = {}
        self._local = LocalCorpus(space.base, Stream(space.seed, LOCAL))
        self._local_events = 0
        self.runs = 0
        self.events = 0
        self.coverage: set[NotePair] = set()
        self.states = StateCorpus(Stream(space.seed, "states"))
        self.counterexample: TrialResult | None = None

    def results(
        self, run_plans: Callable[[list[TrialPlan]], Iterable[list[TrialResult]]] | None = None
    ) -> Iterator[TrialResult]:
        """Yield the result of each trial, up to and including the first violation.

        `run_plans` can run a round elsewhere. It must return the results in the order of the plans.
        """
        while True:
            plans = self._plan_round()
            for results in run_plans(plans) if run_plans else (run_plan(self._space, plan) for plan in plans):
                for result in results:
                    self._record_trial_result(result)
                    yield result
                    if self.counterexample:
                        return

    def _plan_round(self) -> list[TrialPlan]:
        """Plan the next round. Each part has its own corpus, and only the local search learns from the others."""
        plans: list[TrialPlan] = []
        if self._upfront_strategies:
            plans += self._plan_upfront(self._plan_numbers(self._round_size.upfront))
        if self._chain_strategies:
            plans += self._plan_chains(self._plan_numbers(self._round_size.chains))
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
        return self._local_events > LOCAL_SHARE * self.events

    def _plan_numbers(self, per_round: int) -> range:
        return range(self._rounds * per_round, (self._rounds + 1) * per_round)

    def _plan_upfront(self, numbers: range) -> Iterator[TrialPlan]:
        """Rotate through the strategies. Rare note pairs are as likely to be explored further as common ones."""
        corpus = list(self._corpus.values())
        for number in numbers:
            strategy = self._upfront_strategies[number % len(self._upfront_strategies)]
            entry = self._stream.choice(corpus) if strategy in CORPUS_STRATEGIES and corpus else None
            yield TrialPlan(strategy, number, entry)

    def _plan_chains(self, numbers: range) -> Iterator[TrialPlan]:
        for number in numbers:
            strategy = self._chain_strategies[0 if number % FRONTIER_INTERVAL else -1]
            yield TrialPlan(strategy, number, self.states.choose() if strategy == "frontier" else None)

    def _record_trial_result(self, result: TrialResult) -> None:
        self.runs += 1
        self.events += result.events
        self.coverage.update(result.coverage)
        if result.violation is not None:
            self.counterexample = result
        self._local.add(result)
        if result.strategy == LOCAL:
            self._local_events += result.events
        if result.strategy in (*TITLE_STRATEGIES, LOCAL):
            return  # it would change which schedules the other strategies continue
        if result.strategy in CHAIN_STRATEGIES:
            self.states.add(result.schedule, result.states)
        else:
            self._add_note_pairs_to_corpus(result)

    def _add_note_pairs_to_corpus(self, result: TrialResult) -> None:
        base = self._space.base
        if not result.schedule.params.keys() >= base.params.keys():  # a full-size run is too slow to explore further
            return
        schedule = replace(result.schedule, faults=(*result.schedule.faults, *result.repairs))
        cutoff = min([MAX_PRIOR_WINDOWS * base.survey.window, *(f.at for f in schedule.faults[MAX_PRIOR_FAULTS:])])
        for pair, (time, agent) in result.coverage.items():
            if time < cutoff and (pair not in self._corpus or self._stream.chance(REPLACEMENT_CHANCE)):
                self._corpus[pair] = CorpusEntry(schedule, time, agent)
