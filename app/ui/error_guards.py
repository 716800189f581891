"""Guards that the application puts on every widget, so that no widget has to remember them.

Textual exits when a widget raises an exception in a handler or while it is drawn. A guarded widget drops that message
or shows an error in its place, and everything else continues. A guarded widget also never reads a string as markup
(use `Content` for styles and links), and never sends a control character to the terminal. A guarded screen
closes only itself.
"""

from collections.abc import Callable
from typing import Any

from rich.segment import Segment
from textual.await_complete import AwaitComplete
from textual.geometry import Region
from textual.screen import Screen
from textual.strip import Strip
from textual.widget import Widget

from app.ui.textual_internals import catch_handler_errors, disable_markup
from widgets.kit.text import clean

DRAW_ERROR = "✗ drawing failed"


def guard_widget(widget: Widget, report: Callable[[Exception], None]) -> None:
    """Put the guards on `widget`, unless it has them already. Its exceptions are passed to `report`."""
    if "render_lines" in vars(widget):
        return
    disable_markup(widget)
    catch_handler_errors(widget, report)
    if isinstance(widget, Screen):
        _guard_dismiss(widget)
    render_lines = widget.render_lines
    clean_lines: list[Strip] = []

    def guarded_render_lines(crop: Region) -> list[Strip]:
        try:
            lines = render_lines(crop)
            if lines != clean_lines:  # Textual also renders the unchanged widgets around a changed line
                lines = [_without_control_characters(strip) for strip in lines]
            clean_lines[:] = lines
            return lines
        except Exception as error:
            report(error)
            return _error_lines(crop)

    widget.render_lines = guarded_render_lines  # type: ignore[method-assign]


def _guard_dismiss(screen: Screen[Any]) -> None:
    """Make `dismiss` do nothing unless `screen` is in front. Textual would close whichever screen is."""
    dismiss = screen.dismiss

    def guarded_dismiss(result: Any = None) -> AwaitComplete:
        return dismiss(result) if screen.is_active else AwaitComplete()

    screen.dismiss = guarded_dismiss  # type: ignore[method-assign]


def _without_control_characters(strip: Strip) -> Strip:
    if strip.text.isprintable():  # one check for the whole line is faster than one for each segment
        return strip
    return Strip([Segment(clean(text), style) for text, style, _ in strip], strip.cell_length)


def _error_lines(crop: Region) -> list[Strip]:
    """Return the `crop` of a blank widget that has `DRAW_ERROR` in its first line."""
    x, y, width, height = crop
    text = DRAW_ERROR[x : x + width].ljust(width)
    return [Strip([Segment(text if y + line == 0 else " " * width)], width) for line in range(height)]
