"""Autosaved runs, their list in the menu, and their comparison."""

from pathlib import Path

import pytest

from app.base.storage.files import FileError
from app.runs.live.launch import start_session
from app.runs.live.pacing.driver import Driver
from app.runs.live.replays import open_replay_session
from app.runs.live.saving import recent
from app.runs.live.saving.autosave import MIN_WATCH_TIME_S, OPEN_RUN_SUMMARY, Autosave
from app.runs.live.saving.recent import autosave_folder, recent_runs, remember_run
from app.runs.live.saving.recording import LiveRecording
from app.runs.live.session import Session, experiment_session
from app.runs.live.tutorials.progress import completed_tutorials, mark_completed
from app.runs.recordings.recorder import Recorder
from app.ui.application import SwarmscopeApp
from engine.base.commands.grammar import parse
from engine.base.duration import SECOND
from scenarios.launch import launch
from scenarios.registry import find
from tests.support.app import (
    Clock,
    forward,
    live,
    open_live_screen,
    open_menu,
    press,
    screen_text,
    settle,
    toasts,
    until,
)
from tests.support.autosave import leave


@pytest.mark.integration
def test_a_run_with_a_command_is_saved() -> None:
    leave(1, "crash a-03")
    [run] = recent_runs()
    assert Path(run.file).parent == autosave_folder()
    assert (run.figure.split()[0], run.about) == ("coverage", "3s, 1 command")
    session = open_replay_session(run.file, run.scenario)
    assert session.replay is not None
    history = start_session(session).history
    history.advance(3 * SECOND, 10**6)
    assert [text.split(" crash ")[1] for text in history.sim.commands] == ["a-03"]


@pytest.mark.integration
def test_an_unchanged_run_is_saved_only_if_it_was_watched_long_enough() -> None:
    leave(1)
    assert recent_runs() == [] and not autosave_folder().exists()
    leave(1, seconds=MIN_WATCH_TIME_S)
    assert [run.seed for run in recent_runs()] == [1]


@pytest.mark.integration
def test_an_unchanged_replay_is_not_saved_again() -> None:
    leave(1, "crash a-03")
    [run] = recent_runs()
    leave(1, seconds=60.0, session=open_replay_session(run.file, run.scenario))
    assert [one.file for one in recent_runs()] == [run.file]
    leave(1, "crash a-04", session=open_replay_session(run.file, run.scenario))
    assert [one.about for one in recent_runs()][1:] == [run.about]


def test_a_run_saved_by_the_user_has_no_autosaved_copy(tmp_path: Path) -> None:
    leave(1, "crash a-03", save=str(tmp_path / "mine.swarm"))
    assert [run.file for run in recent_runs()] == [str(tmp_path / "mine.swarm")]
    assert not list(autosave_folder().iterdir())


