"""Decides when a fault without a story of its own is over: the run is back to normal, or waiting would not help."""

from __future__ import annotations

from collections.abc import Sequence

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.sentences import describe_run
from app.runs.control_run.snapshot import RecoverySnapshot
from engine.base.duration import NEVER
from engine.declarations.work import work_of
from engine.runtime.liveness.stalls import stall_of
from engine.runtime.observers.fault_spans import FaultSpan
from engine.simulation import Simulation
from engine.views.headline import end_reason


class Ending:
    """The return of `sims` to normal, once their latest faults need no further command. The verdict then describes it.

    With `controls`, it takes the run's state from the comparison that Metrics shows. Without them, a run is back to
    normal when it completes work, and has neither a stall nor a fork. It gives up `timeout` µs after the faults end.
    """

    def __init__(self, sims: Sequence[Simulation], controls: ControlRuns | None, timeout: int) -> None:
        self._sims = [sim for sim in sims if sim.fault_log.periods]
        self._controls = controls
        spans = [span for sim in self._sims for span in _spans_of_latest_period(sim)]
        self._start = max([_last_change(span) for span in spans], default=sims[0].now)
        self._time = self._start + timeout  # µs; the limit, until an earlier time is found
        self._checked = (-1, -1)  # the event and the time (µs) of the latest check that had an answer

    @property
    def is_reached(self) -> bool:
        """Whether the end is known to have come by the position of the runs."""
        return self._time <= self._sims[0].now

    def check(self) -> None:
        """Update `is_reached` for the position of the runs. A control run that is behind leaves it as it is."""
        sim, controls = self._sims[0], self._controls
        if self.is_reached or self._checked == (sim.events, sim.now):
            return
        snapshot = controls.snapshot(controls.compared[-1]) if controls else None
        if snapshot is None and controls is not None and controls.has_work:
            return
        self._checked = sim.events, sim.now
        is_harmed = any(map(stall_of, self._sims)) or (snapshot is not None and snapshot.is_harmed)
        verdict = describe_run(snapshot) if snapshot and sim.now > self._start else None
        if (verdict and verdict.is_recovery) or (not is_harmed and self._is_settled(snapshot)):
            self._time = sim.now

    def _is_settled(self, snapshot: RecoverySnapshot | None) -> bool:
        """Return whether waiting longer would show nothing more of a run that is not harmed."""
        sims = self._sims
        if any(span.end is None and span.due == NEVER for sim in sims for span in _spans_of_latest_period(sim)):
            return sims[0].now > self._start and (snapshot is None or snapshot.recovery.is_final)
        if not all(map(_has_resumed, sims)):
            return False
        return not any(map(_has_fork, sims)) if snapshot is None else snapshot.is_settled


def _spans_of_latest_period(sim: Simulation) -> list[FaultSpan]:
    period = sim.fault_log.periods[-1]
    spans = sim.fault_log.spans.between(period.start.time, NEVER)
    return [span for span in spans if span.start.event > period.events and span.start.command is not None]


def _last_change(span: FaultSpan) -> int:
    """Return the time (µs) at which `span` has ended or will end, or else its start."""
    end = min(span.end_time, span.due)
    return span.start.time if end == NEVER else end


def _done_since_repair(sim: Simulation) -> int:
    repair, work = sim.fault_log.periods[-1].repair, work_of(sim)
    return work.done - repair.totals.work.done if repair and repair.totals.work and work else 0


def _has_resumed(sim: Simulation) -> bool:
    """Return whether the repaired `sim` has completed work since, or has had none to do for a step."""
    period, work = sim.fault_log.periods[-1], work_of(sim)
    if work is None:
        return not any(span.end is None for span in _spans_of_latest_period(sim))
    is_idle = work.waiting == 0 or bool(end_reason(sim))
    return _done_since_repair(sim) > 0 or (is_idle and sim.now - period.repaired >= sim.meters.step)


def _has_fork(sim: Simulation) -> bool:
    work = work_of(sim)
    return work is not None and any(fork.end is None for fork in work.forks)
