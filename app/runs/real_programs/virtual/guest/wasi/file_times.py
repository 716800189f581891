"""Gives a module's files the times of its virtual clock."""

from __future__ import annotations

import errno
import os
from collections.abc import Callable
from pathlib import Path

from app.runs.real_programs.virtual.guest.wasi.memory import os_error

SET_ACCESS, ACCESS_NOW, SET_MODIFICATION, MODIFICATION_NOW = 1, 2, 4, 8  # `fstflags`


class FileTimes:
    """`clock` returns the wall clock in ns. A file is a path or a descriptor of the system. Raises OSError.

    The real file holds the time of modification, which therefore survives a crash. The system changes the real time of
    access itself, so that time is the time of modification unless this process has set it.
    """

    def __init__(self, clock: Callable[[], int]) -> None:
        self._clock = clock
        self._access_times: dict[int, int] = {}  # by inode

    def of(self, status: os.stat_result) -> tuple[int, int, int]:
        """Return the times of the last access, modification and change of status."""
        return self._access_times.get(status.st_ino, status.st_mtime_ns), status.st_mtime_ns, status.st_mtime_ns

    def touch(self, *files: Path | int) -> None:
        """Record that the content of `files` has just changed."""
        now = self._clock()
        for file in files:
            os.utime(file, ns=(now, now))

    def create(self, path: Path) -> None:
        """Record that `path` is new. It may have the inode of a file that was removed."""
        self._access_times.pop(path.stat().st_ino, None)
        self.touch(path, path.parent)

    def set(self, file: Path | int, access: int, modification: int, flags: int) -> None:
        """Set the times that `flags` select."""
        if any(flags & both == both for both in (SET_ACCESS | ACCESS_NOW, SET_MODIFICATION | MODIFICATION_NOW)):
            raise os_error(errno.EINVAL)
        status, now = os.stat(file), self._clock()  # noqa: PTH116 - it may be a descriptor
        if flags & (SET_MODIFICATION | MODIFICATION_NOW):
            os.utime(file, ns=(now, modification if flags & SET_MODIFICATION else now))
        kept = self.of(status)[0]
        self._access_times[status.st_ino] = access if flags & SET_ACCESS else now if flags & ACCESS_NOW else kept
