"""A run that the user returns to continues its recording, but never overwrites another file."""

from pathlib import Path

import pytest

from app.base.storage.files import replace_file
from app.runs.live.launch import start_session
from app.runs.live.saving.autosave import Autosave
from app.runs.live.saving.recent import autosave_folder, recent_runs
from app.runs.live.saving.recording import LiveRecording
from app.runs.live.session import Session
from engine.base.commands.grammar import parse
from tests.support.app import SMALL, Clock

OTHER = b"another recording\n"


def open_changed_run(file):
    """Return the driver and the autosave of a run with a crash, and its file: `file`, or else the autosaved one."""
    session = Session("gossip", SMALL, 7, paused=True)
    driver = start_session(session, Clock())
    recording = LiveRecording(driver, session, pytest.fail)
    autosave = Autosave(driver, session, recording)
    driver.observers.append(autosave.start_if_changed)
    driver.apply(parse("crash a-02"))
    if file:
        autosave.save_as(str(file))
    return driver, autosave, Path(recording.file)


def test_an_unchanged_file_is_continued(tmp_path):
    driver, autosave, file = open_changed_run(tmp_path / "run.swarm")
    autosave.close()
    assert autosave.reopen() == ""
    driver.apply(parse("crash a-03"))
    autosave.close()
    assert "crash a-03" in file.read_text(encoding="utf-8")


@pytest.mark.posix
@pytest.mark.parametrize("is_saved", [True, False])
@pytest.mark.parametrize("change", ["replaced while open", "replaced", "edited", "removed"])
def test_a_changed_file_is_left_and_the_run_is_autosaved(change, is_saved, tmp_path):
    driver, autosave, file = open_changed_run(tmp_path / "run.swarm" if is_saved else None)
    if change == "replaced while open":
        replace_file(file, OTHER)
    autosave.close()
    if change == "replaced":
        replace_file(file, OTHER)
    elif change == "edited":
        file.write_bytes(OTHER)
    elif change == "removed":
        file.unlink()
    has_moved_already = change == "replaced while open" and not is_saved
    assert autosave.reopen().startswith(f"{file.name} was changed or removed") != has_moved_already
    driver.apply(parse("crash a-03"))
    autosave.close()
    autosaved = Path(recent_runs()[0].file)
    assert autosaved.parent == autosave_folder().resolve()
    assert "crash a-02" in autosaved.read_text() and "crash a-03" in autosaved.read_text()
    if change != "removed":
        assert file.read_bytes() == OTHER
    elif is_saved:
        assert not file.exists()
