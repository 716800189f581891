"""The dialog that offers to save the traffic of `watch` before its screen closes."""

from collections.abc import Callable
from typing import ClassVar

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.widgets import Button

from app.ui.screens.dialog import Dialog
from app.ui.screens.live.dialogs.save import SaveDialog


class UnsavedTrafficDialog(Dialog):
    """Calls `leave` once the user has discarded the traffic, or has named a file that `save` has written."""

    HEADING = "Save the traffic?"
    DESCRIPTION = "This run is not saved. A recording can hold prompts, tool arguments and other private data."
    ACCEPT = "Save"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("x", "leave", "Discard", id="quit.discard"),
    ]

    def __init__(self, default_file: str, save: Callable[[str], None], leave: Callable[[], None]) -> None:
        super().__init__()
        self._default_file = default_file
        self._save = save
        self._leave = leave
        self._is_saved = False

    def buttons(self) -> ComposeResult:
        """Yield the buttons to save, to discard and to cancel."""
        save, cancel = super().buttons()
        yield save
        yield Button("Discard", variant="error", id="discard", compact=True)
        yield cancel

    def action_accept(self) -> None:
        """Ask for the file's name."""
        self.app.push_screen(SaveDialog(self._default_file, self._save_file), lambda _: self._leave_if_saved())

    def _save_file(self, file: str) -> None:
        self._save(file)
        self._is_saved = True

    def _leave_if_saved(self) -> None:
        if self._is_saved:
            self.action_leave()

    @on(Button.Pressed, "#discard")
    def action_leave(self) -> None:
        if self.is_active:  # An earlier press may have closed the dialog.
            self.dismiss()
            self.app.call_later(self._leave)
