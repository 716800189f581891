"""The interface through which controllers use the live screen."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, Protocol

if TYPE_CHECKING:
    from textual.app import App

    from app.runs.live.commands.command_forms import CommandForm
    from app.ui.screens.dialog import Dialog
    from app.ui.screens.live.bottom.prompt_bar import PromptBar
    from app.ui.screens.live.tutorial import TutorialController
    from engine.base.commands.vocabulary import Command


class AgentFaults(Protocol):
    """The faults that a dialog can apply to the agent that it shows."""

    def crash_agent(self, name: str) -> None:
        """Crash the agent `name`."""

    def restart_agent(self, name: str) -> None:
        """Restart the agent `name`."""


class ScreenHost(Protocol):
    """The screen that owns a controller."""

    tutorial: TutorialController | None
    """The running tutorial. It becomes None when the user leaves the tutorial."""

    @property
    def app(self) -> App[Any]:
        """The application."""

    @property
    def faults(self) -> AgentFaults:
        """The controller of the fault keys."""

    @property
    def can_break_calls(self) -> bool:
        """Whether the key `i` adds a fault for the selected call."""

    def accepts(self, command: Command) -> bool:
        """Return False if `command` cannot be applied to the real programs of the run."""

    def open_command_form(self, form: CommandForm) -> None:
        """Ask for the arguments of a command, and run it."""

    def inform(self, text: str = "", *, advice: str = "", title: str = "", timeout: float | None = None) -> None:
        """Replace the notifications with `text` and `advice`, which stay for `timeout` seconds.

        `text` is shown as it is. `advice` names keys by their actions, as in `Press {branch}`, so it must not contain
        a user's text.
        """

    def refuse(self, reason: str = "", *, advice: str = "", timeout: float | None = None) -> None:
        """Replace the notifications with a warning that says why something was not done. See `inform` for `advice`."""

    def refuse_if_read_only(self) -> bool:
        """Return True, and warn the user, if the run cannot be changed."""

    def draw(self, *, everything: bool = False) -> None:
        """Draw a frame. With `everything`, include the panes that are not due."""

    def draw_selection(self) -> None:
        """Update only the selection line and the footer."""

    def open_dialog(self, dialog: Dialog) -> None:
        """Show `dialog`, and redraw when it closes."""

    def action_undo_or_go_back(self) -> None:
        """Take back the user's latest action. In a tutorial, retry the step or go to the previous one."""

    def export_trace(self, events: Sequence[int]) -> None:
        """Ask how to export the causal trace that consists of the events with these indices."""

    def open_prompt(self, prompt: PromptBar, text: str = "") -> None:
        """Show `prompt` with `text` in it, and close the other prompts."""

    def close_prompt(self, prompt: PromptBar) -> None:
        """Hide `prompt` and return the focus to the current pane."""

    def set_class(self, add: bool, *class_names: str) -> object:
        """Add CSS classes to the screen, or remove them."""

    def has_class(self, *class_names: str) -> bool:
        """Return whether the screen has all these CSS classes."""
