"""Reads the lines of standard input without blocking for longer than a timeout."""

from __future__ import annotations

import os
import select
import sys
import time
from collections.abc import Callable, Iterator
from functools import partial
from queue import Empty, SimpleQueue
from threading import Thread

from app.platforms import IS_WINDOWS, is_terminal

READ_BYTES = 65_536
END_OF_INPUT_KEYS = "Ctrl+Z and Enter" if IS_WINDOWS else "Ctrl+D"

Read = Callable[[float], bytes | None]
"""Waits for input for at most the given seconds. Returns it, or b"" at its end, or None after the timeout."""


class LineReader:
    """Reads lines from standard input."""

    def __init__(self) -> None:
        self._partial_line = b""
        self._read: Read | None
        try:
            descriptor = sys.stdin.fileno()
        except (OSError, ValueError):
            self._read = None
        else:
            is_console = IS_WINDOWS and is_terminal(sys.stdin)
            self._read = _Console(descriptor).read if is_console else partial(_read_when_ready, descriptor)

    @property
    def has_ended(self) -> bool:
        """Whether standard input is closed or unavailable."""
        return self._read is None

    def read_lines(self, timeout: float) -> Iterator[str]:
        """Yield the available lines, waiting up to `timeout` seconds for input."""
        if self.has_ended:
            time.sleep(timeout)
        while self._read is not None and (data := self._read(timeout)) is not None:
            timeout = 0.0
            if not data:
                self._read = None
                data = b"\n" if self._partial_line else b""  # The last line may lack a newline.
            *complete_lines, self._partial_line = (self._partial_line + data).split(b"\n")
            # PowerShell may put a byte order mark before what it pipes.
            yield from [line.decode("utf-8-sig", "replace").strip() for line in complete_lines]


def _read_when_ready(descriptor: int, timeout: float) -> bytes | None:
    if sys.platform == "win32":  # where `select` takes only sockets
        from app.windows import is_readable

        if not is_readable(descriptor):
            time.sleep(timeout)
        is_ready = is_readable(descriptor)
    else:
        is_ready = bool(select.select([descriptor], [], [], timeout)[0])
    return os.read(descriptor, READ_BYTES) if is_ready else None


class _Console:
    """Reads a Windows console in a thread, because a console cannot tell whether the user has finished a line."""

    def __init__(self, descriptor: int) -> None:
        self._chunks: SimpleQueue[bytes] = SimpleQueue()
        Thread(target=self._read_to_end, args=(descriptor,), daemon=True).start()

    def read(self, timeout: float) -> bytes | None:
        try:
            return self._chunks.get(timeout=timeout)
        except Empty:
            return None

    def _read_to_end(self, descriptor: int) -> None:
        try:
            # Unlike `os.read`, this gives UTF-8. A buffer would be locked when the program exits.
            with open(descriptor, "rb", buffering=0, closefd=False) as console:
                while chunk := console.read(READ_BYTES):
                    self._chunks.put(chunk)
        finally:
            self._chunks.put(b"")
