"""Textual's driver for the terminal on the page."""

import asyncio
from collections.abc import Iterable
from pathlib import Path
from typing import Any, BinaryIO, TextIO

from textual import constants, events
from textual.driver import Driver
from textual.geometry import Size
from textual.message import Message

from app.entry.browser.host import Host
from app.ui.terminal.parser import TolerantParser
from app.ui.textual_internals import PatchedApp

SCREEN_MODES = "\x1b[?1049h\x1b[?25l\x1b[?7l\x1b[?1004h\x1b[?2004h"
"""The alternate screen, without a cursor or line wrapping, and with focus reports and bracketed paste."""
MOUSE_MODES = "\x1b[?1003;1006"  # all movements, in SGR encoding
MAX_UNACKNOWLEDGED_WRITES = 2


class PageDriver(Driver):
    """Passes output to `host`, and input to the application."""

    def __init__(self, host: Host, app: PatchedApp, *, size: tuple[int, int], **options: Any) -> None:
        super().__init__(app, size=size, **options)
        self._host = host
        self._first_size = size
        self._page_loop = asyncio.get_running_loop()
        self._parser = TolerantParser()
        self._escape_timer: asyncio.TimerHandle | None = None
        self._has_mouse = True
        self._output: list[str] = []
        self._unacknowledged_writes = 0
        app.terminal_driver = self

    @property
    def is_web(self) -> bool:
        return True

    @property
    def is_backlogged(self) -> bool:
        """Whether earlier output is still waiting for the terminal."""
        return self._unacknowledged_writes >= MAX_UNACKNOWLEDGED_WRITES

    @property
    def has_mouse(self) -> bool:
        """Whether the terminal reports mouse events. Setting it captures or releases the mouse."""
        return self._has_mouse

    @has_mouse.setter
    def has_mouse(self, value: bool) -> None:
        self._has_mouse = value
        self.write(MOUSE_MODES + ("h" if value else "l"))

    def start_application_mode(self) -> None:
        self.write(SCREEN_MODES)
        self.has_mouse = True
        self.resize(*self._first_size)

    def disable_input(self) -> None:
        self.has_mouse = False

    def stop_application_mode(self) -> None:
        self.flush()

    def write(self, data: str) -> None:
        if not self._output:
            self._page_loop.call_soon(self.flush)
        self._output.append(data)

    def flush(self) -> None:
        if self._output:
            self._unacknowledged_writes += 1
            self._host.write("".join(self._output))
            self._output.clear()

    def acknowledge_write(self) -> None:
        self._unacknowledged_writes -= 1

    def resize(self, columns: int, rows: int) -> None:
        size = Size(columns, rows)
        self.send_message(events.Resize(size, size))

    def feed(self, text: str) -> None:
        """Parse the terminal's input. The escape key is known only when nothing has followed it for a moment."""
        self._dispatch(self._parser.feed(text))
        if self._escape_timer is not None:
            self._escape_timer.cancel()
        delay = 1.1 * constants.ESCAPE_DELAY
        self._escape_timer = self._page_loop.call_later(delay, self._dispatch, self._parser.tick())

    def _dispatch(self, messages: Iterable[Message]) -> None:
        for message in messages:
            self.process_message(message)

    def deliver_binary(self, binary: BinaryIO | TextIO, *, save_path: Path, **_: Any) -> None:
        """Make the browser download the content of `binary`."""
        with binary:
            content = binary.read()
        self._host.download(save_path.name, content.encode() if isinstance(content, str) else content)
