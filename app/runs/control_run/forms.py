"""Chooses the form of the verdict at each reading of a recovery.

A form needs clear evidence to start, and less to continue. It then stays for some readings, unless it becomes false.
Like a `Recovery`, it depends only on the readings up to its own.
"""

from __future__ import annotations

import math
from collections.abc import Sequence, Set
from enum import Enum, auto
from typing import NamedTuple

from app.runs.control_run.faults import (
    DELAYING_KINDS,
    FORKING_KINDS,
    INTERMITTENT_KINDS,
    ComparedFaults,
    is_intermittent,
)
from app.runs.control_run.harm import MIN_BACKLOG, WINDOW, PairedReading
from app.runs.control_run.recovery import NOTICEABLE, WEAK_DEVIATIONS, HarmSign, Recovery
from app.runs.control_run.verdicts import MIN_DELAY_RATIO, is_beyond_chance
from engine.declarations.work import Work
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.work_trail import HarmKind, finished_latency

HOLD_STEPS = 3  # at least two seconds at the default speed of a demo
LONG_LOOK_STEPS = 3 * WINDOW  # over which an intermittent fault is judged
SLOWER_RATIO = 2  # of the mean latencies, unless a fault delays messages
VISIBLE_SHARE = 0.4  # of the excess latency that starts a warning, below which the warning is false
NORMAL_RATIO = 1.5  # from which a latency is not called normal
NORMAL_HASH_POWER_CHANGE = 0.2


class VerdictForm(Enum):
    """The present state of a run after a fault, the worst first."""

    STOPPED = auto()
    FORKED = auto()
    STUCK = auto()
    """A few units wait for a repair, while others are completed."""
    CATCHING_UP = auto()
    BACKLOG = auto()
    SLOWER = auto()
    FAILING = auto()
    LESS_WORK = auto()
    WORKING = auto()
    UNKNOWN = auto()
    """There is too little evidence for any other form."""


_BLOCKED_FORMS = (VerdictForm.STOPPED, VerdictForm.STUCK, VerdictForm.CATCHING_UP, VerdictForm.BACKLOG)


class HeldForm(NamedTuple):
    """A `form`, and the index of the state `since` which it applies."""

    form: VerdictForm = VerdictForm.UNKNOWN
    since: int = 0
    blocked_until: int = 0
    """The index of the latest state with an outage or a backlog, which explain the latency up to then."""


def slower_ratio(work: Work, kinds: Set[FaultKind]) -> float:
    """Return the ratio of two mean latencies that luck does not explain, after faults of these `kinds`."""
    slows_all = not kinds.isdisjoint(INTERMITTENT_KINDS if work.spread_time else DELAYING_KINDS)
    return MIN_DELAY_RATIO if slows_all else SLOWER_RATIO


class FormTracker:
    """The forms of the states of one `RecoveryTracker`. `work` is that at the first fault."""

    def __init__(self, work: Work, step: int, *, has_luck: bool) -> None:
        self._work = work
        self._step = step
        self._has_luck = has_luck
        self._forms = [HeldForm()]

    def form_at(self, states: Sequence[Recovery], index: int, faults: ComparedFaults) -> VerdictForm:
        """Return the form of the tracker's `states` at `index`."""
        while (following := len(self._forms)) <= index:
            evidence = self._evidence(states, following, faults)
            self._forms.append(evidence.hold(evidence.choose()))
        return self._forms[index].form

    def preview(self, states: Sequence[Recovery], faults: ComparedFaults) -> VerdictForm:
        """Return the form of the last of the `states`, which lies between two readings.

        Only a fork or a false form changes it, because the next reading could take back any other change.
        """
        last = self.form_at(states, len(states) - 2, faults)
        evidence = self._evidence(states, len(states) - 1, faults)
        if not evidence.is_true(last):
            return evidence.choose()
        return VerdictForm.FORKED if last is not VerdictForm.STOPPED and evidence.applies(VerdictForm.FORKED) else last

    def _evidence(self, states: Sequence[Recovery], index: int, faults: ComparedFaults) -> _Evidence:
        return _Evidence(states, index, self._forms[index - 1], faults, self._work, self._step, has_luck=self._has_luck)


