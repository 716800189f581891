"""The dialog that shows the standard error of real programs."""

from collections.abc import Mapping, Sequence
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.widgets import Label, Log

from app.ui.screens.dialog import Dialog
from engine.base.printable import clean

REFRESH_INTERVAL_S = 0.5


class StandardErrorDialog(Dialog):
    """Follows the latest lines of one program in `logs`, at first those of the agent `name`."""

    ACCEPT = ""
    CANCEL = "Close"
    AUTO_FOCUS = "Log"
    DEFAULT_CSS = """
    StandardErrorDialog #dialog { min-width: 96%; }
    StandardErrorDialog Log { height: 60vh; background: $surface; }
    """
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("n", "switch(1)", "Next program"),
        Binding("p", "switch(-1)", "Previous program"),
    ]

    def __init__(self, logs: Mapping[str, Sequence[str]], name: str) -> None:
        super().__init__()
        self._logs = logs
        self._program = name if name in logs else next(iter(logs))
        self._shown: list[str] | None = None

    def fields(self) -> ComposeResult:
        yield Log()

    def on_mount(self) -> None:
        self.action_switch(0)
        self.set_interval(REFRESH_INTERVAL_S, self._follow)

    def action_switch(self, offset: int) -> None:
        names = list(self._logs)
        self._program = names[(names.index(self._program) + offset) % len(names)]
        self.query_one("#dialog-title", Label).update(f"Standard error of {self._program}")
        self._show_lines()

    def _follow(self) -> None:
        """Show new lines, unless the user has scrolled up to read."""
        if self.query_one(Log).is_vertical_scroll_end:
            self._show_lines()

    def _show_lines(self) -> None:
        lines = list(self._logs[self._program])
        if lines != self._shown:
            self._shown = lines
            self.query_one(Log).clear().write_lines(map(clean, lines or ["(nothing yet)"]), scroll_end=True)
