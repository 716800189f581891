"""The terminal driver reports a backlog, so that the application skips frames on a slow terminal."""

import asyncio
import threading

import pytest
from textual.drivers._writer_thread import WriterThread

from app.ui.application import SwarmscopeApp
from app.ui.terminal.driver import SharedDriver
from app.ui.textual_internals import is_output_backlogged


class StalledTerminal:
    """A file that accepts no output until `is_reading` is set."""

    def __init__(self) -> None:
        self.is_reading = threading.Event()

    def write(self, text: str) -> None:
        self.is_reading.wait()

    def flush(self) -> None:
        pass


class StalledDriver(SharedDriver):
    """A driver with Textual's writer thread, and without input."""

    def __init__(self, app: SwarmscopeApp, writer: WriterThread) -> None:
        super().__init__(app)
        self._writer_thread = writer

    def stop_application_mode(self) -> None:
        pass


@pytest.mark.integration
async def test_output_is_backlogged_until_the_terminal_accepts_it() -> None:
    app, terminal = SwarmscopeApp(), StalledTerminal()
    writer = WriterThread(terminal)
    StalledDriver(app, writer)
    writer.start()
    writer.write("first frame")
    writer.write("second frame")
    assert is_output_backlogged(app)

    terminal.is_reading.set()
    await asyncio.to_thread(writer.stop)
    assert not is_output_backlogged(app)
