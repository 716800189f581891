"""Follows a liveness invariant through a replay: when it held, and when its description last changed."""

from __future__ import annotations

from itertools import pairwise

from engine.declarations import method_named
from engine.explanation.symptom import Symptom
from engine.runtime.failures import SCENARIO_ERRORS
from engine.simulation import Simulation

MAX_AGENTS = 64  # most invariants read every agent
MIN_FAILURES = 3  # of a cycle
MAX_STRETCH = 2  # by which the last part of a cycle may be longer than the earlier ones


class Progress:
    """The results of the invariant of `symptom`. It has none unless that is an overdue liveness invariant."""

    def __init__(self, sim: Simulation, symptom: Symptom) -> None:
        self._sim = sim
        specs = [spec for spec in sim.scenario.invariants if spec.name == symptom.invariant]
        self._method = next((spec.method for spec in specs if spec.kind == "liveness"), "")
        self._holds: bool | None = None
        self.failures: list[tuple[int, int]] = []
        """The events after which the invariant no longer held, with their times (µs)."""
        self.successes: list[int] = []
        """The events after which it held again."""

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

    def repeated_failures(self, after: int, end: int) -> list[int]:
        """Return the failures after the event `after` if they continue up to the time `end` (µs), or else none."""
        failures = [(index, time) for index, time in self.failures if index > after]
        if len(failures) < MIN_FAILURES:
            return []
        longest = max(later - earlier for (_, earlier), (_, later) in pairwise(failures))
        return [index for index, _ in failures] if end - failures[-1][1] <= MAX_STRETCH * longest else []
