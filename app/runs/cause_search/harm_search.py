"""Finds the faults that caused the harm in the status line, by measuring it in replays with and without each."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress

from app.runs.cause_search.harm_gauges import Gauge, ReplayReading, read
from app.runs.cause_search.replays import RepairReplays, ReplayLimitError, ReplayPlan, Steps
from app.runs.cause_search.seed_comparison import MIN_REPLAYS, compare_seeds
from app.runs.rewinding.history import History
from engine.base.duration import format_moment
from engine.base.plural import plural
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.tools.explanation.causes.sentences import (
    Quantity,
    SeedEvidence,
    describe_own_seed,
    describe_seed_evidence,
)
from engine.tools.explanation.shared.faults import Fault

MIN_SHARE = 0.25  # of the harm, which a fault must explain

_Key = tuple[int, frozenset[int], int]
"""The event at which a replay starts, the commands that it omits, and its draw."""


class HarmSearch:
    """Searches among the `faults` for those that cause what the `gauges` measure, the worst harm first.

    It replays the current branch of `history`, which stays where it is.
    """

    def __init__(self, history: History, gauges: Sequence[Gauge], faults: Sequence[Fault]) -> None:
        self.replays = RepairReplays(history)
        self._sim = history.sim
        self._gauges = gauges
        self._end = max([gauge.end for gauge in gauges])
        first = max(self.replays.earliest_event, history.sim.events - self.replays.events_left // MIN_REPLAYS)
        self._faults = [fault for fault in faults if fault[0].start.event >= first]
        self._untested = len(faults)
        self._results: dict[_Key, list[ReplayReading]] = {}
        self._real: list[ReplayReading] = []
        self._real_sizes: Sequence[float] = ()
        self._evidence: list[SeedEvidence] = []
        self._verdict = ""  # if no fault is named

    @property
    def causes(self) -> list[Fault]:
        """The faults that the answer names, once `steps` is exhausted."""
        return [fault for evidence in self._evidence for fault in evidence.faults]

    @property
    def answer(self) -> list[str]:
        """A paragraph for each cause, or one that says why there is none."""
        paragraphs = [describe_seed_evidence(self._sim, one) for one in self._evidence]
        paragraphs = paragraphs or [self._verdict or "The cause is unknown."]
        if self._untested:
            paragraphs.append(f"Not tested: {plural(self._untested, 'fault')}, whose replays are too long or failed.")
        return paragraphs

    def steps(self) -> Iterator[None]:
        """Run the replays, and yield after each few events."""
        if not self._faults:
            return
        with suppress(ReplayLimitError, *SCENARIO_ERRORS):  # a replay can fail where the run did not
            self._real = yield from self._replay(self._plan_without([]))
            self._real_sizes = self._sizes(self._real)
            without_all = yield from self._measure(self._plan_without(self._faults))
            excesses = [own - normal for own, normal in zip(self._real_sizes, without_all, strict=True)]
            least = {
                position: max(MIN_SHARE * excess, self._gauges[position].least_effect)
                for position, excess in enumerate(excesses)
                if excess > 0
            }
            for fault in reversed(self._faults):
                yield from self._test(fault, least)
                self._untested -= 1
            if not self._evidence:
                yield from self._test_together(without_all, least)

    # Faults

    def _test(self, fault: Fault, least: dict[int, float]) -> Steps[None]:
        """Name `fault` if leaving it out removes the `least` of some harm, with the run's seed and with others."""
        plan = ReplayPlan(fault[0].start.time, fault)
        sizes = yield from self._measure(plan)
        removed = {at: effect for at, effect in least.items() if self._real_sizes[at] - sizes[at] >= effect}
        if removed:
            comparison = yield from compare_seeds(self._measure, plan._replace(is_repaired=False), plan, removed)
            if comparison.is_clear:
                self._evidence.insert(0, self._evidence_of([fault], sizes, comparison.position))

    def _test_together(self, without_all: Sequence[float], least: dict[int, float]) -> Steps[None]:
        """Name the faults of which each is enough. If there are none, say what replays without all faults show."""
        faults, none = self._faults, self._plan_without(self._faults)
        them = "the faults" if len(faults) > 1 else "the fault"
        if not least:
            self._verdict = f"The run is no better without {them}: {self._quantity(0, faults).clause(without_all[0])}."
            return
        comparison = yield from compare_seeds(self._measure, self._plan_without([]), none, least)
        enough = []
        for fault in faults if comparison.is_clear and len(faults) > 1 else ():
            alone = self._plan_without([other for other in faults if other is not fault])
            if (yield from compare_seeds(self._measure, alone, none, least)).is_clear:
                enough.append(fault)
        if enough:
            plan = self._plan_without(enough)
            sizes = yield from self._measure(plan)
            theirs = yield from compare_seeds(self._measure, self._plan_without([]), plan, least)
            if theirs.is_clear and sizes[theirs.position] < self._real_sizes[theirs.position]:
                self._evidence.append(self._evidence_of(enough, sizes, theirs.position))
                return
        evidence = self._evidence_of(faults, without_all, comparison.position)
        if comparison.is_clear and len(faults) > 1:
            verdict = "The faults cause this together, but no replay showed which of them are needed."
        else:
            verdict = f"With other seeds, replays show no clear effect of {them} by {format_moment(self._end)}."
        self._verdict = f"{verdict} {describe_own_seed(evidence)}"

    def _evidence_of(self, faults: Sequence[Fault], sizes: Sequence[float], position: int) -> SeedEvidence:
        quantity, has_others = self._quantity(position, faults), len(faults) < len(self._faults)
        return SeedEvidence(faults, quantity, self._real_sizes[position], sizes[position], has_others)

    def _quantity(self, position: int, faults: Sequence[Fault]) -> Quantity:
        """Return the words for the gauge at `position`, in a sentence about `faults`."""
        readings, gauge = self._real, self._gauges[position]
        gauge = gauge._replace(start=max(gauge.start, readings[0].time))
        return gauge.quantity(readings[-1].work, starts_at_fault=abs(gauge.start - faults[0][0].start.time) <= 1)

    # Replays

    def _plan_without(self, faults: Sequence[Fault]) -> ReplayPlan:
        """Return the plan that starts at the first of all faults, and lacks these `faults`."""
        first, omitted = self._faults[0], frozenset([fault[0].start.event for fault in faults])
        return ReplayPlan(first[0].start.time, first, first[0].start.event in omitted, also_omitted=omitted)

    def _measure(self, plan: ReplayPlan) -> Steps[Sequence[float]]:
        """Return the size of each harm in the replay `plan`, which follows the run up to its start."""
        readings = yield from self._replay(plan)
        return self._sizes([*[one for one in self._real if one.time < plan.start], *readings])

    def _sizes(self, readings: Sequence[ReplayReading]) -> list[float]:
        return [gauge.size(readings) for gauge in self._gauges]

    def _replay(self, plan: ReplayPlan) -> Steps[list[ReplayReading]]:
        key = _key_of(plan)
        if key not in self._results:
            yield from self.replays.start(plan)
            sim = self.replays.sim
            readings: list[ReplayReading] = []
            for time in self._reading_times(plan.start):
                if time > plan.start:
                    yield from self.replays.run_until(time)
                if (reading := read(sim, time)) is None:
                    raise ValueError("the scenario measures no work")
                readings.append(reading)
            self._results[key] = readings
        return self._results[key]

    def _reading_times(self, start: int) -> list[int]:
        """Return the times (µs) of the readings from `start` on, which include the limits of each gauge."""
        interval = max(1, self._sim.meters.step // max([gauge.readings_per_step for gauge in self._gauges]))
        limits = [time for gauge in self._gauges for time in (gauge.start, gauge.end) if time > start]
        return sorted({start, *range(-(-start // interval) * interval, self._end, interval), *limits})


def _key_of(plan: ReplayPlan) -> _Key:
    start = plan.fault[0].start.event
    return start, plan.also_omitted | {start} if plan.is_repaired else plan.also_omitted, plan.draw
