"""Reads the lines of standard input without blocking for longer than a timeout."""

import os
import select
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from queue import Empty, SimpleQueue
from threading import Thread

from app.base.system.platforms import IS_WINDOWS

READ_BYTES = 65_536
HANDOVER_S = 0.25  # for a thread to pass on input that is already there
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
        except OSError, ValueError:
            self._read = None
        else:
            self._read = _ThreadedInput(descriptor).read if IS_WINDOWS else partial(_read_when_ready, descriptor)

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
    return os.read(descriptor, READ_BYTES) if select.select([descriptor], [], [], timeout)[0] else None


class _ThreadedInput:
    """Reads in a thread, because `select` takes only sockets on Windows."""

    def __init__(self, descriptor: int) -> None:
        self._chunks: SimpleQueue[bytes] = SimpleQueue()
        self._has_waited = False
        Thread(target=self._read_to_end, args=(os.dup(descriptor),), daemon=True).start()

    def read(self, timeout: float) -> bytes | None:
        """Return the next chunk. Commands that were piped in arrive before the run starts, as they do with `select`."""
        try:
            return self._chunks.get(timeout=timeout if self._has_waited else max(timeout, HANDOVER_S))
        except Empty:
            self._has_waited = True
            return None

    def _read_to_end(self, descriptor: int) -> None:
        # Unlike `os.read`, this gives UTF-8 for a console. A buffer would be locked when the program exits.
        with suppress(OSError), open(descriptor, "rb", buffering=0) as stream:
            while chunk := stream.read(READ_BYTES):
                self._chunks.put(chunk)
        self._chunks.put(b"")
