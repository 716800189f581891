"""Measures seeks in a long run: their latency, and the CPU time and memory that checkpoints cost.

    python -m tests.benchmarks.travel gossip agents=1000 10000000

The run advances as it does under the driver, and then the screen (120×40, all panes) seeks to random events. A seek is
measured in CPU time, from the key to the last line drawn. The checkpoint cost is the time of a run with checkpoints
divided by that of a run without; the two advance in alternation.
"""

import asyncio
import os
import sys
import time
from typing import Any

from app.runs.live.pacing.driver import SLICE, Driver
from app.runs.live.session import Session
from app.runs.rewinding.history import History, run_safely
from app.runs.rewinding.prefetch import CheckpointPrefetcher
from app.ui.application import SwarmscopeApp
from app.ui.screens.live.screen import LiveScreen
from app.ui.settings.settings import Settings
from app.ui.textual_internals import render_screen
from engine.base.duration import NEVER
from engine.base.streams import Stream
from scenarios.launch import launch
from tests.benchmarks.figures import Figure, percentile
from tests.benchmarks.terminal import usual_environment

MILLION = 1_000_000
SIZES = (50, 500, 5000)  # agents of gossip
LONG = (("gossip", {"agents": 1000}), ("pow", {"miners": 100}))
LENGTHS = (100_000, MILLION, 10 * MILLION)
MOMENTS = 100
TURN = 20_480  # events per turn of each of the two runs
CHUNK = 512  # events per call, as in the driver
MOST_SEEK_MS = 100.0  # a response within this time appears immediate
MOST_SEEK_PERCENT = 0.3
MOST_COST, MOST_MEMORY = 1.10, 200.0


class Run:
    """A run that advances as it does under the driver, and the same run without checkpoints."""

    def __init__(self, scenario: str, params: dict[str, Any]) -> None:
        self.scenario, self.params = scenario, params
        self.history = History(launch(scenario, params, 7, record=True), time.process_time)
        self._plain = launch(scenario, params, 7, record=True)
        self._prefetcher = CheckpointPrefetcher(self.history, time.process_time)
        self._spent = [0.0, 0.0]

    def advance(self, events: int, *, compared: bool = True) -> None:
        """Advance to event number `events`. With `compared`, also advance the run without checkpoints."""
        sim = self.history.sim
        while sim.events < events:
            turn = min(TURN, events - sim.events)
            began = time.process_time()
            for _ in range(0, turn, CHUNK):
                before = time.process_time()
                self.history.advance(NEVER, min(CHUNK, events - sim.events))
                self.history.add_running_time(time.process_time() - before)
            middle = time.process_time()
            if compared:
                for _ in range(0, turn, CHUNK):
                    run_safely(self._plain, NEVER, min(CHUNK, sim.events - self._plain.events))
                self._spent[0] += middle - began
                self._spent[1] += time.process_time() - middle

    @property
    def cost(self) -> float:
        """CPU time with checkpoints over that without."""
        return self._spent[0] / self._spent[1]

    @property
    def megabytes(self) -> float:
        """The memory that the checkpoints use."""
        return self.history.tree.checkpoint_bytes / 1e6

    def prefetch_checkpoints(self) -> float:
        """Take the checkpoints that the driver takes while the run is paused, and return the CPU seconds used."""
        began = time.process_time()
        while self._prefetcher.work(SLICE):
            pass
        return time.process_time() - began

    def seek(self, moments: int = MOMENTS, seed: int = 1, *, frame_only: bool = False) -> list[float]:
        """Seek to `moments` random events, and return the CPU ms until each is on the screen.

        With `frame_only`, move the run there first, so that only drawing is measured.
        """
        return asyncio.run(self._seek(moments, seed, frame_only))

    async def _seek(self, moments: int, seed: int, frame_only: bool) -> list[float]:
        app = _SeekApp(self)
        draws = Stream(seed, "moments")
        end = self.history.branch.events
        taken = []
        async with app.run_test(size=(120, 40)) as pilot:
            screen = app.screen
            assert isinstance(screen, LiveScreen)
            assert screen.driver.history is self.history
            await pilot.pause()
            for _ in range(moments):
                index = draws.below(end) + 1
                if frame_only:
                    self.history.go_to(index)
                began = time.process_time()
                screen.playback.go_to_event(index)
                if screen.driver.is_seeking:
                    while screen.driver.is_seeking:
                        screen.driver._run_slice(1.0)
                    screen.draw(everything=True)
                screen._on_timer_update()
                render_screen(screen)
                taken.append(1000 * (time.process_time() - began))
                if screen.sim.events != index:
                    raise AssertionError(f"event {index} was requested, but {screen.sim.events} is shown")
            screen.driver.go_to_end()
        return taken


