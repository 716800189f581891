"""Opens a recording that the user dropped on the page, or chose in the file picker."""

from collections.abc import Collection
from pathlib import Path

from msgspec.structs import replace

from app.base.storage.files import replace_file, shell_quote, unused_file_name
from app.base.system.platforms import needs_terminal
from app.program import PROGRAM
from app.runs.live.replays import replay_session
from app.runs.live.saving.recent import autosave_folder, recent_runs
from app.runs.live.session import Session
from app.runs.recordings.loader import open_recording
from app.runs.recordings.recording import RecordingError
from app.runs.recordings.source import is_same_source
from app.runs.recordings.trust import Trust
from engine.declarations.scenario import Scenario
from scenarios.registry import WATCH_SCENARIOS, find, is_file_name, read_file


class _SiteTrust(Trust):
    """Allows the built-in scenarios and the site's own, which it knows by their hash or else by their file name."""

    def __init__(self, scenario_files: Collection[str]) -> None:
        super().__init__()
        self._files = scenario_files

    def find(self, recording: str, name: str, source: str) -> tuple[type[Scenario], str]:
        if not is_file_name(name):
            return super().find(recording, name, source)
        file_name = name.replace("\\", "/").rpartition("/")[2]
        same_source = [file for file in self._files if is_same_source(read_file(Path(file)), [file_name], source)]
        if not same_source and file_name not in self._files:
            command = f"{PROGRAM} replay {shell_quote(Path(recording).name)} --scenario FILE"
            raise RecordingError(needs_terminal("A scenario file that this site does not include", command))
        file = same_source[0] if same_source else file_name
        return find(file), file


def open_dropped_recording(file: str, scenario_files: Collection[str]) -> Session:
    """Return the session that plays `file`. `scenario_files` are the site's own. Raises SwarmscopeError."""
    recording, branch = open_recording(file, _SiteTrust(scenario_files))
    saved = "" if recording.kind.name in WATCH_SCENARIOS else _copy_to_saved_runs(Path(file))
    return replace(replay_session(recording, branch, file), file=saved)


def _copy_to_saved_runs(file: Path) -> str:
    """Copy `file` to the autosave folder, which survives a reload, and return the path of the copy.

    A file that was opened before keeps its copy.
    """
    content = file.read_bytes()
    for run in recent_runs():
        if run.file_name == file.name and Path(run.file).read_bytes() == content:
            return run.file
    copy = unused_file_name(str(autosave_folder() / file.stem), ".swarm")
    replace_file(Path(copy), content)
    return copy
