"""Chooses the time that the rows of the summary cover, and counts what the run and its control did in it."""

from __future__ import annotations

from typing import NamedTuple

from app.runs.control_run.faults import name_faults
from app.runs.control_run.recovery import NOTICEABLE
from app.runs.control_run.snapshot import MIN_TOLD_DELAY_RATIO, RecoverySnapshot
from engine.base.duration import NEVER, SECOND, format_moment
from engine.base.viewdata.formatting import format_metric
from engine.declarations.work import Work
from engine.runtime.observers.work_trail import HarmKind, WorkPoint, point_of
from engine.simulation import Simulation

MIN_STEPS_AFTER_RECOVERY = 3  # before the rows leave out the time of the harm

_BEFORE_RUN = WorkPoint({}, *[0] * (len(WorkPoint._fields) - 1))


class WorkTally(NamedTuple):
    """The readings of one run at the start and at the end of a period."""

    first: WorkPoint
    last: WorkPoint

    @property
    def done(self) -> int:
        return max(0, self.last.done - self.first.done)  # a reorg can shorten a chain

    @property
    def delay_count(self) -> int:
        return self.last.wait_count - self.first.wait_count

    @property
    def mean_delay(self) -> float | None:
        """The mean delay in seconds; None if none was measured."""
        count = self.delay_count
        return (self.last.wait_total - self.first.wait_total) / count / SECOND if count > 0 else None

    def harms(self, kind: HarmKind) -> int:
        return self.last.harms.get(kind, 0) - self.first.harms.get(kind, 0)


class RowPeriod(NamedTuple):
    """The time that the rows cover, from `start` to `end` (µs), and what the runs did in it."""

    labels: tuple[str, ...]
    start: int
    end: int
    own: WorkTally
    normal: WorkTally | None = None
    has_past_harm: bool = False
    """Whether it includes a harm from which the run has recovered."""
    before: WorkTally | None = None
    """The readings of the window before a recent fault, if the period is not compared with the control."""

    @property
    def has_far_longer_mean(self) -> bool:
        """Whether the mean delay of several units is far longer than the control's."""
        own, normal = self.own.mean_delay, self.normal and self.normal.mean_delay
        return bool(own and normal and self.own.delay_count >= NOTICEABLE and own > MIN_TOLD_DELAY_RATIO * normal)


def period_of(sim: Simulation, work: Work, snapshot: RecoverySnapshot | None) -> RowPeriod:
    """Return the time since the fault while the runs are compared, and otherwise the recent window.

    Soon after a recovery, the period starts there, so that no row shows the harm as if it lasted.
    """
    period = _choose_period(sim, work, snapshot)
    return period._replace(before=_before_faults(sim, snapshot)) if snapshot and not period.normal else period


def _choose_period(sim: Simulation, work: Work, snapshot: RecoverySnapshot | None) -> RowPeriod:
    recent = sim.meters.window_start(sim.now)
    if snapshot is None:
        return _recent_period(sim, work, recent)
    recovery = snapshot.recovery
    if snapshot.state == "recovered":
        end = min(recovery.ended, snapshot.time if recovery.is_final else NEVER)
        start = (end // snapshot.step + 1) * snapshot.step  # that of the next step
        if start < recent:
            return _recent_period(sim, work, recent)
        if sim.now - start >= MIN_STEPS_AFTER_RECOVERY * snapshot.step:
            period = _recent_period(sim, work, start)
            if period.own.done:
                return period._replace(labels=(f"{period.labels[0]}, after the recovery", *period.labels))
        return _compared_period(snapshot)._replace(has_past_harm=True)
    return _recent_period(sim, work, recent) if recovery.is_final else _compared_period(snapshot)


def _before_faults(sim: Simulation, snapshot: RecoverySnapshot) -> WorkTally:
    """Return what the run did in the window before the first fault of `snapshot`."""
    last = snapshot.states[0].reading
    return WorkTally(sim.fault_log.trail.at(last.time - sim.meters.window) or _BEFORE_RUN, last.own)


def _recent_period(sim: Simulation, work: Work, start: int) -> RowPeriod:
    """Return the period of the run alone from `start` (µs), at which a step starts."""
    first = (sim.fault_log.trail.at(start - 1) if start else None) or _BEFORE_RUN
    label = f"last {format_metric((sim.now - start) / SECOND)} s" if start else "since the start"
    return RowPeriod((label,), start, sim.now, WorkTally(first, point_of(sim, work)))


def _compared_period(snapshot: RecoverySnapshot) -> RowPeriod:
    recovery = snapshot.recovery
    base, reading = recovery.base, recovery.reading
    start, end = format_moment(base.time), format_moment(reading.time)
    labels: tuple[str, ...] = (f"since {start}", f"since {start.removeprefix('t=')}")
    if not snapshot.is_present:
        labels = f"from {start} to {end}", f"{start} to {end}", f"until {end}"
    elif not recovery.base_index and len(snapshot.faults.commands) == 1:
        fault, bare = name_faults(snapshot.spans), name_faults(snapshot.spans, article="")
        labels = f"since {fault} at {start}", f"since {bare} at {start}", f"since {fault}", *labels
    return RowPeriod(
        labels, base.time, reading.time, WorkTally(base.own, reading.own), WorkTally(base.normal, reading.normal)
    )
