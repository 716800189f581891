"""Shows the control run on the live screen: its values in Metrics, and its verdicts in the status line and Events."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from heapq import merge
from operator import attrgetter

from msgspec.structs import replace

from app.runs.control_run.controls import ControlRuns, has_control_runs
from app.runs.control_run.frames import heading_of, with_current_control
from app.runs.control_run.verdicts import NO_WORK, Verdict
from app.runs.control_run.wording import describe_at_several_lengths, describe_for_events, list_faults, tone_of
from app.runs.live.driver import SLICE
from app.ui.bindings.actions import BY_ID
from app.ui.screens.key_hints import displayed_key
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.shown_run import ShownRun
from engine.base.duration import SECOND
from engine.base.viewdata.panes import Frame, Headline, NarrationLine
from engine.runtime.observers.fault_log import FaultPeriod
from engine.views.headline import FAILED, NOW

VERDICT_DISPLAY_TIME_S = 10.0  # real seconds in the status line; half as long once another fault follows
MAX_LISTED_PERIODS = 200  # Events keeps only the latest lines
FINISH_SLICE_S = 0.1


class ControlRunController:
    """Gives the control run its time, and adds it to frames. Side-by-side runs and real programs have none."""

    def __init__(self, host: ScreenHost, run: ShownRun) -> None:
        self._host = host
        self._run = run
        has_controls = not run.is_side_by_side and has_control_runs(run.sim)
        self.controls = ControlRuns(run.driver.history) if has_controls else None
        self._has_requested_time = False
        """Whether the driver calls `work`, or is about to. Waking it again would only draw another frame."""

    @property
    def fault(self) -> str:
        """The faults that the current control leaves out; empty if there is no control."""
        has_control = self.controls is not None and self.controls.current is not None
        return list_faults(self._run.sim.fault_log.periods[-1].faults) if has_control else ""

    def add_to(self, frame: Frame) -> Frame:
        """Return `frame` with what is known about the controls, and request idle time for the rest."""
        controls, driver = self.controls, self._run.driver
        if controls is None or not self._run.sim.fault_log.periods:
            return frame
        has_time = driver.paused or driver.speed is not None  # at max speed, the run gets all of it
        if has_time and (frame.metrics is not None or frame.headline is not None):
            controls.follow(SLICE)  # the run has advanced since the last idle time
        if frame.metrics is not None:
            heading = heading_of(self._run.sim.fault_log, displayed_key(self._host.app, BY_ID["compare"]))
            rows = with_current_control(frame.metrics, controls, heading, self._run.framer.quoted_metrics)
            frame = replace(frame, metrics=rows)
        if frame.events is not None:
            lines = merge(frame.events, self._verdict_lines(controls), key=attrgetter("time"))
            frame = replace(frame, events=tuple(lines))
        if frame.headline is not None and self._host.tutorial is None:  # a tutorial's steps quote the status line
            frame = replace(frame, headline=self._verdict_headline(controls, frame.headline) or frame.headline)
        if driver.paused and not self._has_requested_time and controls.has_work:
            self._has_requested_time = True
            self._host.app.call_after_refresh(driver.wake)  # the effect of a key reaches the terminal first
        return frame

    def _verdict_lines(self, controls: ControlRuns) -> Iterator[NarrationLine]:
        for period in self._run.sim.fault_log.periods[-MAX_LISTED_PERIODS:]:
            for verdict in _shown_verdicts(controls, period):
                fault_event = period.events + 1  # the line opens it
                yield NarrationLine(
                    verdict.time, f"{describe_for_events(verdict)}.", tone_of(verdict), fault_event, is_summary=True
                )

    def _verdict_headline(self, controls: ControlRuns, other: Headline) -> Headline | None:
        """Return the latest verdict on a repaired fault, unless it is old or the `other` headline is more urgent."""
        sim = self._run.sim
        display_time = VERDICT_DISPLAY_TIME_S * (self._run.driver.speed or sim.declared.default_speed) * SECOND
        for period in reversed(sim.fault_log.periods[-2:]):
            verdicts = _shown_verdicts(controls, period)
            if verdicts and (verdict := verdicts[-1]).is_repaired:
                is_urgent = other.index > verdict.events and (other.rank == NOW or other.rank >= FAILED)
                if is_urgent or other.invariant or sim.now - verdict.time > display_time:
                    return None
                return Headline(describe_at_several_lengths(verdict), tone_of(verdict), NOW, index=period.events + 1)
            if verdicts:  # a later fault has lasted a window, so the earlier verdict would be taken for its cost
                return None
            display_time /= 2
        return None

    def work(self, seconds: float) -> bool:
        """Continue the control runs for about `seconds`. Return True if work remains."""
        if self.controls is None:
            return False
        if self.controls.work(seconds) and self._run.driver.paused:  # no frames are drawn then
            self._host.draw()
        self._has_requested_time = self.controls.has_work
        return self._has_requested_time

    def finish(self, on_progress: Callable[[int], None] = lambda now: None) -> None:
        """Complete the control runs, for a screenshot. At short intervals, `on_progress` gets a control's time (µs)."""
        while self.controls is not None and self.controls.has_work:
            if not self.controls.work(FINISH_SLICE_S):
                on_progress(self.controls.latest_time)


def _shown_verdicts(controls: ControlRuns, period: FaultPeriod) -> list[Verdict]:
    return [verdict for verdict in controls.verdicts(period) if verdict.unknown != NO_WORK]
