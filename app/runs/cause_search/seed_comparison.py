"""Compares replays with and without a fault, seed by seed, to tell the effect of the fault from chance.

One replay without a fault is not proof, because any change shifts the later random draws. So the comparison runs pairs
of replays. Both replays of a pair get the same new seed at the time of the fault, and only one has the fault. This is a
paired t-test that stops early: it adds pairs until the difference is clear, or is unlikely to become clear.
"""

import math
from collections.abc import Callable, Mapping, Sequence
from statistics import fmean, stdev
from typing import NamedTuple

from app.runs.cause_search.replays import ReplayPlan, Steps

type Measurement = Callable[[ReplayPlan], Steps[Sequence[float]]]
"""Runs a replay, and returns the size of each harm in it, always in the same order. More is worse."""


class _Stage(NamedTuple):
    """The decision after a number of `seeds`, by the t statistic of the differences.

    From `clear_from` on, the fault has an effect. Below `continue_from`, the comparison gives up.
    """

    seeds: int
    clear_from: float
    continue_from: float


_STAGES = (_Stage(4, 8.0, 1.2), _Stage(6, 5.0, 1.6), _Stage(8, 4.2, 2.0), _Stage(12, 3.3, math.inf))
"""By Student's distribution, chance reaches each `clear_from` in two to four of 1,000 comparisons.

So it reaches one of them in at most 1% of comparisons.
"""

MIN_REPLAYS = 2 * _STAGES[0].seeds + 1  # to name one fault: the pairs, and one replay with the user's seed


class SeedComparison(NamedTuple):
    """The sizes of one harm for each seed, and whether it `is_clear` that the fault makes them larger.

    `harm_index` is the position of that harm in the results of the `Measurement`.
    """

    harm_index: int
    sizes_with_fault: list[float]
    sizes_without: list[float]
    is_clear: bool


def compare_seeds(
    measure: Measurement, with_fault: ReplayPlan, without: ReplayPlan, min_effects: Mapping[int, float]
) -> Steps[SeedComparison]:
    """Return the first harm that is clearly larger `with_fault` than `without`. If none is, return the first harm.

    `min_effects` selects the harms to compare, by index. Its values are the smallest mean differences that count.
    """
    results_with_fault: list[Sequence[float]] = []
    results_without: list[Sequence[float]] = []
    for stage in _STAGES:
        for number in range(len(results_without) + 1, stage.seeds + 1):
            for results, plan in ((results_with_fault, with_fault), (results_without, without)):
                results.append((yield from measure(plan._replace(seed_number=number, reseeds_agents=True))))
        comparisons, may_become_clear = [], False
        for index, min_effect in min_effects.items():
            sizes_with_fault = [sizes[index] for sizes in results_with_fault]
            sizes_without = [sizes[index] for sizes in results_without]
            statistic = _t_statistic(sizes_with_fault, sizes_without)
            is_large_enough = fmean(sizes_with_fault) - fmean(sizes_without) >= min_effect
            is_clear = is_large_enough and statistic >= stage.clear_from
            comparisons.append(SeedComparison(index, sizes_with_fault, sizes_without, is_clear))
            may_become_clear |= is_large_enough and statistic >= stage.continue_from
        clear = next((comparison for comparison in comparisons if comparison.is_clear), None)
        if clear or not may_become_clear:
            break
    return clear or comparisons[0]


def _t_statistic(with_fault: Sequence[float], without: Sequence[float]) -> float:
    """Return by how many standard errors the sizes `with_fault` exceed those `without`, pair by pair.

    Each difference is divided by the sum of its pair. Outages of 2 s and 20 s against none then both count as 1, so a
    large harm is clear after a few seeds, although its size varies.
    """
    differences = [(a - b) / (abs(a) + abs(b)) if a != b else 0.0 for a, b in zip(with_fault, without, strict=True)]
    mean, standard_error = fmean(differences), stdev(differences) / math.sqrt(len(differences))
    if standard_error:
        return mean / standard_error
    return math.copysign(math.inf, mean) if mean else 0.0
