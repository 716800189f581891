"""The screen's copy of a real-time run.

The screen never shows the live simulation itself. It replays the same branch in a second one, so it can pause and
rewind like any other run, whether or not the outside world waits.
"""

from collections.abc import Callable

from app.runs.live.pacing.driver import Clock, Driver
from app.runs.live.pacing.runs import Runs
from app.runs.real_programs.realtime.run import RealTimeRun
from app.runs.rewinding.branches import Branch, DigestMark
from app.runs.rewinding.history import CHUNK, History
from engine.base.commands.vocabulary import ScheduledCommand, Stop
from engine.base.duration import NEVER
from engine.base.errors import CommandError

PAST_IS_FIXED = "Real programs cannot be rewound, so commands apply only in the present."
NO_BRANCHES = "Real programs cannot be rewound, so this run cannot branch until it has ended."


class _FollowerHistory(History):
    """A history that does not pass the present of a live run."""

    def __init__(self, live: RealTimeRun, clock: Clock) -> None:
        super().__init__(live.history.clone().sim, clock, live.history.tree)
        self._live = live
        self._followed = live.history
        for condition in live.sim.stops.conditions:  # the script's breakpoints
            self.sim.apply(Stop(condition))
        if live.start_commands:
            self.seek_start(now=live.sim.now)

    def advance(self, until: int, events: int, *, given: int = NEVER, to_the_end: bool = False) -> int:
        return super().advance(self._limited(until), events, given=given, to_the_end=to_the_end)

    def advance_clock(self, now: int, given: int = NEVER) -> None:
        super().advance_clock(self._limited(now), given)

    def end_mark(self, branch: Branch) -> DigestMark | None:
        """Return the digest at the furthest point of `branch`, which only the live run has reached during a pause."""
        self._followed.end_mark(branch)
        return super().end_mark(branch)

    def _limited(self, moment: int) -> int:
        has_end = self._live.is_live or (self._live.source.ended_label and not self.branch.parent)
        return min(moment, self._followed.sim.now) if has_end else moment


class _FollowerRuns(Runs):
    """Refuses branches while the run is live. Afterwards it behaves like a recording."""

    def __init__(self, live: RealTimeRun, clock: Clock) -> None:
        super().__init__(_FollowerHistory(live, clock), clock)
        self._live = live

    @property
    def can_advance(self) -> bool:
        return not self._live.is_live

    @property
    def is_at_end(self) -> bool:
        live, history = self._live, self.history
        has_end = bool(live.source.ended_label) and not live.is_live
        return has_end and history.branch is live.history.branch and not history.is_behind

    @property
    def next_branch(self) -> int:
        return 0 if self._live.is_live else super().next_branch

    def check_branching(self) -> None:
        if self._live.is_live:
            raise CommandError(NO_BRANCHES)
        super().check_branching()


class FollowingDriver(Driver):
    """Shows the present of a live run, or plays its past at the chosen speed.

    A source that can pause is paused whenever the screen does not follow the present.
    """

    def __init__(self, live: RealTimeRun, clock: Clock) -> None:
        super().__init__(_FollowerRuns(live, clock), clock=clock)
        self.live = live
        self.is_following = True

    @property
    def speed_label(self) -> str:
        if self.is_outdated and self.is_following:
            return "older history"
        if self.live.is_live and self.is_following:
            is_behind = self.live.sim.events - self.sim.events > 2 * CHUNK
            return self.live.source.progress_label or ("catching up" if is_behind else "live")
        return "" if self.runs.is_at_end else super().speed_label

    @property
    def end_label(self) -> str:
        return "" if self.live.is_live else self.live.source.ended_label

    @property
    def is_outdated(self) -> bool:
        """Whether the live run has started over. This driver keeps the old history, and never reaches the present."""
        return self.history.tree is not self.live.history.tree

    @property
    def _has_present(self) -> bool:
        """Whether there is anything to follow after the end of the history."""
        return self.live.is_live or self.is_outdated

    @property
    def is_at_present(self) -> bool:
        """Whether the run is live, and the screen shows its latest state."""
        return self.live.is_live and (self.is_following or not self.history.is_behind)

    def go_to_end(self) -> None:
        """Seek to the present. If the source cannot pause, also resume, because the present keeps moving."""
        super().go_to_end()
        if self._has_present and not self.live.source.can_pause:
            self.paused = False
            self.is_following = True

    def apply(self, timed: ScheduledCommand) -> None:
        """Pass a command to the live run. Raise CommandError if it is refused, or if the screen shows the past."""
        if not self.live.is_live or self.runs.refusal or isinstance(timed.command, Stop):
            super().apply(timed)
            return
        if not self.is_at_present:
            raise CommandError(PAST_IS_FIXED)
        self.live.apply(timed)
        self._catch_up()
        self._report_change()

    def _on_pause(self) -> None:
        was_following, self.is_following = self.is_following, False
        self.live.set_paused(True)
        if was_following and self.live.is_paused:
            self._catch_up()

    def _keep_pace(self, budget: float, is_interrupted: Callable[[], bool]) -> None:
        if self.is_following:
            self._catch_up(budget)
            if not self._has_present and not self.history.is_behind:
                self.paused = self.ended = True
            return
        super()._keep_pace(budget, is_interrupted)
        if self._has_present and not self.history.is_behind and (self.ended or not self.paused):
            self.paused = False
            self.set_speed(1.0)
            self.is_following = True
            self.live.set_paused(False)

    def _catch_up(self, budget: float = float("inf")) -> None:
        """Advance to the present for at most about `budget` seconds. Pause at a breakpoint."""
        end = self.clock() + budget
        while True:
            with self.sim.stops.enforced() as stopped:
                events = self.history.advance(self.live.sim.now, CHUNK)
            if stopped():
                self.is_following = False
                self.paused = True
                return
            if events < CHUNK or self.clock() >= end:
                return
