"""The command prompt: completion, history, errors and scheduled commands."""

import pytest
from textual.widgets import Input, Static

from app.ui.screens.live.bottom.prompt_bar import PromptBar
from app.ui.screens.live.screen import LiveScreen
from engine.base.tone import Health
from tests.app.ui.screens.live.support import health
from tests.support.app import (
    live,
    open_live_screen,
    press,
    send,
    settle,
    write,
)


def line(screen: LiveScreen) -> Input:
    return screen.query_one("#command-bar Input", Input)


def hint(screen: LiveScreen) -> str:
    return str(screen.query_one("#command-bar .bar-hint", Static).content)


async def test_key_command() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":freeze a-04")
        await press(pilot, "enter")
        assert health(screen, "a-04") == Health.FROZEN
        assert not screen.query_one("#command-bar", PromptBar).is_open


@pytest.mark.integration
async def test_tab_completes() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":cra")
        await press(pilot, "tab")
        assert line(screen).value == "crash"
        await press(pilot, "space", *"a-0", "tab")
        assert line(screen).value == "crash a-01"
        await press(pilot, "tab", "tab")
        assert line(screen).value == "crash a-03"


@pytest.mark.integration
async def test_completions_are_shown_above_the_prompt() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":crash a")
        assert "a-01  a-02  a-03" in hint(screen)


@pytest.mark.integration
async def test_up_and_down_recall_earlier_commands() -> None:
    async with open_live_screen() as (screen, pilot):
        for text in ("crash a-02", "restart a-02"):
            await press(pilot, "colon", *text, "enter")
        await write(pilot, ":fr")
        await press(pilot, "up")
        assert line(screen).value == "restart a-02"
        await press(pilot, "up", "up")
        assert line(screen).value == "crash a-02"
        await press(pilot, "down", "down")
        assert line(screen).value == "fr"


@pytest.mark.integration
async def test_an_error_keeps_the_text_and_gives_its_position() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":crash a-01 now")
        await press(pilot, "enter")
        assert line(screen).value == "crash a-01 now"
        assert "column 12" in hint(screen)
        assert line(screen).cursor_position == len("crash a-01 now")
        assert [piece.text for piece in line(screen).render_line(0) if piece.style.reverse][:1] == ["now"]
        assert screen.sim.commands == []
        await press(pilot, "backspace")
        assert "column" not in hint(screen)
        await press(pilot, "enter", "ctrl+u", *"heal")
        assert line(screen).value == "heal"


@pytest.mark.integration
async def test_escape_cancels_the_command() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":crash a-01")
        await press(pilot, "escape")
        assert screen.sim.commands == []
        assert not screen.query_one("#command-bar", PromptBar).is_open
        await press(pilot, "colon")
        assert line(screen).value == ""


@pytest.mark.integration
async def test_a_command_with_a_time_is_scheduled() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":at 2s crash a-03")
        await press(pilot, "enter")
        assert health(screen, "a-03") == Health.UP
        screen.sim.run(until=2.5)
        assert health(screen, "a-03") == Health.CRASHED


@pytest.mark.integration
async def test_keys_typed_right_after_the_colon_belong_to_the_command() -> None:
    async with open_live_screen() as (screen, pilot):
        for key in ":crash":
            send(pilot, key)
        await settle(pilot)
        assert line(screen).value == "crash"
        assert screen.sim.commands == []


@pytest.mark.integration
async def test_opening_the_prompt_twice_keeps_its_text() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":crash")
        screen.action_command()
        await settle(pilot)
        assert line(screen).value == "crash"
        screen.action_filter()
        await settle(pilot)
        assert [bar.id for bar in screen.query(PromptBar) if bar.is_open] == ["filter-bar"]


@pytest.mark.integration
async def test_the_command_history_is_kept_across_runs() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":crash a-02")
        await press(pilot, "enter")
        await press(pilot, "R")
        await press(pilot, "colon", "up")
        assert line(live(screen.app)).value == "crash a-02"
