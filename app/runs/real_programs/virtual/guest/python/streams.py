"""Replaces the calls that wait for a file descriptor: reads of pipes, `select`, `poll` and `epoll`.

Standard input is a real pipe that the process fills itself, so any way to read it works, as long as it does not block.
"""

from __future__ import annotations

import builtins
import fcntl
import importlib
import io
import os
import select
import selectors
import socket
import stat
import sys
import termios
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from types import SimpleNamespace
from typing import Any

from app.runs.real_programs.virtual.guest.python.locks import QuietRLock, Waitable
from app.runs.real_programs.virtual.guest.python.scheduler import ThreadScheduler

_REAL_OS, _REAL_SELECT, _real_open = SimpleNamespace(**vars(os)), SimpleNamespace(**vars(select)), io.open
RANDOM_DEVICES = ("/dev/urandom", "/dev/random")


class StandardInputPipe:
    """The pipe behind standard input, and the input that does not fit into it yet."""

    def __init__(self) -> None:
        self._backlog = bytearray()
        self._is_empty = True
        self._reader = self._writer = -1

    def open(self) -> None:
        self._reader, self._writer = os.pipe()
        os.dup2(self._reader, 0)
        os.set_blocking(self._writer, False)

    def feed(self, data: bytes) -> None:
        self._backlog += data
        if self._backlog:
            self._is_empty = False
            with suppress(BlockingIOError):
                del self._backlog[: _REAL_OS.write(self._writer, self._backlog)]

    def count_unread(self) -> int:
        if self._is_empty:
            return 0
        in_pipe = int.from_bytes(fcntl.ioctl(self._reader, termios.FIONREAD, bytes(4)), sys.byteorder)
        self._is_empty = not (in_pipe or self._backlog)
        return in_pipe + len(self._backlog)


def _await_readable(descriptor: int, timeout_s: float | None = None) -> bool:
    """Wait until a read would not block, and return False after the timeout."""
    poller = _REAL_SELECT.poll()
    poller.register(descriptor, select.POLLIN)
    return bool(Waitable.scheduler.wait_for(partial(poller.poll, 0), timeout_s))


def _prepare_read(descriptor: int) -> None:
    _await_readable(descriptor, None if os.get_blocking(descriptor) else 0)


class _PipeIO(io.FileIO):
    def read(self, size: int | None = -1) -> bytes:
        if size is None or size < 0:
            return self.readall()
        _prepare_read(self.fileno())
        return super().read(size)

    def readinto(self, buffer: Any) -> int:
        _prepare_read(self.fileno())
        return super().readinto(buffer)

    def readall(self) -> bytes:
        return io.RawIOBase.readall(self)


class _PipeReader(io.BufferedReader):
    """Lets one thread read at a time. A second one would block on the real lock of the buffer, and keep the turn."""

    def __init__(self, raw: io.RawIOBase) -> None:
        super().__init__(raw)
        lock = QuietRLock()
        for name in ("read", "read1", "readinto", "readinto1", "readline", "peek", "close"):
            setattr(self, name, partial(_call_locked, lock, getattr(super(), name)))


def _call_locked(lock: QuietRLock, method: Callable[..., Any], *arguments: Any) -> Any:
    with lock:
        return method(*arguments)


class _RandomIO(io.RawIOBase):
    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        buffer[:] = os.urandom(len(buffer))
        return len(buffer)


def _is_pipe(file: Any) -> bool:
    try:
        may_be_pipe = isinstance(file, int) or os.fsdecode(file).startswith(("/dev/", "/proc/"))
        return may_be_pipe and stat.S_ISFIFO(os.stat(file).st_mode)  # noqa: PTH116 - it may be a descriptor
    except (OSError, TypeError, ValueError):
        return False


class _Poll:
    """`select.poll`. Its timeout is in ms."""

    def __init__(self) -> None:
        self._real = real = _REAL_SELECT.poll()
        self.register, self.modify, self.unregister = real.register, real.modify, real.unregister

    def poll(self, timeout: float | None = None) -> Any:
        timeout_s = None if timeout is None or timeout < 0 else timeout / 1000
        return Waitable.scheduler.wait_for(partial(self._real.poll, 0), timeout_s)


