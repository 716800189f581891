"""An exception in a widget or in a scenario's view is reported, and the application continues."""

import asyncio
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from textual.app import ComposeResult
from textual.events import Callback
from textual.widgets import Input, OptionList, Static

from app.base.recovery.internal_errors import describe_error
from app.base.recovery.safe_frames import build_frame
from app.ui.application import SwarmscopeApp
from app.ui.screens.dialog import Dialog
from app.ui.screens.live.screen import LiveScreen
from engine.views.frame_inputs import DEFAULT_INPUTS
from engine.views.framing import Framer
from scenarios.launch import launch
from tests.support.app import (
    Clock,
    forward,
    live,
    open_live_screen,
    press,
    resize,
    screen_text,
    send,
    settle,
    toasts,
    write,
)
from tests.support.endless_loop import ENDLESS_LOOP
from widgets.kit.drawing import Drawing

SOURCE = '''
from scenarios.registry import find

class Broken(find("gossip")):
    """A scenario whose views do not work."""
    name = "broken"
    def {method}(self, *args, **more):
        {body}
'''

PANE_OF_METHOD = {
    "agent_row": "#agents",
    "node_style": "#messages",
    "stage": "#main_view",
    "metric_views": "#metrics",
    "finished": "#status",
}
RAISE = "raise ValueError('no [/x] view\\x1b[31m today')"
WRONG_RESULTS = {
    "agent_row": ["return 'a row'", "return 7"],
    "node_style": ["return None", "return ('plain',)", "return (1, 2)"],
    "stage": [
        "return 'a stage'",
        "from engine.base.viewdata.main_view import StageView; return StageView('x', ('no part', 3))",
    ],
    "metric_views": ["return None", "return [1, 2]", "return 'metrics'"],
    "narrate": ["return 7", "return [('plain', 'x')]"],
    "key_event": ["return 'a key event'"],
    "sample": ["return None"],
}


@pytest.fixture
def broken(tmp_path: Path) -> Callable[[str, str], str]:
    def make(method: str, body: str) -> str:
        file = tmp_path / "broken.py"
        file.write_text(SOURCE.format(method=method, body=body), encoding="utf-8")
        return str(file)

    return make


async def visit_all_panes(screen: LiveScreen, pilot: Any) -> None:
    """Visit every pane and view, inject faults, and open the inspector and a trace."""
    forward(screen, 60)
    keys = "3", "z", *"vvvvv", "z", "1", "right", "4", "5", "c", "[", "p", "enter", "w", "escape", "2", "space", "space"
    for key in keys:
        send(pilot, key)
    await settle(pilot)
    assert live(screen.app) is screen


@pytest.mark.slow
@pytest.mark.parametrize(
    "method",
    ["agent_row", "node_style", "stage", "metric_views", "narrate", "key_event", "detail", "finished", "sample"],
)
async def test_a_view_that_raises_shows_an_error_only_in_its_pane(
    method: str, broken: Callable[[str, str], str]
) -> None:
    async with open_live_screen({"agents": 8}, scenario=broken(method, RAISE)) as (screen, pilot):
        await visit_all_panes(screen, pilot)
        faults = list(screen.app.errors.reports)
        screen.app.fails_tests_on_error = False
        place = PANE_OF_METHOD.get(method)
        if place == "#messages":  # the network view draws the agents
            await press(pilot, "3")
        if place is not None:
            text = " ".join(screen_text(screen.app).split())
            assert f"✗ {method} cannot be shown" in text
            assert "\x1b[31m" not in text
        if method != "detail":  # gossip has nothing to select
            assert any(
                "ValueError: no [/x] view" in fault.message and "broken.py, line 8" in fault.location
                for fault in faults
            )
        assert "partition" in " ".join(screen.sim.commands)


@pytest.mark.integration
async def test_an_agent_in_an_endless_loop_fails_and_the_screen_responds(tmp_path: Path) -> None:
    file = tmp_path / "circle.py"
    file.write_text(
        "from scenarios.gossip.protocol.gossiper import Gossiper\n"
        "from scenarios.gossip.scenario import Gossip\n"
        "class Circling(Gossiper):\n"
        "    def on_timer(self, name):\n"
        "        if self.id == 2:\n"
        f"            {ENDLESS_LOOP}\n"
        "class Circle(Gossip):\n"
        "    name = 'circle'\n"
        "    def create(self, name, role): return Circling(self.params)\n",
        encoding="utf-8",
    )
    async with open_live_screen({"agents": 4}, scenario=str(file)) as (screen, pilot):
        forward(screen, 60)
        await settle(pilot)
        [failure] = screen.sim.failures
        assert failure.agent == "a-03" and "did not return" in failure.error
        await press(pilot, "q")
        assert screen.app._exit


