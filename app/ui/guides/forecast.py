"""Finds out which suggested faults suit the present moment, by running a copy of the run ahead."""

from collections.abc import Callable, Mapping

from app.runs.live.pacing.runs import Runs
from app.runs.rewinding.history import run_safely
from app.ui.guides.effects import POLLS_PER_S, virtual_duration
from engine.base.duration import NEVER
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.stories import LeadIn
from engine.simulation import Simulation

MAX_SKIP_S = 15  # on the screen, before a fault
MARGIN_S = 2  # on the screen; the copies lead by this much more, so that a playing run does not overtake the forecast


class Forecast:
    """The moments in the near future of `runs` at which each lead-in is ready."""

    def __init__(self, runs: Runs) -> None:
        self._runs = runs
        self._kind = type(runs.scenario)
        self._interval = virtual_duration(self._kind, 1 / POLLS_PER_S)
        self._copies: list[Simulation] = []
        self._lead_ins: Mapping[str, LeadIn] = {}
        self._past: object = None  # the `_commands` that the copies have had
        self._start = self._now = 0  # the times (µs) between which the forecast holds
        self._ready: dict[str, list[int]] = {}  # the times (µs), by the title of the fault

    @property
    def deadline(self) -> int:
        """The latest time (µs) to which `N` may skip before a fault."""
        end = self._runs.history.sim.now + virtual_duration(self._kind, MAX_SKIP_S)
        return end - end % self._interval

    @property
    def _commands(self) -> object:
        return [(one.branch.number, one.applied_input_count) for one in self._runs.histories]

    @property
    def _is_current(self) -> bool:
        return self._past == self._commands and self._start <= self._runs.history.sim.now <= self._now

    def rules_out(self, title: str) -> bool:
        """Return whether the lead-in of the fault `title` is known not to be ready by the `deadline`."""
        now, deadline = self._runs.history.sim.now, self.deadline
        is_known = title in self._ready and self._is_current and self._now >= deadline
        return is_known and not any(now <= time <= deadline for time in self._ready[title])

    def follow(self, lead_ins: Mapping[str, LeadIn], has_time: Callable[[], bool]) -> bool:
        """Test the `lead_ins`, by title, up to the `deadline`. Return False if `has_time` ended that early."""
        now = self._runs.history.sim.now
        if not lead_ins:
            self._copies, self._lead_ins, self._ready = [], {}, {}
            return True
        if not self._is_current or lead_ins != self._lead_ins:
            if not has_time():
                return False
            self._copies = [history.copy_at_position().sim for history in self._runs.histories]
            for copy in self._copies:
                copy.sampler.reads_only_work = True  # the samples for charts would take most of the time
            self._lead_ins, self._past, self._start, self._now = lead_ins, self._commands, now, now
            self._ready = {title: [] for title in lead_ins}
        while self._now < self.deadline + virtual_duration(self._kind, MARGIN_S):
            if not has_time():
                return False
            try:
                self._poll()
            except SCENARIO_ERRORS:  # the panes report the error when the run reaches it
                self._now, self._ready = NEVER, {}
        return True

    def _poll(self) -> None:
        self._start = self._runs.history.sim.now
        self._now += self._interval - self._now % self._interval
        for sim in self._copies:
            run_safely(sim, self._now, NEVER)
        for title, lead_in in self._lead_ins.items():
            if all(map(lead_in.is_ready, self._copies)):
                self._ready[title] = [*[time for time in self._ready[title] if time >= self._start], self._now]
