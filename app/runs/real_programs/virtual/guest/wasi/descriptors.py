"""The streams, files and directories behind the file descriptors of a module."""

from __future__ import annotations

import errno
import os
import stat
from collections.abc import Callable
from pathlib import Path

from app.runs.real_programs.virtual.guest.wasi.memory import os_error

UNKNOWN_TYPE, DIRECTORY, REGULAR_FILE = 0, 3, 4  # WASI has no type for pipes.
APPEND, NONBLOCKING = 1, 4
MAX_FILE_BYTES = 1 << 30
MAX_BUFFERED_BYTES = 1 << 16


def file_type(status: os.stat_result) -> int:
    return DIRECTORY if stat.S_ISDIR(status.st_mode) else REGULAR_FILE if stat.S_ISREG(status.st_mode) else UNKNOWN_TYPE


class Descriptor:
    """An open stream, file or directory. What it cannot do raises OSError."""

    type = UNKNOWN_TYPE
    flags = 0

    @property
    def is_readable(self) -> bool:
        """Whether a read would not wait."""
        return True

    def read(self, size: int) -> bytes:
        raise os_error(errno.EBADF)

    def write(self, data: bytes | memoryview) -> None:
        raise os_error(errno.EBADF)

    def close(self) -> None:
        """Release what it holds."""


class InputStream(Descriptor):
    """Standard input. A read without input calls `wait` in blocking mode, and otherwise `count_poll`."""

    def __init__(self, wait: Callable[[], None], count_poll: Callable[[], None], *, is_blocking: bool) -> None:
        self.flags = 0 if is_blocking else NONBLOCKING
        self.unread = bytearray()
        self._wait = wait
        self._count_poll = count_poll

    @property
    def is_readable(self) -> bool:
        return bool(self.unread)

    def read(self, size: int) -> bytes:
        while size and not self.unread:
            if self.flags & NONBLOCKING:
                self._count_poll()
                raise os_error(errno.EAGAIN)
            self._wait()
        data = bytes(self.unread[:size])
        del self.unread[:size]
        return data


class OutputStream(Descriptor):
    """Standard output or error. It collects the writes of a turn, to save system calls."""

    def __init__(self, pipe: int) -> None:
        self._pipe = pipe
        self._unsent = bytearray()

    def write(self, data: bytes | memoryview) -> None:
        self._unsent += data
        if len(self._unsent) > MAX_BUFFERED_BYTES:
            self.flush()

    def take(self) -> bytes:
        """Remove and return what has not been sent through the pipe."""
        data = bytes(self._unsent)
        self._unsent.clear()
        return data

    def flush(self) -> None:
        while self._unsent:
            del self._unsent[: os.write(self._pipe, self._unsent)]


class OpenFile(Descriptor):
    """A regular file, opened by the system as `number`."""

    type = REGULAR_FILE

    def __init__(self, number: int, flags: int) -> None:
        self.number = number
        self.flags = flags

    def read(self, size: int) -> bytes:
        return os.read(self.number, size)

    def write(self, data: bytes | memoryview) -> None:
        position = os.lseek(self.number, 0, os.SEEK_END if self.flags & APPEND else os.SEEK_CUR)
        check_file_size(position + len(data))
        view = memoryview(data)
        while view:
            view = view[os.write(self.number, view) :]

    def close(self) -> None:
        os.close(self.number)


class OpenDirectory(Descriptor):
    """The directory `path`, which lies in the node's folder `root`. Neither path contains a link."""

    type = DIRECTORY

    def __init__(self, root: Path, path: Path) -> None:
        self.root = root
        self.path = path

    def resolve(self, name: str) -> Path:
        """Return the system's path for the module's relative path `name`. Raise OSError if it leaves the folder.

        A module cannot create symbolic links, and nothing else writes to its folder, so the path stays valid.
        """
        if not name or "\0" in name:
            raise os_error(errno.EINVAL if name else errno.ENOENT)
        path = self.path
        for part in Path(name).parts:  # An absolute path starts with the part "/".
            path = path.parent if part == ".." else path / part
            if not path.is_relative_to(self.root) or path.is_symlink():
                raise os_error(errno.EPERM)
        return path


def check_file_size(size: int) -> None:
    if size > MAX_FILE_BYTES:
        raise os_error(errno.EFBIG)
