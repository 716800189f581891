"""Every writer, with a failure at each of its writes. `tests/project/test_file_writes.py` finds new writers."""

import asyncio
import json
import shlex
import shutil
from contextlib import suppress
from importlib.util import find_spec
from pathlib import Path

import pytest

from app.base.config.settings_file import settings_file
from app.base.storage import state
from app.base.storage.files import FileError
from app.base.storage.saved_layouts import SavedLayout, SavedLayouts
from app.base.storage.state import state_directory
from app.entry.commandline import cli
from app.runs.export.request import FORMATS
from app.runs.live.launch import start_session
from app.runs.live.saving.autosave import Autosave
from app.runs.live.saving.recent import autosave_folder, recent_runs, remember_run
from app.runs.live.saving.recording import LiveRecording
from app.runs.live.session import Bookmark, Session
from app.runs.live.tutorials.bookmark import BookmarkWriter
from app.runs.live.tutorials.progress import mark_completed
from app.runs.real_programs.realtime.launch import launch_real_time
from app.runs.real_programs.realtime.run import Source
from app.runs.recordings.loader import open_recording
from app.runs.recordings.reader import parse_recording, read
from app.runs.recordings.trust import Trust
from app.ui.settings.settings import save_theme
from engine.base.commands.grammar import parse
from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.duration import SECOND
from engine.base.errors import SwarmscopeError
from tests.support.app import Clock
from tests.support.disk import contents, failing_disks, file_size_limit
from tests.support.paths import RELEASES
from tests.support.processes import PYTHON
from tests.support.recordings import assert_reproduces

pytestmark = pytest.mark.integration

either_failure = pytest.mark.parametrize("interruption", [None, KeyboardInterrupt], ids=["full disk", "ctrl+c"])
RUN = "run gossip -p agents=12 --events 100"
SHORT = {
    "gif": "--until 0.2s --size 80x24",
    "cast": "--until 0.2s --size 80x24",
    **dict.fromkeys(("png", "svg"), "--size 80x24"),
}


@pytest.fixture
def folder(tmp_path, monkeypatch):
    (tmp_path / "out").mkdir()
    monkeypatch.chdir(tmp_path / "out")
    monkeypatch.setattr(
        "app.entry.commandline.run.RECORDING_CHUNK_EVENTS", 40
    )  # A short run updates its files three times.
    return tmp_path / "out"


def fill(folder, files):
    """Make `files` the only files in `folder`."""
    for name in contents(folder):
        (folder / name).unlink()
    for name, content in files.items():
        (folder / name).write_bytes(content)


def statuses(command, folder, old, interruption, capfd):
    """Run `command` in a folder with the files `old`, once for each operation that can fail. Yield each exit status."""
    for disk in failing_disks(interruption):
        fill(folder, old)
        with disk.installed():
            status = cli.main(shlex.split(command))
        error = capfd.readouterr().err
        assert "Traceback" not in error
        if disk.has_failed:
            assert ("interrupted" if interruption else "No space left on device") in error
        yield status if disk.has_failed else None


# Commands


@either_failure
@pytest.mark.parametrize(
    "command",
    [
        f"{RUN} --record old",
        f"{RUN} --trace old",
        "run delegation --until 1s --record old",
        "hunt gossip -p agents=6 --faults liar --byzantine 1 --budget 60 --jobs 1 --record old",
        *(
            pytest.param(
                f"export ../run.swarm --to {name} -o old {SHORT.get(name, '')}",
                marks=[pytest.mark.slow] if name in ("gif", "cast") else [],
            )
            for name in FORMATS
        ),
        "export ../run.swarm --to shiviz --branches 1 -o old",
    ],
)
def test_a_failed_command_leaves_the_old_file(command, interruption, folder, run_cli, capfd):
    run_cli("run gossip -p agents=6 --record ../run.swarm")
    old = {"old": b"the good file\n"}
    for status in statuses(f"{command} --force", folder, old, interruption, capfd):
        if status is None:
            assert contents(folder).keys() == old.keys() and contents(folder) != old
        else:
            assert status == (130 if interruption else 1 if command.startswith("hunt") else 2)
            assert contents(folder) == old


