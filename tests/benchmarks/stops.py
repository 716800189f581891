"""Measures `[` and `]` between the stops of each demo, in CPU time from the key to the last line drawn at 140×42.

    python -m tests.benchmarks.stops [NAME...]

`N` first leads through the suggested faults. Before each key, the run is idle for a second, as while a user reads.
"""

import asyncio
import os
import statistics
import sys
import time
from collections.abc import Callable, Sequence
from functools import partial

from app.runs.live.pacing.driver import SLICE
from app.runs.live.session import Session
from app.ui.application import SwarmscopeApp
from app.ui.screens.live.screen import LiveScreen
from app.ui.settings.settings import Settings
from app.ui.textual_internals import render_screen
from engine.declarations.stories import screen_time
from scenarios.presets import DEMO
from scenarios.registry import find, names
from tests.benchmarks.figures import Figure
from tests.benchmarks.terminal import usual_environment
from tests.benchmarks.travel import MOST_SEEK_MS

PRESSES = 30
IDLE_S = 1.0
START_S = 10  # on the screen


def measure(demos: Sequence[str] = (), presses: int = PRESSES) -> list[Figure]:
    """Return the median and the longest time to a stop in each of the `demos`, or in all."""
    figures = []
    for name in demos or names():
        taken = asyncio.run(_visit_stops(name, presses))
        figures += [
            Figure(f"{name}: going to a stop, median", statistics.median(taken), "ms"),
            Figure(f"{name}: going to a stop, longest", max(taken), "ms", at_most=MOST_SEEK_MS),
        ]
    return figures


async def _visit_stops(name: str, presses: int) -> list[float]:
    app = SwarmscopeApp(Session(name, dict(find(name).presets[DEMO]), 7, paused=True), settings=Settings())
    async with app.run_test(size=(140, 42)) as pilot:
        screen = app.screen
        assert isinstance(screen, LiveScreen)
        await pilot.pause()
        walkthrough = screen.suggestions.walkthrough
        _time_key(screen, partial(screen.driver.go_to_time, screen_time(screen.sim, START_S)))
        for _ in range(presses):
            if walkthrough.offer:
                _time_key(screen, screen.action_next_fault)
        taken = []
        for direction in (-1, 1):
            while walkthrough.stops.adjacent(direction):
                taken.append(_time_key(screen, partial(screen.action_key_event, direction)))
        return taken


def _time_key(screen: LiveScreen, action: Callable[[], None]) -> float:
    """Let the run be idle, and return the CPU ms until the result of `action` is on the screen."""
    driver, idle_until = screen.driver, time.process_time() + IDLE_S
    while time.process_time() < idle_until and (driver._run_idle_task(SLICE) or driver.prefetcher.work(SLICE)):
        pass
    began = time.process_time()
    action()
    if driver.is_seeking:
        while driver.is_seeking:
            driver._run_slice(1.0)
        screen.draw(everything=True)
    screen._on_timer_update()
    render_screen(screen)
    return 1000 * (time.process_time() - began)


if __name__ == "__main__":
    from tests.benchmarks.__main__ import format_row

    os.environ.update(usual_environment())
    print("\n".join(map(format_row, measure(sys.argv[1:]))))
