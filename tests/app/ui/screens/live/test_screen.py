"""The live screen passes keys and clicks to its controllers, applies the settings, and starts and stops its run."""

from collections.abc import Callable
from functools import wraps

import pytest

from app.runs.live.session import Session
from app.ui.application import SwarmscopeApp
from app.ui.bindings.actions import LIVE
from app.ui.screens.help.screen import HelpScreen
from app.ui.screens.menu.screen import MenuScreen
from app.ui.settings.settings import Settings
from engine.base.tone import Health
from scenarios.registry import find
from tests.app.ui.screens.live.support import commands, health
from tests.support.app import (
    Clock,
    forward,
    live,
    open_application,
    open_live_screen,
    press,
    screen_text,
    send,
    settle,
    toasts,
    until,
    write,
)
from tests.support.commentary import set_stories


@pytest.mark.integration
async def test_every_key_calls_the_method_of_its_action(monkeypatch: pytest.MonkeyPatch) -> None:
    calls: list[str] = []

    def recorder(method: str) -> Callable[..., None]:
        @wraps(getattr(screen, f"action_{method}"))  # Textual passes only the arguments that the signature has
        def record(*arguments: object) -> None:
            calls.append(f"{method}({', '.join(map(repr, arguments))})" if arguments else method)

        return record

    async with open_live_screen() as (screen, pilot):
        for method in {action.action.partition("(")[0] for action in LIVE}:
            monkeypatch.setattr(screen, f"action_{method}", recorder(method))
        screen.set_focus(None)  # a pane that has the focus takes some keys, such as enter
        for action in LIVE:
            for key in action.key.split(","):
                calls.clear()
                send(pilot, key)
                await settle(pilot, 1)
                assert calls == [action.action], key


@pytest.mark.integration
async def test_key_peel() -> None:
    async with open_live_screen({}, scenario="pbft") as (screen, pilot):
        screen.sim.run(until=1)
        screen.draw(everything=True)
        await press(pilot, "1", "z", "v", "right", "w")
        await write(pilot, "/r")
        await press(pilot, "enter")
        main_view = screen.panes.main_view
        selected = main_view.selected
        assert selected and screen.selection.traced is None  # going to a match changes the selection
        await press(pilot, "w")
        for left in ((True, selected), (True, ""), (False, "")):
            while screen.filters.texts.get(3) or screen.selection.traced:
                await press(pilot, "escape")
            assert (screen.pane_layout.is_zoomed, main_view.selected) == left
            await press(pilot, "escape")


@pytest.mark.integration
async def test_ctrl_c_says_how_to_quit() -> None:
    async with open_live_screen() as (_, pilot):
        await press(pilot, "ctrl+c")
        assert toasts(pilot.app) == ["Press ctrl+q to quit Swarmscope."]


async def test_key_help() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "question_mark")
        assert isinstance(screen.app.screen, HelpScreen)
        assert "Gossip spreads updates" in screen_text(screen.app)
        await press(pilot, "escape")
        assert live(screen.app) is screen


async def test_key_menu() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "m")
        assert isinstance(screen.app.screen, MenuScreen)


async def test_key_quit() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "q")
        assert screen.app._exit
        assert screen.app.return_code == 0


@pytest.mark.integration
async def test_keys_do_nothing_behind_a_dialog() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 10)
        for key in ("p", "l", "b", "i", "question_mark", "enter"):
            await press(pilot, key)
            assert screen.app.screen is not screen, key
            if key != "enter":  # the inspector has its own key to crash the agent that it shows
                await press(pilot, "c")
            await press(pilot, "h", "R", "f", "m")
            assert (screen.sim.commands, screen.sim.events) == ([], 10), key
            assert screen.driver.speed is not None
            await press(pilot, "escape")
            assert live(screen.app) is screen


def drivers(app: SwarmscopeApp) -> int:
    return sum(not worker.is_finished for worker in app.workers)


@pytest.mark.integration
async def test_returning_to_the_menu_stops_the_run() -> None:
    async with open_live_screen(paused=False) as (screen, pilot):
        app = screen.app
        assert isinstance(app, SwarmscopeApp)
        assert drivers(app) == 1
        for _ in range(3):
            await press(pilot, "m")
            assert drivers(app) == 0
            await press(pilot, "enter")
            assert drivers(app) == 1
        await press(pilot, "R")
        await press(pilot, "ctrl+r")
        assert drivers(app) == 1
        assert len(app.screen_stack) == 3


@pytest.mark.integration
async def test_virtual_time_follows_the_clock() -> None:
    clock = Clock()
    async with open_live_screen(clock=clock, speed=2.0) as (screen, pilot):
        await press(pilot, "space")
        clock.pass_by(0.25)
        await until(pilot, lambda: screen.sim.now >= 500_000)
        assert screen.sim.now == 500_000
        await press(pilot, "space")
        clock.pass_by(1.0)
        await pilot.pause(0.05)
        assert screen.sim.now == 500_000


@pytest.mark.integration
async def test_a_failed_script_command_is_reported_and_the_run_continues(monkeypatch) -> None:
    from engine.base.commands.grammar import parse_script

    set_stories(monkeypatch, find("gossip"), None)  # the run would wait at each stop
    clock = Clock()
    script = tuple(parse_script("at 100ms crash a-02\nat 200ms crash a-02\nat 300ms crash a-03", {}))
    async with open_live_screen(clock=clock, speed=1.0, script=script) as (screen, pilot):
        await press(pilot, "space")
        clock.pass_by(1.0)
        await until(pilot, lambda: screen.sim.now >= 1_000_000)
        assert health(screen, "a-03") == Health.CRASHED
        await press(pilot, "space")
        assert "Command refused" in " ".join(line.text for line in screen.run.framer.event_lines())


@pytest.mark.integration
async def test_the_users_theme_and_keys_are_applied() -> None:
    async with open_live_screen(settings=Settings({"crash": "x", "pause": "f5"}, "textual-light")) as (screen, pilot):
        assert screen.app.theme == "textual-light"
        assert "x Crash" in screen_text(screen.app) and "f5 Resume" in screen_text(screen.app)
        await press(pilot, "c")
        assert screen.sim.commands == []
        await press(pilot, "x")
        assert commands(screen) == ["crash a-01"]
        await press(pilot, "r", "question_mark", "5")  # the section of the keys
        assert any(" x " in row and "Crash the selected" in row for row in screen_text(screen.app).splitlines())


@pytest.mark.integration
async def test_an_unknown_theme_is_reported() -> None:
    async with open_live_screen(settings=Settings(theme="sepia")) as (screen, _):
        [told] = toasts(screen.app)
        assert told.endswith("unknown theme 'sepia'; press ctrl+p and type \"theme\" to list the themes")


@pytest.mark.integration
async def test_a_run_that_cannot_start_is_reported_in_the_menu() -> None:
    app = SwarmscopeApp(Session("gossip", {"agents": "none"}), clock=Clock(), settings=Settings())
    async with open_application(app):
        assert isinstance(app.screen, MenuScreen)
        [told] = toasts(app)
        assert "agents" in told
