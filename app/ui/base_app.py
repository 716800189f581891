"""The part of the application that deals with the terminal: keys, mouse, clipboard, signals and error recovery."""

from __future__ import annotations  # Textual evaluates the signatures, and its `ActionParseResult` is a string

import os
import signal
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import cached_property
from typing import Any, ClassVar, Protocol, runtime_checkable

from textual import events
from textual.actions import ActionParseResult, SkipAction
from textual.binding import Binding, BindingType
from textual.dom import DOMNode
from textual.driver import Driver
from textual.filter import LineFilter
from textual.keys import key_to_character
from textual.widget import Widget

from app.base.recovery.internal_errors import ErrorLog, ErrorReport
from app.base.reports.glyphs import needs_ascii
from app.base.system.interrupts import handle_termination_signals
from app.base.system.platforms import IS_WINDOWS
from app.program import EXIT_SIGNAL_BASE
from app.ui.bindings.actions import SUSPEND
from app.ui.bindings.clicks import action_of, clicked_target, key_from_display
from app.ui.error_guards import guard_widget
from app.ui.screens.interfaces import RunViewer
from app.ui.screens.key_hints import displayed_key, key_of_id
from app.ui.screens.palette import screen_actions
from app.ui.terminal.capabilities import colour_limit
from app.ui.terminal.clipboard import copy_to_tmux, preview_text
from app.ui.terminal.keystrokes import Keystrokes, UserInput, belongs_to_field, translate_list_key
from app.ui.textual_internals import PatchedApp, has_dragged_selection
from widgets.kit.colour_depth import ColourLimit
from widgets.kit.drawing import is_click

LINE_FEED = "ctrl+j"
"""The key that tmux and Alacritty send for the keypad's Enter."""


@runtime_checkable
class _MouseSwitch(Protocol):
    """A terminal driver that can turn mouse reporting on and off."""

    has_mouse: bool


