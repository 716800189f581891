"""Compares the totals of a run and its control, and lists what is worse in the run, the worst first.

Totals are compared only up to the repair, because two runs drift apart by luck. After it, only harm of which the
control has none counts.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from typing import Literal, NamedTuple

from engine.base.duration import NEVER, SECOND
from engine.base.plural import plural
from engine.base.viewdata.formatting import format_metric
from engine.runtime.observers.fault_log import Assessment, FaultPeriod
from engine.runtime.observers.totals import RunTotals
from engine.runtime.observers.work_trail import Latency, mean_latency

Kind = Literal["violation", "fraud", "exception", "stall", "failed work", "less work", "delay", "backlog"]

MIN_DELAY_RATIO = 1.25  # a smaller difference between two means is usually luck
MIN_BACKLOG_RATIO, MIN_BACKLOG = 2, 10  # queues vary more than means do
MIN_DEVIATIONS = 2  # standard deviations by which a count of routine harm must exceed that of the control
MIN_LATE_HARM = 2  # a healthy run can have one in progress at any moment, such as a fork
WHOLE_SECONDS_FROM = 3

LATE = "late "  # starts the subject of a harm that has followed the repair
NO_WORK = "this scenario does not measure its work"
"""The reason for an unknown cost that only the JSON output reports, because it says nothing about the fault."""


class Setback(NamedTuple):
    """A way in which the run is worse than its control. `amount` is a count, or seconds for a stall or a delay."""

    kind: Kind
    subject: str
    """The name that distinguishes it from other effects of its kind, such as the name of the invariant."""
    text: str
    amount: float = 1


class Verdict(NamedTuple):
    """The cost of the faults of one period, as it is known at the virtual `time` (µs), after `events` events."""

    time: int
    events: int
    faults: tuple[str, ...]
    is_repaired: bool
    effects: tuple[Setback, ...] = ()
    unknown: str = ""
    """Why the cost is unknown; empty if it is known."""
    remark: str = ""
    """A further fact for the reader if there is no effect, or if the cost is unknown."""
    resumed_after: int | None = None
    """The µs after the repair within which a stalled run completed work again."""
    has_luck: bool = False
    """Whether any fault changes a random process, such as mining, so that the work differs by chance."""


class Pair(NamedTuple):
    """An assessment of the run, and the totals of its control at that moment, or else why there is none."""

    run: Assessment
    control: RunTotals | str


def judge(period: FaultPeriod, pairs: Sequence[Pair], step: int, healthy: RunTotals) -> list[Verdict]:
    """Return a verdict for each of the `pairs` of `period` that has something new to say.

    `step` is the precision of the times of stalls and completions, in µs. `healthy` is the totals before the run's
    first fault. Harm that it includes is routine, and counts only up to the repair.
    """
    verdicts: list[Verdict] = []
    comparison = _Comparison(period, step, healthy)
    for pair in pairs:
        is_after_repair = comparison.has_passed_repair
        verdict = comparison.judge(pair)
        is_last = pair.run.moment == period.end or pair.run not in period.assessments  # or the run is over
        if verdict is None or (is_after_repair and not _is_news(verdict, verdicts[-1], is_last=is_last)):
            continue
        if verdicts and verdicts[-1].time == verdict.time:  # such as several repairs in a row
            verdicts.pop()
        verdicts.append(verdict)
    return verdicts


def _is_news(verdict: Verdict, earlier: Verdict, *, is_last: bool) -> bool:
    """Return whether `verdict` has other effects than the `earlier` one. Only the last also updates the amounts."""
    now, before = (
        [(one.kind, one.subject, is_last and one.text) for one in side.effects] for side in (verdict, earlier)
    )
    return now != before or verdict.resumed_after != earlier.resumed_after


class _Comparison:
    """Judges the pairs of one period in their order."""

    def __init__(self, period: FaultPeriod, step: int, healthy: RunTotals) -> None:
        self._period = period
        self._routine_harms = +healthy.count_harms()
        self._step = step
        self.has_passed_repair = False
        self._at_repair: tuple[Assessment, RunTotals] | None = None  # the latest pair up to the repair

    def judge(self, pair: Pair) -> Verdict | None:
        """Return the verdict at `pair`, or None if nothing can be added to the one at the repair."""
        (run, control), period = pair, self._period
        is_late = self.has_passed_repair
        self.has_passed_repair = is_late or run == period.repair
        verdict = Verdict(run.moment.time, run.events, period.faults[: run.faults], self.has_passed_repair)
        if not is_late:
            self._at_repair = None if isinstance(control, str) else (run, control)
        if isinstance(control, str) or self._at_repair is None:
            stalled = self._stalled_time(run.totals, run.moment.time)
            remark = f"this run was stalled for {format_rough_span(stalled)}" if stalled else ""
            return None if is_late else verdict._replace(unknown=str(control), remark=remark)
        effects = (
            *_violations(run.totals, control),
            *self._harms(run.totals, control, "fraud"),
            *_exceptions(run.totals, control),
            *self._stall(run, control),
            *self._harms(run.totals, control, "failed work"),
            *_less_work(self._at_repair[0].totals, self._at_repair[1]),
            *self._delay(self._at_repair[0].totals, self._at_repair[1]),
        )
        if effects:
            has_stall = any(effect.kind == "stall" for effect in effects)
            return verdict._replace(effects=effects, resumed_after=self._resumption(run.totals) if has_stall else None)
        if run.totals.work is None:
            return verdict._replace(unknown=NO_WORK)
        return verdict._replace(remark=_limit_of_comparison(run.totals, control))

    def _harms(self, run: RunTotals, control: RunTotals, kind: Kind) -> Iterator[Setback]:
        """Yield the frauds, or the failed work, of which the run has more than the control.

        Harm that healthy runs have too could be luck. It counts only well beyond chance, and after the repair only if
        it originates before it.
        """
        assert self._at_repair is not None
        repaired = self._period.repaired if self.has_passed_repair else NEVER
        own, normal = run.count_harms(repaired), control.count_harms(repaired)
        own_at_repair, normal_at_repair = self._at_repair[0].totals.count_harms(), self._at_repair[1].count_harms()
        before = self._period.before.count_harms()
        in_control = normal - before
        for harm in run.work.harms if run.work else ():
            if harm.is_fraud != (kind == "fraud"):
                continue
            key, subject = (harm.noun, harm.verb), f"{harm.noun} {harm.verb}"
            is_normal = key in in_control or key in self._routine_harms or harm.origins is not None
            count = own_at_repair[key] - normal_at_repair[key] if is_normal else own[key] - normal[key]
            usual = normal_at_repair[key] - before[key] if is_normal else 0
            if count > 0 and (not is_normal or is_beyond_chance(usual + count, usual)):
                if usual > 0:
                    suffix = f" instead of {usual:,}"
                else:
                    suffix = " so far" if not is_normal and not harm.is_fraud and own[key] > own_at_repair[key] else ""
                yield Setback(kind, subject, f"{plural(count + max(usual, 0), harm.noun)} {harm.verb}{suffix}", count)
            late = own[key] - own_at_repair[key]
            if harm.origins is not None and late - (normal[key] - normal_at_repair[key]) >= MIN_LATE_HARM:
                yield Setback(kind, LATE + subject, f"{plural(late, harm.noun)} {harm.verb} afterwards in total", late)

    def _stall(self, run: Assessment, control: RunTotals) -> Iterator[Setback]:
        now = run.moment.time
        own, in_control = self._stalled_time(run.totals, now), self._stalled_time(control, now)
        if own - in_control > self._step:
            suffix = " longer" if in_control else ""
            if run.totals.is_stalled and now > self._period.repaired and self.has_passed_repair:
                suffix += " so far"
            work, excess = run.totals.work, own - in_control
            start = f"no {work.noun} {work.verb}" if work else "stalled"
            yield Setback("stall", "", f"{start} for {format_rough_span(excess)}{suffix}", excess / SECOND)

    def _stalled_time(self, totals: RunTotals, now: int) -> int:
        """Return the µs between the first fault and `now` for which a run was stalled."""
        return sum([min(span.end, now) - max(span.start, self._period.start.time) for span in totals.stalls])

    def _resumption(self, run: RunTotals) -> int | None:
        last, repaired = run.stalls[-1], self._period.repaired
        return last.end - repaired if self.has_passed_repair and last.has_resumed and last.end > repaired else None

    def _delay(self, run: RunTotals, control: RunTotals) -> Iterator[Setback]:
        """Yield how much later the run has finished its work, or else the period's mean delays, or the backlogs."""
        before, late = self._period.before, run.done_at - control.done_at
        if late > self._step and _have_finished_the_same_work(run, control):
            yield Setback("delay", "", f"finished the same work {format_rough_span(late)} later", late / SECOND)
            return
        own, normal = _latency_between(before, run), _latency_between(before, control)
        if own is not None and normal is not None and own.duration > MIN_DELAY_RATIO * normal.duration:
            text = f"mean latency {_format_seconds(own)} instead of {_format_seconds(normal)}"
            yield Setback("delay", "", text, (own.duration - normal.duration) / SECOND)
            return
        yield from _backlog(run, control)


