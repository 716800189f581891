"""Finds the faults that caused a harm, such as an outage, by measuring it in replays with and without each.

1. Two replays with the user's seed measure each harm with all tested faults and with none of them. The difference is
   the *excess*.
2. Each fault is left out in turn. It is a cause if that removes `MIN_SHARE` of an excess and at least the gauge's
   `min_effect`, with the user's seed and with others. `seed_comparison` says when such a difference is *clear*.
3. If that names no fault, several may each be enough: a crash and a partition can both stop the same quorum, so leaving
   out one of them changes nothing. Each fault is therefore replayed alone.
"""

from collections.abc import Iterator, Mapping, Sequence, Set

from app.runs.cause_search.harm_gauges import HarmGauge, ReplayReading, take_reading
from app.runs.cause_search.replays import ReplayPlan, Replays, Steps, round_up
from app.runs.cause_search.seed_comparison import MIN_REPLAYS, compare_seeds
from app.runs.rewinding.history import History
from engine.base.duration import format_moment
from engine.base.plural import plural
from engine.tools.explanation.causes.sentences import (
    HarmEvidence,
    Quantity,
    describe_causes_of_harms,
    describe_harm_evidence,
    describe_size_without,
)
from engine.tools.explanation.shared.faults import RecordedFault

MIN_SHARE = 0.25  # of the excess of a harm


