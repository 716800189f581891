"""`watch` writes traffic only on request, and only to files that other users cannot read."""

import os
from contextlib import asynccontextmanager
from pathlib import Path

import pytest

from app.base.config.watch_limits import HistoryBudget
from app.entry.browser.dropped import open_dropped_recording
from app.entry.commandline.cli import main
from app.runs.live.replays import open_replay_session
from app.runs.live.saving.autosave import MIN_WATCH_TIME_S
from app.runs.live.session import Session
from app.ui.application import SwarmscopeApp
from app.ui.screens.live.dialogs.unsaved_traffic import UnsavedTrafficDialog
from app.ui.screens.menu.screen import MenuScreen
from engine.base.commands.grammar import parse
from engine.base.errors import SwarmscopeError
from tests.support.app import screen_text
from tests.support.processes import until
from tests.support.watching import NO_TIMEOUT, Conversation

pytestmark = pytest.mark.integration
SAVED = Path("watch-mcp-0.swarm")


@pytest.fixture(autouse=True)
def _as_in_a_terminal(tmp_path, monkeypatch):
    """Save runs as the application does in a terminal, in an empty folder, with the usual umask."""
    monkeypatch.setattr(SwarmscopeApp, "save_open_run", lambda app, autosave: autosave.start_if_changed())
    monkeypatch.setattr(SwarmscopeApp, "save_closed_run", lambda app, autosave: autosave.close())
    monkeypatch.setattr("app.runs.live.saving.autosave.MIN_WATCH_TIME_S", -MIN_WATCH_TIME_S)
    monkeypatch.setattr("app.runs.real_programs.watch.history.collect", lambda: None)
    monkeypatch.chdir(tmp_path)
    previous = os.umask(0o022)
    yield
    os.umask(previous)


def recordings():
    return {file.resolve() for folder in (Path.home(), Path()) for file in folder.rglob("*.swarm*")}


def modes():
    return {file.name: file.stat().st_mode & 0o777 for file in Path().iterdir() if file.is_file()}


@asynccontextmanager
async def watched(**options):
    """Open the screen of a run with one call of the tool `first`."""
    talk = Conversation(is_headless=False, **options)
    app = SwarmscopeApp(Session("watch-mcp", NO_TIMEOUT, 0, real_time=talk.run))
    async with app.run_test(size=(80, 24)) as pilot:
        await until(lambda: talk.is_open)
        talk.call(0, "", "first")
        await until(lambda: "first" in screen_text(app))
        yield talk, app, pilot
    assert not app.errors


async def record(file, calls=1, **options):
    async with Conversation(record=file, **options) as talk:
        for number in range(calls):
            talk.call(number, "done")
            talk.gateway.on_tick()


@pytest.mark.parametrize("key", ["q", "ctrl+q", "m"])
async def test_discarded_traffic_is_in_no_file(key):
    async with watched() as (talk, app, pilot):
        await pilot.press(key, "ctrl+q")
        assert "Save the traffic?" in screen_text(app) and talk.run.is_live
        await pilot.press("x")
        await until(lambda: isinstance(app.screen, MenuScreen) if key == "m" else app.is_exiting)
    assert not recordings()


async def test_cancelling_keeps_the_run_open():
    async with watched() as (talk, app, pilot):
        await pilot.press("q", "enter", "escape", "escape")
        assert "first" in screen_text(app) and not app.screen.is_modal and talk.run.is_live and not app.is_exiting
    assert not recordings()


@pytest.mark.parametrize("calls", [2, 12], ids=["within the history limit", "beyond it"])
async def test_saving_at_the_end_keeps_the_traffic_that_a_paused_screen_has_not_shown(calls, capsys):
    async with watched(budget=HistoryBudget(20)) as (talk, app, pilot):
        await pilot.press("space")
        for number in range(1, calls):
            talk.call(number, "", f"tool{number}")
        await until(lambda: calls == 2 or talk.run.start_commands)
        await pilot.press("q", "enter", "enter")
        await until(lambda: app.is_exiting)
    assert recordings() == {SAVED.resolve()} and f"tool{calls - 1}" in SAVED.read_text(encoding="utf-8")
    assert main(["replay", str(SAVED), "--verify"]) == 0, capsys.readouterr()
    assert os.name == "nt" or modes() == {SAVED.name: 0o600}