def _latency_between(before: RunTotals, after: RunTotals) -> Latency | None:
    """Return the mean latency between two totals, as Metrics has it; None if the work has no `delay`."""
    has_delay = after.work is not None and after.work.delay
    return mean_latency(before.point, after.point) if has_delay and before.point and after.point else None


def _format_seconds(latency: Latency) -> str:
    return f"{'>' * latency.is_lower_bound}{format_metric(latency.duration / SECOND)} s"


def is_beyond_chance(own: int, normal: int, deviations: float = MIN_DEVIATIONS) -> bool:
    """Return whether `own` exceeds `normal` by that many standard `deviations`, if both count random events."""
    return own - normal > deviations * math.sqrt(max(0, own + normal))


def _violations(run: RunTotals, control: RunTotals) -> Iterator[Setback]:
    yield from [Setback("violation", name, f"{name} violated") for name in run.violated if name not in control.violated]


def _exceptions(run: RunTotals, control: RunTotals) -> Iterator[Setback]:
    if (count := run.exceptions - control.exceptions) > 0:
        yield Setback("exception", "", f"{plural(count, 'exception')} in the scenario's code", count)


def _less_work(run: RunTotals, control: RunTotals) -> Iterator[Setback]:
    if run.work and control.work and (count := control.work.done - run.work.done) > 0:
        yield Setback("less work", "", f"{plural(count, f'fewer {run.work.noun}')} {run.work.verb}", count)


