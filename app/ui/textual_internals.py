"""Everything in `app` that overrides or calls a private name of Textual, apart from the terminal driver.

Textual is pinned to an exact version. `tests/project/test_textual_internals.py` fails if one of these names
disappears, or if another module starts to use a private name.
"""

from __future__ import annotations

import sys
import unicodedata
from abc import abstractmethod
from collections.abc import AsyncIterator, Callable, Iterable, Iterator
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING, Any

from rich.console import RenderableType
from textual.app import App
from textual.binding import Binding
from textual.css.query import NoMatches
from textual.dom import DOMNode
from textual.driver import Driver
from textual.geometry import Offset
from textual.keys import ASCII_KEY_NAMES, KEY_NAME_REPLACEMENTS
from textual.message import Message
from textual.messages import Prompt
from textual.reactive import var
from textual.screen import Screen
from textual.selection import SelectState
from textual.strip import Strip
from textual.widget import MountError, Widget
from textual.widgets import OptionList
from textual.worker import WorkerFailed

if TYPE_CHECKING:
    from textual.pilot import Pilot


class PatchedApp(App[int]):
    """An application that survives exceptions, and that has hooks where Textual has only private methods."""

    fails_tests_on_error = True
    """Whether `run_test` raises the first exception that a headless application survived."""
    terminal_driver: Driver | None = None
    """The driver of the terminal or the page, which sets this itself. Other drivers leave it at None."""
    is_exiting = False
    _first_survived_error: Exception | None = None

    @abstractmethod
    def prepare_screen(self, screen: Screen[Any] | str) -> None:
        """Run before `screen` is registered, which composes it at once."""

    @abstractmethod
    def prepare_widget(self, widget: Widget) -> None:
        """Run before `widget` starts. It can be called more than once for the same widget."""

    @abstractmethod
    def translate_key(self, key: str, *, priority: bool) -> str | None:
        """Return the key whose binding should run. Return "" if the key is used up, and None to skip its bindings."""

    @abstractmethod
    def record_error(self, error: BaseException, *, is_fatal: bool) -> None:
        """Record an exception. Unless `is_fatal` is set, the application continues."""

    def exit(self, result: int | None = None, return_code: int = 0, message: RenderableType | None = None) -> None:
        """Set `is_exiting`, and exit."""
        self.is_exiting = True
        super().exit(result, return_code, message)

    @asynccontextmanager
    async def run_test(self, **options: Any) -> AsyncIterator[Pilot[int]]:
        """Run without a terminal, and then raise the first exception that the application survived."""
        try:
            async with super().run_test(**options) as pilot:
                yield pilot
        finally:
            if self.fails_tests_on_error and self._first_survived_error is not None:
                raise self._first_survived_error

    def report_error(self, error: Exception) -> None:
        """Record `error` and continue. If there is no screen yet, exit as Textual does."""
        if isinstance(error, WorkerFailed) and isinstance(error.error, Exception):
            error = error.error
        if self.is_exiting and isinstance(error, NoMatches | MountError):
            return  # Textual still runs pending callbacks while it removes their widgets
        if not self.is_running or not self.screen_stack:
            super()._handle_exception(error)
            return
        if self.is_headless and self._first_survived_error is None:
            self._first_survived_error = error
        self.record_error(error, is_fatal=False)

    def _handle_exception(self, error: Exception) -> None:
        self.report_error(error)

    def _fatal_error(self) -> None:
        # Textual would print a traceback with all local variables, hundreds of lines long.
        error = sys.exc_info()[1]
        if error is not None:
            self.record_error(error, is_fatal=True)
        self.panic()

    async def _dispatch_message(self, message: Message) -> None:
        try:
            await super()._dispatch_message(message)
        except Exception as error:
            self.report_error(error)

    def get_screen(self, screen: Any, screen_class: Any = None) -> Any:
        """Prepare and return `screen`. Textual calls this before it pushes a screen or switches to one."""
        self.prepare_screen(screen)
        found = super().get_screen(screen, screen_class)
        _ignore_removed_widgets(found)
        return found

    def _register_child(self, parent: DOMNode, child: Widget, before: int | None, after: int | None) -> None:
        self.prepare_widget(child)
        super()._register_child(parent, child, before, after)

    def _start_widget(self, parent: Widget, widget: Widget) -> None:  # scroll bars are not registered as children
        self.prepare_widget(widget)
        super()._start_widget(parent, widget)

    async def _check_bindings(self, key: str, priority: bool = False) -> bool:
        translated = self.translate_key(key, priority=priority)
        if translated is None:
            return False
        if not translated:
            return True
        if translated in ("pageup", "pagedown") and is_list_without_lines(self.focused):
            return True  # Textual raises an exception when it pages through a list without any height
        return await super()._check_bindings(translated, priority)