class BaseApp(PatchedApp):
    """An application that handles keys strictly in order, and that reports internal errors and continues."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+q", "quit", "Quit", show=False, priority=True),
        Binding(
            SUSPEND.key, SUSPEND.action, SUSPEND.label, show=False, priority=True, id=SUSPEND.id, tooltip=SUSPEND.help
        ),
    ]

    def __init__(self) -> None:
        super().__init__()
        self.errors = ErrorLog()
        self.key_overrides: dict[str, str] = {}
        self.is_plain = needs_ascii(os.environ)
        """Whether the terminal driver replaces glyphs with plain ones."""
        self.keystrokes = Keystrokes(self, self._deliver_event)
        self._current_key: events.Key | None = None

    def _screens_showing_runs(self) -> list[RunViewer]:
        return [screen for screen in self.screen_stack if isinstance(screen, RunViewer)]

    def notify(self, message: str, *, markup: bool = False, **options: Any) -> None:
        """Show a notification. Its text is never read as markup, whatever the caller passes."""
        super().notify(message, markup=False, **options)

    # Keys

    async def on_event(self, event: events.Event) -> None:
        """Queue keys, pastes and clicks, so that each is handled after the effects of the previous one."""
        if isinstance(event, events.Key) and event.key == LINE_FEED and not self._is_bound_by_user(LINE_FEED):
            event = events.Key("enter", "\r")
        if isinstance(event, UserInput) and not event.is_forwarded and self.keystrokes.takes(event):
            self.keystrokes.put(event)
        else:
            await super().on_event(event)

    async def on_click(self, event: events.Click) -> None:
        if target := clicked_target(event):
            await self.act_on_click(target)

    async def act_on_click(self, target: str) -> None:
        """Run the action or press the key that is the `target` of a click. The key is never typed into a field."""
        action = action_of(target)
        if action is None:
            name = key_from_display(target)
            key = events.Key(name, key_to_character(name))
            if not belongs_to_field(self.focused, key):
                self.keystrokes.put_first(key)
                return
            action = next((one for one in screen_actions(self.screen) if displayed_key(self, one) == target), None)
        if action is not None:
            await self.run_action(f"screen.{action.action}")

    async def _deliver_event(self, event: UserInput) -> None:
        if isinstance(event, events.MouseEvent):
            await super().on_event(event)
            return
        self._current_key = event if isinstance(event, events.Key) else None
        for viewer in self._screens_showing_runs():
            viewer.prioritize_input()
        screen = self.screen
        if self._current_key and isinstance(screen, RunViewer) and screen.intercept_key():
            return
        await super().on_event(event)

    def translate_key(self, key: str, *, priority: bool) -> str | None:
        """Keep priority bindings from taking a character that is typed into a field, and map the keys of lists."""
        if priority:
            event = self._current_key
            is_typed_text = event is not None and event.key == key and belongs_to_field(self.focused, event)
            return None if is_typed_text else key
        return key if self._is_bound_by_user(key) else translate_list_key(self.focused, key)

    def _is_bound_by_user(self, key: str) -> bool:
        return any(key in self.key_overrides.get(action.id, "").split(",") for action in screen_actions(self.screen))

    async def run_action(
        self,
        action: str | ActionParseResult,
        default_namespace: DOMNode | None = None,
        namespaces: Mapping[str, DOMNode] | None = None,
    ) -> bool:
        """Run an action, then report it to the screen on which it started."""
        screen = self.screen
        was_handled = await super().run_action(action, default_namespace, namespaces)
        if was_handled and isinstance(action, str) and isinstance(screen, RunViewer):
            screen.after_action(action.removeprefix("screen."))
        return was_handled

    def key_of(self, action_id: str) -> str:
        """Return the key to show for an action or a pane's binding, or "" if there is none with this id."""
        return key_of_id(self, action_id)

    def get_key_display(self, binding: Binding) -> str:
        """Write "enter" in place of Textual's symbol."""
        return "enter" if binding.key == "enter" else super().get_key_display(binding)

    def action_help_quit(self) -> None:
        """Respond to ctrl+c, which only copies."""
        self.notify("Press ctrl+q to quit Swarmscope.")

    # The terminal

    def get_driver_class(self) -> type[Driver]:
        """Return Swarmscope's variant of the terminal driver that Textual would use, if there is one."""
        default = super().get_driver_class()
        if sys.platform == "win32":
            from app.ui.terminal.windows_driver import TolerantWindowsDriver as TolerantDriver
        else:
            from app.ui.terminal.posix_driver import TolerantDriver
        return TolerantDriver if default in TolerantDriver.__bases__ else default

    def get_line_filters(self) -> Sequence[LineFilter]:
        """Convert the colours to those that the terminal has. Exported pictures keep the theme's colours."""
        filters = super().get_line_filters()
        return filters if self.is_headless or self._colour_limit is None else [*filters, self._colour_limit]

    @cached_property
    def _colour_limit(self) -> ColourLimit | None:
        colours = colour_limit(self.console.color_system, os.environ)
        return ColourLimit(colours) if colours else None

    def exit_on_signals(self) -> None:
        """Exit cleanly on a termination signal, so that the terminal is restored."""
        if self.is_headless:
            return
        with suppress(RuntimeError, ValueError):  # outside the main thread
            handle_termination_signals(lambda number: self.exit(None, EXIT_SIGNAL_BASE + number))

    def action_suspend_process(self) -> None:
        """Stop the whole process group, including a program that started this one, until the shell resumes it."""
        if hasattr(self.focused, "action_undo"):  # in a text field, ctrl+z means undo
            raise SkipAction
        driver = self.terminal_driver
        if IS_WINDOWS:
            self.notify("Cannot suspend on Windows; use WSL for that. Press ctrl+q to quit.")
        elif driver is None or not driver.can_suspend or os.getpgrp() == os.getsid(0):
            self.notify("Cannot suspend: there is no shell to resume Swarmscope from. Press ctrl+q to quit.")
        else:
            os.killpg(0, signal.SIGTSTP)

    def toggle_mouse(self) -> None:
        driver = self.terminal_driver
        if not isinstance(driver, _MouseSwitch):
            self.notify("Cannot release the mouse in this terminal.")
            return
        driver.has_mouse = not driver.has_mouse
        self.clear_notifications()
        if driver.has_mouse:
            self.notify("Mouse captured. Swarmscope handles clicks and drags.")
        else:
            self.notify("Mouse released to the terminal. Press the same key to capture it again.")

    def copy_to_clipboard(self, text: str) -> None:
        """Copy `text`, and show it in a notification, because not every terminal supports copying."""
        super().copy_to_clipboard(text)
        title = "Copied to the clipboard and to tmux" if copy_to_tmux(text) else "Copied"
        self.clear_notifications()
        self.notify(preview_text(text), title=title, timeout=4)

    def on_text_selected(self) -> None:
        """Copy the marked text when the mouse button is released."""
        screen = self.screen
        if not has_dragged_selection(screen):
            return
        if any(is_click(selection) for selection in screen.selections.values()):
            screen.clear_selection()
        elif text := (screen.get_selected_text() or "").strip("\n"):
            self.copy_to_clipboard(text)

    # Internal errors

    def prepare_widget(self, widget: Widget) -> None:
        guard_widget(widget, self.report_error)

    def record_error(self, error: BaseException, *, is_fatal: bool) -> None:
        report = self.errors.add_if_new(error)
        if report is not None and not is_fatal:
            self.call_later(self._save_runs_and_notify, report)

    def _save_runs_and_notify(self, report: ErrorReport) -> None:
        files = [file for viewer in self._screens_showing_runs() if (file := viewer.save_after_error())]
        self.errors.saved_runs += [file for file in files if file not in self.errors.saved_runs]
        text = f"{report}. Swarmscope continues"
        if files:
            text += f", and the run is saved as {', '.join(files)}"
        self.notify(text, title="Internal error", severity="error", timeout=20)
