"""Chooses the time that the rows of the summary cover, and counts what the run and its control did in it."""

from collections.abc import Sequence
from typing import NamedTuple

from engine.base.duration import NEVER, SECOND, format_moment
from engine.base.viewdata.formatting import NO_FAULT, WITHOUT
from engine.declarations.stories import screen_time
from engine.declarations.work import Work
from engine.judge.faults import name_faults
from engine.judge.verdict import Verdict
from engine.runtime.observers.work_trail import (
    NO_WORK,
    HarmKind,
    Latency,
    WorkPoint,
    has_overdue_work,
    mean_latency,
    point_of,
)
from engine.simulation import Simulation
from engine.views.verdict import VERDICT_DISPLAY_TIME_S

LATEST_STEPS = 3  # that show the present latency
THIS_RUN, SINCE_START = "this run", "whole run"


class WorkTally(NamedTuple):
    """The readings of one run at both ends of a period, and the longest delay (µs) that was observed between them."""

    first: WorkPoint
    last: WorkPoint
    longest_delay: int

    @property
    def done(self) -> int:
        return max(0, self.last.done - self.first.done)  # a reorg can shorten a chain

    @property
    def mean_latency(self) -> Latency | None:
        return mean_latency(self.first, self.last)

    @property
    def worst_latency(self) -> Latency | None:
        has_ended = self.last.delay_count > self.first.delay_count
        if self.last.longest_open > self.longest_delay:
            return Latency(self.last.longest_open, is_lower_bound=not has_ended or has_overdue_work(self.last))
        return Latency(self.longest_delay) if has_ended else None

    def harms(self, kind: HarmKind) -> int:
        return self.last.harms.get(kind, 0) - self.first.harms.get(kind, 0)


class RowPeriod(NamedTuple):
    """The `labels` of the time that the rows cover, the titles of the two `columns`, and the tally of each.

    The `other` column has the control run if the period is `compared`, and otherwise the whole run, beside the recent
    window of the metrics.
    """

    labels: tuple[str, ...]
    columns: tuple[str, str]
    own: WorkTally
    other: WorkTally
    compared: Verdict | None = None


def control_label(verdict: Verdict) -> str:
    """Return the name of the control run, which may include earlier faults."""
    return NO_FAULT if verdict.faults.is_first else f"{WITHOUT} it"


def period_of(sim: Simulation, work: Work, verdict: Verdict | None) -> RowPeriod:
    """Return the time since the fault while the runs are compared, and otherwise the recent window.

    A comparison stays for as long as the status line reports its recovery.
    """
    if verdict is not None:
        is_reported = verdict.has_recovered and sim.now - verdict.time <= screen_time(sim, VERDICT_DISPLAY_TIME_S)
        if is_reported or not verdict.chart.is_final:
            return _compared_period(verdict)
    return _recent_period(sim, work)


def _recent_period(sim: Simulation, work: Work) -> RowPeriod:
    """Return the recent window of the run alone."""
    meters, trail, now = sim.meters, sim.fault_log.trail, point_of(sim, work)
    start = meters.window_start(sim.now)
    first = (trail.at(start - 1) if start else None) or NO_WORK
    longest = max(
        [now.longest_delay, *[delay for time, delay in trail.column("longest_delay", start) if time >= start]]
    )
    delays = meters.distributions.get(work.spread_time or work.delay)
    whole = WorkTally(NO_WORK, now, round(min(delays.highest * SECOND, NEVER)) if delays else 0)
    title = f"last {meters.window / SECOND:,.6g} s"
    return RowPeriod((), (title, SINCE_START), WorkTally(first, now, longest), whole)


def _compared_period(verdict: Verdict) -> RowPeriod:
    chart = verdict.chart
    start, end = format_moment(chart.base.time), format_moment(verdict.time)
    labels: tuple[str, ...] = (f"since {start}",)
    if not verdict.is_present:
        labels = f"from {start} to {end}", f"{start} to {end}", f"until {end}"
    elif not chart.base_index and len(verdict.faults.commands) == 1:
        fault = name_faults(verdict.spans)
        is_at_start = all(span.start.command for span in verdict.spans)  # a crash point comes later
        labels = *([f"since {fault} at {start}"] if is_at_start else []), f"since {fault}", *labels
    between = [state.reading for state in verdict.states[chart.base_index + 1 :]]
    readings = [chart.base, *[one for one in between if one.time < verdict.time], chart.reading]
    own, normal = _tally([one.own for one in readings]), _tally([one.normal for one in readings])
    return RowPeriod(labels, (THIS_RUN, control_label(verdict)), own, normal, verdict)


def _tally(points: Sequence[WorkPoint]) -> WorkTally:
    """Return the tally of consecutive readings.

    A fault starts within a step. If the step's longest delay precedes it, the mean of the rest stands in for that.
    """
    first, second, *_ = points
    count, longest = second.delay_count - first.delay_count, second.longest_delay
    if longest == first.longest_delay:
        longest = (second.delay_total - first.delay_total) // count if count else 0
    return WorkTally(first, points[-1], max([longest, *[point.longest_delay for point in points[2:]]]))


def present_latency(verdict: Verdict) -> Latency | None:
    """Return the run's mean latency in the last few steps of the comparison."""
    chart = verdict.chart
    earlier = verdict.states[max(chart.base_index, len(verdict.states) - 1 - LATEST_STEPS)]
    return mean_latency(earlier.reading.own, chart.reading.own)
