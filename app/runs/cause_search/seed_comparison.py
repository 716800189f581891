"""Compares replays with and without a fault, seed by seed, to tell the effect of the fault from chance.

One replay without a fault is no proof, because any change shifts the later random draws. Each further pair of replays
gets the same new seed at the time of the fault. Pairs are added until their difference is clear, or unlikely to be.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from statistics import fmean, stdev
from typing import NamedTuple, TypeAlias

from app.runs.cause_search.replays import ReplayPlan, Steps

Measurement: TypeAlias = Callable[[ReplayPlan], Steps[Sequence[float]]]
"""Runs a replay, and returns the size of each harm in it. More is worse."""


class _Look(NamedTuple):
    """The standard errors from which a difference is `clear`, or still `doubtful`, after a number of `seeds`."""

    seeds: int
    clear: float
    doubtful: float


_LOOKS = (_Look(4, 8.0, 1.2), _Look(6, 5.0, 1.6), _Look(8, 4.2, 2.0), _Look(12, 3.3, math.inf))
"""By Student's distribution, chance reaches each `clear` in two to four of 1,000 comparisons."""

MIN_REPLAYS = 2 * _LOOKS[0].seeds + 1  # to name one fault


class SeedComparison(NamedTuple):
    """The sizes of the harm at `position` for each seed, `with_fault` and `without`."""

    position: int
    with_fault: list[float]
    without: list[float]
    is_clear: bool


def compare_seeds(
    measure: Measurement, with_fault: ReplayPlan, without: ReplayPlan, least_effects: Mapping[int, float]
) -> Steps[SeedComparison]:
    """Return the first harm that is clearly worse `with_fault`, or else the first of all.

    `least_effects` has the positions of the harms to compare, each with the least mean difference that counts.
    """
    sides: tuple[list[Sequence[float]], ...] = ([], [])
    for look in _LOOKS:
        for draw in range(len(sides[0]) + 1, look.seeds + 1):
            for side, plan in zip(sides, (with_fault, without), strict=True):
                side.append((yield from measure(plan._replace(draw=draw, redraws_agents=True))))
        comparisons, is_doubtful = [], False
        for position, least in least_effects.items():
            worse, better = ([sizes[position] for sizes in side] for side in sides)
            errors, effect = _errors_apart(worse, better), fmean(worse) - fmean(better)
            comparisons.append(SeedComparison(position, worse, better, errors >= look.clear and effect >= least))
            is_doubtful |= errors >= look.doubtful and effect >= least
        clear = next((one for one in comparisons if one.is_clear), None)
        if clear or not is_doubtful:
            break
    return clear or comparisons[0]


def _errors_apart(worse: Sequence[float], better: Sequence[float]) -> float:
    """Return by how many standard errors `worse` exceeds `better`, pair by pair.

    The differences are relative, so that a large harm is clear after a few seeds, although its size varies.
    """
    differences = [(a - b) / (abs(a) + abs(b)) if a != b else 0.0 for a, b in zip(worse, better, strict=True)]
    excess, error = fmean(differences), stdev(differences) / math.sqrt(len(differences))
    return excess / error if error else math.copysign(math.inf, excess) if excess else 0.0
