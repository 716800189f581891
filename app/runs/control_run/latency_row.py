"""Builds the summary's row of the latency: the mean delay, or a wait or an outage that the mean would hide.

`compared` is None unless the period has the control's values.
"""

from __future__ import annotations

from app.runs.control_run.recovery import MIN_OUTAGE_STEPS, HarmSign
from app.runs.control_run.row_period import RowPeriod, WorkTally
from app.runs.control_run.snapshot import MIN_TOLD_DELAY_RATIO, RecoverySnapshot
from app.runs.control_run.verdicts import MIN_DELAY_RATIO
from engine.base.duration import SECOND
from engine.base.viewdata.formatting import format_metric
from engine.base.viewdata.scoreboard import ScoreRow
from engine.declarations.scoreboard import ScoreboardSpec
from engine.declarations.work import Work
from engine.runtime.liveness.stalls import stall_of
from engine.runtime.observers.work_trail import RequestedWork
from engine.simulation import Simulation
from engine.views.headline import end_reason, format_pause, format_stall_duration

LATEST_STEPS = 3  # from which a row takes the present delay
MIN_SHOWN_WAIT = SECOND // 10  # a shorter one would be rounded to zero


def latency_row(
    sim: Simulation,
    work: Work,
    declared: ScoreboardSpec,
    period: RowPeriod,
    compared: RecoverySnapshot | None,
    control: Simulation | None,
    wait: int | None,
) -> ScoreRow | None:
    """Return the outage or the `wait` (µs), which the mean omits, or else the mean delay; None if there is none."""
    labels = declared.latency or (("mean time to spread", "delay") if work.spread_time else ("mean delay", "delay"))
    own, normal = _format_delay(period.own), "" if period.normal is None else _format_delay(period.normal)
    outage = _outage(sim, compared)
    if outage is not None and not (isinstance(work, RequestedWork) and work.waiting):
        lengths = format_pause(work, outage), _format_wait(outage)  # the second is shorter than `over 9 s`
        return ScoreRow(("outage",), lengths, _control_outage(sim, period), is_worse=True)
    if (wait := outage or wait) is not None:
        usual = _control_wait(control, declared, period)
        is_longer = wait > max(MIN_TOLD_DELAY_RATIO * usual, _shortest_unusual_wait(sim))
        is_worse = bool(outage) or (compared is not None and is_longer)
        wait_labels = tuple([label.removeprefix("mean ") for label in labels])
        return ScoreRow(wait_labels, (_format_wait(wait),), _format_wait(usual) if usual else normal, is_worse)
    if not (work.spread_time or work.delay):
        return None
    if compared is None:
        before = period.before and period.before.mean_delay
        has_both = before is not None and period.own.mean_delay is not None
        return ScoreRow(labels, (f"{own} ({format_metric(before)}s before)", own) if has_both else (own,))
    is_longer = compared.longer_delays is not None or period.has_far_longer_mean
    if is_longer and (latest := _latest_normal_delay(sim, period)) is not None:
        return ScoreRow(labels, (f"{own}, now {format_metric(latest)}s", own), normal)
    if period.has_past_harm:
        return ScoreRow((f"{labels[0]} was", *labels), (own,), normal)
    return ScoreRow(labels, (own,), normal, is_longer)


def _latest_normal_delay(sim: Simulation, period: RowPeriod) -> float | None:
    """Return the mean delay (s) of the last few steps if it is back near the control's, and otherwise None."""
    start = period.end - LATEST_STEPS * sim.meters.step
    first, usual = sim.fault_log.trail.at(start), period.normal and period.normal.mean_delay
    if first is None or not usual or start < period.start or period.end != sim.now:
        return None
    latest = WorkTally(first, period.own.last)
    is_normal = latest.delay_count > 1 and (latest.mean_delay or 0) <= MIN_DELAY_RATIO * usual
    return latest.mean_delay if is_normal else None


def _outage(sim: Simulation, compared: RecoverySnapshot | None) -> int | None:
    """Return the length (µs) of the present outage, as the verdict or the status line gives it; None without one."""
    if compared is not None and compared.recovery.sign is HarmSign.STOPPED:
        return compared.pause
    stall = stall_of(sim)
    return stall.duration if stall and not end_reason(sim) else None


def _control_outage(sim: Simulation, period: RowPeriod) -> str:
    """Return the length of the control's outage, or `none`. It is empty without a comparison."""
    if period.normal is None:
        return ""
    pause = period.end - period.normal.last.paused_since
    has_outage = period.normal.last.waiting and not period.normal.done and pause > sim.meters.window
    return format_stall_duration(pause) if has_outage else "none"


def unusual_wait(sim: Simulation, work: Work, declared: ScoreboardSpec, period: RowPeriod) -> int | None:
    """Return a lower bound (µs) on the delay of the work in progress, if the mean would hide it, and otherwise None."""
    if period.has_past_harm or not (work.spread_time or work.delay):
        return None
    wait = 0
    if sim.network.cuts and (starts := [fork.start for fork in work.forks if fork.end is None]):
        wait = sim.now - min(starts)  # a block has yet to cross the partition
    elif isinstance(work, RequestedWork) and work.waiting:
        wait = period.end - (work.oldest_arrival if period.end == sim.now else period.own.last.paused_since)
    elif work.spread_time and work.waiting:
        wait = period.end - _waiting_since(sim, period)
    if declared.longest_wait and work.waiting != 0 and period.end == sim.now:
        wait = max(wait, declared.longest_wait(sim))
    return wait if _replaces_mean(sim, wait, period.own, period.normal or period.own) else None


def _control_wait(control: Simulation | None, declared: ScoreboardSpec, period: RowPeriod) -> int:
    """Return the longest wait (µs) in the `control`, if its mean would hide it, and otherwise 0."""
    if control is None or period.normal is None or declared.longest_wait is None or not period.normal.last.waiting:
        return 0
    wait = declared.longest_wait(control)
    return wait if _replaces_mean(control, wait, period.normal, period.normal) else 0


def _replaces_mean(sim: Simulation, wait: int, own: WorkTally, normal: WorkTally) -> bool:
    """Return whether a `wait` (µs) is far longer than the `normal` mean and exceeds the `own`, or there is no mean."""
    if own.mean_delay is None:
        return wait >= MIN_SHOWN_WAIT
    usual = MIN_TOLD_DELAY_RATIO * (normal.mean_delay or 0)
    return wait > max(usual * SECOND, own.mean_delay * SECOND, _shortest_unusual_wait(sim))


def _shortest_unusual_wait(sim: Simulation) -> int:
    return MIN_OUTAGE_STEPS * sim.meters.step


def _waiting_since(sim: Simulation, period: RowPeriod) -> int:
    """Return the time (µs) in `period` since which every reading has found waiting work, and no new delay."""
    trail, since = sim.fault_log.trail, period.end
    readings = zip(trail.column("waiting", period.start), trail.column("delay_count", period.start), strict=True)
    for (time, waiting), (_, count) in reversed([reading for reading in readings if reading[0][0] <= period.end]):
        if waiting <= 0 or count != period.own.last.delay_count:
            break
        since = max(time, period.start)
    return since


def _format_wait(wait: int) -> str:
    return f">{format_stall_duration(wait)}"


def _format_delay(tally: WorkTally) -> str:
    if tally.mean_delay is None:
        return "pending" if tally.last.waiting > 0 else "no data"
    return f"{format_metric(tally.mean_delay)}s"
