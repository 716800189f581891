"""The readers and writers of pipes.py for blocking descriptors, such as every anonymous pipe on Windows.

Each has a thread that blocks on its own copy of the descriptor, because Windows cannot close one that is in use.
"""

import asyncio
import os
import select
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from queue import SimpleQueue
from threading import Thread

from app.runs.real_programs.watch.proxy.pipes import READ_BYTES, PipeReader, PipeWriter


class _DescriptorThread:
    """Runs blocking calls on a copy of `descriptor`. Unlike an executor's thread, it never delays the exit."""

    def __init__(self, descriptor: int) -> None:
        self._loop = asyncio.get_running_loop()
        self._calls: SimpleQueue[Callable[[int], None] | None] = SimpleQueue()
        Thread(target=self._run, args=(os.dup(descriptor),), daemon=True).start()

    def submit[T](self, call: Callable[[int], T], on_result: Callable[[T | None], None]) -> None:
        """Run `call` with the descriptor. Then pass its result, or None after an OSError, on in the event loop."""

        def run(descriptor: int) -> None:
            result = None
            with suppress(OSError):
                result = call(descriptor)
            with suppress(RuntimeError):  # the event loop has closed
                self._loop.call_soon_threadsafe(on_result, result)

        self._calls.put(run)

    def close(self) -> None:
        """Close the copy when the submitted calls have returned."""
        self._calls.put(None)

    def _run(self, descriptor: int) -> None:
        while call := self._calls.get():
            call(descriptor)
        os.close(descriptor)


class ThreadedPipeReader(PipeReader):
    """A `PipeReader` for a blocking descriptor."""

    def read_available(self) -> None:
        """Do nothing, because only the thread may read."""

    async def read_to_end(self) -> None:
        thread = _DescriptorThread(self._descriptor)
        chunks: asyncio.Queue[bytes | None] = asyncio.Queue()
        try:
            while True:
                thread.submit(lambda descriptor: os.read(descriptor, READ_BYTES), chunks.put_nowait)
                if not (chunk := await chunks.get()):
                    return
                self._consume(chunk)
                if self._output is not None:
                    await self._output.drain()
        finally:
            thread.close()


class ThreadedPipeWriter(PipeWriter):
    """A `PipeWriter` for a blocking descriptor."""

    def __init__(self, descriptor: int) -> None:
        super().__init__(descriptor)
        self._thread = _DescriptorThread(descriptor)
        self._is_writing = False

    def stop(self) -> None:
        super().stop()
        self._thread.close()

    def _flush(self) -> None:
        if self._unwritten and not self._is_writing:
            self._is_writing = True
            self._thread.submit(partial(_write, bytes(self._unwritten[:READ_BYTES])), self._on_written)

    def _on_written(self, count: int | None) -> None:
        self._is_writing = False
        if count is None:
            self.stop()
        del self._unwritten[:count]
        self._watch()

    def _watch(self) -> None:
        self._has_progressed.set()
        self._flush()


def _write(data: bytes, descriptor: int) -> int:
    try:
        return os.write(descriptor, data)
    except BlockingIOError:  # another program has made the descriptor non-blocking
        select.select([], [descriptor], [])
        return 0
