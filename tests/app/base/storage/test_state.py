"""State files: versions, migrations, failed writes and concurrent instances."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from filelock import FileLock

from app.base.config.settings_file import settings_file
from app.base.storage import state
from app.base.storage.files import FileError, open_for_replacement, replace_file
from app.base.storage.saved_layouts import LAYOUTS, SavedLayout, SavedLayouts
from app.base.storage.state import StateFile, state_directory
from app.runs.live.saving import recent
from app.runs.live.saving.recent import RECENT, autosave_folder, recent_runs, remember_run
from app.runs.live.saving.recording import LiveRecording
from app.runs.live.session import Bookmark, Session
from app.runs.live.tutorials.bookmark import BOOKMARKS, BookmarkWriter, load_bookmark
from app.runs.live.tutorials.progress import PROGRESS, completed_tutorials, mark_completed
from app.ui.application import SwarmscopeApp
from tests.support.app import Clock, open_application, press, toasts
from tests.support.autosave import leave
from tests.support.paths import ROOT

TUTORIAL = Session("gossip", seed=7, tutorial="partition")
WRITERS = {
    RECENT: lambda: remember_run(Session("gossip", {}, 1), "Gossip"),
    PROGRESS: lambda: mark_completed("gossip", "first"),
    BOOKMARKS: lambda: BookmarkWriter(TUTORIAL).save(Bookmark(1, 0), "run.swarm"),
    LAYOUTS: lambda: SavedLayouts().save("gossip", "small", SavedLayout("hero")),
}
NEWER = '{"version": 99, "entries": {"unknown": "format"}}'
each_file = pytest.mark.parametrize("file", WRITERS, ids=lambda file: file.name)


@pytest.fixture
def warnings(monkeypatch):
    heard = []
    monkeypatch.setattr(state, "listeners", [lambda text, title: heard.append(text)])
    return heard


def store(file, text):
    state_directory().mkdir(parents=True, exist_ok=True)
    file.path.write_text(text, encoding="utf-8")


def python(code, *arguments, **options):
    return subprocess.Popen([sys.executable, "-B", "-c", code, *arguments], cwd=ROOT, text=True, **options)


@each_file
def test_a_written_file_has_a_version(file, warnings):
    WRITERS[file]()
    assert json.loads(file.path.read_text())["version"] == file.version
    assert file.read() and not warnings


@each_file
def test_a_newer_file_is_reported_and_left_unchanged(file, warnings):
    store(file, NEWER)
    assert file.read() is None
    WRITERS[file]()
    assert file.path.read_text() == NEWER
    assert not list(state_directory().glob("*.damaged"))
    [warning] = set(warnings)
    assert warning.startswith(f"{file.path} was written by a newer release") and "Upgrade" in warning


@pytest.mark.integration
def test_a_newer_list_of_runs_deletes_no_autosave(monkeypatch):
    for seed in (1, 2):
        leave(seed, "crash a-03")
    store(RECENT, NEWER)
    monkeypatch.setattr(recent, "KEPT", 1)
    leave(3, "crash a-03")
    assert len(list(autosave_folder().iterdir())) == 3
    assert {run.seed for run in recent_runs()} == {1, 2, 3}


@pytest.mark.integration
@pytest.mark.uses("auction")
async def test_the_application_reports_a_newer_file_once():
    store(PROGRESS, NEWER)
    app = SwarmscopeApp(clock=Clock())
    async with open_application(app) as pilot:
        await press(pilot, "down", "up")
        [shown] = toasts(app)
        assert "progress.json was written by a newer release" in shown


@pytest.mark.parametrize(
    ("stored", "expected"),
    [
        ('["a"]', {"a": 2}),
        ('{"version": 1, "data": ["a"]}', {"a": 2}),
        ('{"version": 2, "data": {"a": 5}}', {"a": 6}),
        ('{"version": 3, "data": {"a": 5}}', {"a": 5}),
    ],
)
def test_migrations_run_in_order_from_the_stored_version(stored, expected):
    migrations = [lambda names: dict.fromkeys(names, 1), lambda counts: {name: n + 1 for name, n in counts.items()}]
    file = StateFile("example.json", dict[str, int], migrations)
    store(file, stored)
    assert file.read() == expected
    assert file.update(lambda data: {**data, "b": 0})
    assert json.loads(file.path.read_text()) == {"version": 3, "data": {**expected, "b": 0}}


def test_a_lock_that_is_never_released_gives_a_warning(warnings, monkeypatch):
    mark_completed("gossip", "first")
    monkeypatch.setattr(state, "LOCK_TIMEOUT", 0)
    with FileLock(state_directory() / state.LOCK_FILE):
        mark_completed("pow", "fork")
        assert completed_tutorials() == {"gossip first"}
    [warning] = warnings
    assert "state.lock is locked by another Swarmscope process" in warning


@pytest.mark.integration
def test_concurrent_instances_lose_nothing():
    code = """
