"""A saved picture has the text of the screen, and other exports end at the screen's event."""

import json
from itertools import groupby
from pathlib import Path
from xml.etree import ElementTree

import anyio
import pytest

from app.entry.commandline.cli import main
from app.ui.screens import export_progress
from engine.base.duration import SECOND
from tests.support.app import choose_action, open_live_screen, press, screen_text, settle

pytestmark = pytest.mark.integration
SVG = "{http://www.w3.org/2000/svg}"
SIZE = (140, 40)  # The pending view keeps its widest columns, so a narrower one can omit a field that a replay has.
DELIVERIES = ["u", *["enter"] * 6, *["comma"] * 4]


@pytest.fixture
def exports(tmp_path, monkeypatch):
    """Collect the exports that the forms start. Return a function that runs them in this process."""
    monkeypatch.chdir(tmp_path)
    started = []
    monkeypatch.setattr(export_progress.Exports, "start", lambda _, *export: started.append(export))

    def run():
        for job, recording, folder in started:
            with folder:
                assert main(["export", recording, "--to", job.format, "-o", job.out, *job.options]) == 0

    return run


async def save_picture(pilot, file, **fields):
    await choose_action(pilot, "picture")
    for name, value in {"file": file, **fields}.items():
        pilot.app.screen.query_one(f"#export-{name}").value = value
    await settle(pilot)
    await press(pilot, "enter")


def without_spaces(lines):
    """An SVG places its texts by coordinates, and leaves out some of the spaces between them."""
    return [text for line in lines if (text := "".join(line.split()))]


def picture_lines(file):
    texts = [text for text in ElementTree.parse(file).iter(f"{SVG}text") if text.get("clip-path")]
    rows = groupby(texts, key=lambda text: text.get("y"))
    return without_spaces("".join(text.text for text in row) for _, row in rows)


@pytest.mark.parametrize(
    ("scenario", "keys"),
    [
        ("pbft", ["full_stop", "c", "down", "c", "comma"]),
        ("pbft", DELIVERIES),
        pytest.param("pbft", ["c", *["full_stop"] * 3, "4", "v"], marks=pytest.mark.slow),
        pytest.param("pbft", ["3", "v", "v", "v", "slash", *"commit", "enter", "4", "v"], marks=pytest.mark.slow),
        pytest.param("gossip", ["5", "slash", *"a-0", "enter", "z", "full_stop"], marks=pytest.mark.slow),
        pytest.param("messaging", ["2", "down", "w", "5", "v"], marks=pytest.mark.slow),
        pytest.param("finality", ["1", "1", "full_stop"], marks=pytest.mark.slow),
    ],
    ids=["rewind", "deliveries", "table after a fault", "filter", "zoom", "findings", "side"],
)
def test_a_picture_has_the_text_of_the_screen(scenario, keys, exports):
    async def use_the_screen():
        async with open_live_screen(scenario=scenario, size=SIZE) as (screen, pilot):
            screen.driver.go_to_time(SECOND // 50 if keys == DELIVERIES else SECOND)
            screen.draw(everything=True)
            await press(pilot, *keys)
            screen.control.finish()
            screen.draw(everything=True)
            await settle(pilot)
            shown = screen_text(pilot.app)
            await save_picture(pilot, "same.svg", pane="all")
            await save_picture(pilot, "light.svg", pane="all", theme="swarmscope-light")
        return without_spaces(shown.splitlines())

    shown = anyio.run(use_the_screen)
    exports()
    assert picture_lines("same.svg") == shown
    assert picture_lines("light.svg")[:-1] == shown[:-1]  # The footer of a replay offers no undo.
    assert "#f7f8fa" in Path("light.svg").read_text(encoding="utf-8").lower()


def test_an_event_log_ends_at_the_event_of_the_screen(exports):
    async def use_the_screen():
        async with open_live_screen() as (screen, pilot):
            screen.driver.go_to_time(SECOND)
            for name in ("a-01", "a-02"):
                screen.run_command(f"crash {name}")
            await press(pilot, "comma", "e")
            pilot.app.screen.query_one("#export-file").value = "run.jsonl"
            await settle(pilot)
            await press(pilot, "enter")

    anyio.run(use_the_screen)
    exports()
    events = [json.dumps(json.loads(line)) for line in Path("run.jsonl").read_text(encoding="utf-8").splitlines()]
    assert any("crash a-01" in event for event in events) and not any("crash a-02" in event for event in events)
