"""The base classes of dialogs."""

from __future__ import annotations

from collections.abc import Callable
from typing import ClassVar

from rich.text import Text
from textual import events, on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, Vertical
from textual.screen import ModalScreen
from textual.widgets import Button, Input, Label, Static

from app.ui.screens.dialog_keys import DialogKeys
from engine.base.errors import CommandError

SPACIOUS_ROWS = 30
"""In a terminal with fewer rows, dialogs leave out their blank lines."""


class Dialog(ModalScreen[None]):
    """A box in the middle of the screen. Escape cancels it; enter or the first button accepts it.

    Subclasses set the texts below, and override `fields` and `action_accept`.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "cancel", "Cancel", id="dialog.cancel"),
        Binding("ctrl+s", "accept", "Apply", id="dialog.apply"),
    ]
    HEADING = ""
    DESCRIPTION = ""
    ACCEPT = "Apply"
    CANCEL = "Cancel"
    """The labels of the two buttons. An empty label leaves the button out."""
    top_notice = ""
    bottom_notice = ""
    """Texts in the top and the bottom border."""

    def compose(self) -> ComposeResult:
        self._fit_to(self.app.size.height)
        with Vertical(id="dialog") as box:
            box.border_title = Text(self.top_notice)
            box.border_subtitle = self.bottom_notice
            yield Label(self.HEADING, id="dialog-title")
            if self.DESCRIPTION:
                yield Static(self.DESCRIPTION, id="dialog-description", markup=False)
            yield from self.fields()
            yield Static("", id="dialog-error", markup=False)
            with Horizontal(id="dialog-buttons"):
                yield from self.buttons()
        yield DialogKeys({"accept": self.ACCEPT, "cancel": self.CANCEL})

    def fields(self) -> ComposeResult:
        """Yield the widgets between the description and the buttons."""
        yield from ()

    def buttons(self) -> ComposeResult:
        """Yield the buttons to accept and to cancel."""
        if self.ACCEPT:
            yield Button(self.ACCEPT, variant="primary", id="accept", compact=True)
        if self.CANCEL:
            yield Button(self.CANCEL, id="cancel", compact=True)

    def on_resize(self, event: events.Resize) -> None:
        self._fit_to(event.size.height)

    def _fit_to(self, height: int) -> None:
        self.set_class(height < SPACIOUS_ROWS, "-compact")

    def show_error(self, *messages: str) -> None:
        """Show a line for each message above the buttons, in place of the previous ones."""
        self.query_one("#dialog-error", Static).update("\n".join([f"✗ {message}" for message in messages]))
        self.set_class(bool(messages), "-invalid")

    def action_accept(self) -> None:
        """Apply the fields and close the dialog, or show an error and leave it open."""
        self.dismiss()

    def action_cancel(self) -> None:
        self.dismiss()

    def action_accept_or_cancel(self) -> None:
        """Accept, unless the Cancel button has the focus. This is for dialogs that bind enter with priority."""
        if self.focused is not None and self.focused.id == "cancel":
            self.action_cancel()
        elif self.is_mounted:
            self.action_accept()

    @on(Button.Pressed, "#accept")
    @on(Input.Submitted)
    def _accept_dialog(self) -> None:
        if self.is_active:  # An earlier press may have closed the dialog.
            self.action_accept()

    @on(Button.Pressed, "#cancel")
    def _cancel_dialog(self) -> None:
        self.action_cancel()


class CommandDialog(Dialog):
    """A dialog that changes the run by building commands."""

    run_command: Callable[[str], None]
    """Runs one command, or raises CommandError. `CommandController.open_dialog` sets it."""

    def commands(self) -> list[str]:
        """Return the commands that the fields describe. Raises CommandError if a field is invalid."""
        return []

    def action_accept(self) -> None:
        self.run_commands(self.commands)

    def run_commands(self, build: Callable[[], list[str]]) -> None:
        """Run the commands that `build` returns and close the dialog, or show an error and leave it open."""
        try:
            for command in build():
                self.run_command(command)
        except CommandError as error:
            self.show_error(error.message)
        else:
            self.dismiss()