@pytest.mark.integration
def test_the_oldest_watched_runs_are_deleted_and_users_files_stay(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    mine = tmp_path / "mine.swarm"
    leave(1, "crash a-03", save=str(mine))
    for seed in (2, 3, 4):
        leave(seed, seconds=MIN_WATCH_TIME_S)
    size = max(file.stat().st_size for file in autosave_folder().iterdir())
    monkeypatch.setattr(recent, "MAX_AUTOSAVE_BYTES", size * 5 // 2)
    leave(5, seconds=MIN_WATCH_TIME_S)
    assert [run.seed for run in recent_runs()] == [5, 4, 1]
    assert len(list(autosave_folder().iterdir())) == 2
    monkeypatch.setattr(recent, "KEPT", 1)
    leave(6, seconds=MIN_WATCH_TIME_S)
    assert len(list(autosave_folder().iterdir())) == 1 and mine.is_file()


def saved_seeds() -> list[int]:
    """Return the seeds of the listed runs that have a recording, and check that the folder has exactly those files."""
    runs = [run for run in recent_runs() if run.file]
    assert {Path(run.file) for run in runs} == set(autosave_folder().iterdir())
    return [run.seed for run in runs]


@pytest.mark.integration
def test_opening_runs_deletes_no_recording(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(recent, "KEPT", 1)
    leave(1, "crash a-03")
    leave(2, seconds=MIN_WATCH_TIME_S)
    for seed in range(100, 105):
        remember_run(Session("pow", {}, seed), "Proof of work")
    assert saved_seeds() == [2, 1] and len(recent_runs()) == 3


@pytest.mark.integration
@pytest.mark.parametrize(("limit", "value"), [("KEPT", 2), ("MAX_AUTOSAVE_BYTES", 100)])
def test_a_run_with_a_command_is_never_deleted(limit: str, value: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(recent, limit, value)
    for seed in (1, 2, 3):
        leave(seed, "crash a-03")
    leave(4, seconds=MIN_WATCH_TIME_S)
    assert saved_seeds() == [4, 3, 2, 1]


@pytest.mark.integration
def test_a_command_after_a_return_to_a_watched_run_is_kept_if_the_process_is_killed(monkeypatch) -> None:
    monkeypatch.setattr(recent, "KEPT", 1)
    session, clock = Session("gossip", {"agents": 8}, 1), Clock()
    driver = start_session(session, clock)
    recording = LiveRecording(driver, session, pytest.fail)
    autosave = Autosave(driver, session, recording)
    driver.observers.append(autosave.start_if_changed)
    clock.pass_by(MIN_WATCH_TIME_S)
    autosave.close()
    autosave.reopen()
    driver.apply(parse("crash a-03", {}))
    recording.end()
    leave(2, seconds=MIN_WATCH_TIME_S)
    assert saved_seeds() == [2, 1]


def list_recording(scenario: str, seed: int, size: int, *, is_unchanged: bool = False) -> None:
    """Put a file of `size` bytes into the autosave folder, and list it as the recording of a run."""
    file = autosave_folder() / f"{seed}.swarm"
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(bytes(size))
    remember_run(Session(scenario, {}, seed), scenario, str(file), is_unchanged=is_unchanged)


@pytest.mark.parametrize(("limit", "value"), [("KEPT", 2), ("MAX_AUTOSAVE_BYTES", 200)])
def test_runs_with_commands_count_toward_no_limit(limit: str, value: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(recent, limit, value)
    for seed in range(1, 7):
        list_recording("gossip", seed, 100, is_unchanged=seed % 2 == 0)
    assert saved_seeds() == [6, 5, 4, 3, 1]


def test_changed_runs_of_real_programs_are_deleted_after_watched_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(recent, "KEPT", 2)
    list_recording("node", 1, 100)
    list_recording("node", 2, 100)
    list_recording("gossip", 3, 100, is_unchanged=True)
    assert saved_seeds() == [3, 2, 1]
    list_recording("node", 4, 100)
    assert saved_seeds() == [4, 2]


def test_a_recording_above_the_size_limit_deletes_no_other(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(recent, "MAX_AUTOSAVE_BYTES", 1000)
    list_recording("node", 1, 100)
    list_recording("node", 2, 1001)
    assert saved_seeds() == [2, 1]
    list_recording("node", 3, 100)
    assert saved_seeds() == [3, 1]


def test_deleting_an_autosaved_recording_removes_its_run_from_the_list() -> None:
    list_recording("gossip", 1, 100)
    list_recording("gossip", 2, 100)
    (autosave_folder() / "1.swarm").unlink()
    assert saved_seeds() == [2]


def test_a_failed_save_raises_an_error() -> None:
    autosave_folder().parent.mkdir(parents=True)
    autosave_folder().write_text("in the way", encoding="utf-8")
    with pytest.raises((FileError, OSError)):
        leave(1, "crash a-03")


def test_an_experiment_without_steps_is_done_once_its_script_is() -> None:
    kind = find("gossip")
    [one] = [one for one in kind.experiments if one.name == "newcomers"]
    if one.steps:
        pytest.skip("it has steps")
    leave(7, session=experiment_session("gossip", kind, one))
    assert not completed_tutorials()


@pytest.mark.integration
async def test_two_runs_are_compared_in_the_menu() -> None:
    async with open_menu() as (menu, pilot):
        await press(pilot, "d")
        assert "two saved runs of the same scenario" in toasts(menu.app)[-1]
    leave(1, "crash a-03")
    leave(2, "crash a-03")
    async with open_menu() as (menu, pilot):
        await press(pilot, "shift+tab")
        assert "Gossip, seed 2 coverage" in " ".join(screen_text(menu.app).split())
        await press(pilot, "end", "d", "enter")
        await until(pilot, lambda: "they share" in screen_text(menu.app))
        assert "seed: 1 | 2" in screen_text(menu.app)
        await press(pilot, "escape", "enter")
        assert live(menu.app).sim.seed == 1


@pytest.mark.integration
@pytest.mark.parametrize("damage", ["[{", '[{"scenario": 3}]', "\udcff", "[" * 100_000])
def test_saved_runs_stay_in_the_menu_if_their_index_is_damaged(damage: str) -> None:
    leave(3, "crash a-03")
    leave(4, "crash a-03")
    before = {(one.scenario, one.seed, one.file) for one in recent_runs()}
    [file] = Path.home().rglob("recent.json")
    file.write_bytes(damage.encode("utf-8", "surrogateescape"))
    assert {(one.scenario, one.seed, one.file) for one in recent_runs()} == before
    leave(5, "crash a-03")
    assert {one.seed for one in recent_runs()} == {3, 4, 5}
    [aside] = file.parent.glob("recent.json.damaged")
    assert aside.stat().st_size == len(damage)


def test_a_damaged_progress_file_is_backed_up_before_it_is_replaced() -> None:
    mark_completed("gossip", "first")
    [file] = Path.home().rglob("progress.json")
    file.write_text('["gossip first", "pow ', encoding="utf-8")
    mark_completed("gossip", "crash")
    assert completed_tutorials() == {"gossip crash"}
    assert (file.parent / "progress.json.damaged").read_text(encoding="utf-8") == '["gossip first", "pow '


def test_an_autosave_folder_that_cannot_be_created_is_named() -> None:
    autosave_folder().parent.mkdir(parents=True)
    autosave_folder().write_text("in the way", encoding="utf-8")
    with pytest.raises(FileError, match=r"shelf cannot be created: .*exists"):
        leave(1, "crash a-03")


def test_the_listed_metric_has_its_time_if_the_run_was_closed_before_its_end() -> None:
    session, driver = Session("gossip", {}, 1), Driver(launch("gossip", {}, 1), clock=Clock())
    driver.history.advance(8 * SECOND, 10**6)
    driver.history.go_to_time(3 * SECOND)
    Autosave(driver, session, LiveRecording(driver, session, pytest.fail), label="mine").close()
    [run] = recent_runs()
    assert (run.about, run.figure[-6:]) == ("mine, 8s", " at 3s")


@pytest.fixture
def _saves_runs(monkeypatch):
    """Let the headless application of a test save runs."""

    def save_open_run(app, autosave, original=SwarmscopeApp.save_open_run):
        with monkeypatch.context() as patch:
            patch.setattr(SwarmscopeApp, "is_headless", False)
            original(app, autosave)

    monkeypatch.setattr(SwarmscopeApp, "save_open_run", save_open_run)


@pytest.mark.integration
@pytest.mark.usefixtures("_saves_runs")
async def test_each_command_is_on_disk_while_the_run_is_open():
    async with open_live_screen() as (screen, pilot):
        forward(screen, 30)
        await press(pilot, ".")
        assert recent_runs() == []
        for command in ("crash a-03", "restart a-03"):
            screen.run_command(command)
            [run] = recent_runs()
            assert run.about == OPEN_RUN_SUMMARY
            history = start_session(open_replay_session(run.file, run.scenario)).history
            history.advance(screen.sim.now, screen.sim.events)
            assert history.sim.commands == screen.sim.commands
            assert history.sim.digest == screen.sim.digest


@pytest.mark.integration
@pytest.mark.usefixtures("_saves_runs")
async def test_a_failed_autosave_is_reported_once_and_the_command_runs():
    autosave_folder().parent.mkdir(parents=True)
    autosave_folder().write_text("in the way", encoding="utf-8")
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "c")
        assert [text for text in toasts(screen.app) if "shelf cannot be created" in text]
        screen.app.clear_notifications()
        screen.run_command("restart a-01")
        await settle(pilot)
        assert not [text for text in toasts(screen.app) if "shelf" in text]
        assert len(screen.sim.commands) == 2


def test_a_recording_that_a_write_error_stopped_is_written_again_on_closing(monkeypatch):
    session = Session("gossip", {"agents": 8}, 1)
    driver = start_session(session, Clock())
    errors = []
    autosave = Autosave(driver, session, LiveRecording(driver, session, errors.append))
    driver.apply(parse("crash a-03", {}))
    autosave.start_if_changed()

    def fail(_):
        raise FileError("No space left on device")

    with monkeypatch.context() as patch:
        patch.setattr(Recorder, "write_updates", fail)
        driver.apply(parse("crash a-04", {}))
    autosave.close()
    [run] = recent_runs()
    assert errors == ["No space left on device"]
    assert "crash a-04" in Path(run.file).read_text(encoding="utf-8")
    assert len(list(autosave_folder().iterdir())) == 1


@pytest.mark.posix
@pytest.mark.integration
def test_only_the_user_can_read_an_autosaved_run() -> None:
    leave(1, "crash a-03")
    assert [file.stat().st_mode & 0o777 for file in autosave_folder().iterdir()] == [0o600]
