"""The parts that the terminal drivers of all systems share: plain glyphs, and a mouse that can be released."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING, Any

from textual import events
from textual.message import Message

from app.base.reports.glyphs import to_ascii
from app.ui.terminal.capabilities import is_gnu_screen
from app.ui.textual_internals import PatchedApp

if TYPE_CHECKING:  # Textual's drivers have the same members, but no base class that declares them.
    from textual.drivers.linux_driver import LinuxDriver as _Driver
else:
    from textual.driver import Driver as _Driver

MOUSE_MODES = (1000, 1003, 1015, 1006)  # buttons, all movements, and the encodings of urxvt and SGR


class SharedDriver(_Driver):
    """A mixin for Textual's Linux and Windows drivers."""

    def __init__(self, app: PatchedApp, *, mouse: bool = True, **options: Any) -> None:
        super().__init__(app, mouse=False, **options)  # Textual would capture a released mouse after a suspension
        self.app = app
        # While the mouse is captured, GNU screen holds the escape key back until the next key.
        self._has_mouse = mouse and not is_gnu_screen(os.environ)
        app.terminal_driver = self

    @property
    def _is_active(self) -> bool:
        """Whether the terminal is in application mode."""
        return self._writer_thread is not None and self._writer_thread.is_alive()

    @property
    def is_backlogged(self) -> bool:
        """Whether earlier output is still waiting for the terminal."""
        return self._writer_thread is not None and not self._writer_thread._queue.empty()

    @property
    def has_mouse(self) -> bool:
        """Whether the terminal reports mouse events. Setting it captures or releases the mouse."""
        return self._has_mouse

    @has_mouse.setter
    def has_mouse(self, value: bool) -> None:
        self._has_mouse = value
        self._set_mouse_modes(enabled=value)

    def _set_mouse_modes(self, *, enabled: bool) -> None:
        ending = "h" if enabled else "l"
        self.write("".join(f"\x1b[?{mode}{ending}" for mode in MOUSE_MODES))

    def start_application_mode(self) -> None:
        """Set up the terminal, and capture the mouse unless it is released."""
        super().start_application_mode()  # type: ignore[no-untyped-call]
        if self._has_mouse:
            self._set_mouse_modes(enabled=True)

    def disable_input(self) -> None:
        """Stop mouse reports, and stop reading input."""
        if self._has_mouse:
            self._set_mouse_modes(enabled=False)
        super().disable_input()

    def write(self, data: str) -> None:
        """Write `data` to the terminal while it is in application mode."""
        if self._is_active:
            super().write(to_ascii(data) if getattr(self.app, "is_plain", False) else data)

    def process_message(self, message: Message) -> None:
        """Pass `message` to the application, dropping mouse events outside the window."""
        if isinstance(message, events.MouseEvent):
            width, height = self.app.size
            if not (0 <= message.pointer_x < width and 0 <= message.pointer_y < height):
                return
        super().process_message(message)
