"""Measures a reported harm in a replay, and gives its size in words."""

from collections.abc import Sequence
from itertools import pairwise
from typing import NamedTuple

from app.runs.cause_search.failures import ReplayFailedError, failure_from, running_scenario_code
from engine.base.duration import format_moment
from engine.base.plural import plural_noun
from engine.declarations.work import Work, delay_names, work_of
from engine.judge.harms import Measure, ReportedHarm
from engine.runtime.observers.work_trail import WorkPoint, mean_latency, point_of
from engine.simulation import Simulation
from engine.tools.explanation.causes.sentences import Quantity


class ReplayReading(NamedTuple):
    """The state of a replay at one moment. Its counts run from the start of the run, so a gauge subtracts two readings.

    Attributes:
        time: The moment, in µs.
        work: The completed, waiting and failed work, and the forks.
        point: The same work as the status line reads it, with its delays and the ages of the unfinished units.
        violated: The names of the invariants that have been violated.
    """

    time: int
    work: Work
    point: WorkPoint
    violated: frozenset[str]


def take_reading(sim: Simulation, time: int) -> ReplayReading:
    """Return the reading of `sim`, which has run to `time` (µs). Raise ReplayFailedError if it measures no work."""
    sim.sample_error = None  # where `work_of` keeps an exception of the scenario
    if (work := work_of(sim)) is None:
        if sim.sample_error is not None:
            raise failure_from(sim.sample_error)
        raise ReplayFailedError(f"the scenario measures no work at {format_moment(time)}")
    with running_scenario_code():
        point = point_of(sim, work)
    return ReplayReading(time, work, point, frozenset(sim.invariant_checker.broken))


class HarmGauge(NamedTuple):
    """Measures one `harm` between the times `start` and `end` (µs), from the readings of any replay."""

    harm: ReportedHarm
    start: int
    end: int

    @property
    def min_effect(self) -> float:
        """The smallest difference in size that counts as an effect of a fault.

        A difference of one unit of work does not count. A request that completes just before `end` in one replay may
        complete just after it in another, although no fault has harmed it. The mean over several seeds must round to 2.
        """
        return 1.5 if self.harm.measure in (Measure.WORK, Measure.BACKLOG) else 0

    @property
    def readings_per_step(self) -> int:
        """How often to read a replay in each `meters.step`. That limits the precision of an outage."""
        return 5 if self.harm.measure is Measure.OUTAGE else 1

    def size(self, readings: Sequence[ReplayReading]) -> float:
        """Return the size of the harm in a replay with these `readings`. Times are in µs.

        More is always worse, so completed work counts negatively.
        """
        so_far = [reading for reading in readings if reading.time <= self.end] or readings[:1]
        first = next((reading for reading in reversed(so_far) if reading.time <= self.start), so_far[0])
        last = so_far[-1]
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
                if not self.harm.is_past:  # the status line reports the present backlog, and not the largest one
                    return last.work.waiting or 0
                return max([reading.work.waiting or 0 for reading in so_far if reading.time >= first.time])
            case Measure.DELAY:
                latency = mean_latency(first.point, last.point)
                return latency.duration if latency else 0
            case Measure.WORK:
                return first.work.done - last.work.done

    def _failures(self, work: Work) -> int:
        return sum([failure.count for failure in work.harms if (failure.noun, failure.verb) == self.harm.kind])

    def _longest_pause(self, readings: Sequence[ReplayReading]) -> int:
        """Return the longest time (µs) without completed work. A pause that began before `start` counts in full.

        Time in which no work waited does not count, if the scenario reports its waiting work.
        """
        longest, since = 0, readings[0].time
        for before, reading in pairwise(readings):
            if reading.work.done > before.work.done or 0 in (before.work.waiting, reading.work.waiting):
                since = reading.time
            elif reading.time > self.start:
                longest = max(longest, reading.time - since)
        return longest

    def _longest_fork(self, readings: Sequence[ReplayReading]) -> int:
        """Return the length, in blocks, of the longest fork since `start`.

        A fork can open and close between two readings. It then counts with the number of blocks that its end reverted.
        """
        forks = readings[-1].work.forks
        lengths = [fork.reverted for fork in forks if fork.end is not None and fork.end >= self.start]
        for work in [reading.work for reading in readings if reading.time >= self.start]:
            is_forked = any(fork.end is None for fork in work.forks)
            lengths.append(int(is_forked) if work.fork_length is None else work.fork_length)
        return max(lengths, default=0)

    def effect(self, work: Work) -> str:
        """Return the name of this harm, with the scenario's nouns and verbs from `work`."""
        units, (noun, verb) = plural_noun(work.noun), self.harm.kind
        return {
            Measure.VIOLATION: f"the violation of {self.harm.invariant}",
            Measure.FAILURES: f"the {plural_noun(noun)} {verb}",
            Measure.OUTAGE: "the earlier outage" if self.harm.is_past else "the outage",
            Measure.FORK: "the long fork",
            Measure.BACKLOG: "the backlog",
            Measure.DELAY: "the slower spread" if work.spread_time else "the longer delay",
            Measure.WORK: f"the drop in {units} {work.verb}",
        }[self.harm.measure]

    def quantity(self, work: Work, *, starts_at_fault: bool) -> Quantity:
        """Return the words around a size of this harm, with the scenario's nouns and verbs from `work`.

        If the period `starts_at_fault`, most of them leave out its start, which the sentence about the fault has given.
        """
        harm, end = self.harm, format_moment(self.end)
        period = f"up to {end}" if starts_at_fault else f"from {format_moment(self.start)} to {end}"
        match harm.measure:
            case Measure.VIOLATION:
                return Quantity(noun="violation", after=f"of {harm.invariant} {period}")
            case Measure.FAILURES:
                noun, verb = harm.kind
                return Quantity(noun=noun, after=f"{verb} {period}")
            case Measure.OUTAGE:
                remark = "" if work.waiting is None else "(not counting idle time)"
                return Quantity(before=f"the longest pause in {plural_noun(work.noun)} {period} is about", after=remark)
            case Measure.FORK:
                return Quantity(before=f"the longest fork {period} has", noun="block")
            case Measure.BACKLOG if harm.is_past:
                return Quantity(before=f"the largest backlog {period} has", noun=work.noun)
            case Measure.BACKLOG:
                return Quantity(noun=work.noun, after=f"{work.waiting_label} at {end}")
            case Measure.DELAY:
                return Quantity(before=f"the mean {delay_names(work)[0]} {period} is")
            case Measure.WORK:
                return Quantity(noun=work.noun, after=f"{work.verb} from {format_moment(self.start)} to {end}")
