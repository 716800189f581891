"""Reads and writes file descriptors in the event loop. Unlike asyncio's streams, they may also be regular files."""

import asyncio
import os
from collections.abc import Callable
from contextlib import suppress

READ_BYTES = 1 << 16
MAX_UNWRITTEN_BYTES = 1 << 20  # above this, the other side is not read


class PipeReader:
    """Passes the bytes of `descriptor` to `consume`, in the same turn of the event loop in which they arrive.

    Reading pauses while `output`, to which `consume` writes, is full.
    """

    def __init__(self, descriptor: int, consume: Callable[[bytes], None], output: PipeWriter | None = None) -> None:
        self._descriptor = descriptor
        self._consume = consume
        self._output = output
        self._has_ended = False

    async def read_to_end(self) -> None:
        """Read until the input ends. Raise any exception that `consume` raises."""
        while not self._has_ended:
            await self._read_until_stopped()
            if self._output is not None and not self._has_ended:
                await self._output.drain()

    def read_available(self) -> None:
        """Consume the bytes that are waiting now. The descriptor must be non-blocking."""
        if self._output is None or not self._output.is_full:
            self._read()

    async def _read_until_stopped(self) -> None:
        loop = asyncio.get_running_loop()
        stopped: asyncio.Future[None] = loop.create_future()
        try:
            loop.add_reader(self._descriptor, self._on_readable, stopped)
        except OSError:  # a regular file is always readable
            await asyncio.sleep(0)
            self._read()
            return
        try:
            await stopped
        finally:
            loop.remove_reader(self._descriptor)

    def _on_readable(self, stopped: asyncio.Future[None]) -> None:
        if stopped.done():
            return
        try:
            self._read()
        except Exception as error:  # the event loop would only log it
            stopped.set_exception(error)
            return
        if self._has_ended or (self._output is not None and self._output.is_full):
            stopped.set_result(None)

    def _read(self) -> None:
        try:
            chunk = os.read(self._descriptor, READ_BYTES)
        except BlockingIOError:
            return
        except OSError:
            chunk = b""
        if chunk:
            self._consume(chunk)
        else:
            self._has_ended = True


class PipeWriter:
    """Writes lines to a non-blocking descriptor. If its reader is gone, they are discarded."""

    def __init__(self, descriptor: int) -> None:
        self._descriptor = descriptor
        self._unwritten = bytearray()
        self._waiting: list[bytes] | None = None  # whole lines that must not interrupt a line in parts
        self._has_progressed = asyncio.Event()
        self._is_watching = False
        self._is_open = True

    @property
    def is_full(self) -> bool:
        """Whether the caller should wait for `drain` before it writes more."""
        return len(self._unwritten) > MAX_UNWRITTEN_BYTES

    def write(self, line: bytes) -> None:
        if self._waiting is None:
            self._append(line)
        else:
            self._waiting.append(line)

    def write_part(self, part: bytes, *, is_last: bool) -> None:
        """Write a part of a line. Whole lines wait until after the last part."""
        self._append(part)
        waiting = self._waiting or []
        self._waiting = None if is_last else waiting
        if is_last:
            self._append(b"".join(waiting))

    async def drain(self, limit: int = MAX_UNWRITTEN_BYTES) -> None:
        """Wait until at most `limit` bytes are unwritten."""
        while len(self._unwritten) > limit:
            self._has_progressed.clear()
            await self._has_progressed.wait()

    def stop(self) -> None:
        """Discard what is unwritten, and all later lines. The descriptor can then be closed."""
        self._is_open = False
        self._unwritten.clear()
        self._watch()

    def _append(self, data: bytes) -> None:
        if self._is_open and data:
            self._unwritten += data
            self._flush()

    def _flush(self) -> None:
        try:
            with suppress(BlockingIOError):
                del self._unwritten[: os.write(self._descriptor, self._unwritten)]
        except OSError:
            self.stop()
        self._watch()

    def _watch(self) -> None:
        """Ask the event loop to call `_flush` for as long as something is unwritten."""
        self._has_progressed.set()
        if self._is_watching != bool(self._unwritten):
            self._is_watching = bool(self._unwritten)
            if self._is_watching:
                asyncio.get_running_loop().add_writer(self._descriptor, self._flush)
            else:
                asyncio.get_running_loop().remove_writer(self._descriptor)
