"""Follows a run's recovery from a fault, one reading of its work and of the control's at a time.

Each `Recovery` depends only on the readings up to its own. A rewind therefore shows what the screen showed before,
and a duration does not change once it has ended.
"""

from __future__ import annotations

import math
from enum import Enum, auto
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from engine.base.duration import NEVER, SECOND
from engine.declarations.work import ChainFork, Work
from engine.runtime.observers.fault_log import FaultPeriod
from engine.runtime.observers.meters import RATE_BUCKETS
from engine.runtime.observers.work_trail import NO_QUEUE, WorkPoint, point_of

NOTICEABLE = 3  # units of work; timing alone explains a smaller gap, unless it lasts for a whole window
MIN_OUTAGE_STEPS = 2
MIN_BACKLOG = 5  # units of work that wait in addition to the control's
STEADY_STEPS = 2 * RATE_BUCKETS  # for which a gap must stay the same to show that the run is not catching up


class Phase(Enum):
    """How the run stands beside its control."""

    UNHARMED = auto()
    STOPPED = auto()
    BEHIND = auto()
    CAUGHT_UP = auto()
    MISSED = auto()
    """Behind after the repair, with no work waiting."""
    STEADY = auto()
    """Behind after the repair, and working at the control's pace."""
    BACKLOG = auto()
    """More work has arrived than in the control, and it waits."""
    DRAINED = auto()
    """The backlog is gone."""


class PairedReading(NamedTuple):
    """The work of the run and of its control at `time` (µs)."""

    time: int
    own: WorkPoint
    normal: WorkPoint

    @property
    def gap(self) -> int:
        """The units that the run is behind. It is negative if the run is ahead."""
        return self.normal.done - self.own.done

    @property
    def backlog(self) -> int:
        """The units that wait in addition to the control's."""
        return 0 if NO_QUEUE in (self.own.waiting, self.normal.waiting) else self.own.waiting - self.normal.waiting


class Recovery(Struct, frozen=True):
    """The state of a recovery at one `reading`. Times are in µs.

    Attributes:
        done_at: The reading that followed the run's latest completion, or else the fault. A stall counts from it too.
        normal_done_at: The same for the control.
        normal_pause: The control's longest time without a completion. A pause that is no longer is no outage.
        outage: The longest outage that has ended.
        outage_end: The end of the latest one.
        outages: The number of outages that have ended.
        began: The last reading before the run first fell behind, or before its backlog grew.
        ended: The reading at which that was last over; NEVER while it lasts.
        relapsed: The reading at which the run last fell behind again; 0 if it never has.
        worst: The largest gap.
        most_waiting: The most units that have waited in a backlog.
        keeps_working: Whether the latest fault is older than a window, and the run has completed work within that.
        is_final: Whether the comparison is over. The runs would drift apart by luck from here on.
    """

    reading: PairedReading
    done_at: int
    normal_done_at: int
    began: int
    phase: Phase = Phase.UNHARMED
    normal_pause: int = 0
    outage: int = 0
    outage_end: int = 0
    outages: int = 0
    ended: int = NEVER
    relapsed: int = 0
    worst: int = 0
    most_waiting: int = 0
    keeps_working: bool = False
    is_final: bool = False


