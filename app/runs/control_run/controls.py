"""The control runs of a run: which one must stand where, and the verdict on each fault period."""

from __future__ import annotations

from functools import cached_property

from app.runs.control_run.run import ControlRun
from app.runs.control_run.verdicts import Pair, Verdict, judge
from app.runs.rewinding.history import History
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.runtime.event_loop import FinishedCheckError
from engine.runtime.liveness.stalls import stall_of
from engine.runtime.observers.fault_log import Assessment, FaultPeriod, SharedMoment
from engine.runtime.observers.totals import RunTotals, totals_of
from engine.simulation import Simulation
from engine.views.headline import end_reason

MAX_KEPT = 2  # control runs in memory: the current one, and one that is being completed for its verdict

_Key = tuple[int, int]
"""A branch number and `FaultPeriod.events`. A branch only grows, so whatever has such a key stays valid."""


def has_control_runs(sim: Simulation) -> bool:
    """Return whether `sim` can be repeated without a fault. Real programs and side-by-side runs cannot."""
    return sim.twins is None and not sim.declared.external_commands


class ControlRuns:
    """The control runs of the fault periods of `history`, up to its position. They move only when given time.

    With `ends_here`, the run counts as over at that position, as it is at the end of a recording.
    """

    def __init__(self, history: History, *, ends_here: bool = False) -> None:
        self._history = history
        self._ends_here = ends_here
        self._log = history.sim.fault_log
        self._runs: dict[_Key, ControlRun] = {}  # the least recently used first
        self._control_totals: dict[_Key, dict[SharedMoment, RunTotals | str]] = {}  # or why there are none
        self._final: dict[_Key, list[Verdict]] = {}  # of the periods that have ended

    @property
    def sim(self) -> Simulation:
        """The run with the faults."""
        return self._history.sim

    @property
    def current(self) -> ControlRun | None:
        """The control whose values are worth showing now, wherever it stands; None if there is none.

        After a repair, the two runs drift apart by luck. The control then counts while the run is stalled, and
        otherwise for no longer than the fault lasted.
        """
        sim, period = self._history.sim, self._log.open_period
        if period is None:
            return None
        is_recent = sim.now - period.repaired <= period.repaired - period.start.time
        return self._control_of(period) if is_recent or stall_of(sim) else None

    @property
    def has_caught_up(self) -> bool:
        """Whether the current control, if there is one, stands at the same moment as the run."""
        control = self.current
        return control is None or (control.position is not None and control.position == self._log.present())

    @property
    def has_work(self) -> bool:
        """Whether the current control is behind, or a verdict is missing."""
        return not self.has_caught_up or self.has_missing_verdict

    @property
    def has_missing_verdict(self) -> bool:
        """Whether a control has yet to reach an assessment."""
        return self._next_to_compare() is not None

    @property
    def latest_time(self) -> int:
        """The virtual time (µs) of the control that was moved last, for a progress bar."""
        return next((control.now for control in reversed(self._runs.values())), 0)

    def verdicts(self, period: FaultPeriod) -> list[Verdict]:
        """Return the known verdicts on `period`, oldest first. Each replaces the one before."""
        key = self._key(period)
        if period.end is not None and key in self._final:
            return self._final[key]
        totals, assessments, pairs = self._control_totals.get(key, {}), self._assessments(period), []
        for assessment in assessments:
            if assessment.moment not in totals:
                break
            pairs.append(Pair(assessment, totals[assessment.moment]))
        verdicts = judge(period, pairs, self._history.sim.meters.step, self._log.periods[0].before)
        verdicts = [verdict._replace(luck=self._luck) for verdict in verdicts]
        if period.end is not None and len(pairs) == len(assessments):
            self._final[key] = verdicts
        return verdicts

    @cached_property
    def _luck(self) -> str:
        """The random process that Metrics names as a cause of differences; empty if there is none."""
        sim = self._history.sim
        try:
            return next((row.luck for row in sim.declared.metric_views(sim) if row.luck), "")
        except SCENARIO_ERRORS:  # Metrics reports it
            return ""

    def work(self, seconds: float) -> bool:
        """Work for about `seconds` on the latest period that needs it. Return whether that has a new result."""
        missing = self._next_to_compare()
        if missing is None or (missing[0].end is not None and not self._ends_here and not self.has_caught_up):
            return self.catch_up(seconds)
        return self._compare(*missing, self._history.clock() + seconds)

    def catch_up(self, seconds: float) -> bool:
        """Move the control of the open period towards the run for about `seconds`. Return whether it has arrived.

        It stops at each assessment that it passes, so that it need not return there.
        """
        deadline, log = self._history.clock() + seconds, self._log
        while (missing := self._next_to_compare()) and missing[0].end is None:
            if not self._compare(*missing, deadline):
                return False
        control = self.current
        return control is None or control.seek(log.present(), self._history.sim.events, log.commands, deadline)

    def follow(self, seconds: float) -> None:
        """Like `catch_up`, but only if that is likely to be quick: the control has kept up, and need not rewind."""
        period = self._log.open_period
        control = None if period is None else self._control_of(period)
        if control is not None and control.position is not None and control.position.time < self._history.sim.now:
            self.catch_up(seconds)

    def hand_over(self, control: ControlRun) -> None:
        """Forget `control`, so that the caller may move it past the end of the branch."""
        del self._runs[self._key(control.period)]

    def _assessments(self, period: FaultPeriod) -> tuple[Assessment, ...]:
        """Return the assessments of `period`. If the run is over before the period, the last is at that point."""
        if period.end is None and (self._ends_here or self._is_run_over()):
            moment = self._log.present()
            if moment.time > period.start.time and moment not in [one.moment for one in period.assessments]:
                return (*period.assessments, self._log.assess(moment))
        return period.assessments

    def _is_run_over(self) -> bool:
        try:
            return bool(end_reason(self._history.sim))
        except FinishedCheckError:  # the header reports it
            return False

    def _next_to_compare(self) -> tuple[FaultPeriod, Assessment] | None:
        """Return the earliest assessment without a control's totals, in the latest period that has one."""
        for period in reversed(self._log.periods):
            key = self._key(period)
            if period.end is None or key not in self._final:
                totals = self._control_totals.get(key, {})
                for assessment in self._assessments(period):
                    if assessment.moment not in totals:
                        return period, assessment
        return None

    def _compare(self, period: FaultPeriod, assessment: Assessment, deadline: float) -> bool:
        """Store the control's totals at `assessment`. Return False if the clock reaches `deadline` first."""
        control = self._control_of(period)
        if not control.seek(assessment.moment, assessment.events, self._log.commands, deadline):
            return False
        totals = control.problem or totals_of(control.history.sim, period.start.time)
        self._control_totals.setdefault(self._key(period), {})[assessment.moment] = totals
        return True

    def _control_of(self, period: FaultPeriod) -> ControlRun:
        key = self._key(period)
        control = self._runs.pop(key) if key in self._runs else ControlRun(self._history, period)
        self._runs[key] = control
        if len(self._runs) > MAX_KEPT:
            del self._runs[next(iter(self._runs))]
        return control

    def _key(self, period: FaultPeriod) -> _Key:
        return self._history.branch.number, period.events
