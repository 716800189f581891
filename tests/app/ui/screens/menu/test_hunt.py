"""The fault search screen: starting it from the menu, its progress, and opening a violation."""

import re
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

import pytest
from textual.pilot import Pilot

from app.runs.hunts.runner import HuntSpec
from app.ui.application import SwarmscopeApp
from app.ui.screens.menu.hunt import HuntScreen
from app.ui.screens.menu.screen import MenuScreen
from app.ui.settings.settings import Settings
from engine.base.viewdata.hunt import TrialSummary
from tests.app.ui.screens.menu.support import enter
from tests.support.app import NARROW, WIDE, Clock, live, open_application, open_menu, press, screen_text, settle, toasts
from widgets.hunt import MAX_ROWS, ScheduleList

pytestmark = pytest.mark.integration


@asynccontextmanager
async def hunting(spec: HuntSpec, size: tuple[int, int] = WIDE) -> AsyncIterator[tuple[HuntScreen, Pilot[Any]]]:
    """Start a fault search from the menu, and wait until it ends."""
    app = SwarmscopeApp(clock=Clock(), settings=Settings())
    async with open_application(app, size) as pilot:
        screen = HuntScreen(spec, "Two-phase commit")
        await app.push_screen(screen)
        while not screen.is_over:
            await pilot.pause(0.02)
        await settle(pilot)
        yield screen, pilot


async def test_the_search_uses_the_selected_scenario_and_parameters_and_stops_on_leaving() -> None:
    async with open_menu() as (menu, pilot):
        await enter(pilot, menu, "agents", "5")
        await press(pilot, "escape", "h")
        screen = menu.app.screen
        assert isinstance(screen, HuntScreen)
        while not screen.query_one(ScheduleList).rows:
            await pilot.pause(0.02)
        await settle(pilot)
        text = screen_text(menu.app)
        assert "Gossip  searching for faults that violate an invariant  agents=5" in text
        assert "No violation after " in text and "a few faults of any kind" in text
        runs = re.search(r"No violation after ([\d,]+ runs?)", text)[1]
        assert f" note pairs and states in {runs}" in text
        await press(pilot, "enter")
        assert toasts(menu.app) == ["No violation to open yet."]
        await press(pilot, "escape")
        assert menu.app.screen is menu
        assert not screen.hunt.is_alive


async def test_an_invalid_parameter_must_be_corrected_first() -> None:
    async with open_menu() as (menu, pilot):
        await enter(pilot, menu, "agents", "0")
        await press(pilot, "escape", "h")
        assert menu.app.screen is menu and menu.focused.id == "input-agents"


async def test_a_violation_opens_at_its_event_and_the_search_stays_open(faulty: str) -> None:
    async with hunting(HuntSpec(faulty)) as (screen, pilot):
        found = screen.found
        assert found is not None and found.violation is not None and 1 <= len(found.script) <= 3
        text = screen_text(screen.app)
        assert "✗ atomicity violated after " in text and "enter opens the run at the violation" in text
        assert all(line in text for line in found.script)
        await press(pilot, "enter")
        run = live(screen.app)
        assert run.driver.paused
        assert run.sim.invariant_checker.broken["atomicity"].index == run.sim.events == found.violation.event
        await press(pilot, "m")
        assert screen.app.screen is screen
        await press(pilot, "escape")
        assert isinstance(screen.app.screen, MenuScreen)


async def test_in_a_narrow_terminal_the_violation_replaces_the_schedules(faulty: str) -> None:
    async with hunting(HuntSpec(faulty), NARROW) as (screen, _):
        text = screen_text(screen.app)
        assert "Violation" in text and "Fault schedules" not in text
        assert screen.found is not None and all(line in text for line in screen.found.script)


async def test_a_scenario_that_cannot_be_searched_is_reported() -> None:
    async with hunting(HuntSpec("finality")) as (screen, _):
        assert "✗ finality is a side-by-side scenario; search each of its scenarios separately" in screen_text(
            screen.app
        )


async def test_a_line_lists_the_faults_that_fit_and_old_lines_are_dropped() -> None:
    async with hunting(HuntSpec("finality")) as (screen, pilot):
        schedules = screen.query_one(ScheduleList)
        faults = ("1s crash a", "2s restart a", "3s heal")
        schedules.add([TrialSummary(number, "random", faults, 10, 0) for number in range(1, 2 * MAX_ROWS + 2)])
        await settle(pilot)
        assert schedules.rows == MAX_ROWS
        for width, words in (
            (90, "1s crash a · 2s restart a · 3s heal"),
            (52, "1s crash a · 2 more"),
            (40, "3 faults"),
        ):
            line = "".join(text for text, _ in schedules.draw_row(MAX_ROWS - 1, width))
            assert line.endswith(words) and line.split()[:2] == ["10,001", "random"] and len(line) <= width


async def test_a_violation_opens_with_its_agent_selected(faulty: str) -> None:
    async with hunting(HuntSpec(faulty, faults=("slow",))) as (_, pilot):
        await press(pilot, "enter")
        run = live(pilot.app)
        assert run.sim.names[run.selection.marked_agent].startswith("db-")


async def test_a_liveness_violation_opens_with_its_pending_invariant(faulty: str) -> None:
    async with hunting(HuntSpec(faulty, invariant="all-decided", faults=("leave",))) as (screen, pilot):
        await press(pilot, "enter")
        assert "all-decided is still pending: " in screen_text(screen.app)
        assert "✗ invariants 1/2 VIOLATED" in screen_text(screen.app).splitlines()[0]