class _Evidence:
    """The evidence for each form in the `states` up to `index`. `last` is the form of the state before."""

    def __init__(
        self,
        states: Sequence[Recovery],
        index: int,
        last: HeldForm,
        faults: ComparedFaults,
        work: Work,
        step: int,
        *,
        has_luck: bool,
    ) -> None:
        self._states = states
        self._index = index
        self._last = last
        self._faults = faults
        self._work = work
        self._window = WINDOW * step
        self._has_luck = has_luck
        self._state = states[index]
        self._now = now = self._state.reading
        self._kinds = {span.kind for span in faults.active_at(now.time)}
        self._is_intermittent = not self._kinds.isdisjoint(INTERMITTENT_KINDS)
        self._is_split = FaultKind.PARTITION in self._kinds and (work.is_broadcast or work.fork_length is not None)

    def choose(self) -> VerdictForm:
        """Return the form that applies, or the last one if that is recent and still true."""
        form, since, _ = self._last
        best = next(one for one in VerdictForm if self.applies(one))
        is_recent = self._index - since < (WINDOW if self._is_intermittent else HOLD_STEPS)
        is_harm = form not in (VerdictForm.WORKING, VerdictForm.UNKNOWN)
        is_held = is_harm and is_recent and best not in (VerdictForm.STOPPED, VerdictForm.FORKED)
        return form if is_held and self.is_true(form) else best

    def hold(self, form: VerdictForm) -> HeldForm:
        """Return the record of `form`, which follows the last one."""
        since = self._last.since if form is self._last.form else self._index
        return HeldForm(form, since, self._index if form in _BLOCKED_FORMS else self._last.blocked_until)

    def is_true(self, form: VerdictForm) -> bool:
        """Return whether the sentence of `form`, which was the last one, is still true."""
        now, state = self._now, self._state
        match form:
            case VerdictForm.STOPPED:
                return state.sign is HarmSign.STOPPED
            case VerdictForm.FORKED:
                return now.own.fork > 0
            case VerdictForm.STUCK:
                return self._is_stuck_for(WINDOW)
            case VerdictForm.CATCHING_UP:
                is_shrinking = now.own.waiting < self._peak or self._is_draining
                return now.own.waiting > 1 and is_shrinking and not self._is_stuck_for(WINDOW // 2)
            case VerdictForm.BACKLOG:
                return now.own.waiting > 1 and not self._is_draining
            case VerdictForm.SLOWER:
                ratio = 1 + VISIBLE_SHARE * (slower_ratio(self._work, self._kinds) - 1)
                return bool(self._kinds) and not state.is_final and now.latency_ratio(state.base) > ratio
            case VerdictForm.FAILING:
                return bool(self._failures)
            case VerdictForm.LESS_WORK:
                return state.gap > 0
            case VerdictForm.WORKING:
                return not (self._has_changed_since(self._states[self._index - 1].reading.time) or self._is_overdue)
        return True

    def applies(self, form: VerdictForm) -> bool:
        """Return whether there is enough evidence to start `form`, or to continue it."""
        continues = form is self._last.form
        match form:
            case VerdictForm.STOPPED:
                return self._has_stopped(continues=continues)
            case VerdictForm.FORKED:
                recent = self._faults.between(self._earlier(1).time, self._now.time)
                is_explained = continues or any(span.kind in FORKING_KINDS for span in recent)
                is_long = self._state.is_harmed and self._state.sign is HarmSign.FORKED
                return self._work.fork_length is not None and self._now.own.fork > 0 and (is_explained or is_long)
            case VerdictForm.STUCK:
                return self._now.own.waiting < MIN_BACKLOG and self._is_stuck_for(WINDOW)
            case VerdictForm.CATCHING_UP:
                return self._has_backlog and self._is_draining
            case VerdictForm.BACKLOG:
                return self._has_backlog or self._has_stuck_work
            case VerdictForm.SLOWER:
                return self._is_slower(continues=continues) and not (self._is_only_waiting or self._mostly_fails)
            case VerdictForm.FAILING:
                state, earlier = self._state, self._earlier(LONG_LOOK_STEPS if self._is_intermittent else WINDOW)
                is_open = state.is_harmed or (self._is_intermittent and not state.is_final)
                return is_open and any(self._now.harms_since(earlier, kind)[0] for kind in self._failures)
            case VerdictForm.LESS_WORK:
                return self._does_less(continues=continues)
            case VerdictForm.WORKING:
                return self._works(continues=continues)
        return True

    def _earlier(self, steps: int, limit: int = 0) -> PairedReading:
        """Return the reading that many `steps` ago, but none before the base or the index `limit`."""
        return self._states[min(self._index, max(self._index - steps, self._state.base_index, limit))].reading

    def _has_changed_since(self, time: int) -> bool:
        now = self._now.time
        return self._faults.has_fault_between(time, now) or self._faults.has_repair_between(time, now)

    def _has_stopped(self, *, continues: bool) -> bool:
        """Return whether the run has an outage. A lossy or slow network has short pauses all the time."""
        state = self._state
        is_long = self._now.time - state.outages.start >= self._window
        has_steady_fault = not all(map(is_intermittent, self._faults.active_at(self._now.time)))
        is_clear = continues or is_long or has_steady_fault or not self._is_intermittent
        return state.sign is HarmSign.STOPPED and is_clear and not (self._is_split and self._work.is_broadcast)

    @property
    def _has_backlog(self) -> bool:
        now, follows = self._now, self._last.form in _BLOCKED_FORMS
        if now.own.waiting <= 1:
            return False
        if self._work.is_broadcast:  # while each update spreads in its own time, the excess comes and goes
            return self._state.is_harmed and not self._is_intermittent and (follows or now.backlog > 0)
        if follows:
            return now.backlog >= (1 if self._state.is_harmed else NOTICEABLE)
        is_clear = self._state.is_harmed or is_beyond_chance(now.own.waiting, max(0, now.normal.waiting))
        return now.backlog >= MIN_BACKLOG and is_clear

    @property
    def _is_overdue(self) -> bool:
        """Whether a unit of a queue has waited far longer than any in the control, and not by bad luck on a link."""
        has_queue = not (self._has_luck or self._work.is_broadcast)
        return has_queue and not (self._is_intermittent or self._state.is_over) and self._state.has_overdue_unit

    def _is_stuck_for(self, steps: int) -> bool:
        """Return whether an active fault has kept the same overdue unit waiting for the last `steps`."""
        if not self._kinds or self._index < steps or not self._is_overdue:
            return False
        earlier = self._states[self._index - steps].reading
        is_same_unit = self._now.own.longest_open - earlier.own.longest_open >= self._now.time - earlier.time
        return is_same_unit and not self._faults.has_repair_between(earlier.time, self._now.time)

    @property
    def _is_only_waiting(self) -> bool:
        """Whether the work that completes is no slower than usual, under faults that block work and delay none."""
        if self._is_intermittent or not self._kinds.isdisjoint(DELAYING_KINDS):
            return False
        base = self._state.base
        _, normal = self._now.latencies_since(base)
        finished = finished_latency(base.own, self._now.own)
        return normal is not None and finished <= SLOWER_RATIO * normal.duration

    @property
    def _has_stuck_work(self) -> bool:
        """Whether several units wait for so long that their ages alone raise the mean latency."""
        now, state = self._now, self._state
        if not self._kinds or self._is_split or state.is_final or now.done_since(state.base)[1] < NOTICEABLE:
            return False
        steps = WINDOW if self._work.is_broadcast else 0  # each new update raises the count for a while
        recent = self._states[max(0, self._index - steps) : self._index + 1]
        are_several = all(one.reading.own.waiting > 1 for one in recent)
        return are_several and now.latency_ratio(state.base) > SLOWER_RATIO and self._is_only_waiting

    @property
    def _failures(self) -> list[HarmKind]:
        """The kinds of failed work of which the run has clearly more than the control."""
        return [kind for kind in self._state.failures if self._state.exceeds_control(kind)]

    @property
    def _mostly_fails(self) -> bool:
        """Whether the run is failing, and more work has failed than was completed."""
        now, base = self._now, self._state.base
        failed = sum([now.harms_since(base, kind)[0] for kind in self._failures])
        return failed > now.done_since(base)[0] and self.applies(VerdictForm.FAILING)

    @property
    def _peak(self) -> int:
        """The most units that have waited in the last window."""
        return max([state.reading.own.waiting for state in self._states[max(0, self._index - WINDOW) : self._index]])

    @property
    def _is_draining(self) -> bool:
        """Whether the backlog has shrunk by more than chance. After an outage or a repair, any fall counts."""
        if (
            self._is_intermittent
            or self._is_split
            or self._state.sign is HarmSign.STOPPED
            or self._is_stuck_for(WINDOW // 2)
        ):
            return False
        if self._work.is_broadcast:  # each new update raises the count for a while
            return not self._kinds
        is_expected = self._last.form in (VerdictForm.STOPPED, VerdictForm.CATCHING_UP) or not self._kinds
        peak = max(0, self._peak)
        return peak - self._now.own.waiting >= (1 if is_expected else max(NOTICEABLE, math.sqrt(peak)))

    @property
    def _recent_latency_ratio(self) -> float:
        """The ratio of the mean latencies, over the shortest recent time that is long enough to have one."""
        looks = (LONG_LOOK_STEPS,) if self._is_intermittent else (WINDOW // 2, WINDOW, LONG_LOOK_STEPS)
        ratios = (self._now.latency_ratio(self._earlier(steps, self._unblocked)) for steps in looks)
        return next(filter(None, ratios), 0.0)

    @property
    def _unblocked(self) -> int:
        """The index of the first state after an outage or a backlog that is not expected to return, or else 0."""
        return self._last.blocked_until + 1 if self._last.blocked_until and not self._is_intermittent else 0

    def _is_slower(self, *, continues: bool) -> bool:
        """Return whether an active fault has raised the mean latency, both since its start and recently."""
        _, samples = self._now.done_since(self._earlier(self._index, self._unblocked))
        if not self._kinds or self._is_split or self._state.is_final or samples < NOTICEABLE:
            return False
        ratio = slower_ratio(self._work, self._kinds)
        if continues or (self._is_intermittent and self._last.form in _BLOCKED_FORMS):
            ratio = (1 + ratio) / 2
        return min(self._now.latency_ratio(self._state.base), self._recent_latency_ratio) > ratio

    def _does_less(self, *, continues: bool) -> bool:
        """Return whether the run is behind by more than luck, and has recently lost further work."""
        state, now = self._state, self._now
        if state.gap <= 0 or not self._kinds or self._is_split or state.is_final:
            return False
        if now.relative_hash_power < 1:
            own, normal = now.done_since(state.base)
            is_expected = now.relative_hash_power < 1 - NORMAL_HASH_POWER_CHANGE and state.gap > 1
            return continues or (own >= 0 and (is_expected or is_beyond_chance(normal, own)))
        own, normal = now.done_since(self._earlier(LONG_LOOK_STEPS, self._unblocked))
        is_losing = own < normal if continues else is_beyond_chance(normal, own, WEAK_DEVIATIONS)
        return state.is_harmed and state.sign is HarmSign.LAGGING and state.gap >= NOTICEABLE and is_losing

    def _works(self, *, continues: bool) -> bool:
        """Return whether the run has completed work since the latest fault or repair, and shows no harm."""
        state, now = self._state, self._now
        has_drained = self._last.blocked_until > state.base_index and now.backlog <= 1
        is_comparable = not (self._is_intermittent or self._has_luck or self._work.is_broadcast)
        has_caught_up = is_comparable and (state.is_level or has_drained)
        has_caught_up |= continues and state.disturbed <= self._states[self._last.since].reading.time
        if (state.is_harmed and not has_caught_up) or self._is_split or self._is_overdue:
            return False
        may_fork = self._work.fork_length is not None and not self._kinds.isdisjoint(FORKING_KINDS)
        if may_fork or abs(now.relative_hash_power - 1) > NORMAL_HASH_POWER_CHANGE:
            return False
        if continues and self.is_true(VerdictForm.WORKING):
            return not self._kinds or self._recent_latency_ratio <= SLOWER_RATIO
        if self._kinds and self._recent_latency_ratio > NORMAL_RATIO:
            return False
        return self._has_worked_since_change and not self._is_falling_behind

    @property
    def _is_falling_behind(self) -> bool:
        """Whether the run has lost work recently, although that is not yet a harm."""
        is_comparable = not (self._has_luck or self._work.is_broadcast)
        return is_comparable and self._now.gap - self._earlier(WINDOW, self._unblocked).gap >= NOTICEABLE

    @property
    def _has_worked_since_change(self) -> bool:
        """Whether work was completed since the latest fault or repair. Unless a harm has ended, one may yet show."""
        changed, index = self._faults.last_change_by(self._now.time), self._index
        while index > max(0, self._index - LONG_LOOK_STEPS) and self._states[index - 1].reading.time >= changed:
            index -= 1
        done, _ = self._now.done_since(self._states[index].reading)
        if self._state.sign is not None and self._state.disturbed > self._states[index].reading.time:
            return done > 0
        return done >= NOTICEABLE and self._index - index >= (WINDOW if self._is_intermittent else WINDOW // 2)
