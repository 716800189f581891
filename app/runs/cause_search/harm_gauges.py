"""Measures a reported harm in a replay, and gives its size in words."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from typing import NamedTuple

from engine.base.duration import SECOND, format_moment
from engine.base.plural import plural_noun
from engine.declarations.work import Work, work_of
from engine.simulation import Simulation
from engine.tools.explanation.causes.sentences import Quantity
from engine.tools.explanation.reasons.harms import Measure, ReportedHarm


class ReplayReading(NamedTuple):
    """The state of a replay at `time` (µs). `delays` has the sum (s) and the number of the delays so far."""

    time: int
    work: Work
    delays: tuple[float, int]
    violated: frozenset[str]


def read(sim: Simulation, time: int) -> ReplayReading | None:
    """Return the reading of `sim`, which has run to `time` (µs), or None if it measures no work."""
    if (work := work_of(sim)) is None:
        return None
    delays = sim.meters.distributions.get(work.spread_time or work.delay)
    totals = (delays.total, delays.count) if delays else (0.0, 0)
    return ReplayReading(time, work, totals, frozenset(sim.invariant_checker.broken))


class Gauge(NamedTuple):
    """A `harm` that lies between the times `start` and `end` (µs)."""

    harm: ReportedHarm
    start: int
    end: int

    @property
    def least_effect(self) -> float:
        """The smallest mean difference that counts. Timing alone moves one unit of work past the end."""
        return 1.5 if self.harm.measure in (Measure.WORK, Measure.BACKLOG) else 0

    @property
    def readings_per_step(self) -> int:
        """The readings that it needs in each step of the recent window. Only a pause is timed by them."""
        return 5 if self.harm.measure is Measure.OUTAGE else 1

    def size(self, readings: Sequence[ReplayReading]) -> float:
        """Return the size of the harm in a replay with these `readings`. More is worse, and times are in µs."""
        so_far = [one for one in readings if one.time <= self.end] or readings[:1]
        first, last = next((one for one in reversed(so_far) if one.time <= self.start), so_far[0]), so_far[-1]
        match self.harm.measure:
            case Measure.VIOLATION:
                return self.harm.invariant in last.violated - first.violated
            case Measure.FAILURES:
                return self._failures(last.work) - self._failures(first.work)
            case Measure.OUTAGE:
                return self._longest_pause(so_far)
            case Measure.FORK:
                return self._longest_fork(so_far)
            case Measure.BACKLOG:
                counted = [one for one in so_far if one.time >= first.time] if self.harm.is_past else [last]
                return max([one.work.waiting or 0 for one in counted])
            case Measure.DELAY:
                return SECOND * (last.delays[0] - first.delays[0]) / max(1, last.delays[1] - first.delays[1])
            case Measure.WORK:
                return first.work.done - last.work.done

    def _failures(self, work: Work) -> int:
        return sum([harm.count for harm in work.harms if (harm.noun, harm.verb) == self.harm.kind])

    def _longest_pause(self, readings: Sequence[ReplayReading]) -> int:
        """Return the longest time (µs) for which work has waited and none was completed."""
        longest, since = 0, readings[0].time
        for before, reading in pairwise(readings):
            if reading.work.done > before.work.done or 0 in (before.work.waiting, reading.work.waiting):
                since = reading.time
            elif reading.time > self.start:
                longest = max(longest, reading.time - since)
        return longest

    def _longest_fork(self, readings: Sequence[ReplayReading]) -> int:
        """Return the blocks of the longest fork. One that lies between two readings counts with those it reverted."""
        forks = readings[-1].work.forks
        lengths = [fork.reverted for fork in forks if fork.end is not None and fork.end >= self.start]
        for work in [one.work for one in readings if one.time >= self.start]:
            is_forked = any(fork.end is None for fork in work.forks)
            lengths.append(int(is_forked) if work.fork_length is None else work.fork_length)
        return max(lengths, default=0)

    def quantity(self, work: Work, *, starts_at_fault: bool) -> Quantity:
        """Return the words for a size. They give the start of the period unless it `starts_at_fault`."""
        harm, end = self.harm, format_moment(self.end)
        period = f"up to {end}" if starts_at_fault else f"from {format_moment(self.start)} to {end}"
        match harm.measure:
            case Measure.VIOLATION:
                return Quantity("", "violation", f"of {harm.invariant} {period}")
            case Measure.FAILURES:
                return Quantity("", harm.kind[0], f"{harm.kind[1]} {period}")
            case Measure.OUTAGE:
                remark = "" if work.waiting is None else "(not counting idle time)"
                return Quantity(f"the longest pause in {plural_noun(work.noun)} {period} is about", "", remark)
            case Measure.FORK:
                return Quantity(f"the longest fork {period} has", "block", "")
            case Measure.BACKLOG if harm.is_past:
                return Quantity(f"the largest backlog {period} has", work.noun, "")
            case Measure.BACKLOG:
                return Quantity("", work.noun, f"{work.waiting_label} at {end}")
            case Measure.DELAY:
                return Quantity(f"the mean {'time to spread' if work.spread_time else 'delay'} {period} is", "", "")
            case Measure.WORK:
                return Quantity("", work.noun, f"{work.verb} from {format_moment(self.start)} to {end}")
