"""The state machine that follows the harm of faults and the recovery from it, one reading of the work at a time.

Each `Judgement` depends only on the readings up to its own. A rewind therefore shows what the screen showed before.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from engine.base.duration import NEVER
from engine.declarations.obstacles import Reach
from engine.judge.evidence import ConditionEvidence
from engine.judge.faults import ComparedFaults
from engine.judge.judgement import Judgement, OutageLog, RunCondition, Scale
from engine.judge.readings import MIN_BACKLOG, RECENT_STEPS, WINDOW, PairedReading
from engine.runtime.observers.work_trail import MAX_STEPS, WorkPoint

LOOK_BACK_STEPS = 3 * WINDOW  # before the harm that reopens a chart


class Judge:
    """The `states` of one comparison: one just before the fault at `start` (µs), and one for each step since.

    `first` is the work at `start`. Without a control run, each reading has the run's own work twice. The judge then
    finds only the harms that need no comparison, and never calls the run well.
    """

    def __init__(self, start: int, first: WorkPoint, scale: Scale) -> None:
        self.scale = scale
        self.first = first
        self._first_step = start // scale.step
        reading = PairedReading(start, first, first)
        self.states = [Judgement(reading, reading, reading, disturbed=start, since=start)]
        self.milestones: list[tuple[int, int]] = []
        """The time (µs) at which each chart was found to have ended, and the index of its last state."""

    @property
    def next_time(self) -> int:
        """The time (µs) of the next reading; NEVER once the comparison is over."""
        return NEVER if self.states[-1].is_over else (self._first_step + len(self.states)) * self.scale.step - 1

    @property
    def is_full(self) -> bool:
        """Whether the run keeps no readings that follow those that the judge has."""
        return len(self.states) > MAX_STEPS

    def states_before(self, time: int) -> list[Judgement]:
        """Return the states that precede `time` (µs), and at least the first."""
        return self.states[: 1 + self._index_before(time)]

    def state_before(self, time: int) -> Judgement:
        """Return the last of `states_before`."""
        return self.states[self._index_before(time)]

    def _index_before(self, time: int) -> int:
        return max(0, min(len(self.states) - 1, time // self.scale.step - self._first_step))

    def add(self, reading: PairedReading, faults: ComparedFaults) -> None:
        """Append the state at `reading`, which is that of `next_time`."""
        last, state = self.states[-1], self.advance(self.states, reading, faults)
        if state.stop_index == len(self.states):
            self.milestones.append((reading.time, len(self.states)))
        elif state.base_index != last.base_index and not last.is_final:
            self.milestones.append((reading.time, len(self.states) - 1))
        self.states.append(state)

    def preview(self, earlier: Sequence[Judgement], reading: PairedReading, faults: ComparedFaults) -> Judgement:
        """Return the state at a `reading` from before the next one is due.

        Its condition changes only if the last one has become false, or for an outage or a fork, because the next
        reading could take back any other change.
        """
        state, evidence = self._read(earlier, reading, faults)
        if evidence.is_true(state.condition) and not evidence.has_new_fork and state.outages.start is None:
            return state
        return _with_condition(state, evidence.harm() or RunCondition.UNDECIDED)

    def advance(
        self, earlier: Sequence[Judgement], reading: PairedReading, faults: ComparedFaults, *, is_end: bool = False
    ) -> Judgement:
        """Return the state at `reading`, which follows the `earlier` ones. With `is_end`, the run is over there."""
        state, evidence = self._read(earlier, reading, faults)
        harm, now = RunCondition.STOPPED if evidence.starts_outage else evidence.harm(), reading.time
        if state.is_final and (harm is not None or evidence.has_late_failure):
            first = max(state.stop_index, len(earlier) - LOOK_BACK_STEPS)
            has_relapsed = state.has_relapsed or (
                state.condition is RunCondition.RECOVERED and state.disturbed < state.since
            )
            state = replace(self._with_reading(self._new_chart(earlier, first), reading), has_relapsed=has_relapsed)
        if harm is None and state.harms and state.caught_up_at == NEVER and evidence.has_caught_up:
            state = replace(state, caught_up_at=now)
        if state.is_final:
            return replace(state, is_over=faults.are_repaired_at(now) and evidence.is_calm_for(WINDOW))
        failures = evidence.failures(state)
        state = replace(state, failures=failures, pattern=evidence.pattern)
        if harm is not None:
            return self._with_harm(state, harm)
        if not evidence.is_normal(is_end=is_end):
            return _with_condition(state, RunCondition.UNDECIDED)
        state = replace(state, has_longer_latency=evidence.has_longer_latency)
        has_cost = bool(state.harms or state.outages.count or failures) or state.has_longer_latency
        if not evidence.may_be_called_well(has_cost=has_cost):
            return _with_condition(state, RunCondition.UNDECIDED)
        if not state.condition.is_well:
            state = _with_condition(state, RunCondition.RECOVERED if has_cost else RunCondition.UNHARMED)
        if evidence.may_stop_chart and (state.condition is RunCondition.RECOVERED or evidence.is_calm_for(WINDOW)):
            return replace(state, stop_index=len(earlier), is_over=faults.are_repaired_at(now))
        return state

    def _read(
        self, earlier: Sequence[Judgement], reading: PairedReading, faults: ComparedFaults
    ) -> tuple[Judgement, ConditionEvidence]:
        """Return the last state with the facts of `reading`, and the evidence for its next condition."""
        last, now = earlier[-1], reading.time
        has_fault = faults.has_fault_between(last.reading.time, now)
        has_repair = faults.has_repair_between(last.reading.time, now)
        if has_fault and last.is_final:
            last = self._new_chart(earlier, len(earlier) - 1)
        state = self._with_reading(last, reading)
        if state.outages.count and last.reading.own.longest_open > last.reading.time - last.paced_from.time:
            state = replace(state, paced_from=reading)  # a unit from before the outage's end has still waited
        if has_fault or has_repair:
            paced_from = reading if has_repair else state.paced_from
            state = replace(state, disturbed=now, paced_from=paced_from, has_relapsed=False)
        recent = [*[one.reading for one in earlier[-RECENT_STEPS:]], reading]
        return state, ConditionEvidence(state, recent, faults, self.scale)

    def _with_harm(self, state: Judgement, harm: RunCondition) -> Judgement:
        reading, outages = state.reading, state.outages
        if harm is RunCondition.STOPPED and outages.start is None:
            outages = replace(outages, start=reading.own.paused_since)
        is_load = self.scale.has_queue and reading.backlog >= MIN_BACKLOG + 2 * max(0, reading.gap)
        is_lag = harm.holds_back_work or not state.is_level
        return replace(
            _with_condition(state, harm),
            harms=state.harms | {harm},
            outages=outages,
            disturbed=reading.time,
            paced_from=reading if harm.holds_back_work else state.paced_from,
            caught_up_at=NEVER if is_lag else state.caught_up_at,
            has_extra_load=state.has_extra_load or (harm is RunCondition.BACKLOG and is_load),
        )

    def _with_reading(self, last: Judgement, reading: PairedReading) -> Judgement:
        """Return `last` with the next `reading` and its peaks."""
        own, normal = reading.own, reading.normal
        has_completed = own.done > last.reading.own.done
        return replace(
            last,
            reading=reading,
            outages=self._outages_at(last, reading),
            has_blocked_pause=own.obstacle == Reach.ALL or (last.has_blocked_pause and not has_completed),
            worst=max(last.worst, reading.gap - last.base.gap),
            most_waiting=max(last.most_waiting, own.waiting),
            longest_delay=max(last.longest_delay, own.longest_delay),
            longest_fork=max(last.longest_fork, own.fork),
            normal_pause=max(last.normal_pause, reading.time - normal.paused_since if normal.waiting else 0),
            normal_delay=max(last.normal_delay, normal.longest_delay, normal.longest_open),
            normal_fork=max(last.normal_fork, normal.fork),
            has_other_hash_power=last.has_other_hash_power or reading.relative_hash_power != 1,
        )

    def _outages_at(self, last: Judgement, reading: PairedReading) -> OutageLog:
        """Return the outages at the next `reading`. The first completion ends one.

        A pause in which an obstacle has held up all work is an outage, even if it ends before a reading shows it.
        """
        own, before, outages = reading.own, last.reading.own, last.outages
        has_completed, start = own.done > before.done, outages.start
        end = own.first_completed_at if own.first_completed_at > last.reading.time else own.completed_at
        if end == reading.time:  # the time is not known, so a preview must give that of the reading to come
            end += -(end + 1) % self.scale.step
        if start is None and last.has_blocked_pause and before.waiting and (has_completed or own.waiting):
            is_long = (end if has_completed else reading.time) - before.paused_since >= self.scale.shortest_outage
            start = before.paused_since if is_long else None
        if start is not None and has_completed:
            return OutageLog(outages.count + 1, max(outages.longest, end - start))
        return outages if start == outages.start else replace(outages, start=start)

    def _new_chart(self, earlier: Sequence[Judgement], first: int) -> Judgement:
        """Return the last of the `earlier` states for a chart that counts from the one with the index `first`."""
        base, last = earlier[first].reading, earlier[-1]
        state = Judgement(base, base, base, last.disturbed, base_index=first, since=last.reading.time)
        for later in earlier[first + 1 :]:
            state = self._with_reading(state, later.reading)
        return replace(
            state, normal_pause=last.normal_pause, normal_delay=last.normal_delay, normal_fork=last.normal_fork
        )


def _with_condition(state: Judgement, condition: RunCondition) -> Judgement:
    return state if condition is state.condition else replace(state, condition=condition, since=state.reading.time)
