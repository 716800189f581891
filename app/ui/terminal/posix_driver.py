"""The terminal driver for Linux and macOS. It tolerates any input, suspension and hang-up."""

import asyncio
import os
import selectors
import signal
import sys
from codecs import getincrementaldecoder
from collections.abc import Callable
from contextlib import suppress
from typing import Any, TextIO

from textual import constants
from textual.drivers.linux_driver import LinuxDriver

from app.ui.terminal.driver import SharedDriver
from app.ui.terminal.parser import TolerantParser

POLL_INTERVAL_S = 0.1  # seconds between two timeout checks
CHUNK = 4096  # bytes read at a time


class _Output:
    """A file for writing to the terminal that ignores errors after the terminal has closed."""

    def __init__(self, file: TextIO) -> None:
        self._file = file

    def write(self, text: str) -> None:
        with suppress(OSError):
            self._file.write(text)

    def flush(self) -> None:
        with suppress(OSError):
            self._file.flush()


class TolerantDriver(SharedDriver, LinuxDriver):
    """Textual's terminal driver, with a tolerant parser.

    Stop and continue signals are handled in the event loop, so that they never interrupt a frame that is being written.
    """

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        # Textual draws on standard error, which the user may have redirected (`2>errors.txt`).
        self._file: Any = _Output(sys.__stdout__ or self._file)
        self._event_loop = asyncio.get_running_loop()
        self._stop_requested = False
        signal.signal(signal.SIGTSTP, self._handle_stop_signal)
        signal.signal(signal.SIGCONT, self._handle_continue_signal)

    def _handle_stop_signal(self, *_: object) -> None:
        self._stop_requested = True
        self._call_in_loop(self._stop)

    def _handle_continue_signal(self, *_: object) -> None:
        self._stop_requested = False
        self._call_in_loop(self._resume)

    def _call_in_loop(self, act: Callable[[], None]) -> None:
        with suppress(RuntimeError):  # the event loop has closed
            self._event_loop.call_soon_threadsafe(act)

    def _stop(self) -> None:
        """Restore the terminal and stop the process, unless a continue signal has arrived since."""
        if self._stop_requested and self._is_active:
            self.suspend_application_mode()
        if self._stop_requested:
            os.kill(os.getpid(), signal.SIGSTOP)

    def _resume(self) -> None:
        """Set up the terminal again and redraw everything, since its state after a continue signal is unknown."""
        if self.app.is_exiting:
            return
        if self._is_active:
            self.suspend_application_mode()
        self.resume_application_mode()
        self.app.refresh(layout=True)

    def stop_application_mode(self) -> None:
        """Restore the terminal, unless that has been done."""
        if self._is_active:
            super().stop_application_mode()

    def run_input_thread(self) -> None:
        """Read and dispatch input until the application exits. End of input is treated as a hang-up."""
        parser = TolerantParser(constants.DEBUG)
        decode = getincrementaldecoder("utf-8")("replace").decode
        with selectors.SelectSelector() as selector:
            selector.register(self.fileno, selectors.EVENT_READ)
            while not self.exit_event.is_set():
                data = ""
                if selector.select(POLL_INTERVAL_S):
                    raw = self._read()
                    data = decode(raw)
                    if not raw:
                        self._event_loop.call_soon_threadsafe(self.app.exit, None, 128 + signal.SIGHUP)
                        break
                for message in parser.feed(data) if data else ():
                    self.process_message(message)
                for message in parser.tick():
                    self.process_message(message)

    def _read(self) -> bytes:
        try:
            return os.read(self.fileno, CHUNK)
        except OSError:
            return b""