@pytest.mark.parametrize(("file", "keys"), [("run.swarm", ["q"]), (None, ["s", "enter", "q"])])
async def test_saved_traffic_needs_no_question_and_gets_no_copy(file, keys):
    async with watched(record=file) as (_, app, pilot):
        await pilot.press(*keys)
        assert app.is_exiting
    assert recordings() == {Path(file or SAVED).resolve()}


async def test_a_recording_from_the_screen_continues_beyond_the_history_limit():
    async with watched(budget=HistoryBudget(20)) as (talk, app, pilot):
        await pilot.press("s", "enter")
        for number in range(1, 40):
            talk.call(number, "", f"tool{number}_")
            talk.gateway.on_tick()
        await pilot.press("q")
        assert app.is_exiting
    text = "".join([file.read_text(encoding="utf-8") for file in recordings()])
    assert len(recordings()) > 2 and all(f"tool{number}_" in text for number in range(1, 40))
    assert [main(["replay", str(file), "--verify"]) for file in recordings()] == [0] * len(recordings())


async def test_a_recording_continues_in_a_new_file_before_it_would_omit_bodies(monkeypatch):
    monkeypatch.setattr("app.runs.recordings.recorder.MAX_ATTACHMENT_BYTES", 40_000)
    async with Conversation(record="run.swarm", budget=HistoryBudget(100)) as talk:
        talk.gateway.bodies._capacity = 10_000
        for number in range(20):
            talk.call(number, f"{'word ' * 600}end{number}.")
            await until(lambda count=number: talk.sim.attachments.get(str(2 * count + 2)))
            talk.run.update_recording()
            talk.gateway.on_tick()
    text = "".join([file.read_text(encoding="utf-8") for file in recordings()])
    assert all(f"end{number}." in text for number in range(20))


async def test_a_run_without_traffic_needs_no_question():
    talk = Conversation(is_headless=False)
    app = SwarmscopeApp(Session("watch-mcp", NO_TIMEOUT, 0, real_time=talk.run))
    async with app.run_test() as pilot:
        await until(lambda: talk.is_open)
        await pilot.press("q")
        assert app.is_exiting


async def test_an_error_that_ends_the_run_offers_to_save_it():
    async with watched() as (talk, app, _):
        talk.run.end(SwarmscopeError("the server is gone"))
        await until(lambda: isinstance(app.screen, UnsavedTrafficDialog))


async def test_neither_an_internal_error_nor_a_signal_writes_traffic():
    async with watched() as (_, app, _):
        assert app.screen.save_after_error() == ""
        app.exit(None, 143)
        assert app.is_exiting
    assert not recordings()


async def test_a_changed_replay_is_not_copied():
    await record("run.swarm")
    app = SwarmscopeApp(open_replay_session("run.swarm", "watch-mcp"))
    async with app.run_test() as pilot:
        await until(lambda: hasattr(app.screen, "lifecycle"))
        assert not app.screen.has_unsaved_traffic()
        app.screen.driver.go_to_end()
        await until(lambda: not app.screen.driver.is_seeking)
        app.screen.driver.apply(parse("partition client | server"))
        await pilot.press("q")
        assert isinstance(app.screen, UnsavedTrafficDialog)
    assert recordings() == {Path("run.swarm").resolve()}


async def test_the_static_site_does_not_store_a_dropped_recording():
    await record("run.swarm")
    assert open_dropped_recording("run.swarm", []).replay is not None
    assert recordings() == {Path("run.swarm").resolve()}


@pytest.mark.posix
async def test_every_file_of_a_long_recording_is_private():
    await record("run.swarm", 30, budget=HistoryBudget(20))
    assert len(modes()) > 2 and set(modes().values()) == {0o600}


@pytest.mark.posix
@pytest.mark.parametrize("options", [["--to", "jsonl"], ["--to", "mermaid"], ["--to", "shiviz", "--branches", "1"]])
async def test_an_export_is_private_even_if_it_replaces_a_public_file(options):
    await record("run.swarm")
    Path("out").write_text("old", encoding="utf-8")
    assert main(["export", "run.swarm", *options, "-o", "out", "--force"]) == 0
    assert modes() == {"run.swarm": 0o600, "out": 0o600}


@pytest.mark.posix
def test_the_files_of_a_simulated_run_follow_the_umask():
    assert main(["run", "gossip", "--seed", "1", "--record", "run.swarm"]) == 0
    assert main(["export", "run.swarm", "--to", "csv", "-o", "out"]) == 0
    assert modes() == {"run.swarm": 0o644, "out": 0o644}
