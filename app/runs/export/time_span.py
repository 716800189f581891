"""Advance a recorded run through the time span of an export."""

from __future__ import annotations

from collections.abc import Callable

from app.runs.live.pacing.runs import Runs
from app.runs.rewinding.branches import DigestMark

Progress = Callable[[float, str], None]
PROGRESS_S = 0.1
CHUNK_EVENTS = 1_000  # Must stay below the 4,096 events that the trace keeps.


class TimeSpan:
    """The `runs` to export, up to `end`, the last digest of the first one. Other sides follow it in virtual time."""

    def __init__(self, runs: Runs, end: DigestMark) -> None:
        self.runs = runs
        self.history = runs.history
        self.sim = self.history.sim
        self.end = end

    def go_to(self, moment: int, on_progress: Callable[[], None] = lambda: None) -> None:
        """Run forward to `moment` (µs of virtual time), but not past the end. Call `on_progress` at short intervals."""
        while not self.history.seek_step(index=self.end.events, now=min(moment, self.end.now), budget_s=PROGRESS_S):
            on_progress()
        self.runs.follow()

    def skip_to(self, moment: int) -> None:
        """Run the events before `moment` (µs), so that the next event is the first one at or after it."""
        if moment > 0:
            self.go_to(moment - 1)

    def run_events(self, until: int, events: int) -> bool:
        """Execute up to `events` events before the time `until` (µs). Return False if there were none."""
        return self.history.advance(min(until, self.end.now), min(events, self.end.events - self.sim.events)) > 0