def _backlog(run: RunTotals, control: RunTotals) -> Iterator[Setback]:
    """Yield the work that has piled up although no less was done, as in an overload."""
    if run.work and control.work and run.work.done >= control.work.done:
        own, normal = run.work.waiting or 0, control.work.waiting or 0
        if own >= max(MIN_BACKLOG_RATIO * normal, normal + MIN_BACKLOG):
            text = f"{plural(own, run.work.noun)} {run.work.waiting_label} instead of {normal:,}"
            yield Setback("backlog", "", text, own - normal)


def _have_finished_the_same_work(run: RunTotals, control: RunTotals) -> bool:
    if run.work is None or control.work is None:
        return False
    return run.work.done == control.work.done and run.work.waiting == control.work.waiting == 0


def _limit_of_comparison(run: RunTotals, control: RunTotals) -> str:
    """Return what could hide an effect: damage that the control has too."""
    if run.is_stalled and control.is_stalled:
        return "the run is stalled without this fault too"
    if shared := [name for name in run.violated if name in control.violated]:
        return f"{shared[0]} is violated without this fault too"
    return ""


def format_rough_span(duration: int) -> str:
    """Format `duration` (µs) no more precisely than a stall is measured."""
    seconds = duration / SECOND
    return f"{seconds:,.0f} s" if seconds >= WHOLE_SECONDS_FROM else f"{seconds:.2g} s"
