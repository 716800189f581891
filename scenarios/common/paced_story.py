"""Paces "How it works", so that its steps take about equally long on the screen, whatever the parameters."""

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


def story_pace(sim: Simulation, story: NormalCaseStory, due: int, slowest: float) -> float:
    """Return a pace that reaches the time `due` (µs) in `STEP_TIME_S`.

    After that time, each step begins at the `slowest` pace, and speeds up once it has taken `STEP_TIME_S`.
    """
    step = screen_time(sim, STEP_TIME_S)
    if sim.now <= due:
        return max(slowest, (due - story.start) / step)
    return max(slowest, (sim.now - max(due, sim.fault_log.normal_case.stops[-1].time)) / step)
