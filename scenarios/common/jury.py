"""Condorcet's jury theorem: the probability that a majority of independent answers is correct."""

from fractions import Fraction
from functools import lru_cache
from math import comb


@lru_cache(maxsize=32)
def majority_accuracy(voters: int, accuracy: float) -> float:
    """Return the probability that the majority picks the right one of two answers. A fair coin decides a tie."""
    right = Fraction(str(accuracy))

    def probability_of(correct: int) -> Fraction:
        return comb(voters, correct) * right**correct * (1 - right) ** (voters - correct)

    majority = sum(map(probability_of, range(voters // 2 + 1, voters + 1)))
    tie = 0 if voters % 2 else probability_of(voters // 2)
    return float(majority + Fraction(tie, 2))
