"""Tests of the screen that shows a sweep folder."""

from pathlib import Path

import pytest
from textual.widgets import Input

import swarmscope
from app.runs.sweeps.spec import SPEC_FILE, VERSION
from app.ui.screens.menu.open_dialog import OpenDialog
from app.ui.screens.menu.sweep import SweepScreen
from tests.support.app import live, open_menu, press, screen_text, settle, toasts

pytestmark = pytest.mark.integration


async def test_a_point_opens_its_median_run(tmp_path: Path) -> None:
    rows = swarmscope.sweep("gossip", {"agents": [4, 8], "topology": "ring"}, seeds=3, until=2.0, jobs=1, out=tmp_path)
    async with open_menu() as (menu, pilot):
        await press(pilot, "o")
        assert isinstance(menu.app.screen, OpenDialog)
        menu.app.screen.query_one("#open-file", Input).value = str(tmp_path)
        await settle(pilot)
        await press(pilot, "ctrl+s")
        screen = menu.app.screen
        assert isinstance(screen, SweepScreen)
        text = screen_text(menu.app)
        assert "6 runs" in text and "agents=4" in text and "agents=8" in text
        await press(pilot, "down", "enter")
        sim = live(menu.app).sim
        assert (len(sim.agents), sim.params.topology) == (8, "ring")
        name = next(name for name in rows[0]["metrics"] if name == rows.findings().samples.metric.name)
        values = {row["seed"]: row["metrics"][name] for row in rows if row["params"]["agents"] == 8}
        assert values[sim.seed] == sorted(values.values())[1]
        await press(pilot, "m", "escape")
        assert menu.app.screen is menu


async def test_a_point_opens_with_the_values_of_its_variables(tmp_path: Path) -> None:
    swarmscope.sweep("gossip", {"down": [0, 3]}, seeds=1, until=1.0, script="crash ${down}", jobs=1, out=tmp_path)
    async with open_menu() as (menu, pilot):
        await menu.app.push_screen(SweepScreen(str(tmp_path)))
        await settle(pilot)
        await press(pilot, "down", "enter")
        sim = live(menu.app).sim
        sim.finish(1.0)
        assert sum(map(sim.lifecycle.is_down, sim.present())) == 3


async def test_a_folder_shows_its_rows_but_does_not_run_the_file_that_it_names(tmp_path: Path, relay: str) -> None:
    swarmscope.sweep(relay, {"agents": [3, 4]}, seeds=1, until=0.5, jobs=1, out=tmp_path)
    async with open_menu() as (menu, pilot):
        await menu.app.push_screen(SweepScreen(str(tmp_path)))
        await settle(pilot)
        assert "agents=3" in screen_text(menu.app) and "agents=4" in screen_text(menu.app)
        await press(pilot, "enter")
        assert isinstance(menu.app.screen, SweepScreen)
        assert f"uses the Python file {relay}, which was not run" in toasts(menu.app)[-1]


async def test_a_point_shows_the_cost_of_its_fault(tmp_path: Path) -> None:
    rows = swarmscope.sweep("pbft", seeds=1, until=7, script="at 1s crash r0", preset="demo", jobs=1, out=tmp_path)
    async with open_menu(size=(80, 24)) as (menu, pilot):
        await menu.app.push_screen(SweepScreen(str(tmp_path)))
        await settle(pilot)
        for name in ("outage", "caught_up_after"):
            assert f"{rows[0]['fault_cost'][name]:.2f}" in screen_text(menu.app)


async def test_a_point_of_an_earlier_release_opens_with_the_values_that_ran(tmp_path: Path) -> None:
    swarmscope.sweep("pbft", {"latency": 0.1, "timeout": 0.3}, seeds=1, until=1, jobs=1, out=tmp_path)
    spec = tmp_path / SPEC_FILE
    spec.write_text(spec.read_text(encoding="utf-8").replace(f"version = {VERSION}", "version = 1"), encoding="utf-8")
    async with open_menu() as (menu, pilot):
        await menu.app.push_screen(SweepScreen(str(tmp_path)))
        await settle(pilot)
        await press(pilot, "enter")
        assert live(menu.app).sim.params.timeout == 0.8
