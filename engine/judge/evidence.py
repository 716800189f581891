"""The evidence for each condition of a run.

A harm needs clear evidence to start, and less to continue. Good news needs a calm time, and faults that cannot renew
the harm.
"""

import math
from bisect import bisect_left
from collections.abc import Set
from functools import cached_property
from operator import attrgetter

from engine.declarations.obstacles import Reach
from engine.declarations.work import Work
from engine.judge import readings
from engine.judge.faults import (
    DELAYING_KINDS,
    FORKING_KINDS,
    INTERMITTENT_KINDS,
    LATENT_KINDS,
    ComparedFaults,
    is_intermittent,
)
from engine.judge.judgement import MIN_OUTAGE_STEPS, Judgement, RunCondition, Scale
from engine.judge.readings import (
    MIN_BACKLOG,
    MIN_DEVIATIONS,
    NOTICEABLE,
    STRICT_DEVIATIONS,
    WEAK_DEVIATIONS,
    WINDOW,
    PairedReading,
    Readings,
    is_beyond_chance,
)
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.runtime.observers.work_trail import HarmKind, finished_latency

HOLD_STEPS = 3  # for which a symptom stays while it is true; at least two seconds at the default speed of a demo
CALM_STEPS = WINDOW // 2  # without a harm, before the run is called well
LONG_LOOK_STEPS = 3 * WINDOW  # over which an intermittent fault is judged, and after which no doubt remains
MIN_MISSED_IDLE = 10  # units that the control completes before a pause without waiting work is an outage
OVERDUE_RATIO = 2  # of the age of a unit to the longest that the control has needed
MIN_FORK = 6  # blocks; healthy demos reach 4
MIN_DELAY_RATIO = 1.25  # a smaller difference between two mean latencies is usually luck
SLOWER_RATIO = 2  # of the mean latencies, unless a fault delays messages
VISIBLE_SHARE = 0.4  # of the excess latency that starts a warning, below which the warning is false
NORMAL_RATIO = 1.5  # from which a latency is not called normal
NORMAL_PACE = 0.8  # the share of the control's work below which a run is not called normal
NORMAL_HASH_POWER_CHANGE = 0.2


def slower_ratio(work: Work, kinds: Set[FaultKind]) -> float:
    """Return the ratio of two mean latencies that luck does not explain, after faults of these `kinds`."""
    slows_all = not kinds.isdisjoint(INTERMITTENT_KINDS if work.spread_time else DELAYING_KINDS)
    return MIN_DELAY_RATIO if slows_all else SLOWER_RATIO


