"""Chooses the events from which to sample: first an even grid, then a bisection of the largest change in the odds."""

from collections.abc import Iterator
from itertools import pairwise
from typing import NamedTuple

from engine.tools.sweep.statistics import Estimate, proportion

GRID_POINTS = 9
MAX_POINTS = 40
FIRST_BATCH_DIVISOR = 4  # a point first gets a quarter of its samples, and the rest only if those disagree
MIN_FIRST_BATCH = 10
MIN_DECISIVE_CHANGE = 0.2  # in probability; a smaller change is not narrowed down to one event


class SampleBatch(NamedTuple):
    """The numbers of the sample runs to start after `event`."""

    event: int
    numbers: range


class OddsChange(NamedTuple):
    """The estimated odds after two events."""

    first_event: int
    last_event: int
    before: Estimate
    after: Estimate

    @property
    def probability_difference(self) -> float:
        """The absolute difference between the two probabilities."""
        return abs(self.after.value - self.before.value)

    @property
    def exceeds_chance(self) -> bool:
        """Whether the two confidence intervals do not overlap."""
        return self.before.high < self.after.low or self.after.high < self.before.low

    @property
    def is_significant(self) -> bool:
        """Whether the change is large, and exceeds chance."""
        return self.probability_difference >= MIN_DECISIVE_CHANGE and self.exceeds_chance

    @property
    def is_single_event(self) -> bool:
        """Whether the change has been narrowed down to `last_event` alone."""
        return self.last_event == self.first_event + 1


class OddsSearch:
    """Estimates the odds of a condition after the events 0 to `last`, with up to `samples` sample runs per event.

    `met_at` is the event at which the original run met the condition. It is then also `last`, and needs no samples.
    Each batch depends only on the totals of earlier batches, so the result does not depend on where samples run.
    """

    def __init__(self, last: int, samples: int, met_at: int | None = None) -> None:
        self.last = last
        self._samples = samples
        self._met_at = met_at
        self._counts: dict[int, tuple[int, int]] = {}  # event → (samples that met the condition, all samples)
        self._points = [last * index // (GRID_POINTS - 1) for index in range(GRID_POINTS)]
        self.is_done = False
        """Whether no more samples are needed."""

    def next_batch(self) -> SampleBatch | None:
        """Return the samples to run next, or None once the decisive event is known or there is none."""
        batch = self._choose_batch()
        self.is_done = batch is None
        return batch

    def _choose_batch(self) -> SampleBatch | None:
        for event in self._points:
            if batch := self._needed_samples(event):
                return batch
        change = self.largest_significant_change
        if change is None:
            return None
        if change.is_single_event:
            return self._remaining_samples(change.first_event) or self._remaining_samples(change.last_event)
        if len(self._counts) >= MAX_POINTS:
            return None
        midpoint = (change.first_event + change.last_event) // 2
        self._points.append(midpoint)
        return self._needed_samples(midpoint)

    def record_batch(self, batch: SampleBatch, hits: int) -> None:
        """Record that `hits` samples of `batch` met the condition."""
        earlier_hits, runs = self._counts.get(batch.event, (0, 0))
        self._counts[batch.event] = earlier_hits + hits, runs + len(batch.numbers)

    def _needed_samples(self, event: int) -> SampleBatch | None:
        """Return the first batch for `event`, or its remaining samples if those of the first batch disagree."""
        hits, runs = self._counts.get(event, (0, 0))
        if not runs and event != self._met_at:
            size = min(self._samples, max(MIN_FIRST_BATCH, self._samples // FIRST_BATCH_DIVISOR))
            return SampleBatch(event, range(1, 1 + size))
        return self._remaining_samples(event) if 0 < hits < runs else None

    def _remaining_samples(self, event: int) -> SampleBatch | None:
        _, runs = self._counts.get(event, (0, 0))
        if event == self._met_at or runs >= self._samples:
            return None
        return SampleBatch(event, range(1 + runs, 1 + self._samples))

    @property
    def runs(self) -> int:
        """The number of sample runs so far."""
        return sum(runs for _, runs in self._counts.values())

    @property
    def progress(self) -> float:
        """The estimated fraction of the search that is done."""
        return min(1.0, len(self._counts) / (GRID_POINTS + (self.last // GRID_POINTS).bit_length()))

    @property
    def curve(self) -> list[tuple[int, Estimate]]:
        """The odds after each sampled event, in order.

        The event that met the condition is added only when all points are sampled. Before that, the curve would
        suggest a straight rise towards it.
        """
        curve = [(event, proportion(hits, runs)) for event, (hits, runs) in sorted(self._counts.items())]
        if self._met_at is not None and all(event in self._counts or event == self._met_at for event in self._points):
            curve.append((self._met_at, Estimate(1.0, 1.0, 1.0, self._samples)))
        return curve

    def changes(self) -> Iterator[OddsChange]:
        """Yield the change in the odds between each two neighbouring points of the curve."""
        for (first_event, before), (last_event, after) in pairwise(self.curve):
            yield OddsChange(first_event, last_event, before, after)

    @property
    def largest_significant_change(self) -> OddsChange | None:
        """The largest significant change, if any. It may still span several events."""
        significant = [change for change in self.changes() if change.is_significant]
        return max(significant, key=lambda change: change.probability_difference, default=None)

    @property
    def sampled_range(self) -> tuple[Estimate, Estimate]:
        """The lowest and the highest odds of the sampled events."""
        estimates = sorted([proportion(*counts) for counts in self._counts.values()], key=lambda odds: odds.value)
        return estimates[0], estimates[-1]

    @property
    def overall_change(self) -> OddsChange | None:
        """The change from the first sampled event to the one at which the odds settled, if it exceeds chance.

        The odds have settled where all later intervals contain the last estimate. The samples from there on are pooled.
        """
        (first_event, first_counts), *later = sorted(self._counts.items())
        if not later:
            return None
        last = proportion(*later[-1][1]).value
        hits = runs = 0
        for event, counts in reversed(later):
            odds = proportion(*counts)
            if not odds.low <= last <= odds.high:
                break
            settled_at, hits, runs = event, hits + counts[0], runs + counts[1]
        change = OddsChange(first_event, settled_at, proportion(*first_counts), proportion(hits, runs))
        return change if change.exceeds_chance else None
