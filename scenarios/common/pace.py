"""The pace of a story "How it works" whose subject begins at a known time."""

from engine.declarations.normal_case import NormalCaseStory
from engine.declarations.stories import screen_time
from engine.simulation import Simulation

STEP_TIME_S = 2.0  # on the screen


def story_pace(sim: Simulation, story: NormalCaseStory, due: int, slowest: float) -> float:
    """Return a pace that reaches the time `due` (µs) in `STEP_TIME_S`.

    After that time, each step begins at the `slowest` pace, and speeds up once it has taken `STEP_TIME_S`.
    """
    step = screen_time(sim, STEP_TIME_S)
    if sim.now <= due:
        return max(slowest, (due - story.start) / step)
    return max(slowest, (sim.now - max(due, sim.fault_log.normal_case.stops[-1].time)) / step)
