"""Keeps a click from landing on a screen that it was not meant for."""

from typing import Any

from textual.app import App
from textual.events import MouseDown, MouseEvent, MouseUp
from textual.screen import Screen

MAX_JITTER_CELLS = 1  # how far the pointer may move within a double click


class ClickFilter:
    """Drops the rest of a double or triple click whose first click has opened or closed a screen."""

    def __init__(self) -> None:
        self._last_press: MouseDown | None = None
        self._clicked_screen: Screen[Any] | None = None  # where the current series of clicks began
        self._is_dropping = False

    def allows(self, event: MouseEvent, screen_on_arrival: Screen[Any], screen: Screen[Any]) -> bool:
        """Return whether `event` may go to `screen`, which is now in front."""
        if isinstance(event, MouseDown):
            if not self._continues_series(event):
                self._clicked_screen = screen_on_arrival
            self._last_press = event
            self._is_dropping = screen is not self._clicked_screen
        return not (self._is_dropping and isinstance(event, MouseDown | MouseUp))

    def _continues_series(self, press: MouseDown) -> bool:
        last = self._last_press
        return (
            last is not None
            and press.time - last.time <= App.CLICK_CHAIN_TIME_THRESHOLD
            and max(abs(press.x - last.x), abs(press.y - last.y)) <= MAX_JITTER_CELLS
        )