@pytest.mark.slow
@pytest.mark.parametrize(
    ("method", "body"), [(method, body) for method, bodies in WRONG_RESULTS.items() for body in bodies]
)
async def test_a_view_that_returns_a_wrong_type_is_reported(
    method: str, body: str, broken: Callable[[str, str], str]
) -> None:
    async with open_live_screen({"agents": 8}, scenario=broken(method, body)) as (screen, pilot):
        await visit_all_panes(screen, pilot)
        assert screen.app.errors
        screen.app.fails_tests_on_error = False


@pytest.mark.integration
async def test_a_pane_recovers_when_its_view_stops_raising(broken: Callable[[str, str], str]) -> None:
    body = "if sim_is_early(args): raise ValueError('too early')\n        return super().stage(*args)"
    file = broken("stage", body)
    path = Path(file)
    path.write_text(path.read_text() + "\ndef sim_is_early(args):\n    return args[0].events < 20\n")
    async with open_live_screen({"agents": 8}, scenario=file) as (screen, pilot):
        assert "stage cannot be shown; ValueError: too early" in " ".join(screen_text(screen.app).split())
        forward(screen, 30)
        await settle(pilot)
        assert "cannot be shown" not in screen_text(screen.app)


def test_system_exit_in_a_view_is_reported_like_any_exception(broken: Callable[[str, str], str]) -> None:
    for method, part in (("stage", "main_view"), ("agent_row", "agents"), ("finished", "status")):
        sim = launch(broken(method, "raise SystemExit"), {"agents": 4}, 1)
        frame, failed = build_frame(Framer(sim), ("main_view", "agents"), DEFAULT_INPUTS, "", None)
        assert list(failed) == [part]
        assert describe_error(failed[part]).message == "SystemExit"
        assert frame.main_view or frame.agents


# --- widgets ----------------------------------------------------------------------------------------


class Bad(Static):
    """A widget that raises an exception at the point named by `when`."""

    def __init__(self, when: str) -> None:
        super().__init__("fine", markup=False)
        self.when = when

    def compose(self) -> ComposeResult:
        if self.when == "compose":
            raise ValueError("no parts")
        return super().compose()

    def on_mount(self) -> None:
        if self.when == "mount":
            raise ValueError("no beginning")
        self.set_timer(0.001, self.tick)

    def tick(self) -> None:
        if self.when == "timer":
            raise ValueError("no time")

    def render(self) -> Any:
        if self.when == "render":
            raise ValueError("no picture")
        return super().render()

    def on_key(self) -> None:
        if self.when == "key":
            raise ValueError("no key")


class BadDialog(Dialog):
    """A dialog with a widget that raises an exception."""

    HEADING = "Trouble"

    def __init__(self, when: str) -> None:
        super().__init__()
        self.when = when

    def fields(self) -> ComposeResult:
        bad = Bad(self.when)
        bad.can_focus = True
        yield bad
        yield Input(id="next-to-it", compact=True)