class PatchedScreen(Screen[Any]):
    """A screen that skips Textual's needless repaints, and keeps a mouse selection within the widget where it started.

    Panes lie side by side, so text that runs from one into the next would make no sense.
    """

    _select_state: var[SelectState | None] = var(None)  # Textual's is a reactive, which repaints the whole screen

    def get_widget_and_offset_at(self, x: int, y: int) -> tuple[Widget | None, Offset | None]:
        """Return the widget and the character at a position. During a drag, clamp it to the drag's first widget."""
        state = self._select_state
        widget = state.start.content_widget if state is not None and self._selecting else None
        if widget is not None and widget.is_attached:
            left, top, width, height = widget.content_region
            x = min(max(x, left), left + width - 1)
            y = min(max(y, top), top + height - 1)
        return super().get_widget_and_offset_at(x, y)

    def _watch__select_state(self, select_state: SelectState | None) -> None:
        if select_state is None:  # Textual would repaint the whole screen here too
            self._selecting = False
        else:
            super()._watch__select_state(select_state)


def is_list_without_lines(widget: Widget | None) -> bool:
    """Return whether `widget` is an `OptionList` without options or without room, whose page keys would raise."""
    return isinstance(widget, OptionList) and not (widget.option_count and widget.scrollable_content_region)


def _ignore_removed_widgets(screen: Screen[Any]) -> None:
    """Make the mouse miss a removed widget on `screen`.

    A removed widget, such as a dismissed notification, keeps its place until the next layout. Textual raises an
    exception if a selection starts or ends in it.
    """

    def attached_widget_at(x: int, y: int) -> tuple[Widget | None, Offset | None]:
        widget, offset = type(screen).get_widget_and_offset_at(screen, x, y)
        return (widget, offset) if widget is None or widget.is_attached else (None, None)

    screen.get_widget_and_offset_at = attached_widget_at  # type: ignore[method-assign]


def is_output_backlogged(app: App[Any]) -> bool:
    """Return whether the terminal has yet to accept earlier output, so that an animation should skip a frame."""
    return isinstance(app, PatchedApp) and getattr(app.terminal_driver, "is_backlogged", False)


def catch_handler_errors(widget: Widget, report: Callable[[Exception], None]) -> None:
    """Pass the exceptions of the message handlers of `widget` to `report`, so that the widget keeps running."""
    dispatch = widget._dispatch_message

    async def guarded_dispatch(message: Message) -> None:
        try:
            await dispatch(message)
        except Exception as error:
            report(error)

    widget._dispatch_message = guarded_dispatch  # type: ignore[method-assign]


def disable_markup(widget: Widget) -> None:
    """Make `widget` show its strings as they are."""
    widget._render_markup = False
    if isinstance(widget, OptionList):
        widget._markup = False


def has_dragged_selection(screen: Screen[Any]) -> bool:
    """Return whether the mouse has moved since the text selection on `screen` started."""
    return screen._select_state is not None and screen._select_state.end is not None


def bindings_for_key(screen: Screen[Any], key: str) -> Iterator[tuple[DOMNode, Binding]]:
    """Yield every active binding of `key` with its node. `Screen.active_bindings` has only the first one."""
    for node, bindings in screen._binding_chain:
        for binding in bindings.key_to_bindings.get(key, ()):
            yield node, binding


def render_screen(screen: Screen[Any], without: Iterable[Widget] = ()) -> list[Strip]:
    """Return the lines of `screen` as the terminal would show them if the overlays `without` were hidden."""
    overlays = [widget for widget in without if widget.display]
    if not overlays:
        return screen._compositor.render_strips()
    compositor = type(screen._compositor)()  # The screen's own compositor keeps the layout that the terminal shows.
    for widget in overlays:
        widget.display = False
    try:
        compositor.reflow(screen, screen.outer_size)
        return compositor.render_strips()
    finally:
        for widget in overlays:
            widget.display = True


def needs_more_than_repaint(screen: Screen[Any]) -> bool:
    """Return whether `render_screen` would miss a change, because a message, a callback or a layout is pending."""
    widgets = screen.walk_children(Widget, with_self=True)
    return bool(screen._callbacks) or _has_messages(screen.app) or any(map(_has_pending_work, widgets))


def _has_pending_work(widget: Widget) -> bool:
    return (
        widget._layout_required or widget._scroll_required or widget._refresh_styles_required or _has_messages(widget)
    )


def _has_messages(node: DOMNode) -> bool:
    """Return whether `node` has a message or a callback to handle. A `Prompt` only wakes it, as for a repaint."""
    waiting: Iterable[Message | None] = node._message_queue.values
    return bool(node._next_callbacks) or any(not isinstance(message, Prompt) for message in waiting)


def update_without_delay(screen: Screen[Any]) -> None:
    """Send the pending changes of `screen` to the terminal as soon as it has handled its current messages.

    Textual would wait for its update timer, which does not fire for 17 to 33 ms after the previous update.
    """
    screen.call_later(screen._on_timer_update)


def key_name(character: str) -> str:
    """Return Textual's name for the key that types `character`, such as "full_stop"."""
    name = character
    if not character.isalnum():
        unicode_name = unicodedata.name(character, "").lower().replace("-", "_").replace(" ", "_")
        name = unicode_name or ASCII_KEY_NAMES.get(character, character)
    return KEY_NAME_REPLACEMENTS.get(name, name)
