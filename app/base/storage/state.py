"""Versioned JSON files in the state directory, shared by all running instances.

A file holds `{"version": N, "data": ...}`. Releases before 0.2.0 wrote the data of version 1 without this envelope.
A problem with a state file never stops the program: it is reported to `listeners`, and no data is overwritten.
"""

import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import msgspec
from platformdirs import user_state_path

from app.base.storage.files import FileError, replace_file, unused_file_name
from app.base.system.platforms import IS_BROWSER
from app.program import PROGRAM
from scenarios.inputs.text import MEGABYTE, FileType, read_bytes

STATE_FILE = FileType("state file", 500 * MEGABYTE)
LOCK_FILE = "state.lock"
LOCK_TIMEOUT = 10  # seconds

listeners: list[Callable[[str, str], None]] = []
"""Each is called with the text and the title of every warning about a state file."""


class _NewerVersionError(FileError):
    """The file was written by a newer release."""


class _DamagedError(FileError):
    """The file is not valid JSON of the expected type."""


def state_directory() -> Path:
    """Return the directory of the state files."""
    return user_state_path(PROGRAM)


class StateFile[T]:
    """A state file whose data has the type `kind`.

    To change the format, append a function to `migrations`. The first converts the decoded JSON data of version 1 to
    version 2, the second converts version 2 to version 3, and so on.
    """

    def __init__(self, name: str, kind: type[T], migrations: Sequence[Callable[[Any], Any]] = ()) -> None:
        self.name = name
        self.version = len(migrations) + 1
        self._kind = kind
        self._migrations = migrations

    @property
    def path(self) -> Path:
        """The location of the file."""
        return state_directory() / self.name

    def read(self) -> T | None:
        """Return the data, or None if the file is missing or cannot be used."""
        try:
            try:
                return self._load()
            except _DamagedError:
                with _lock_state_directory():  # another instance may have replaced the file since
                    return self._load_or_set_aside()
        except FileError as error:
            _report_error(error, "State file not loaded")
            return None

    def update(self, change: Callable[[T | None], T]) -> bool:
        """Replace the data with `change(data)` and return True on success. No other instance can write in between."""
        try:
            with _lock_state_directory():
                before = self._load_or_set_aside()
                after = change(before)
                if after != before:
                    replace_file(self.path, self._encode(after))
        except FileError as error:
            _report_error(error, "State file not saved")
            return False
        return True

    def _encode(self, data: T) -> bytes:
        try:
            return msgspec.json.encode({"version": self.version, "data": data})
        except (TypeError, ValueError) as error:
            raise FileError(f"{self.path} cannot be written: {error}") from None

    def _load(self) -> T | None:
        if not os.path.isfile(self.path):  # noqa: PTH113 - Path.is_file raises for an unreadable directory
            return None
        content = read_bytes(self.path, STATE_FILE)
        try:
            version, data = self._unwrap(msgspec.json.decode(content))
            for migrate in self._migrations[version - 1 :]:
                data = migrate(data)
            return msgspec.convert(data, self._kind, str_keys=True)
        except msgspec.MsgspecError, ValueError, TypeError, LookupError, AttributeError, RecursionError:
            raise _DamagedError(f"{self.path} is damaged") from None

    def _unwrap(self, document: Any) -> tuple[int, Any]:
        """Return the version and the data of a decoded file."""
        if not isinstance(document, dict) or "version" not in document:
            return 1, document
        version = document["version"]
        if version not in range(1, self.version + 1):
            raise _NewerVersionError(
                f"{self.path} was written by a newer release of Swarmscope (file version {version!r}; this release "
                f"reads up to {self.version}). It is left unchanged. Upgrade Swarmscope to use it."
            )
        return version, document["data"]

    def _load_or_set_aside(self) -> T | None:
        """Load the file, or rename it to NAME.damaged if it is damaged. The caller holds the lock."""
        try:
            return self._load()
        except _DamagedError:
            pass
        try:
            backup = self.path.rename(unused_file_name(str(self.path), ".damaged"))
        except OSError as error:
            raise FileError(f"{self.path} is damaged and cannot be renamed: {error.strerror}") from None
        _warn(f"{self.name} could not be read. Its contents were moved to {backup}.", "Damaged state file")
        return None


@contextmanager
def _lock_state_directory() -> Iterator[None]:
    """Hold the lock on the state directory. Raises FileError if it cannot be acquired."""
    if IS_BROWSER:  # Each tab has a file system of its own.
        yield
        return
    from filelock import FileLock, Timeout  # slow to import, and only needed for writing

    path = state_directory() / LOCK_FILE
    lock = FileLock(path, timeout=LOCK_TIMEOUT)
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        lock.acquire(poll_interval=0.01)
    except Timeout:
        raise FileError(f"{path} is locked by another Swarmscope process; resume or end that process") from None
    except OSError as error:
        raise FileError(f"{path} cannot be written: {error.strerror}") from None
    try:
        yield
    finally:
        with suppress(OSError):
            lock.release()


def _report_error(error: FileError, title: str) -> None:
    _warn(str(error), "File from a newer release" if isinstance(error, _NewerVersionError) else title)


def _warn(text: str, title: str) -> None:
    for listener in listeners:
        listener(text, title)
