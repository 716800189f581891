"""Helpers for the tests of the `gossip` scenario."""

import math
from collections.abc import Callable
from functools import cache


def binomial(n: int, p: float) -> list[float]:
    return [math.comb(n, k) * p**k * (1 - p) ** (n - k) for k in range(n + 1)]


def occupied(balls: int, bins: int, chance: float) -> list[float]:
    """Return the distribution of the number of `bins` hit, if each ball hits each bin with probability `chance`."""
    hit = [1.0] + [0.0] * bins
    for _ in range(balls):
        hit = [
            hit[k] * (1 - (bins - k) * chance) + (hit[k - 1] * (bins - k + 1) * chance if k else 0.0)
            for k in range(bins + 1)
        ]
    return hit


def pushed(n: int, informed: int, among: int) -> list[float]:
    return occupied(informed, n - informed, 1 / among)


def pulled(n: int, informed: int, among: int) -> list[float]:
    return binomial(n - informed, informed / among)


def pushed_and_pulled(n: int, informed: int, among: int) -> list[float]:
    """Combine push and pull: an agent that no push reached may independently pull from an informed one."""
    new = [0.0] * (n - informed + 1)
    for hit, chance in enumerate(pushed(n, informed, among)):
        if chance > 1e-15:
            for more, share in enumerate(binomial(n - informed - hit, informed / among)):
                new[hit + more] += chance * share
    return new


STEPS: dict[str, Callable[[int, int, int], list[float]]] = {
    "push": pushed,
    "pull": pulled,
    "push-pull": pushed_and_pulled,
}


@cache
def exact_rounds(n: int, mode: str, among: int = 0) -> tuple[float, float]:
    """Return the mean and standard deviation of the rounds to full coverage, by solving the Markov chain backwards.

    Each agent selects its peer from `among` candidates: by default the n − 1 others.
    """
    first, second = {n: 0.0}, {n: 0.0}  # moments of the remaining rounds
    for informed in range(n - 1, 0, -1):
        stay, *new = STEPS[mode](n, informed, among or n - 1)
        going = [(chance, informed + more) for more, chance in enumerate(new, 1)]
        moves = 1 - stay
        first[informed] = (1 + sum(chance * first[to] for chance, to in going)) / moves
        # With T = 1 + T', E[T²] = 1 + 2 E[T'] + E[T'²].
        after = first[informed] - 1
        second[informed] = (1 + 2 * after + sum(chance * second[to] for chance, to in going)) / moves
    return first[1], math.sqrt(second[1] - first[1] ** 2)
