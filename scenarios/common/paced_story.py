"""A normal case whose steps take about equally long on the screen, whatever the parameters of the run."""

from engine.declarations.normal_case import NormalCaseStory
from engine.declarations.stories import screen_time
from engine.simulation import Simulation

STEP_TIME_S = 2.0  # on the screen
MIN_PACE = 0.01


class PacedStory(NormalCaseStory):
    """Each stop says what the following step is expected to take. The run speeds up while that step is overdue."""

    def expect(self, sim: Simulation, duration: float) -> None:
        """Set the pace for a step that begins now, and usually takes `duration` (µs)."""
        self._step_start = sim.now
        self.pace = max(MIN_PACE, duration / screen_time(sim, STEP_TIME_S))

    def follow(self, sim: Simulation) -> None:
        self.pace = max(self.pace, (sim.now - self._step_start) / screen_time(sim, STEP_TIME_S))
