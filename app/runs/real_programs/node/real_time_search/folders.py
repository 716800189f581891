"""Working folders that keep the files of one cluster from those of the others."""

import subprocess
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Self

from app.runs.real_programs.realtime.processes import start_guardian


class WorkingFolders:
    """Makes temporary folders with a link to each entry of the current folder. Use it as a context manager.

    Relative paths work there as usual, but new files are private. A guardian removes all folders when Swarmscope ends.
    """

    def __init__(self) -> None:
        current = Path.cwd()
        self._entries = _list_entries(current)
        root = Path(tempfile.mkdtemp(prefix="swarmscope-"))
        self._guardian, self._channel = start_guardian(["cat"], stderr=subprocess.DEVNULL, folder=root)
        self._parent = root
        for ancestor in reversed(current.parents):  # for paths that start with `..`
            self._parent = Path(tempfile.mkdtemp(dir=self._parent))
            _link(_list_entries(ancestor), self._parent)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self._channel.close()
        self._guardian.communicate()

    @contextmanager
    def new_folder(self) -> Iterator[Path]:
        """Yield a new working folder, and remove it afterwards."""
        with tempfile.TemporaryDirectory(dir=self._parent, ignore_cleanup_errors=True) as folder:
            _link(self._entries, Path(folder))
            yield Path(folder)


def _list_entries(folder: Path) -> list[Path]:
    with suppress(PermissionError):
        return list(folder.iterdir())
    return []


def _link(entries: Iterable[Path], folder: Path) -> None:
    for entry in entries:
        (folder / entry.name).symlink_to(entry)
