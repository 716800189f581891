"""Finds the moment at which the judge has its verdict on a fault: the run is well, or waiting would not help."""

from collections.abc import Sequence

from app.runs.control_run.controls import ControlRuns
from engine.base.duration import NEVER
from engine.declarations.work import work_of
from engine.judge.alone import verdict_without_control
from engine.judge.faults import LATENT_KINDS, is_intermittent
from engine.judge.judgement import RunCondition
from engine.judge.verdict import Verdict
from engine.runtime.observers.fault_spans import FaultSpan
from engine.simulation import Simulation
from engine.views.headline import end_reason

LASTING_FAULT_WINDOWS = 2  # for which a run may take to get well under a fault that has no end


class Ending:
    """The verdict on the latest faults of `sims`, whose story, if they have one, has ended at `told` (µs).

    Without `controls`, the judge never calls a run well. A repaired run is then done when it has no harm, and has
    completed work. It gives up `timeout` µs after the faults end.
    """

    def __init__(self, sims: Sequence[Simulation], controls: ControlRuns | None, timeout: int, told: int) -> None:
        self._sims = [sim for sim in sims if sim.fault_log.periods]
        self._controls = controls
        spans = [span for sim in self._sims for span in _spans_of_latest_period(sim)]
        self._start = max([_last_change(span) for span in spans], default=sims[0].now)
        self._is_lasting = any(span.end is None and span.due == NEVER for span in spans)
        if self._is_lasting:
            timeout = min(timeout, LASTING_FAULT_WINDOWS * sims[0].meters.window)
        self._time = max(self._start, told) + timeout  # µs; the limit, until an earlier time is found
        self._checked = (-1, -1)  # the event and the time (µs) of the latest check that had an answer

    @property
    def is_reached(self) -> bool:
        """Whether the end is known to have come by the position of the runs."""
        return self._time <= self._sims[0].now

    def check(self) -> None:
        """Update `is_reached` for the position of the runs. A control run that is behind leaves it as it is."""
        sim, controls = self._sims[0], self._controls
        if self.is_reached or self._checked == (sim.events, sim.now) or sim.now <= self._start:
            return
        verdict = controls.verdict() if controls and work_of(sim) else None
        if verdict is None and controls is not None and controls.has_work:
            return
        self._checked = sim.events, sim.now
        if verdict is None:
            has_ended = self._is_lasting or all(map(_has_resumed, self._sims))
        else:
            is_decided = verdict.condition.is_well or bool(verdict.violations)
            has_ended = is_decided or (self._is_lasting and _needs_repair(verdict))
        if has_ended or all(map(end_reason, self._sims)):
            self._time = sim.now


def _needs_repair(verdict: Verdict) -> bool:
    """Return whether the run cannot be called well while its faults last."""
    if any(map(is_intermittent, verdict.active)):
        return bool(verdict.latest.pattern)
    is_latent = any(span.kind in LATENT_KINDS for span in verdict.active)
    return is_latent or bool(verdict.latest.reading.own.obstacle) or verdict.condition is RunCondition.FORKED


def _spans_of_latest_period(sim: Simulation) -> list[FaultSpan]:
    period = sim.fault_log.periods[-1]
    spans = sim.fault_log.spans.between(period.start.time, NEVER)
    return [span for span in spans if span.start.event > period.events and span.start.command is not None]


def _last_change(span: FaultSpan) -> int:
    """Return the time (µs) at which `span` has ended or will end, or else its start."""
    end = min(span.end_time, span.due)
    return span.start.time if end == NEVER else end


def _has_resumed(sim: Simulation) -> bool:
    """Return whether the repaired `sim` has no harm, and has completed work since or has had none to do for a step."""
    repair, work, verdict = sim.fault_log.periods[-1].repair, work_of(sim), verdict_without_control(sim)
    if work is None:
        return not any(span.end is None for span in _spans_of_latest_period(sim))
    if repair is None or (verdict and verdict.is_harmed) or any(fork.end is None for fork in work.forks):
        return False
    return work.done > repair.point.done or (work.waiting == 0 and sim.now - repair.time >= sim.meters.step)
