"""Records the run on the live screen while it is in progress."""

from collections.abc import Callable
from contextlib import suppress
from hashlib import file_digest
from pathlib import Path
from tempfile import gettempdir

from app.base.storage.files import FileError, unused_file_name
from app.base.storage.state import state_directory
from app.runs.exercises.names import is_exercise_file
from app.runs.live.pacing.driver import Driver
from app.runs.live.saving.recent import autosave_folder
from app.runs.live.session import Session
from app.runs.recordings.header import RecordingHeader
from app.runs.recordings.recorder import Recorder
from engine.base.errors import SwarmscopeError
from engine.base.printable import clean
from scenarios.registry import WATCH_SCENARIOS


class LiveRecording:
    """Keeps a recording of the run of `driver` up to date. A write error stops it, and is passed to `on_error`."""

    def __init__(self, driver: Driver, session: Session, on_error: Callable[[str], None]) -> None:
        self._driver = driver
        self._session = session
        self._on_error = on_error
        tutorial = Path(session.tutorial).name if is_exercise_file(session.tutorial) else session.tutorial
        self.header = RecordingHeader(
            session.scenario, driver.runs.scenario, session.run_params, driver.sim.seed, tutorial=clean(tutorial)
        )
        self._recorder: Recorder | None = None
        self._closed_digest: bytes | None = None  # of `file` when its recording stopped
        self._is_finished = False
        self._has_had_internal_error = False
        self._continued_file = _continued_autosave(session)
        self._continued_digest = _content_digest(self._continued_file)
        self.file = ""
        """The file of the latest recording, or "" if none was started."""
        driver.observers.append(self.update)

    @property
    def is_active(self) -> bool:
        return self._recorder is not None

    @property
    def is_displaced(self) -> bool:
        """Whether another process has replaced or deleted the file while it is being recorded."""
        return self._recorder is not None and not self._recorder.file.is_in_place

    @property
    def holds_traffic(self) -> bool:
        """Whether the run is one of `watch`, which only the user may save."""
        return self._session.scenario in WATCH_SCENARIOS

    @property
    def is_complete(self) -> bool:
        """Whether the recording has ended without a write error, and its file has not changed since."""
        return not self.is_active and self._is_finished and self._is_file_unchanged()

    def _is_file_unchanged(self) -> bool:
        return self._closed_digest is not None and self._closed_digest == _content_digest(self.file)

    def unused_file_name(self, folder: str = "") -> str:
        """Return a name in `folder` for a new recording of this run."""
        stem = f"{Path(self._session.scenario).stem}-{self._driver.sim.seed}"
        return unused_file_name(str(Path(folder, stem)), ".swarm")

    def open_recorder(self, file: str, *, force: bool = False, private: bool = False) -> Recorder:
        """Write the run so far to `file`, and return the recorder for the caller to end. Raises FileError."""
        return Recorder.create_file(file, self._driver.runs.histories, self.header, force=force, private=private)

    def start(self, file: str, *, force: bool = False, private: bool = False) -> None:
        """Write the run so far to `file` and continue there, ending any earlier recording. Raises FileError."""
        recorder = self.open_recorder(file, force=force, private=private)
        self.end()
        self._recorder = recorder
        self.file = file

    def take_over(self) -> bool:
        """Start to record in the autosave that the session continues.

        Return False, and write nothing, if there is none, or if it has changed since the run was opened.
        """
        file = self._continued_file
        if self.file or self._continued_digest is None or self._continued_digest != _content_digest(file):
            return False
        with suppress(FileError):  # On Windows, another instance may have it open.
            self._replace_file(file)
            self.file = file
        return self.is_active

    def resume(self) -> bool:
        """Continue a recording that has ended, in the same file. A write error is passed to `on_error`.

        Return False, and write nothing, if the file is no longer the one that this recording closed.
        """
        if not self.file or self.is_active:
            return True
        if not self._is_file_unchanged():
            return False
        self._try_write(lambda: self._replace_file(self.file))
        return True

    def _replace_file(self, file: str) -> None:
        """Write the run again, and give the new file the name at once, so that it survives a killed process."""
        recorder = self.open_recorder(file, force=True)
        try:
            recorder.file.sync()
            recorder.file.publish(keep_backup=False)
        except FileError:
            recorder.file.close()
            raise
        self._recorder = recorder

    def start_after_error(self) -> str:
        """Start a recording after the first internal error, and return its file.

        Return "" if the run is being recorded already or holds traffic, or if no folder is writable.
        """
        if (
            self.is_active
            or self.holds_traffic
            or self._has_had_internal_error
            or not self._driver.runs.can_be_recorded
        ):
            return ""
        self._has_had_internal_error = True
        for get_folder in (state_directory, gettempdir):
            try:
                folder = Path(get_folder())
                folder.mkdir(parents=True, exist_ok=True)
                self.start(self.unused_file_name(str(folder)), private=True)
            except OSError, SwarmscopeError:
                continue
            return self.file
        return ""

    def update(self) -> None:
        """Write what has happened since the last update."""
        recorder = self._recorder
        if recorder is not None and not self._try_write(recorder.write_updates):
            self._recorder = None
            self._remember_closed_file(recorder)

    def end(self) -> None:
        """Write the final results and close the file."""
        recorder = self._recorder
        self._recorder = None
        if recorder is not None:
            self._is_finished = self._try_write(recorder.finish)
            self._remember_closed_file(recorder)

    def _remember_closed_file(self, recorder: Recorder) -> None:
        """Note what `recorder` has left in its file, unless another process has replaced the file already."""
        self._closed_digest = _content_digest(recorder.file.path) if recorder.file.is_in_place else None

    def _try_write(self, write: Callable[[], None]) -> bool:
        try:
            write()
        except FileError as error:
            self._is_finished = False
            self._on_error(str(error))
            return False
        return True


def _continued_autosave(session: Session) -> str:
    """Return the autosave that `session` continues, or "". A recording that replays differently must stay as it is."""
    replay = session.replay
    if replay is None or not replay.is_continued or session.differences:
        return ""
    return replay.file if Path(replay.file).parent.resolve() == autosave_folder().resolve() else ""


def _content_digest(file: str) -> bytes | None:
    """Return a hash of the content of `file`, or None if it is not a regular file that can be read."""
    path = Path(file)
    try:
        if not path.is_file():  # opening a pipe would block
            return None
        with path.open("rb") as content:
            return file_digest(content, "sha256").digest()
    except OSError:
        return None