class ConditionEvidence:
    """The evidence in the `recent` readings. `state` has the last of them, and the condition of the one before."""

    def __init__(self, state: Judgement, recent: Readings, faults: ComparedFaults, scale: Scale) -> None:
        self._state = state
        self._last = state.condition
        self._recent = recent
        self._faults = faults
        self._scale = scale
        self._work = work = scale.work
        self._now = state.reading
        self._active = faults.active_at(self._now.time)
        self._kinds = {span.kind for span in self._active}
        self._is_intermittent = not self._kinds.isdisjoint(INTERMITTENT_KINDS)
        self._is_split = FaultKind.PARTITION in self._kinds and (work.is_broadcast or work.fork_length is not None)
        self._may_fork = work.fork_length is not None and not self._kinds.isdisjoint(FORKING_KINDS)

    # The choice of a harm

    def harm(self) -> RunCondition | None:
        """Return the worst harm that applies, or the last one if that is recent and still true; None without a harm."""
        if self._state.outages.start is not None:
            return RunCondition.STOPPED
        if self._now.own.obstacle == Reach.ALL:  # which explains every symptom
            return RunCondition.HINDERED
        if self._has_fork:
            return RunCondition.FORKED
        hold = (WINDOW if self._is_intermittent else HOLD_STEPS) * self._scale.step
        is_symptom = self._last.is_harm and self._last is not RunCondition.HINDERED
        if is_symptom and self._now.time - self._state.since < hold and self.is_true(self._last):
            return self._last
        if symptom := self._symptom() if self._scale.has_control else None:
            return symptom
        return RunCondition.HINDERED if self._now.own.obstacle or self.pattern else None

    def _symptom(self) -> RunCondition | None:
        if self._is_stuck_for(WINDOW) and not (self._now.own.waiting >= MIN_BACKLOG and self._has_backlog):
            return RunCondition.DELAYED
        if self._has_backlog:
            return RunCondition.CATCHING_UP if self._is_draining else RunCondition.BACKLOG
        if self._has_stuck_work:
            return RunCondition.BACKLOG
        if self._is_slower and not (self._is_only_waiting or self._mostly_fails):
            return RunCondition.SLOWER
        if self._keeps_failing:
            return RunCondition.FAILING
        return RunCondition.LESS_WORK if self._does_less else None

    def is_true(self, condition: RunCondition) -> bool:
        """Return whether the sentence of `condition`, which was the last one, is still true."""
        now, state = self._now, self._state
        match condition:
            case RunCondition.STOPPED:
                return state.outages.start is not None
            case RunCondition.FORKED:
                return now.own.fork > 0
            case RunCondition.DELAYED:
                return self._is_stuck_for(WINDOW)
            case RunCondition.CATCHING_UP:
                return now.own.waiting > 1 and self._is_draining
            case RunCondition.BACKLOG:
                return now.own.waiting > 1 and not self._is_draining
            case RunCondition.SLOWER:
                ratio = 1 + VISIBLE_SHARE * (slower_ratio(self._work, self._kinds) - 1)
                return bool(self._kinds) and now.latency_ratio(state.base) > ratio
            case RunCondition.FAILING:
                return self._keeps_failing
            case RunCondition.LESS_WORK:
                return bool(self._kinds) and state.gap > 0
            case RunCondition.HINDERED:
                return bool(now.own.obstacle or self.pattern)
        return not now.own.obstacle and (state.is_final or state.disturbed < now.time or not condition.is_well)

    def _earlier(self, steps: int, limit: PairedReading | None = None) -> PairedReading:
        """Return the reading that many `steps` ago, but none before `limit` or the base."""
        reading, limit = readings.latest(self._recent, steps)[0], limit or self._state.base
        return reading if reading.time > limit.time else limit

    @property
    def _paced_from(self) -> PairedReading:
        """The reading from which pace and latency count. Under an intermittent fault, outages are part of both."""
        return self._state.base if self._is_intermittent else self._state.paced_from

    @property
    def _has_drifted(self) -> bool:
        """Whether the run has been without harm for so long that it differs from the control by luck."""
        return self._state.is_final or self.is_calm_for(LONG_LOOK_STEPS)

    # Outages

    @property
    def starts_outage(self) -> bool:
        """Whether the present pause is an outage by its length. A lossy or slow network has short ones all the time."""
        now, scale = self._now, self._scale
        pause = now.time - now.own.paused_since
        is_control_stalled = now.normal.waiting and 2 * (now.time - now.normal.paused_since) > scale.longest_pause
        if now.own.waiting and pause > scale.longest_pause and not (scale.has_control and is_control_stalled):
            return True
        missed = now.normal.done - self._earlier(math.ceil(pause / scale.step), self._recent[0]).normal.done
        usual = max(2 * self._state.normal_pause + scale.shortest_outage, scale.usual_burst_gap)
        if not scale.has_control or pause < usual or (self._is_split and self._work.is_broadcast):
            return False
        if not now.own.waiting:  # as when the clients are down
            return scale.has_queue and pause >= scale.window and missed >= MIN_MISSED_IDLE
        if self._active and all(map(is_intermittent, self._active)) and pause < scale.window:
            return False
        return missed >= (1 if 2 * pause >= scale.window else NOTICEABLE) and not self._has_only_overtaken_unit(pause)

    def _has_only_overtaken_unit(self, pause: int) -> bool:
        """Return whether just one unit has waited for long, and later ones were completed before the `pause` (µs)."""
        waiting = min(self._now.own.waiting, self._earlier(MIN_OUTAGE_STEPS).own.waiting)
        is_older = self._now.own.longest_open > pause + self._scale.shortest_outage
        return self._scale.has_queue and waiting == 1 and is_older

    # Forks

    @property
    def _has_fork(self) -> bool:
        """Whether the chain has a fork that a fault explains, or that is too long for chance."""
        fork = self._now.own.fork
        if not fork:
            return False
        spans = self._faults.between(self._earlier(1).time, self._now.time)
        is_explained = self._work.fork_length is not None and any(span.kind in FORKING_KINDS for span in spans)
        return self._last is RunCondition.FORKED or is_explained or fork >= max(MIN_FORK, 2 * self._state.normal_fork)

    @property
    def has_new_fork(self) -> bool:
        return self._last not in (RunCondition.STOPPED, RunCondition.FORKED) and self._has_fork

    # Waiting work

    @property
    def _has_backlog(self) -> bool:
        now, follows = self._now, self._last.holds_back_work
        if now.own.waiting <= 1:
            return False
        if self._work.is_broadcast:  # while each update spreads in its own time, the excess comes and goes
            is_behind = now.backlog > 0 and readings.is_never_idle(self._recent)
            is_clear = follows or is_behind or (now.own.obstacle and now.backlog > 0)
            return bool(is_clear) and not (self._is_intermittent or self._has_reached_all)
        if follows:
            is_unusual = now.own.waiting >= MIN_BACKLOG or now.own.waiting > readings.usual_peak(self._recent)
            return is_unusual and now.backlog >= (1 if self._state.gap > 0 and not self._kinds else NOTICEABLE)
        if self._last.is_harm:
            return now.backlog >= MIN_BACKLOG
        usual = readings.usual_peak(self._recent) if self._has_drifted else max(0, now.normal.waiting)
        return now.own.waiting >= usual + MIN_BACKLOG and is_beyond_chance(now.own.waiting, usual)

    @property
    def _has_reached_all(self) -> bool:
        """Whether an update has reached its last agent since the repair, and none from before it is missing."""
        period = next(one for one in reversed(self._faults.periods) if one.start.time <= self._now.time)
        if not self._work.spread_time or period.repair is None or period.repaired > self._now.time:
            return False
        lacks_earlier_update = self._now.own.longest_open > self._now.time - period.repaired
        return self._now.own.delay_count > period.repair.point.delay_count and not lacks_earlier_update

    @property
    def _is_overdue(self) -> bool:
        """Whether a unit of a queue has waited far longer than any in the control, and not by bad luck on a link."""
        ratio = 1 if self._last is RunCondition.DELAYED else OVERDUE_RATIO
        is_old = self._now.own.longest_open > ratio * self._state.normal_delay > 0
        return self._scale.has_queue and not self._is_intermittent and is_old

    def _is_stuck_for(self, steps: int) -> bool:
        """Return whether an active fault has kept the same overdue unit waiting for the last `steps`."""
        if not self._kinds or len(self._recent) <= steps or not self._is_overdue:
            return False
        earlier = self._recent[-steps - 1]
        is_same_unit = self._now.own.longest_open - earlier.own.longest_open >= self._now.time - earlier.time
        return is_same_unit and not self._faults.has_repair_between(earlier.time, self._now.time)

    @property
    def _is_only_waiting(self) -> bool:
        """Whether the work that completes is no slower than usual, under faults that block work and delay none."""
        if self._is_intermittent:
            return False
        base = self._state.base
        _, normal = self._now.latencies_since(base)
        return normal is not None and finished_latency(base.own, self._now.own) <= SLOWER_RATIO * normal.duration

    @property
    def _has_stuck_work(self) -> bool:
        """Whether several units wait for so long that their ages alone raise the mean latency."""
        now, state = self._now, self._state
        if not self._kinds or self._is_split or state.is_final or now.done_since(state.base)[1] < NOTICEABLE:
            return False
        steps = WINDOW if self._work.is_broadcast else 0  # each new update raises the count for a while
        are_several = all(one.own.waiting > 1 for one in readings.latest(self._recent, steps))
        return are_several and now.latency_ratio(state.base) > SLOWER_RATIO and self._is_only_waiting

    @property
    def _is_draining(self) -> bool:
        """Whether the backlog has shrunk by more than chance. After an outage, it need only stop growing."""
        now, last = self._now, self._last
        if self._is_intermittent or self._is_split or now.own.obstacle or self._is_stuck_for(WINDOW // 2):
            return False
        if self._work.is_broadcast:  # each new update raises the count for a while
            return not self._kinds
        peak = max([0, *[one.own.waiting for one in readings.latest(self._recent, WINDOW)[:-1]]])
        if last is RunCondition.CATCHING_UP:
            is_recent = now.time - self._state.since < self._scale.window
            return now.own.waiting < peak + (NOTICEABLE if is_recent else 0)
        fall = max(NOTICEABLE, math.sqrt(peak)) if self._kinds else 1
        return last is RunCondition.STOPPED or peak - now.own.waiting >= fall

    # Latency and pace

    @property
    def _recent_latency_ratio(self) -> float:
        """The ratio of the mean latencies, over the shortest recent time that is long enough to have one."""
        looks = (LONG_LOOK_STEPS,) if self._is_intermittent else (WINDOW // 2, WINDOW, LONG_LOOK_STEPS)
        ratios = (self._now.latency_ratio(self._earlier(steps, self._paced_from)) for steps in looks)
        return next(filter(None, ratios), 0.0)

    @property
    def _is_slower(self) -> bool:
        """Whether an active fault has raised the mean latency, both since its start and recently."""
        _, samples = self._now.done_since(self._paced_from)
        if not self._kinds or self._is_split or self._state.is_final or samples < NOTICEABLE:
            return False
        ratio = slower_ratio(self._work, self._kinds)
        if self._last is RunCondition.SLOWER or (self._is_intermittent and self._state.harms):
            ratio = (1 + ratio) / 2
        return min(self._now.latency_ratio(self._state.base), self._recent_latency_ratio) > ratio

    @property
    def has_longer_latency(self) -> bool:
        """Whether the mean latency of the whole chart is clearly longer than the control's.

        A miner that was stopped gets the blocks of its downtime late, which says nothing about their propagation.
        """
        base = self._state.base
        kinds = {span.kind for span in self._faults.between(base.time, self._now.time)}
        if self._work.hash_power is not None and not kinds.isdisjoint((*DOWN_KINDS, FaultKind.FREEZE)):
            return False
        done, _ = self._now.done_since(base)
        return done >= NOTICEABLE and self._now.latency_ratio(base) > slower_ratio(self._work, kinds)

    @property
    def _does_less(self) -> bool:
        """Whether the run is behind by more than luck, and has recently lost further work."""
        state, now, continues = self._state, self._now, self._last is RunCondition.LESS_WORK
        if state.gap <= 0 or not self._kinds or self._is_split:
            return False
        if self._work.hash_power is not None:  # luck alone can halve the number of blocks
            own, normal = now.done_since(state.base)
            is_expected = now.relative_hash_power < 1 - NORMAL_HASH_POWER_CHANGE and state.gap > 1
            is_clear = continues or (own >= 0 and (is_expected or is_beyond_chance(normal, own)))
            return now.relative_hash_power < 1 and is_clear and not state.is_final
        if continues:
            own, normal = now.done_since(self._earlier(LONG_LOOK_STEPS, self._paced_from))
            return own < normal
        paced = self._recent[bisect_left(self._recent, self._paced_from.time, key=attrgetter("time")) :]
        if self._work.is_broadcast and (len(paced) <= WINDOW or self._faults.absent_at(now.time)):
            return False  # the counts differ by the timing of one update, or by what dead agents lack
        deviations = STRICT_DEVIATIONS if self._scale.has_luck or self._has_drifted else MIN_DEVIATIONS
        if now.own.obstacle or readings.is_never_idle(self._recent):
            deviations = WEAK_DEVIATIONS
        return state.gap >= NOTICEABLE and len(paced) > 1 and readings.is_slower(paced, deviations)

    # Failed work and repeated responses

    def failures(self, state: Judgement) -> frozenset[HarmKind]:
        """Return the kinds of failed work that the chart of `state` has had more often than chance explains.

        A kind that has exceeded chance before needs a smaller excess.
        """
        now, base = self._now, state.base
        known = [kind for kind in state.failures if is_beyond_chance(*now.harms_since(base, kind), 0)]
        return frozenset([*known, *[kind for kind in now.own.harms if now.has_more_harm(base, kind)]])

    @cached_property
    def _keeps_failing(self) -> bool:
        """Whether work has just failed, and has done so repeatedly. A single failure is a cost, and no condition."""
        is_final, is_lasting = self._state.is_final, self._is_intermittent or self._last is RunCondition.FAILING
        kinds = readings.recent_failures(self._recent) if is_final else self.failures(self._state)
        look = LONG_LOOK_STEPS if self._is_intermittent else WINDOW
        middle = self._earlier(look // 3 if is_lasting else 1)
        return any(
            self._now.harms_since(middle, kind)[0] and middle.harms_since(self._earlier(look), kind)[0]
            for kind in kinds
        )

    @property
    def has_late_failure(self) -> bool:
        """Whether work has just failed under a fault that had seemed harmless."""
        is_open = bool(self._kinds) and self._last is not RunCondition.RECOVERED
        return is_open and bool(readings.recent_failures(self._recent))

    @property
    def _mostly_fails(self) -> bool:
        """Whether the run is failing, and more work has failed than was completed."""
        now, base = self._now, self._state.base
        failed = sum([now.harms_since(base, kind)[0] for kind in self._state.failures])
        return failed > now.done_since(base)[0] and self._keeps_failing

    @cached_property
    def pattern(self) -> str:
        """The noun of the first response that an intermittent fault keeps provoking; empty if there is none."""
        for noun in self._now.own.repeats if self._is_intermittent else ():
            own, normal = self._now.repeats_since(self._state.base, noun)
            deviations = WEAK_DEVIATIONS if noun == self._state.pattern else MIN_DEVIATIONS
            is_recent = self._now.repeats_since(self._earlier(LONG_LOOK_STEPS), noun)[0] > 0
            if is_recent and (is_beyond_chance(own, normal, deviations) or (own >= NOTICEABLE and not normal)):
                return noun
        return ""

    # Good news

    def is_calm_for(self, steps: int) -> bool:
        """Return whether that many `steps` have passed without a harm, a fault or a repair."""
        return self._now.time - self._state.disturbed >= steps * self._scale.step

    @property
    def has_caught_up(self) -> bool:
        """Whether the run is level with the control, and not by chance.

        While a fault of a broadcast lasts, the gap closes after each update, and opens with the next.
        """
        is_timing = self._work.is_broadcast and (self._now.backlog != 0 or bool(self._kinds))
        return self._state.is_level and not (self._scale.has_luck or is_timing)

    def is_normal(self, *, is_end: bool) -> bool:
        """Return whether a run without a harm has worked like its control for long enough, or has ended."""
        now = self._now
        if not self._scale.has_control or self._is_split or self._may_fork:
            return False
        if abs(now.relative_hash_power - 1) > NORMAL_HASH_POWER_CHANGE:
            return False
        if (is_end and not now.own.waiting) or (not self._kinds and self.is_calm_for(LONG_LOOK_STEPS)):
            return True
        if self._is_overdue or not self.is_calm_for(WINDOW if self._is_intermittent else CALM_STEPS):
            return False
        if any(now.harms_since(self._earlier(CALM_STEPS), kind)[0] for kind in self.failures(self._state)):
            return False
        if self._kinds and self._recent_latency_ratio > (SLOWER_RATIO if self._last.is_well else NORMAL_RATIO):
            return False
        return self._last.is_well or (self._has_worked and not self._may_yet_change)

    @property
    def _has_worked(self) -> bool:
        """Whether work was completed since the latest disturbance, or neither run has had any to do."""
        steps = (self._now.time - self._state.disturbed) // self._scale.step
        own, normal = self._now.done_since(self._earlier(steps))
        is_idle = not (self._now.own.waiting or normal) and self.is_calm_for(WINDOW)
        return is_idle or own >= (NOTICEABLE if self._kinds and not self._state.harms else 1)

    @property
    def _may_yet_change(self) -> bool:
        """Whether the run is falling behind, is catching up or keeps a unit waiting, although too little for a harm."""
        now, state = self._now, self._state
        if not self._scale.has_queue:
            return self._work.is_broadcast and now.backlog > 0 and not self._has_reached_all
        own, normal = now.done_since(self._paced_from)
        if self._kinds and (own + 1 < NORMAL_PACE * normal or now.own.longest_open > state.normal_delay > 0):
            return True
        change = now.gap - self._earlier(WINDOW, self._paced_from).gap
        return change >= NOTICEABLE or (state.gap > 0 and change <= -NOTICEABLE) or now.backlog >= NOTICEABLE

    def may_be_called_well(self, *, has_cost: bool) -> bool:
        """Return whether no active fault can start or renew a harm. One that has done none yet may be intermittent."""
        stays_behind = bool(self._kinds) and RunCondition.LESS_WORK in self._state.harms and self._state.gap > 0
        may_renew = self._state.has_relapsed or stays_behind or (self._is_intermittent and has_cost)
        return not may_renew and self._kinds.isdisjoint(LATENT_KINDS)

    @property
    def may_stop_chart(self) -> bool:
        """Whether the chart of a run that is well can stop. An intermittent fault may do its harm at any time."""
        return not self._is_intermittent
