"""A multi-armed bandit, for learning which of several choices pays best."""

import math
from collections.abc import Sequence

from engine.base.portable_math import ln

EXPLORATION = 0.5  # the weight of the exploration bonus, relative to the best reward seen


class Bandit[T]:
    """UCB1, with rewards scaled by the best one seen. It is picklable and uses no randomness.

    Auer, Cesa-Bianchi and Fischer, Finite-time analysis of the multiarmed bandit problem, Machine Learning 47, 2002.
    """

    def __init__(self, choices: Sequence[T]) -> None:
        self.choices = choices
        self.tries = [0] * len(choices)
        self.rewards = [0.0] * len(choices)
        self.best = 0.0

    def choose(self) -> int:
        """Return the index of the choice with the highest upper confidence bound.

        Until every choice was tried and one has paid, return the least tried.
        """
        least = min(self.tries)
        if not least or not self.best:
            return self.tries.index(least)
        width, scale = 2.0 * ln(float(sum(self.tries))), EXPLORATION * self.best
        bounds = [
            reward / tries + scale * math.sqrt(width / tries)
            for reward, tries in zip(self.rewards, self.tries, strict=True)
        ]
        return bounds.index(max(bounds))

    def record_reward(self, tried: int, reward: float) -> None:
        """Record a non-negative `reward` for the choice with the index `tried`."""
        self.tries[tried] += 1
        self.rewards[tried] += reward
        self.best = max(self.best, reward)

    @property
    def most_tried_choice(self) -> T:
        """The choice that was tried most often."""
        return self.choices[self.tries.index(max(self.tries))]