class _Epoll:
    """`select.epoll`. Asking for its events can consume them, so a thread waits for its descriptor instead."""

    def __init__(self, *arguments: int, **keywords: int) -> None:
        self._real = real = _REAL_SELECT.epoll(*arguments, **keywords)
        self.register, self.modify, self.unregister = real.register, real.modify, real.unregister
        self.fileno, self.close = real.fileno, real.close

    @property
    def closed(self) -> bool:
        return bool(self._real.closed)

    def __enter__(self) -> _Epoll:
        return self

    def __exit__(self, *exception: object) -> None:
        self._real.close()

    def poll(self, timeout: float | None = None, maxevents: int = -1) -> Any:
        _await_readable(self._real.fileno(), None if timeout is None or timeout < 0 else timeout)
        return self._real.poll(0, maxevents)


class StreamFunctions:
    """The functions of `os`, `io` and `select` that may wait for a file descriptor."""

    def __init__(self, scheduler: ThreadScheduler) -> None:
        self._scheduler = scheduler

    def read(self, real: Callable[..., Any], descriptor: int, *arguments: Any) -> Any:
        _prepare_read(descriptor)
        return real(descriptor, *arguments)

    def write(self, descriptor: int, data: Any) -> int:
        """Write like `os.write`, but all of `data` to standard output: how much fits there depends on real time."""
        written, view = 0, memoryview(data).cast("B")
        while True:
            try:
                written += _REAL_OS.write(descriptor, view[written:])
            except BlockingIOError:
                if not _is_output(descriptor):
                    raise
            if written == len(view) or not _is_output(descriptor):
                return written
            _REAL_SELECT.select([], [descriptor], [])

    def select(self, readers: Any, writers: Any, others: Any, timeout: float | None = None) -> Any:
        if timeout is not None and timeout < 0:
            raise ValueError("timeout must be non-negative")
        probe = partial(_REAL_SELECT.select, list(readers), list(writers), list(others), 0)
        self._scheduler.wait_for(lambda: any(probe()), timeout)
        return probe()

    def open(
        self,
        file: Any,
        mode: str = "r",
        buffering: int = -1,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
        closefd: bool = True,
        opener: Any = None,
    ) -> Any:
        if mode == "rb" and file in RANDOM_DEVICES:
            return _RandomIO()
        if not (mode in ("r", "rt", "rb") and _is_pipe(file)):
            return _real_open(file, mode, buffering, encoding, errors, newline, closefd, opener)
        raw = _PipeIO(file, "r", closefd, opener)
        if mode == "rb":
            return _PipeReader(raw) if buffering else raw
        return io.TextIOWrapper(_PipeReader(raw), encoding, errors, newline)


def _is_output(descriptor: int) -> bool:
    return os.path.sameopenfile(descriptor, 1) or os.path.sameopenfile(descriptor, 2)


def _waiting_receive(real: Callable[..., Any]) -> Callable[..., Any]:
    """Return a method of `socket` that waits like `real`. A program may use a socket pair to wake its own threads."""

    def receive(self: socket.socket, *arguments: int) -> Any:
        timeout_s = self.gettimeout()
        if timeout_s != 0 and not _await_readable(self.fileno(), timeout_s):
            raise TimeoutError("timed out")
        return real(self, *arguments)

    return receive


def install_streams(scheduler: ThreadScheduler) -> None:
    """Make a thread that waits for a file descriptor give up its turn."""
    functions = StreamFunctions(scheduler)
    for name in ("read", "readv", "readinto"):
        if hasattr(os, name):
            setattr(os, name, partial(functions.read, getattr(os, name)))
    for name in ("recv", "recv_into"):
        setattr(socket.socket, name, _waiting_receive(getattr(socket.socket, name)))
    vars(os).update(write=functions.write)
    vars(io)["open"] = vars(builtins)["open"] = functions.open
    vars(select).update(select=functions.select, poll=_Poll)
    vars(select).pop("kqueue", None)
    if hasattr(select, "epoll"):
        vars(select).update(epoll=_Epoll)
    importlib.reload(selectors)  # Its classes have stored the real functions.
    vars(selectors)["DefaultSelector"] = selectors.PollSelector  # the same on every system


def replace_standard_input() -> None:
    """Give `sys.stdin` a reader that waits through the scheduler."""
    old = sys.stdin
    stream = io.TextIOWrapper(_PipeReader(_PipeIO(0, "r", closefd=False)), old.encoding, old.errors, "\n")
    vars(sys).update(stdin=stream, __stdin__=stream)
