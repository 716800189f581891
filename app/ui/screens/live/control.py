"""Shows the control run on the live screen: its values in Metrics, and its verdicts in the status line and Events."""

from __future__ import annotations

from collections.abc import Callable
from heapq import merge
from operator import attrgetter

from msgspec.structs import replace

from app.runs.control_run.controls import ControlRuns, has_control_runs
from app.runs.control_run.frames import heading_of, with_current_control
from app.runs.control_run.lines import verdict_headlines, verdict_lines
from app.runs.control_run.wording import list_faults
from app.runs.live.driver import SLICE
from app.ui.bindings.actions import BY_ID
from app.ui.screens.key_hints import displayed_key
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.shown_run import ShownRun
from engine.base.viewdata.panes import Frame
from engine.views.headline import highest_ranking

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
            lines = merge(frame.events, verdict_lines(self._run.sim, controls), key=attrgetter("time"))
            frame = replace(frame, events=tuple(lines))
        if frame.headline is not None and self._host.tutorial is None:  # a tutorial's steps quote the status line
            candidates = [frame.headline, *verdict_headlines(self._run.sim, controls, driver.speed)]
            frame = replace(frame, headline=highest_ranking(candidates))
        if driver.paused and not self._has_requested_time and controls.has_work:
            self._has_requested_time = True
            self._host.app.call_after_refresh(driver.wake)  # the effect of a key reaches the terminal first
        return frame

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