@either_failure
def test_a_failed_check_leaves_each_mock_file_whole(folder, capfd, interruption):
    (folder.parent / "a.json").write_text('{"StartAt": "A", "States": {"A": {"Type": "Succeed"}}}')
    old = {"mocks.json": b'"old"\n', "mocks.input.json": b'"old"\n'}
    for status in statuses("check ../a.json --write-mocks mocks.json --force", folder, old, interruption, capfd):
        files = {name: json.loads(content) for name, content in contents(folder).items()}
        assert files.keys() == old.keys() and (files["mocks.json"] == "old") == (status is not None)


def test_neither_file_of_a_run_is_replaced_until_both_are_written(folder, capfd):
    old = {"old.swarm": b"recording\n", "old.jsonl": b"trace\n"}
    command = f"{RUN} --record old.swarm --trace old.jsonl --force"
    outcomes = [contents(folder) for status in statuses(command, folder, old, None, capfd) if status]
    # The trace's commit comes last. It has three operations, and none of them writes data.
    assert outcomes[:-3] == [old] * (len(outcomes) - 3)
    assert all(files["old.jsonl"] == old["old.jsonl"] and files.keys() == old.keys() for files in outcomes)


@either_failure
def test_new_files_of_a_failed_run_are_readable_or_absent(folder, capfd, interruption):
    lengths = set()
    for _ in statuses(f"{RUN} --record new.swarm --trace new.jsonl", folder, {}, interruption, capfd):
        files = contents(folder)
        assert files.keys() <= {"new.swarm", "new.jsonl"}
        assert all(json.loads(line) for line in files.get("new.jsonl", b"").splitlines())
        if "new.swarm" in files:
            recording = read("new.swarm")
            assert not recording.edited_line
            lengths.add(recording.last_digest(1).events)
    assert len(lengths) > 2


@pytest.mark.parametrize("files", [{}, {"out": b"the good file\n"}], ids=["new", "old"])
@pytest.mark.parametrize(
    "command",
    [
        "run gossip --script ../bad.txt --record out",
        "run gossip --script ../bad.txt --trace out",
        "run delegation --script ../bad.txt --until 2s --record out",
        "run gossip --trace out --record missing/run.swarm",
        "run gossip --record out --trace missing/trace.jsonl",
        f"node -w echo --record out -- {shlex.join(PYTHON)} -c pass",
    ],
)
def test_a_command_with_bad_input_changes_nothing(command, files, folder, run_cli):
    (folder.parent / "bad.txt").write_text("at 1s crash nobody")
    fill(folder, files)
    run_cli(command.replace(" out", " out --force", 1), 2)
    assert contents(folder) == files


def test_an_export_beyond_the_file_size_limit_leaves_the_old_file(folder, run_cli):
    run_cli("run gossip --record ../run.swarm")
    fill(folder, {"old": b"the good file\n"})
    with file_size_limit(20_000):
        output = run_cli("export ../run.swarm --to jsonl -o old --force", 2)
    assert "old cannot be written: File too large" in output.err
    assert contents(folder) == {"old": b"the good file\n"}


@pytest.mark.parametrize("name", ["-", "/dev/stdout"])
def test_a_recording_on_standard_output_does_not_overwrite_earlier_output(name, folder, capfd):
    print("earlier", flush=True)
    assert cli.main([*shlex.split(RUN), "--record", name]) == 0
    earlier, _, recording = capfd.readouterr().out.partition("\n")
    assert earlier == "earlier" and parse_recording(recording).whole


@pytest.mark.parametrize("name", ["-", "/dev/stdout"])
def test_an_export_on_standard_output_has_no_summary(name, folder, run_cli):
    run_cli("run gossip -p agents=6 --record run.swarm")
    run_cli("export run.swarm --to jsonl")
    assert run_cli(f"export run.swarm --to jsonl -o {name}").out == Path("run.jsonl").read_text(encoding="utf-8")