import sys
from app.runs.live.tutorials.progress import mark_completed
from app.runs.live.saving.recent import remember_run
from app.runs.live.session import Session
print(flush=True)
sys.stdin.read()
for seed in range(20):
    remember_run(Session(sys.argv[1], {}, seed), "title")
    mark_completed(sys.argv[1], str(seed))
"""
    names = ("gossip", "pow")
    with (
        python(code, names[0], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as one,
        python(code, names[1], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as other,
    ):
        for process in (one, other):
            process.stdout.readline()
        for process in (one, other):
            process.stdin.close()
    expected = {f"{name} {seed}" for name in names for seed in range(20)}
    assert {f"{run.scenario} {run.seed}" for run in recent_runs()} == expected
    assert completed_tutorials() == expected


@pytest.mark.integration
def test_two_instances_that_choose_the_same_file_name_both_keep_their_run(monkeypatch):
    leave(1, "crash a-03")
    [taken] = autosave_folder().iterdir()
    stale, free_name = [str(taken)], LiveRecording.unused_file_name
    monkeypatch.setattr(LiveRecording, "unused_file_name", lambda *given: stale.pop() if stale else free_name(*given))
    leave(1, "crash a-04")
    assert sorted(Path(run.file).name for run in recent_runs()) == ["gossip-1-2.swarm", "gossip-1.swarm"]


@pytest.mark.parametrize("steps", [(4, 2), (2, 4)])
def test_of_two_instances_the_later_tutorial_step_is_kept(steps):
    writers = [BookmarkWriter(TUTORIAL), BookmarkWriter(TUTORIAL)]
    for writer, step in zip(writers, steps, strict=True):
        writer.save(Bookmark(step, 0), f"{step}.swarm")
    saved = load_bookmark("gossip", "partition")
    assert (saved.step, saved.file) == (4, "4.swarm")


def test_a_tutorial_that_another_instance_completed_gets_no_bookmark():
    slow, fast = BookmarkWriter(TUTORIAL), BookmarkWriter(TUTORIAL)
    mark_completed("gossip", "partition")
    fast.clear()
    slow.save(Bookmark(2, 0), "run.swarm")
    assert load_bookmark("gossip", "partition") is None


def test_the_user_can_repeat_a_tutorial_and_go_back_in_it():
    mark_completed("gossip", "partition")
    for step in (4, 2):
        BookmarkWriter(TUTORIAL).save(Bookmark(step, 0), "run.swarm")
        assert load_bookmark("gossip", "partition").step == step


def test_a_restarted_tutorial_replaces_the_bookmark_of_the_run_before():
    before = BookmarkWriter(TUTORIAL)
    restarted = BookmarkWriter(Session("gossip", seed=7, tutorial="partition", ignores_bookmark=True))
    before.save(Bookmark(4, 0), "run.swarm")
    restarted.save(Bookmark(1, 0), "run-2.swarm")
    assert load_bookmark("gossip", "partition").step == 1


@pytest.mark.integration
def test_failed_writes_keep_the_old_files_and_name_them():
    mark_completed("gossip", "first")
    replace_file(settings_file(), b'[keys]\ncrash = "X"\n')
    before = {path: path.read_bytes() for path in Path.home().rglob("*") if path.is_file()}
    code = """
import resource
from app.base.storage import state
from app.base.storage.files import FileError
from app.runs.live.tutorials.progress import mark_completed
from app.ui.settings.settings import save_theme
resource.setrlimit(resource.RLIMIT_FSIZE, (0, 0))
state.listeners.append(lambda text, title: print(text))
mark_completed("pow", "fork")
try:
    save_theme("nord")
except FileError as error:
    print(error)
"""
    output, _ = python(code, stdout=subprocess.PIPE).communicate()
    assert output.splitlines() == [
        f"{path} cannot be written: File too large" for path in (PROGRESS.path, settings_file())
    ]
    assert {path: path.read_bytes() for path in Path.home().rglob("*") if path.is_file()} == before


@pytest.mark.posix
def test_replacing_a_file_keeps_its_link_and_permissions(tmp_path):
    target, link = tmp_path / "dotfile", tmp_path / "link"
    target.write_text("old")
    target.chmod(0o600)
    link.symlink_to(target)
    replace_file(link, b"new")
    assert (link.is_symlink(), target.read_text(), target.stat().st_mode & 0o777) == (True, "new", 0o600)


def test_an_interrupted_replacement_leaves_only_the_old_file(tmp_path):
    path = tmp_path / "file"
    path.write_text("old")
    with pytest.raises(KeyboardInterrupt), open_for_replacement(path) as file:
        file.write(b"new")
        raise KeyboardInterrupt
    assert (path.read_text(), list(tmp_path.iterdir())) == ("old", [path])


@pytest.mark.posix
def test_only_regular_files_are_replaced(tmp_path):
    os.mkfifo(tmp_path / "pipe")
    with pytest.raises(FileError, match="pipe cannot be written: it is not a regular file"):
        replace_file(tmp_path / "pipe", b"")
