"""The parts that the terminal drivers of all systems share: plain glyphs, and a mouse that can be released."""

from __future__ import annotations

from typing import TYPE_CHECKING

from textual import events
from textual.message import Message

from app.terminal.glyphs import to_ascii

if TYPE_CHECKING:  # Textual's drivers have the same members, but no base class that declares them.
    from textual.drivers.linux_driver import LinuxDriver as _Driver
else:
    from textual.driver import Driver as _Driver


class SharedDriver(_Driver):
    """A mixin for Textual's Linux and Windows drivers."""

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
        return self._mouse

    @has_mouse.setter
    def has_mouse(self, value: bool) -> None:
        self._disable_mouse_support()  # does nothing where it is off
        self._mouse = value
        self._enable_mouse_support()

    def write(self, data: str) -> None:
        """Write `data` to the terminal while it is in application mode."""
        if self._is_active:
            super().write(to_ascii(data) if getattr(self._app, "is_plain", False) else data)

    def process_message(self, message: Message) -> None:
        """Pass `message` to the application, dropping mouse events outside the window."""
        if isinstance(message, events.MouseEvent):
            width, height = self._app.size
            if not (0 <= message._x < width and 0 <= message._y < height):
                return
        super().process_message(message)