def test_every_file_of_a_sweep_is_old_or_complete(folder, run_cli, capfd):
    (folder.parent / "script.txt").write_text("at 1s crash 1")
    parquet = "--parquet" if find_spec("pyarrow") else ""
    command = f"sweep gossip -p agents=4,6 --script ../script.txt --jobs 1 {parquet} --out . --seeds"
    run_cli(f"{command} 1")
    old = contents(folder)
    run_cli(f"{command} 2")
    new = contents(folder)
    assert {Path(name).suffix for name in old} >= {".toml", ".txt", ".jsonl", ".csv", ".svg", ".png"}
    for _ in statuses(f"{command} 2", folder, old, None, capfd):
        files = contents(folder)
        assert files.pop("results.jsonl").startswith(old["results.jsonl"])
        assert files.keys() >= old.keys() - {"results.jsonl"}
        assert [name for name, content in files.items() if content not in (old.get(name), new[name])] == []


def test_a_sweep_keeps_its_rows_when_the_disk_fills_in_the_middle_of_one(folder, run_cli):
    command = "sweep gossip -p agents=4,6 --jobs 1 --out . --seeds"
    run_cli(f"{command} 4")
    old = contents(folder)["results.jsonl"]
    with file_size_limit(len(old) + 100):
        assert "results.jsonl cannot be written" in run_cli(f"{command} 5", 2).err
    run_cli(f"{command} 5")
    rows = contents(folder)["results.jsonl"]
    assert rows.startswith(old) and len([json.loads(line) for line in rows.splitlines()]) == 10


# The live screen


def live_run():
    session = Session("crdt", {}, 1)
    driver = start_session(session, Clock())
    warnings = []
    recording = LiveRecording(driver, session, warnings.append)
    return driver, recording, Autosave(driver, session, recording), warnings


