"""Decide whether a recording may run the Python file that it names.

A recording alone never causes code to run. The user must name the file, keep it in a trusted folder, or confirm.
"""

import os
import sys
from collections.abc import Callable, Collection
from pathlib import Path

import click

from app.base.system.platforms import is_terminal, spellings_of_stored_path
from app.runs.recordings.recording import RecordingError
from app.runs.recordings.source import is_same_source
from engine.base.errors import SwarmscopeError, abbreviate
from engine.base.printable import clean
from engine.declarations.scenario import Scenario
from scenarios.registry import BUILT_IN, find, is_file_name, load_file, read_file

MAX_NAME_LENGTH = 200  # Longer names are truncated in messages.


class Trust:
    """Finds the scenario of a recording, and loads a custom one only with the user's consent.

    `scenario_file` is the scenario that the user named, and `folders` are the trusted folders. `allow_changed` accepts
    a file that has changed since the recording. `ask` prompts the user, or is None without a terminal.
    """

    def __init__(
        self,
        scenario_file: str | None = None,
        folders: Collection[str] = (),
        *,
        allow_changed: bool = False,
        ask: Callable[[str], bool] | None = None,
        command: str = "replay",
    ) -> None:
        self._scenario_file = scenario_file
        self._folders = folders
        self._allow_changed = allow_changed
        self._ask = ask
        self._command = command

    def find(self, recording: str, name: str, source: str) -> tuple[type[Scenario], str]:
        """Return the scenario class and the name under which it was found.

        `name` and `source` are the scenario name and source hash stored in the file `recording`. Raises RecordingError
        if the scenario may not run, and ScenarioError if it does not exist.
        """
        if not is_file_name(name):
            if self._scenario_file not in (None, name):
                raise RecordingError(
                    f"{recording} is a recording of {_printable_name(name)}, "
                    f"not of {_printable_name(self._scenario_file or '')}"
                )
            return find(name), name
        path = (
            self._scenario_file
            if self._scenario_file is not None
            else self._require_trust(recording, _resolve(name, recording))
        )
        if path in BUILT_IN:
            raise RecordingError(f"{recording} uses the file {_printable_name(name)}, not the built-in scenario {path}")
        code = read_file(Path(path))
        file_names = (Path(name).name, Path(path).resolve().name)
        if not self._allow_changed and not is_same_source(code, file_names, source):
            raise RecordingError(
                f"{recording} was made by another version of the scenario {_printable_name(path)}; "
                f"{self._command} --allow-changed runs the current version"
            )
        return load_file(Path(path), code), path  # Run the bytes that were hashed, even if the file has changed since.

    def _require_trust(self, recording: str, name: str) -> str:
        if not os.path.exists(name):  # noqa: PTH110 - may be any text
            raise RecordingError(
                f"{recording} uses the scenario file {_printable_name(name)}, which does not exist; "
                f"give its location with {self._command} … --scenario FILE"
            )
        if self._is_in_a_trusted_folder(name):
            return name
        if self._ask is not None and self._ask(
            f"{recording} uses the scenario file {_printable_name(name)}. Run that file?"
        ):
            return name
        raise RecordingError(
            f"{recording} uses the scenario file {_printable_name(name)}, which is not trusted; name the "
            f"file with {self._command} … --scenario FILE, or add its folder to [trust] folders in settings.toml"
        )

    def _is_in_a_trusted_folder(self, name: str) -> bool:
        try:
            file = Path(os.path.realpath(name))
        except OSError, ValueError:  # The path contains NUL or a symlink loop.
            return False
        return any(file.is_relative_to(os.path.realpath(folder)) for folder in self._folders)


def has_changed(name: str, recording: str, source: str) -> bool:
    """Return whether the scenario file `name`, which `recording` stores, exists and lacks the hash `source`."""
    path = Path(_resolve(name, recording))
    try:
        return not is_same_source(read_file(path), (Path(name).name, path.resolve().name), source)
    except SwarmscopeError:
        return False


def _resolve(name: str, recording: str) -> str:
    """Resolve the scenario path `name` relative to the recording's folder, or else to the working directory."""
    spellings = spellings_of_stored_path(name)
    folder = os.path.dirname(recording)  # noqa: PTH120 - may be any text
    beside = [os.path.normpath(os.path.join(folder, spelling)) for spelling in spellings]  # noqa: PTH118
    return next(filter(os.path.exists, [*beside, *spellings]), name)


def can_ask() -> bool:
    """Return whether there is a terminal at which to prompt the user."""
    return is_terminal(sys.stdin) and is_terminal(sys.stderr)


def ask(question: str) -> bool:
    """Ask the user a yes/no question at the terminal. The default is no."""
    return click.confirm(clean(question), default=False, err=True)


def _printable_name(name: str) -> str:
    return clean(abbreviate(name, MAX_NAME_LENGTH))
