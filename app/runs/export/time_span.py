"""Advance a recorded run through the time span of an export."""

from collections.abc import Callable

from app.runs.live.pacing.runs import Runs
from app.runs.rewinding.branches import DigestMark
from engine.runtime.stories.log import ToldStop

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

    def go_to_stop(self, moment: int) -> ToldStop | None:
        """Run forward to the next stop of a story and return it. Return None if `moment` (µs) comes first."""
        sim, stories = self.sim, self.sim.fault_log.stories
        count = stories.count
        while stories.count == count:
            until = min(moment, stories.next_time)
            if not self._run_while_story_is_unchanged(until):
                self.go_to(until)
                if stories.count == count and (until == moment or sim.now < until):
                    return None
        told = stories.stops[-1]
        if sim.now < told.time:  # a stop is found 1 µs before its time, and precedes any command of that time
            self.history.seek_step(index=self.end.events, now=told.time, given=self.history.position.given)
        return told

    def _run_while_story_is_unchanged(self, until: int) -> bool:
        """Call `run_events`, but stop at an event that adds a stop or moves the test for one, as a fault does."""
        breakpoints, stories = self.sim.stops, self.sim.fault_log.stories
        before, last_hit = (stories.count, stories.next_time), breakpoints.last

        def has_changed() -> bool:
            return (stories.count, stories.next_time) != before

        breakpoints.add_callback(has_changed)
        try:
            with breakpoints.enforced():
                return self.run_events(until, CHUNK_EVENTS)
        finally:
            breakpoints.remove_callback(has_changed)
            breakpoints.last = last_hit  # The screen would report the hit of a script's `stop when`.

    def skip_to(self, moment: int) -> None:
        """Run the events before `moment` (µs), so that the next event is the first one at or after it."""
        if moment > 0:
            self.go_to(moment - 1)

    def run_events(self, until: int, events: int) -> bool:
        """Execute up to `events` events before the time `until` (µs). Return False if there were none."""
        return self.history.advance(min(until, self.end.now), min(events, self.end.events - self.sim.events)) > 0