def play(driver, second):
    driver.history.advance(second * SECOND // 10, 10**6)
    driver.apply(parse("heal", {}))


@pytest.mark.parametrize("is_autosaved", [False, True])
def test_a_failed_update_leaves_the_last_saved_version(folder, is_autosaved):
    for disk in failing_disks():
        fill(folder, {})
        driver, recording, autosave, warnings = live_run()
        with disk.installed(), suppress(FileError):
            play(driver, 1)
            autosave.start_if_changed() if is_autosaved else autosave.save_as("run.swarm")
        if not recording.file:
            assert contents(folder) == {}
            continue
        for second in (2, 3):
            saved = Path(recording.file).read_bytes()
            with disk.installed():
                play(driver, second)
            if warnings:
                assert Path(recording.file).read_bytes() == saved
        with disk.installed():
            recording.end()
        assert len(warnings) <= 1 and (disk.has_failed or not warnings)
        assert read(recording.file).last_digest(1).now >= SECOND // 10
        assert_reproduces(read(recording.file))


def test_a_saved_run_survives_a_size_limit_anywhere_in_the_file(folder):
    for missing in range(0, 900, 60):
        fill(folder, {})
        driver, _, autosave, warnings = live_run()
        play(driver, 1)
        autosave.save_as("run.swarm")
        saved = contents(folder)
        with file_size_limit(max(0, len(saved["run.swarm"]) - missing)):
            play(driver, 2)
        assert (contents(folder), warnings) == (saved, ["run.swarm cannot be written any more: File too large"])


def test_closing_a_run_whose_file_has_stopped_saves_another_copy(folder):
    driver, _, autosave, _ = live_run()
    play(driver, 1)
    autosave.save_as("run.swarm")
    saved = contents(folder)
    with file_size_limit(0):
        play(driver, 2)
    autosave.close()
    copy = Path(recent_runs()[0].file)
    assert (copy.parent, contents(folder)) == (autosave_folder(), saved)
    assert read(str(copy)).whole and len(read(str(copy)).branches[0].commands) == 2


def test_a_failed_save_keeps_the_autosaved_copy(folder):
    for disk in failing_disks():
        fill(folder, {})
        driver, recording, autosave, _ = live_run()
        play(driver, 1)
        autosave.start_if_changed()
        with disk.installed(), suppress(FileError):
            autosave.save_as("run.swarm")
        assert len(read(recording.file).branches[0].commands) == 1
        recording.end()


# Runs with real programs


class ShortSource(Source):
    """Ends the run after its first update of the recording, with `error` if there is one."""

    def __init__(self, *, has_traffic, error=None):
        self._has_traffic = has_traffic
        self._error = error
        self._ticks = 0
        self.seen = {}

    async def open(self, run):
        self._run = run

    def has_begun(self, sim):
        return self._has_traffic

    def on_tick(self):
        self._ticks += 1
        if self._ticks == 2:
            self.seen = contents(Path.cwd())
            self._run.end(self._error)


def record(source):
    run = launch_real_time("watch-otlp", {}, 0, (), source, is_headless=True, record="run.swarm", force=True)
    asyncio.run(run.serve())
    return run


def test_a_real_time_run_that_cannot_write_leaves_the_old_file(folder):
    for disk in failing_disks():
        fill(folder, {"run.swarm": b"old\n"})
        try:
            with disk.installed():
                error = record(ShortSource(has_traffic=True)).error
        except FileError as early:
            error = early
        assert contents(folder).keys() <= {"run.swarm", "run-failed.swarm"}
        assert contents(folder)["run.swarm"] == b"old\n" if error else read("run.swarm").whole


def test_a_failure_at_the_history_limit_keeps_the_finished_file_whole(folder):
    for disk in failing_disks():
        fill(folder, {"run.1.swarm": b"old\n"})
        run = launch_real_time("watch-otlp", {}, 0, (), Source(), is_headless=True, record="run.swarm")
        run.submit([ScenarioCommand("notice", ("traffic",))])
        run.update_recording()
        with disk.installed(), suppress(FileError):
            run.start_over([])
        run.recorder.file.close()
        files = contents(folder)
        assert files.pop("run.1.swarm") == b"old\n" and files.keys() <= {"run.swarm", "run.2.swarm"}
        assert any("traffic" in str(read(name).branches[0].commands) for name in files)
        assert disk.has_failed or len(files) == 2


@pytest.mark.parametrize("has_traffic", [False, True])
def test_real_traffic_is_under_its_name_at_once_and_a_failure_loses_neither_file(folder, has_traffic):
    fill(folder, {"run.swarm": b"old\n"})
    source = ShortSource(has_traffic=has_traffic, error=SwarmscopeError("failed"))
    record(source)
    assert source.seen["run.swarm"].startswith(b"swarmscope recording") == has_traffic
    files = contents(folder)
    assert files.pop("run.swarm") == b"old\n"
    assert [(name, read(name).whole) for name in files] == [("run-failed.swarm", True)] * has_traffic


# State, settings and the cache


@pytest.mark.parametrize(
    "save",
    [
        lambda name: remember_run(Session(name, {}, 1), name),
        lambda name: mark_completed(name, "first"),
        lambda name: BookmarkWriter(Session(name, seed=7, tutorial="first")).save(Bookmark(1, 0), "run.swarm"),
        lambda name: SavedLayouts().save(name, "small", SavedLayout("hero")),
    ],
    ids=["recent runs", "progress", "bookmarks", "layouts"],
)
def test_a_failed_write_leaves_the_state_files(save, monkeypatch):
    save("gossip")
    old = contents(state_directory())
    for disk in failing_disks():
        warnings = []
        monkeypatch.setattr(state, "listeners", [lambda text, title, warnings=warnings: warnings.append(title)])
        with disk.installed():
            save("raft")
        assert (contents(state_directory()) == old) == disk.has_failed == (warnings == ["State file not saved"])


@either_failure
def test_a_failed_write_leaves_the_settings(interruption):
    save_theme("nord")
    old = contents(settings_file().parent)
    for disk in failing_disks(interruption):
        with disk.installed(), suppress(FileError, KeyboardInterrupt):
            save_theme("monokai")
        assert (contents(settings_file().parent) == old) == disk.has_failed


def test_a_failed_write_leaves_no_partial_input_file_in_the_cache():
    release = RELEASES / "b20f924f"
    cache = Path.home() / "cache"
    for disk in failing_disks():
        shutil.rmtree(cache, ignore_errors=True)
        with disk.installed(), suppress(SwarmscopeError):
            open_recording(str(release / "recordings/gossip-file.swarm"), Trust(None))
        assert set(contents(cache).values()) <= {(release / "inputs/cities.edges").read_bytes()}