class HarmSearch:
    """Searches among the `faults` for those that cause the harms which the `gauges` measure.

    The faults are sorted by their start, and the gauges by importance: the answer about a fault gives the first harm
    that it clearly causes. The search replays the current branch of `history`, which stays where it is.
    """

    def __init__(self, history: History, gauges: Sequence[HarmGauge], faults: Sequence[RecordedFault]) -> None:
        self.replays = Replays(history)
        self._sim = history.sim
        self._gauges = gauges
        self._end = max([gauge.end for gauge in gauges])
        # Naming a fault takes at least MIN_REPLAYS replays from its start to the present. A fault that is too old for
        # that many within the limit of events stays in every replay, and counts as untested.
        first_event = max(self.replays.earliest_event, history.sim.events - self.replays.events_left // MIN_REPLAYS)
        self._faults = [fault for fault in faults if fault.start_event >= first_event]
        self._has_older_faults = len(self._faults) < len(faults)
        self._untested_count = len(faults)
        self._readings_cache: dict[tuple[int, frozenset[int], int], list[ReplayReading]] = {}
        self._readings_in_run: list[ReplayReading] = []
        self._sizes_in_run: Sequence[float] = ()
        self._sizes_without_faults: Sequence[float] = ()
        self._evidence: list[HarmEvidence] = []
        self._fallback_answer = "The cause is unknown."

    @property
    def causes(self) -> list[RecordedFault]:
        """The faults that the answer names, once `steps` is exhausted."""
        return [fault for evidence in self._evidence for fault in evidence.faults]

    @property
    def answer(self) -> list[str]:
        """A paragraph for each cause, or one that says why there is none. Further ones say what was not tested."""
        paragraphs = [describe_harm_evidence(self._sim, evidence) for evidence in self._evidence]
        paragraphs = paragraphs or [self._fallback_answer]
        if self._untested_count:
            faults = plural(self._untested_count, "fault")
            paragraphs.append(f"Not tested: {faults}, whose replays are too long or failed.")
        return [*paragraphs, self.replays.failure] if self.replays.failure else paragraphs

    def name_causes(self, known: Set[int]) -> list[str]:
        """Return a sentence for each harm with its causes, except those that started in the `known` events."""
        news = [one for one in self._evidence if any(fault.start_event not in known for fault in one.faults)]
        return describe_causes_of_harms(self._sim, news)

    def steps(self) -> Iterator[None]:
        """Run the replays, and yield periodically.

        A failed replay ends the search, and the answer names its error. A bug in the search itself raises.
        """
        if self._faults:
            yield from self.replays.run_search(self._search())

    # Faults

    def _search(self) -> Steps[None]:
        self._readings_in_run = yield from self._replay(self._plan_without([]))
        self._sizes_in_run = self._sizes(self._readings_in_run)
        self._sizes_without_faults = yield from self._measure(self._plan_without(self._faults))
        min_effects = self._min_effects()
        for fault in reversed(self._faults):  # the latest first, because its replays are the shortest
            if evidence := (yield from self._test_necessity(fault, min_effects)):
                self._evidence.insert(0, evidence)
            self._untested_count -= 1
        if not self._evidence:
            yield from self._answer_about_all_faults(min_effects)

    def _min_effects(self) -> dict[int, float]:
        """Return by how much a cause must change each harm, by the index of its gauge.

        A harm that is at least as large without the tested faults has no entry, because they have not caused it.
        """
        sizes = zip(self._sizes_in_run, self._sizes_without_faults, strict=True)
        excesses = [in_run - without for in_run, without in sizes]
        return {
            index: max(MIN_SHARE * excess, self._gauges[index].min_effect)
            for index, excess in enumerate(excesses)
            if excess > 0
        }

    def _test_necessity(self, fault: RecordedFault, min_effects: Mapping[int, float]) -> Steps[HarmEvidence | None]:
        """Return the evidence if some harm needs `fault`, and otherwise None.

        One replay with the user's seed shows which harms shrink by their `min_effects` without the fault. Only for
        those do further seeds decide whether that was chance.
        """
        without = ReplayPlan.without(fault)
        sizes = yield from self._measure(without)
        reduced_harms = {
            index: min_effect
            for index, min_effect in min_effects.items()
            if self._sizes_in_run[index] - sizes[index] >= min_effect
        }
        if not reduced_harms:
            return None
        comparison = yield from compare_seeds(self._measure, without.with_fault(), without, reduced_harms)
        return self._evidence_for([fault], sizes, comparison.harm_index) if comparison.is_clear else None

    def _answer_about_all_faults(self, min_effects: Mapping[int, float]) -> Steps[None]:
        """Set the answer if no single fault is needed: several are each enough, or the replays show no cause."""
        faults, sizes_without_faults = self._faults, self._sizes_without_faults
        them = "the faults" if len(faults) > 1 else "the fault"
        if not min_effects:
            harm = self._quantity(0, faults).clause(sizes_without_faults[0])
            self._fallback_answer = f"The run is no better without {them}: {harm}."
            return
        with_all, with_none = self._plan_without([]), self._plan_without(faults)
        comparison = yield from compare_seeds(self._measure, with_all, with_none, min_effects)
        if comparison.is_clear and len(faults) > 1:
            if evidence := (yield from self._test_sufficiency(min_effects)):
                self._evidence.append(evidence)
                return
            verdict = "The faults cause this together, but no replay showed which of them are needed."
        elif comparison.is_clear:
            verdict = "The fault has a clear effect with other seeds, but only a small one in this run."
        else:
            verdict = f"With other seeds, replays show no clear effect of {them} by {format_moment(self._end)}."
        evidence = self._evidence_for(faults, sizes_without_faults, comparison.harm_index)
        self._fallback_answer = f"{verdict} {describe_size_without(evidence)}"

    def _test_sufficiency(self, min_effects: Mapping[int, float]) -> Steps[HarmEvidence | None]:
        """Return the evidence for the faults that cause a harm even when they are alone, or None.

        Leaving out all of these faults, and keeping the rest, must also clearly improve the run.
        """
        with_all, with_none = self._plan_without([]), self._plan_without(self._faults)
        sufficient = []
        for fault in self._faults:
            alone = self._plan_without([other for other in self._faults if other is not fault])
            if (yield from compare_seeds(self._measure, alone, with_none, min_effects)).is_clear:
                sufficient.append(fault)
        if not sufficient:
            return None
        without_sufficient = self._plan_without(sufficient)
        sizes = yield from self._measure(without_sufficient)
        comparison = yield from compare_seeds(self._measure, with_all, without_sufficient, min_effects)
        index = comparison.harm_index
        is_better = comparison.is_clear and sizes[index] < self._sizes_in_run[index]
        return self._evidence_for(sufficient, sizes, index) if is_better else None

    def _evidence_for(
        self, faults: Sequence[RecordedFault], sizes_without: Sequence[float], harm_index: int
    ) -> HarmEvidence:
        leaves_harm = sizes_without[harm_index] > self._sizes_without_faults[harm_index]
        return HarmEvidence(
            faults,
            self._quantity(harm_index, faults),
            size_in_run=self._sizes_in_run[harm_index],
            size_without=sizes_without[harm_index],
            has_other_faults=len(faults) < len(self._faults),
            effect=self._gauges[harm_index].effect(self._readings_in_run[-1].work),
            has_other_causes=leaves_harm or self._has_older_faults,
        )

    def _quantity(self, harm_index: int, faults: Sequence[RecordedFault]) -> Quantity:
        """Return the words for a harm, in a sentence about `faults`. Its period starts no earlier than the replays."""
        readings, gauge = self._readings_in_run, self._gauges[harm_index]
        gauge = gauge._replace(start=max(gauge.start, readings[0].time))
        # The comparison with the control run starts 1 µs before its first fault.
        starts_at_fault = abs(gauge.start - faults[0].start_time) <= 1
        return gauge.quantity(readings[-1].work, starts_at_fault=starts_at_fault)

    # Replays

    def _plan_without(self, faults: Sequence[RecordedFault]) -> ReplayPlan:
        """Return the plan that starts at the oldest fault of the search, and lacks these `faults`."""
        oldest, omitted = self._faults[0], frozenset([fault.start_event for fault in faults])
        return ReplayPlan(oldest.start_time, oldest, is_repaired=oldest.start_event in omitted, also_omitted=omitted)

    def _measure(self, plan: ReplayPlan) -> Steps[Sequence[float]]:
        """Return the size of each harm in the replay `plan`. Before its start, the readings are those of the run."""
        readings = yield from self._replay(plan)
        earlier = [reading for reading in self._readings_in_run if reading.time < plan.start]
        return self._sizes([*earlier, *readings])

    def _sizes(self, readings: Sequence[ReplayReading]) -> list[float]:
        return [gauge.size(readings) for gauge in self._gauges]

    def _replay(self, plan: ReplayPlan) -> Steps[list[ReplayReading]]:
        """Return the readings of the replay `plan`. Several comparisons share replays, so each runs only once."""
        key = plan.fault.start_event, plan.omitted, plan.seed_number
        if key not in self._readings_cache:
            yield from self.replays.start(plan)
            readings: list[ReplayReading] = []
            for time in self._reading_times(plan.start):
                if time > plan.start:
                    yield from self.replays.run_until(time)
                readings.append(take_reading(self.replays.sim, time))
            self._readings_cache[key] = readings
        return self._readings_cache[key]

    def _reading_times(self, start: int) -> list[int]:
        """Return the times (µs) of the readings from `start` on: regular ones, and the limits of each gauge."""
        interval = max(1, self._sim.meters.step // max([gauge.readings_per_step for gauge in self._gauges]))
        first_regular = round_up(start, interval)
        limits = [time for gauge in self._gauges for time in (gauge.start, gauge.end) if time > start]
        return sorted({start, *range(first_regular, self._end, interval), *limits})
