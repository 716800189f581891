"""Take the manual's screenshots from the real application: `make pictures`."""

from __future__ import annotations

import asyncio
import os
import subprocess
import sys
from collections.abc import Coroutine, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple

from app.entry.commandline.recordings import read_recording
from app.entry.pictures.svg import remove_web_fonts
from app.runs.live.replays import ensure_checked, replay_session
from app.runs.live.session import Session
from app.ui.application import SwarmscopeApp
from app.ui.screens.live.screen import LiveScreen
from app.ui.screens.menu.screen import MenuScreen
from app.ui.settings.settings import Settings
from engine.base.duration import NEVER, SECOND
from scenarios.launch import read_script
from scenarios.registry import find
from tests.support.cases import cases

HERE = Path(__file__).parents[1] / "pictures"
SIZE = (120, 40)
COMPARE_BRANCHES = (*"g250s", "enter", "n", "enter", *"g320s", "enter", "d", "enter", "1")
"""Keys that rewind to before the heal, branch without it, and compare the two branches."""
REWIND_TO_PARTITION = (*"g0.1s", "enter", "1")


class Picture(NamedTuple):
    """A screenshot of a scenario at the virtual time `time_s`, after pressing `keys`. `experiment` may be empty."""

    name: str
    scenario: str
    experiment: str
    time_s: float
    keys: tuple[str, ...] = ("1",)


PICTURES = (
    *[Picture(name, name, *(case.picture or case.snapshot or ("", case.warm_up))) for name, case in cases().items()],
    Picture("branches", "pow", "partition", 320.0, COMPARE_BRANCHES),
    Picture("causal-trace", "pbft", "crash", 5.4, ("1", "left", "w")),
)
SEED = 7


def save(app: SwarmscopeApp, name: str) -> None:
    """Save the screen as `name`.svg. The file uses the reader's monospace font and loads no web font."""
    (HERE / f"{name}.svg").write_text(remove_web_fonts(app.export_screenshot()), encoding="utf-8")


async def live(picture: Picture) -> None:
    """Take one screenshot of the live screen."""
    scenario = find(picture.scenario)
    experiment = next((one for one in scenario.experiments if one.name == picture.experiment), None)
    params = dict(experiment.params) if experiment else {}
    commands = tuple(read_script(experiment.script if experiment else "", scenario))
    session = Session(picture.scenario, params, SEED, commands, paused=True)
    app = SwarmscopeApp(session, settings=Settings(), clock=lambda: 0.0)
    async with app.run_test(size=SIZE) as pilot:
        await pilot.pause()
        screen = app.screen
        assert isinstance(screen, LiveScreen)
        driver = screen.driver
        for history in driver.runs.histories:
            history.advance(round(picture.time_s * SECOND), NEVER)
        screen.control.finish()
        screen.draw(everything=True)
        await pilot.press(*picture.keys)
        screen.metric_detail.finish_other_seed_runs()
        await pilot.pause()
        save(app, picture.name)


async def menu() -> None:
    """Take the screenshot of the menu."""
    app = SwarmscopeApp(settings=Settings())
    async with app.run_test(size=SIZE) as pilot:
        while not (isinstance(app.screen, MenuScreen) and app.screen.complete):
            await pilot.pause(0.01)
        await pilot.pause()
        save(app, "menu")


async def node_failure() -> None:
    """Take the screenshot of the failure that `node --hunt` finds in the first program of docs/node.md."""
    page = (HERE.parent / "node.md").read_text(encoding="utf-8")
    program, recording = Path.home() / "my_node.py", str(Path.home() / "bug.swarm")
    program.write_text(page.split("```python\n")[1].split("```")[0], encoding="utf-8")
    hunt = ["node", "-w", "broadcast", "--hunt", "--record", recording, "--", sys.executable, str(program)]
    subprocess.run([sys.executable, "-m", "app", *hunt], stdout=subprocess.DEVNULL, check=False)
    session = ensure_checked(replay_session(*read_recording(recording, False, "replay", None)))
    app = SwarmscopeApp(session, settings=Settings(), clock=lambda: 0.0)
    async with app.run_test(size=SIZE) as pilot:
        await pilot.pause()
        await pilot.press(*REWIND_TO_PARTITION)
        await pilot.pause()
        save(app, "node")


def take(shot: Coroutine[Any, Any, None]) -> None:
    """Run `shot` with empty settings and state folders, as for a new user."""
    with TemporaryDirectory() as folder:
        os.environ.update(dict.fromkeys(("HOME", "XDG_STATE_HOME", "XDG_CONFIG_HOME"), folder))
        asyncio.run(shot)


def main(names: Sequence[str]) -> None:
    """Take the screenshots of the named scenarios, `menu` or `node`. Without names, take all."""
    HERE.mkdir(exist_ok=True)
    for picture in PICTURES:
        if not names or picture.scenario in names:
            take(live(picture))
    if not names or "menu" in names:
        take(menu())
    if not names or "node" in names:
        take(node_failure())


if __name__ == "__main__":
    main(sys.argv[1:])