class _SeekApp(SwarmscopeApp):
    """The application, showing the history of a `Run`."""

    def __init__(self, run: Run) -> None:
        super().__init__(Session(run.scenario, run.params, 7), settings=Settings())
        self._run_shown = run

    def create_driver(self, session: Session) -> Driver:
        return Driver(self._run_shown.history, paused=True)


def measure(lengths: tuple[int, ...] = LENGTHS, sizes: tuple[int, ...] = SIZES) -> list[Figure]:
    """Return the results for each size at a million events, and for the two long runs at each length."""
    figures = []
    for agents in sizes:
        run = Run("gossip", {"agents": agents})
        run.advance(min(MILLION, max(lengths)))
        figures += _figures(run, f"gossip, {agents:,} agents", aim=MOST_SEEK_MS)
    for scenario, params in LONG:
        run = Run(scenario, params)
        (count,) = params.values()
        for length in lengths:
            run.advance(length, compared=length <= MILLION)
            figures += _figures(run, f"{scenario}, {count:,} agents")
    return figures


def _figures(run: Run, name: str, aim: float | None = None) -> list[Figure]:
    name = f"{name}, {run.history.sim.events:,} events"
    at_once, memory = run.seek(), run.megabytes
    standing = run.prefetch_checkpoints()
    taken = run.seek()
    whole = run.history.tree.running_s
    share_aim = MOST_SEEK_PERCENT if run.history.branch.events >= LENGTHS[-1] else None
    return [
        Figure(f"{name}: run time relative to no checkpoints", run.cost, "×", at_most=MOST_COST),
        Figure(f"{name}: seek before prefetching, 95th percentile", percentile(at_once, 0.95), "ms"),
        Figure(f"{name}: memory before prefetching", memory, "MB", at_most=MOST_MEMORY),
        Figure(f"{name}: time to prefetch all checkpoints", standing, "s"),
        Figure(f"{name}: seek after prefetching, 95th percentile", percentile(taken, 0.95), "ms", at_most=aim),
        Figure(
            f"{name}: that seek as a share of the run", percentile(taken, 0.95) / 10 / whole, "%", at_most=share_aim
        ),
        Figure(f"{name}: prefetching relative to the run", standing / whole, "×", at_most=1.5),
        Figure(f"{name}: seek after prefetching, median", percentile(taken, 0.5), "ms"),
        Figure(f"{name}: memory after prefetching", run.megabytes, "MB", at_most=MOST_MEMORY),
        Figure(f"{name}: checkpoints", len(run.history.tree.saved)),
    ]


def main(arguments: list[str]) -> None:
    """Measure one run. `arguments` are the scenario, its parameters and the number of events."""
    scenario, *settings, events = arguments
    params = {name: int(value) for name, _, value in (setting.partition("=") for setting in settings)}
    run = Run(scenario, params)
    run.advance(int(events))
    for figure in _figures(run, scenario):
        print(f"{figure.name}: {figure.value:.4g} {figure.unit}")


if __name__ == "__main__":
    os.environ.update(usual_environment())
    main(sys.argv[1:])
