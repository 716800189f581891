"""Measures the CPU time of a whole frame of the live screen, for every scenario.

The run starts a few seconds in, so that there is something to draw, and advances by one frame period before each
frame. The time includes views, panes, Textual's compositor and its terminal encoding, but not the engine. A screen of
plain text that changes completely in each frame is the baseline that makes machines comparable.
"""

import asyncio
import gc
import statistics
import time
from collections.abc import Mapping
from typing import Any

from rich.color import ColorSystem
from rich.segment import Segment
from textual import screen as textual_screen
from textual.app import App, ComposeResult
from textual.driver import Driver as TerminalDriver
from textual.strip import Strip
from textual.widget import Widget

from app.runs.live.pacing.driver import FRAME, Driver
from app.runs.live.session import Session
from app.ui.application import SwarmscopeApp
from app.ui.screens.live.screen import LiveScreen
from app.ui.settings.settings import Settings
from engine.base.duration import SECOND
from scenarios.registry import names
from tests.benchmarks.figures import Figure, percentile
from tests.benchmarks.network_pane import BufferDriver

SIZES = ((80, 24), (120, 40), (200, 60))
AIMS = {(120, 40): (16.0, 25.0), (200, 60): (30.0, None)}  # CPU ms of a frame: median, 95th percentile
CROWD = "gossip of 1,000"
SUBJECTS: Mapping[str, tuple[str, dict[str, Any]]] = {
    **{name: (name, {}) for name in names()},
    CROWD: ("gossip", {"agents": 1000}),
}
"""The scenario and parameters of each measured run, by its label."""

AGE = 8.0  # real seconds that a run has been played for at its default speed
FRAMES = 32  # each pane has its turn at least four times
WARM_UP = 8  # frames that fill caches


class PlainScreen(App[None]):
    """The baseline: a screen of text that changes completely in each frame."""

    def compose(self) -> ComposeResult:
        yield PlainText()

    def draw(self) -> None:
        """Draw a frame."""
        self.query_one(PlainText).refresh()


class PlainText(Widget):
    """Lines of numbers as wide as the widget."""

    DEFAULT_CSS = "PlainText { width: 1fr; height: 1fr; }"
    drawn = 0

    def render_line(self, y: int) -> Strip:
        """Return a line that differs on every call."""
        self.drawn += 1
        width = self.size.width
        return Strip([Segment(str(self.drawn).rjust(width))], width)


def _attach_buffer_terminal(app: App[Any], drawn: asyncio.Event) -> None:
    """Make `app` encode its frames in true colour, the most expensive mode, and set `drawn` after each."""
    app.driver_class = BufferDriver
    app.console._color_system = ColorSystem.TRUECOLOR
    app.post_display_hook = drawn.set  # type: ignore[method-assign]


class PlayedApp(SwarmscopeApp):
    """The application, independent of the terminal in which the benchmark runs."""

    def get_driver_class(self) -> type[TerminalDriver]:
        """Return the driver that counts bytes instead of writing them."""
        return BufferDriver

    def exit_on_signals(self) -> None:
        """Install no signal handlers, so that Ctrl+C ends the whole benchmark."""


def _advance(driver: Driver, seconds: float) -> None:
    """Advance the run by `seconds` of real time at its default speed."""
    speed = driver.sim.scenario.default_speed
    target = driver.sim.now + round(seconds * speed * SECOND)
    driver.history.advance(target, 10**9)
    driver.runs.follow()


async def _frames(app: App[Any], size: tuple[int, int], frames: int) -> list[float]:
    """Return the CPU ms of each frame."""
    drawn = asyncio.Event()
    _attach_buffer_terminal(app, drawn)
    times: list[float] = []
    task = asyncio.create_task(app.run_async(size=size, mouse=False))
    try:
        await asyncio.wait_for(drawn.wait(), 20)
        await asyncio.sleep(0.1)
        screen = app.screen
        if isinstance(screen, LiveScreen):
            app.workers.cancel_group(screen, "driver")  # the loop below draws each frame
            screen.driver.paused = False
            _advance(screen.driver, AGE)
        for number in range(WARM_UP + frames):
            if isinstance(screen, LiveScreen):
                _advance(screen.driver, FRAME)
                screen.panes.header.refresh()  # a frame in which nothing changes would never be displayed
            drawn.clear()
            before = time.process_time()
            (screen if isinstance(screen, LiveScreen) else app).draw()  # type: ignore[attr-defined]
            await asyncio.wait_for(drawn.wait(), 5)
            if number >= WARM_UP:
                times.append(1000 * (time.process_time() - before))
    finally:
        app.exit()
        await task
    return times


def frames_of(app: App[Any], size: tuple[int, int], frames: int = FRAMES) -> list[float]:
    """Return the CPU ms of `frames` frames, without garbage collection and without Textual's frame rate limit."""
    period, textual_screen.UPDATE_PERIOD = textual_screen.UPDATE_PERIOD, 0.001  # type: ignore[misc]
    gc.collect()
    gc.disable()
    try:
        return asyncio.run(_frames(app, size, frames))
    finally:
        gc.enable()
        textual_screen.UPDATE_PERIOD = period  # type: ignore[misc]


def played(scenario: str, params: Mapping[str, Any]) -> SwarmscopeApp:
    """Return the application with a paused run of `scenario`."""
    return PlayedApp(Session(scenario, params, seed=7, paused=True), settings=Settings())


def measure(
    subjects: Mapping[str, tuple[str, dict[str, Any]]] = SUBJECTS,
    sizes: tuple[tuple[int, int], ...] = SIZES,
    frames: int = FRAMES,
) -> list[Figure]:
    """Return the median and 95th percentile for each scenario and size, and the median relative to plain text."""
    figures = []
    for size in sizes:
        words = f"{size[0]}×{size[1]}"
        plain = statistics.median(frames_of(PlainScreen(), size, frames))
        figures.append(Figure(f"{words}, plain text", plain, "ms"))
        median_aim, late_aim = AIMS.get(size, (None, None))
        for name, (scenario, params) in subjects.items():
            times = frames_of(played(scenario, params), size, frames)
            median = statistics.median(times)
            figures += [
                Figure(f"{words}, {name}, median", median, "ms", at_most=median_aim),
                Figure(f"{words}, {name}, median relative to plain text", median / plain, "×"),
                Figure(f"{words}, {name}, 95th percentile", percentile(times, 0.95), "ms", at_most=late_aim),
            ]
    return figures