class RecoveryTracker:
    """The `states` of one fault period: one just before the fault, and one for each `step` (µs) since.

    With `has_luck`, chance exceeds any gap, so only a stall and the forks of the chain count.
    """

    def __init__(self, period: FaultPeriod, work: Work, step: int, *, has_luck: bool) -> None:
        self.step = step
        self.has_luck = has_luck
        start = period.start.time
        self._longest_gap = round(work.longest_gap * SECOND)
        self.first = first = point_of(period.events, work)
        self._first_step = start // step
        self.states = [Recovery(PairedReading(start, first, first), start, start, start)]
        self.milestones: list[Recovery] = []
        """The states in which the run has recovered while the fault remained, and the final one."""

    @property
    def next_time(self) -> int:
        """The time (µs) of the next reading; NEVER once the comparison is over."""
        return NEVER if self.states[-1].is_final else self._time_of(len(self.states))

    def states_before(self, time: int) -> list[Recovery]:
        """Return the states that precede `time` (µs), and at least the first."""
        return self.states[: 1 + time // self.step - self._first_step]

    def add(self, reading: PairedReading, period: FaultPeriod, forks: tuple[ChainFork, ...]) -> None:
        """Append the state at `reading`, which is that of `next_time`."""
        last, state = self.states[-1], self.advance(self.states, reading, period, forks)
        self.states.append(state)
        has_recovered = state.ended == reading.time
        is_told = last.ended != NEVER and reading.gap <= 0
        if has_recovered or (state.is_final and not is_told):
            self.milestones.append(state)

    def preview(self, earlier: list[Recovery], reading: PairedReading) -> Recovery:
        """Return the last of the `earlier` states with a `reading` from before the next one is due.

        The counts are those of `reading`. Only an outage can end in it, since the next reading is certain to agree.
        """
        state = self._follow_pauses(earlier, reading._replace(time=self._time_of(len(earlier))))
        waiting = reading.own.waiting if state.phase is Phase.BACKLOG else 0
        return replace(state, reading=reading, most_waiting=max(state.most_waiting, waiting))

    def advance(
        self, earlier: list[Recovery], reading: PairedReading, period: FaultPeriod, forks: tuple[ChainFork, ...]
    ) -> Recovery:
        """Return the state at `reading`, which follows the `earlier` ones."""
        state = self._follow_pauses(earlier, reading)
        window_start = reading.time - RATE_BUCKETS * self.step
        keeps_working = state.done_at > window_start and not _has_fault_between(period, window_start, reading.time)
        state, is_repaired = replace(state, keeps_working=keeps_working), reading.time >= period.repaired
        if self._has_stopped(earlier, state, period):
            return _harmed(state, Phase.STOPPED)
        if self.has_luck:
            has_resumed = state.done_at > period.repaired or reading.own.waiting == 0
            is_final = is_repaired and has_resumed and not is_forked(forks, period, reading.time)
            return replace(state, is_final=is_final)
        if state.phase in (Phase.BACKLOG, Phase.DRAINED) or _has_extra_load(reading):
            return self._follow_backlog(state, is_repaired=is_repaired)
        return self._follow_gap(earlier, state, period)

    def _time_of(self, index: int) -> int:
        return (self._first_step + index) * self.step - 1

    def _follow_pauses(self, earlier: list[Recovery], reading: PairedReading) -> Recovery:
        """Return the last state with `reading`, and with the pauses that it ends."""
        last, now = earlier[-1], reading.time
        state = replace(last, reading=reading, worst=max(last.worst, reading.gap))
        if reading.normal.done > last.reading.normal.done:
            state = replace(state, normal_done_at=now, normal_pause=max(last.normal_pause, now - last.normal_done_at))
        if reading.own.done <= last.reading.own.done:
            return state
        if last.phase is Phase.STOPPED or self._is_outage(earlier[:-1], last):
            outage = max(last.outage, now - last.done_at)
            state = replace(state, outage=outage, outage_end=now, outages=last.outages + 1)
        return replace(state, done_at=now, phase=Phase.BEHIND if last.phase is Phase.STOPPED else last.phase)

    def _is_outage(self, earlier: list[Recovery], state: Recovery) -> bool:
        """Return whether the run's pause up to `state` is longer than normal, and has cost it work."""
        pause = state.reading.time - state.done_at
        if not earlier or pause < MIN_OUTAGE_STEPS * self.step or pause <= state.normal_pause + self.step:
            return False
        if self.has_luck and pause <= self._longest_gap:
            return False
        at_last_completion = earlier[max(0, (state.done_at + 1) // self.step - self._first_step)]
        return _is_overdue(earlier, at_last_completion.reading.normal.done)

    def _has_stopped(self, earlier: list[Recovery], state: Recovery, period: FaultPeriod) -> bool:
        """Return whether an outage is to be reported. A later one must be the longest, or follow another fault.

        The sentence would otherwise alternate under heavy message loss.
        """
        now = state.reading.time
        if state.phase is Phase.STOPPED:
            return True
        is_news = now - state.done_at > state.outage or _has_fault_between(period, state.outage_end, now)
        return is_news and self._is_outage(earlier, state)

    def _follow_backlog(self, state: Recovery, *, is_repaired: bool) -> Recovery:
        reading = state.reading
        if state.phase is Phase.BACKLOG and reading.backlog <= 0:
            state = replace(state, phase=Phase.DRAINED, ended=reading.time)
        elif state.phase is Phase.BACKLOG or reading.backlog >= max(MIN_BACKLOG, state.most_waiting // 4):
            state = replace(_harmed(state, Phase.BACKLOG), most_waiting=max(state.most_waiting, reading.own.waiting))
        return replace(state, is_final=is_repaired and state.phase is Phase.DRAINED and reading.backlog <= 0)

    def _follow_gap(self, earlier: list[Recovery], state: Recovery, period: FaultPeriod) -> Recovery:
        reading, now = state.reading, state.reading.time
        since_repair = now - period.repaired
        is_level = reading.gap <= 0 and reading.backlog < MIN_BACKLOG
        if state.phase in (Phase.UNHARMED, Phase.CAUGHT_UP):
            if _is_overdue(earlier, reading.own.done) and reading.gap >= state.worst // 4 + 1:
                return _harmed(state, Phase.BEHIND)
            if state.phase is Phase.UNHARMED and reading.gap <= 0 and reading.backlog <= 0:
                state = replace(state, began=now)
            wait = 0 if state.phase is Phase.CAUGHT_UP else RATE_BUCKETS * self.step  # an effect can follow the repair
            is_final = since_repair >= (wait if is_level else wait + RATE_BUCKETS * self.step)
            return replace(state, is_final=is_final)
        if is_level and (since_repair >= 0 or not state.relapsed or _has_fault_between(period, state.relapsed, now)):
            return replace(state, phase=Phase.CAUGHT_UP, ended=now, is_final=since_repair >= 0)
        if since_repair < 0 or reading.gap <= 0:
            return state
        if reading.own.waiting == reading.normal.waiting == 0 and since_repair >= self.step:
            return replace(state, phase=Phase.MISSED, ended=now, is_final=True)
        if now - max(period.repaired, state.outage_end) >= STEADY_STEPS * self.step:
            recent = [*[one.reading for one in earlier[-STEADY_STEPS:]], reading]
            if _is_steady(recent):
                return replace(state, phase=Phase.STEADY, ended=recent[0].time, is_final=True)
        return state


def is_forked(forks: tuple[ChainFork, ...], period: FaultPeriod, time: int) -> bool:
    """Return whether a fork that began before the repair of `period` lasts at `time` (µs)."""
    return any(fork.start <= min(time, period.repaired) and (fork.end is None or fork.end > time) for fork in forks)


def _harmed(state: Recovery, phase: Phase) -> Recovery:
    """Return `state` in the harmful `phase`, which is a relapse if the harm was over."""
    return replace(
        state, phase=phase, ended=NEVER, relapsed=state.relapsed if state.ended == NEVER else state.reading.time
    )


def _is_overdue(earlier: list[Recovery], done: int) -> bool:
    """Return whether the control had done noticeably more than `done` a step ago, or any more a window ago."""
    step_ago, window_ago = earlier[-1].reading, earlier[max(0, len(earlier) - RATE_BUCKETS)].reading
    return step_ago.normal.done - done >= NOTICEABLE or window_ago.normal.done > done


def _has_extra_load(reading: PairedReading) -> bool:
    """Return whether work piles up although the run does no less than the control."""
    return reading.gap <= 0 and reading.backlog >= MIN_BACKLOG


def _is_steady(readings: list[PairedReading]) -> bool:
    """Return whether the run has worked at the control's pace throughout `readings`, and has no backlog left."""
    first, last, gaps = readings[0], readings[-1], [reading.gap for reading in readings]
    done = last.own.done - first.own.done
    chance = math.isqrt(max(0, done))  # the standard deviation of a count of random events
    has_same_gap = abs(last.gap - first.gap) <= max(1, chance // 2) and max(gaps) - min(gaps) <= NOTICEABLE + chance
    return done > 0 and has_same_gap and last.backlog < NOTICEABLE


def _has_fault_between(period: FaultPeriod, start: int, end: int) -> bool:
    return any(start <= time < end for time in period.fault_times)
