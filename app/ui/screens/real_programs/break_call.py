"""The dialog that breaks the next call of one tool or method."""

from typing import ClassVar

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.widgets import Input, Label, OptionList

from app.ui.screens.dialog import CommandDialog
from app.ui.screens.form import FormRow, MarkedOptionList
from engine.base.printable import clean
from engine.base.viewdata.main_view import CallRow
from scenarios.real_programs.proxy.faults import exact_option

FAULTS = {
    "Drop the request": "drop requests",
    "Drop the reply": "drop replies",
    "Delay the request": "delay 5s",
    "Duplicate the request": "duplicate",
    "Answer with a JSON-RPC error": 'fail code=-32603 message="Internal error"',
}
HTTP_FAULTS = {
    "Answer with HTTP 429 and Retry-After": "fail status=429 retry-after=5",
    "Answer with HTTP 500": "fail status=500",
}
MAX_NAME_CHARS = 40


class BreakCallDialog(CommandDialog):
    """Builds a `fault` command for the next call like `row`. The user can edit the command before it runs."""

    DESCRIPTION = "Choose a fault. To change its time, code or status, edit the command."
    AUTO_FOCUS = "OptionList"
    DEFAULT_CSS = """
    BreakCallDialog OptionList { height: auto; margin-bottom: 1; }
    """
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(str(number), f"choose({number - 1})", show=False)
        for number in range(1, len(FAULTS) + len(HTTP_FAULTS) + 1)
    ]

    def __init__(self, row: CallRow, *, is_http: bool) -> None:
        super().__init__()
        self._tool_name = clean(row.name)[:MAX_NAME_CHARS]
        self._target = exact_option("tool" if row.method else "method", row.name)
        self._faults = FAULTS | HTTP_FAULTS if is_http else FAULTS

    def fields(self) -> ComposeResult:
        yield MarkedOptionList(*[f"{number}  {label}" for number, label in enumerate(self._faults, 1)], compact=True)
        yield FormRow("command", Input(self._command(0), id="break-command", compact=True, select_on_focus=False))

    def on_mount(self) -> None:
        self.query_one("#dialog-title", Label).update(Content(f"Break the next call of {self._tool_name}"))

    def commands(self) -> list[str]:
        return [self.query_one(Input).value]

    def _command(self, index: int) -> str:
        return f"fault {list(self._faults.values())[index]} {self._target} count=1"

    def action_choose(self, index: int) -> None:
        if index < len(self._faults):
            self.query_one(OptionList).highlighted = index
            self.query_one(Input).value = self._command(index)

    @on(OptionList.OptionHighlighted)
    def _show_command(self, event: OptionList.OptionHighlighted) -> None:
        self.query_one(Input).value = self._command(event.option_index)

    @on(OptionList.OptionSelected)
    def _apply_choice(self) -> None:
        self._accept_dialog()
