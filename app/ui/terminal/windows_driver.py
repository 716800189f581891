"""The terminal driver for Windows."""

import ctypes
import sys

from textual.drivers import win32
from textual.drivers.windows_driver import WindowsDriver

from app.ui.terminal.driver import SharedDriver
from app.ui.terminal.parser import TolerantParser

assert sys.platform == "win32"

# Textual's input thread creates its parser by this name, and ends for good if the parser raises.
win32.XTermParser = TolerantParser


class TolerantWindowsDriver(SharedDriver, WindowsDriver):
    """Textual's Windows driver, with a tolerant parser."""

    def start_application_mode(self) -> None:
        """Set up the console. Also ask for timers of 1 ms, or each sleep between two slices would take 16 ms."""
        ctypes.WinDLL("winmm").timeBeginPeriod(1)
        super().start_application_mode()