@pytest.mark.integration
@pytest.mark.parametrize("when", ["compose", "mount", "timer", "render", "key"])
async def test_after_a_widget_raises_the_application_continues_and_saves_the_run(
    when: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr("app.runs.live.saving.recording.state_directory", lambda: tmp_path / "state")
    async with open_live_screen() as (screen, pilot):
        forward(screen, 30)
        screen.run_command("crash a-02")
        screen.open_dialog(BadDialog(when))
        await settle(pilot)
        await press(pilot, "x")
        await pilot.pause(0.05)
        await settle(pilot)
        [fault] = screen.app.errors.reports
        assert fault.message.startswith("ValueError: no ")
        [file] = screen.app.errors.saved_runs
        assert file == str(tmp_path / "state" / "gossip-7.swarm")
        assert "crash a-02" in Path(file).read_text()
        assert any(f"the run is saved as {file}" in sentence for sentence in toasts(screen.app))
        field = screen.app.screen.query_one("#next-to-it", Input)
        screen.app.screen.set_focus(field)
        await write(pilot, "q/:")
        assert field.value == "q/:"
        await press(pilot, "escape", "c")
        assert live(screen.app) is screen
        screen.run_command("restart a-02")
        assert "restart a-02" in Path(file).read_text()
        screen.app.fails_tests_on_error = False


@pytest.mark.integration
async def test_a_widget_that_cannot_be_drawn_shows_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    async with open_live_screen() as (screen, pilot):
        monkeypatch.setattr(screen.query_one("#timeline"), "draw_line", lambda y: 1 / 0)
        screen.query_one("#timeline").refresh()
        await settle(pilot)
        assert "✗ drawing failed" in screen_text(screen.app)
        await press(pilot, "c")
        assert screen.sim.commands
        screen.app.fails_tests_on_error = False


@pytest.mark.integration
async def test_a_scroll_bar_handles_messages_after_an_exception() -> None:
    async with open_live_screen() as (screen, _):
        screen.app.fails_tests_on_error = False
        scroll_bar = screen.vertical_scrollbar
        handled = asyncio.Event()
        scroll_bar.post_message(Callback(lambda: 1 / 0))
        scroll_bar.post_message(Callback(handled.set))
        await asyncio.wait_for(handled.wait(), 60)


@pytest.mark.integration
async def test_a_headless_application_raises_the_first_error_that_it_survived() -> None:
    with pytest.raises(ValueError, match="first"):
        async with open_live_screen() as (screen, _):
            screen.app.report_error(ValueError("first"))
            screen.app.report_error(ValueError("second"))


@pytest.mark.integration
def test_a_failed_start_is_logged_and_prints_no_local_variables(capfd: pytest.CaptureFixture[str]) -> None:
    class FailingApp(SwarmscopeApp):
        def get_default_screen(self) -> Any:
            return 1 / 0

    app = FailingApp()
    with ThreadPoolExecutor() as thread:  # `run` replaces the event loop of its thread
        thread.submit(app.run, headless=True).result()
    assert app.return_code == 1 and "ZeroDivisionError" in app.errors.format()
    assert "locals" not in capfd.readouterr().err


@pytest.mark.integration
async def test_every_pane_can_show_an_error() -> None:
    async with open_live_screen() as (screen, pilot):
        for drawing in screen.query(Drawing):
            drawing.show_error("nothing [b]to see[/b] here")
        await settle(pilot)
        assert screen_text(screen.app).count("✗ nothing [b]to see[/b] here") >= 6


TINY = [(60, 4), (60, 18), (1, 1)]


@pytest.mark.slow
@pytest.mark.parametrize("key", list("pbigd"))
async def test_page_keys_in_a_list_without_height_do_not_raise(key: str) -> None:
    async with open_live_screen({"agents": 30}, clock=Clock()) as (screen, pilot):
        forward(screen, 10)
        await press(pilot, key)
        for size in TINY:
            await resize(pilot, *size)
            await press(pilot, "pagedown", "pageup", "end", "home", "down", "pagedown", "tab", "pagedown", "shift+tab")
        await resize(pilot, 120, 40)
        await press(pilot, "pagedown", "escape")
        assert live(screen.app) is screen


@pytest.mark.integration
async def test_page_keys_in_a_list_that_never_had_a_height_do_not_raise() -> None:
    async with open_live_screen() as (screen, pilot):
        options = OptionList("first", "second", compact=True)
        options.styles.height = 0
        await screen.mount(options)
        screen.set_focus(options)
        options.highlighted = 0
        await press(pilot, "pagedown", "pageup")
        assert screen.focused is options and not screen.app.errors


@pytest.mark.integration
async def test_page_keys_in_an_empty_list_do_not_raise() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "ctrl+p", "z", "z", "z", "pagedown", "pageup", "enter", "escape")
        assert live(screen.app) is screen


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("turns", [1, 2, 10, 14])
def test_quitting_just_before_the_menu_loads_its_details_is_not_an_error(turns: int, monkeypatch) -> None:
    app = SwarmscopeApp()

    async def quit_then_call(menu, callback) -> None:
        app.exit()
        for _ in range(turns):
            await asyncio.sleep(0)
        menu.call_next(callback)

    tasks = []
    monkeypatch.setattr(
        "app.ui.screens.menu.screen.call_after",
        lambda menu, _, callback: tasks.append(asyncio.create_task(quit_then_call(menu, callback))),
    )
    with ThreadPoolExecutor() as thread:  # `run` replaces the event loop of its thread
        thread.submit(app.run, headless=True).result()
    assert tasks and not app.errors, app.errors.format()
