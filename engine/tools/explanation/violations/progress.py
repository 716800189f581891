"""Follows a liveness invariant through a replay: when it held, and when it failed again."""

from itertools import pairwise

from engine.declarations.decorators import method_named
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.simulation import Simulation
from engine.tools.explanation.violations.symptom import Symptom

MAX_AGENTS = 64  # most invariants read every agent
MIN_FAILURES = 3  # of a cycle
MAX_STRETCH = 2  # the factor by which a cycle may be longer than the earlier ones


class LivenessLog:
    """The results of the invariant of `symptom`. It has none unless that is a liveness invariant."""

    def __init__(self, sim: Simulation, symptom: Symptom) -> None:
        self._sim = sim
        specs = [spec for spec in sim.scenario.invariants if spec.name == symptom.invariant]
        self._method = next((spec.method for spec in specs if spec.kind == "liveness"), "")
        self._holds: bool | None = None
        self.failures: list[tuple[int, int]] = []
        """The events after which the invariant no longer held, with their times (µs)."""
        self.successes: list[int] = []
        """The events after which it held again."""
        self.cycle: list[int] = []
        """The failures since the last command, if the invariant keeps holding and failing. Otherwise it is empty."""

    def check(self) -> str | None:
        """Return what the invariant lacks now, or None if that is unknown."""
        if not self._method:
            return None
        try:
            return str(method_named(self._sim.scenario, self._method)(self._sim) or "")
        except SCENARIO_ERRORS:  # the Invariants pane reports a failing check
            return None

    def record(self) -> None:
        """Check the invariant after the latest event."""
        sim = self._sim
        if len(sim.agents) - len(sim.lifecycle.left) > MAX_AGENTS or (detail := self.check()) is None:
            return
        if detail and self._holds:
            self.failures.append((sim.events, sim.now))
        elif not detail and self._holds is False:
            self.successes.append(sim.events)
        self._holds = not detail

    def recurrence_deadline(self, since: int) -> int:
        """Return the time (µs) by which the invariant holds again if its failures since the event `since` are a cycle.

        Return 0 if there are too few of them.
        """
        times = [time for index, time in self.failures if index >= since]
        if len(times) < MIN_FAILURES:
            return 0
        return times[-1] + MAX_STRETCH * max(later - earlier for earlier, later in pairwise(times))

    def confirm_cycle(self, since: int) -> None:
        """Record that the invariant holds again after the symptom, as it did after its failures since `since`."""
        self.cycle = [index for index, _ in self.failures if index >= since]
