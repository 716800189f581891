"""Take the manual's screenshots from the real application: `make pictures`."""

import asyncio
import os
import re
import subprocess
import sys
from collections.abc import Coroutine, Mapping, Sequence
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
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.support.cases import cases

HERE = Path(__file__).parents[1] / "pictures"
SIZE = (120, 40)
TOP_PX, ROW_PX = 41, 24.4  # of Rich's SVG: the title bar, and a row of text
MARGIN_PX = 190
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


def save(app: SwarmscopeApp, name: str, labels: Mapping[str, float] | None = None) -> None:
    """Save the screen as `name`.svg. The file uses the reader's monospace font and loads no web font."""
    svg = remove_web_fonts(app.export_screenshot())
    (HERE / f"{name}.svg").write_text(with_labels(svg, labels) if labels else svg, encoding="utf-8")


def with_labels(svg: str, labels: Mapping[str, float]) -> str:
    """Return the screenshot `svg` with a margin on its right, which has each label at the height of its row."""
    [(width, height)] = re.findall(r'viewBox="0 0 (\d+) ([\d.]+)"', svg)
    margin = [f'<rect x="{width}" width="{MARGIN_PX}" height="{height}" fill="white"/>']
    for label, row in labels.items():
        position = f'x="{int(width) + 6}" y="{TOP_PX + row * ROW_PX:.0f}" dominant-baseline="central"'
        margin.append(f'<text {position} font-family="sans-serif" font-size="23">← {label}</text>')
    svg = svg.replace(f'viewBox="0 0 {width} ', f'viewBox="0 0 {int(width) + MARGIN_PX} ')
    return svg.replace("</svg>", "\n".join([*margin, "</svg>"]))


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


async def interface() -> None:
    """Take the screenshot of docs/interface.md, with the name of each part in its right margin."""
    session = Session("pbft", with_preset(find("pbft"), DEMO, {}), seed=1, paused=True)
    app = SwarmscopeApp(session, settings=Settings(), clock=lambda: 0.0)
    async with app.run_test(size=SIZE) as pilot:
        await pilot.pause()
        screen = app.screen
        assert isinstance(screen, LiveScreen)
        screen.driver.history.advance(3 * SECOND, NEVER)
        screen.draw(everything=True)
        await pilot.pause()
        panes = screen.panes
        parts = {
            "Header": panes.header,
            "Status line": panes.status_line,
            "Main view": panes.main_view,
            "Panes 2 to 4": panes.metrics,
            "Events": panes.events,
            "Timeline": panes.timeline,
            "Footer": panes.footer,
        }
        save(app, "interface", {label: part.region.center[1] for label, part in parts.items()})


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
    """Take the screenshots of the named scenarios, `interface`, `menu` or `node`. Without names, take all."""
    HERE.mkdir(exist_ok=True)
    for picture in PICTURES:
        if not names or picture.scenario in names:
            take(live(picture))
    if not names or "interface" in names:
        take(interface())
    if not names or "menu" in names:
        take(menu())
    if not names or "node" in names:
        take(node_failure())


if __name__ == "__main__":
    main(sys.argv[1:])
