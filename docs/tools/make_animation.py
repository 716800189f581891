"""Record the README's animation by pressing keys in the application: proof of work, partition, heal, slow motion."""

from __future__ import annotations

import asyncio
import os
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from msgspec.structs import replace
from textual.pilot import Pilot

from app.entry.pictures.gif import GifAnimation
from app.runs.live.session import Session
from app.ui.application import SwarmscopeApp
from app.ui.screens.live.screen import LiveScreen
from app.ui.screens.menu.screen import MenuScreen
from app.ui.settings.settings import Settings
from app.ui.textual_internals import render_screen
from engine.base.duration import NEVER, SECOND

FILE = Path(__file__).parents[1] / "pictures" / "partition.gif"
SIZE = (120, 40)
FPS = 10  # a message's trail lasts about five frames
# With this seed both sides mine during the partition, and one reverts several blocks after it. The control run has no
# fork of its own, so the `no fault` column of Metrics shows no stale block and no reorg.
SEED = 428


class SeededApp(SwarmscopeApp):
    """The application with a fixed seed and a clock that only the recorder advances."""

    def __init__(self) -> None:
        super().__init__(settings=Settings(), clock=lambda: 0.0)

    def play(self, session: Session) -> bool:
        return super().play(replace(session, seed=SEED))


class ScreenRecorder:
    """Presses keys, and captures frames in between."""

    def __init__(self, pilot: Pilot[Any]) -> None:
        self.gif = GifAnimation(SIZE, FPS)
        self._pilot = pilot

    async def press(self, key: str, seconds: float) -> None:
        """Press `key`, then capture `seconds` of the screen."""
        await self._pilot.press(key)
        await self.capture(seconds)

    async def capture(self, seconds: float) -> None:
        screen = self._pilot.app.screen
        while isinstance(screen, MenuScreen) and not screen.complete:
            await self._pilot.pause(0.05)
        for _ in range(round(seconds * FPS)):
            if isinstance(screen, LiveScreen):
                step = round((screen.driver.speed or 1.0) * SECOND / FPS)
                screen.driver.history.advance(screen.sim.now + step, NEVER)
                screen.draw(everything=True)
            await self._pilot.pause()
            self.gif.add(render_screen(screen))

    def hold(self, seconds: float) -> None:
        """Repeat the current frame for `seconds`, so that it can be read."""
        frame = render_screen(self._pilot.app.screen)
        for _ in range(round(seconds * FPS)):
            self.gif.add(frame)


async def record() -> GifAnimation:
    async with SeededApp().run_test(size=SIZE) as pilot:
        recorder = ScreenRecorder(pilot)
        await recorder.capture(1.2)
        await recorder.press("down", 0.6)
        await recorder.press("down", 1.6)
        await recorder.press("enter", 4)
        await recorder.press("p", 1.6)
        await recorder.press("enter", 7)
        await recorder.press("h", 0.2)
        await recorder.press("underscore", 4)  # slow motion, while the two sides exchange their blocks
        await recorder.press("underscore", 4)
        recorder.hold(3)
        screen = pilot.app.screen
        assert isinstance(screen, LiveScreen)
        assert screen.sim.metrics()["max_reorg_depth"] >= 2, "choose a seed that has a reorg"
    return recorder.gif


def main() -> None:
    with TemporaryDirectory() as folder:
        os.environ.update(dict.fromkeys(("HOME", "XDG_STATE_HOME", "XDG_CONFIG_HOME"), folder))
        gif = asyncio.run(record())
    with FILE.open("wb") as file:
        gif.write(file, lambda share, text: None)


if __name__ == "__main__":
    main()
