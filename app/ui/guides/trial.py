"""Finds the moment at which a step of a guide has had its effect."""

from collections.abc import Callable
from contextlib import suppress
from typing import Literal

from app.runs.live.pacing.runs import Runs
from app.runs.rewinding.history import run_safely
from app.ui.guides.effects import POLLS_PER_S, STEP_S, virtual_duration, watch_conditions
from engine.base.duration import NEVER, SECOND
from engine.base.errors import CommandError
from engine.base.viewdata.guide import FaultToTry
from engine.declarations.exceptions import SCENARIO_ERRORS
from scenarios.common.side_by_side import runs_for_command
from scenarios.launch import read_script

QUIET_S = STEP_S // 2
"""The seconds on the screen for which a condition must be false before it counts as stopped."""
TIMEOUT_S = 2 * STEP_S

Verdict = Literal["waiting", "seen", "missed", "finished", "untested"]
"""`finished` means that the effect was not seen, and that the run had no work left from the command onwards.
`untested` means that the step has no condition, or one that was true before the command and stayed true."""


class EffectTrial:
    """Gives the `command` of `step` to copies of `runs`, and tests the step's conditions there at fixed intervals.

    The result therefore depends neither on the frame rate nor on how the user moves through the run.
    Create it just before `runs` get the command. Raises CommandError for an invalid condition.
    """

    def __init__(self, runs: Runs, step: FaultToTry, command: str) -> None:
        self.now = self._start = self._quiet_since = runs.history.sim.now
        """The virtual time (µs) that the copies have reached. It stays at the moment of the verdict."""
        self._kind = kind = type(runs.scenario)
        self._timeout = max(virtual_duration(kind, TIMEOUT_S), step.timeout * SECOND)
        self._verdict: Verdict = "waiting" if step.causes or step.stops else "untested"
        self._copies = [history.copy_at_position().sim for history in runs.histories if self._verdict == "waiting"]
        self._causes = watch_conditions(kind, self._copies, step.causes)
        self._stops = watch_conditions(kind, self._copies, step.stops)
        self._always_true = {text for text, watcher in self._causes.items() if watcher.check()}
        self.may_show_early = bool(self._stops or self._always_true)
        """Whether the screen may show the effect long before the verdict, which has to see that it lasts."""
        was_over = self._is_over()
        for scheduled in read_script(command, kind) if self._copies else ():
            for sim in runs_for_command(scheduled.command, self._copies):
                with suppress(CommandError):  # one side may refuse it, as in the runs themselves
                    sim.apply(scheduled)
        self._has_finished = was_over and self._is_over()

    def _is_over(self) -> bool:
        try:
            return all(sim.over for sim in self._copies)
        except SCENARIO_ERRORS:
            return False

    def verdict_at(self, now: int) -> Verdict:
        """Return what is known at the virtual time `now` (µs)."""
        return self._verdict if now >= self.now else "waiting"

    def follow(self, until: int, has_time: Callable[[], bool]) -> bool:
        """Advance the copies towards the virtual time `until` (µs). Return False if `has_time` ended that early."""
        interval = virtual_duration(self._kind, 1 / POLLS_PER_S)
        while self._verdict == "waiting" and self.now + interval <= until:
            if not has_time():
                return False
            self.now += interval
            try:
                for sim in self._copies:
                    run_safely(sim, self.now, NEVER)
                self._verdict = self._poll()
            except SCENARIO_ERRORS:  # the panes report the scenario's errors
                self._verdict = "untested"
        if self._verdict != "waiting":
            self._copies, self._causes, self._stops = [], {}, {}
        return True

    def _poll(self) -> Verdict:
        for text, watcher in list(self._causes.items()):
            if not watcher.check():
                self._always_true.discard(text)
            elif text not in self._always_true:
                del self._causes[text]
        for watcher in self._stops.values():
            if watcher.check():
                self._quiet_since = self.now
                watcher.reset(watcher.sim.events, watcher.sim.events)
        has_stopped = not self._stops or self.now - self._quiet_since >= virtual_duration(self._kind, QUIET_S)
        if has_stopped and not self._causes:
            return "finished" if self._stops and self._has_finished else "seen"  # an idle run stops without a fault
        if self.now - self._start < self._timeout:
            return "waiting"
        if self._has_finished:
            return "finished"
        return "untested" if has_stopped and self._causes.keys() == self._always_true else "missed"
