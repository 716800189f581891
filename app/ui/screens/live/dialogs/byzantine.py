"""The dialog that gives an agent a Byzantine fault."""

from collections.abc import Collection, Sequence

from rich.table import Table
from rich.text import Text
from textual import on
from textual.app import ComposeResult
from textual.widgets import Input, OptionList
from textual.widgets.option_list import Option

from app.runs.live.commands.command_forms import WHO
from app.runs.live.commands.field_values import read_agents
from app.ui.screens.form import Form, FormRow, MarkedOptionList
from app.ui.screens.live.dialogs.fault import FaultDialog
from engine.base.commands.values import quote
from engine.base.errors import CommandError
from engine.declarations.misbehaviour import Dictated, Misbehaviour
from engine.runtime.observers.fault_kinds import HONEST


class ByzantineDialog(FaultDialog):
    """Asks which of `modes` the agents of the selector `who` should follow, and for how long.

    `current` and `prefill` are mode names, with any arguments. If `prefill` is None, the user must choose a mode.
    `names` are the agents of the run.
    """

    HEADING = "Byzantine fault"

    def __init__(
        self,
        who: str,
        current: str,
        modes: Sequence[Misbehaviour],
        prefill: str | None = "",
        *,
        duration: str = "",
        names: Collection[str] = (),
    ) -> None:
        super().__init__(duration)
        self.DESCRIPTION = "Choose a behaviour." if current == HONEST else f"Current behaviour: {current}."
        self._names = names
        self._who_field = Input(who, id="mode-who", compact=True)
        self._arguments_field = Input(id="mode-arguments", compact=True)
        self._arguments_row = FormRow("arguments", self._arguments_field)
        self._current = current
        self._modes = [Misbehaviour(HONEST, "follows the protocol"), *modes]
        self._prefill = prefill
        self._prefilled_name = (prefill or "").partition(" ")[0]

    def fields(self) -> ComposeResult:
        """Yield the list of modes and the inputs. There is one for arguments only if a mode takes any."""
        width = max(len(mode.name) for mode in self._modes)
        yield MarkedOptionList(*(Option(_mode_row(mode, width), id=mode.name) for mode in self._modes), id="modes")
        with Form():
            if any(isinstance(mode, Dictated) for mode in self._modes):
                yield self._arguments_row
            yield FormRow("who", self._who_field, WHO.help)
            yield self.duration_row()

    def on_mount(self) -> None:
        """Highlight the prefilled mode, or else the first fault. For a Byzantine agent the default is honest."""
        options = self.query_one("#modes", OptionList)
        names = [mode.name for mode in self._modes]
        if self._prefill is None:
            options.highlighted = None
        elif self._prefilled_name in names:
            options.highlighted = names.index(self._prefilled_name)
        else:
            options.highlighted = 1 if self._current == HONEST and len(names) > 1 else 0
        options.call_after_refresh(options.scroll_to_highlight)
        options.focus()

    @property
    def _highlighted_mode(self) -> Misbehaviour | None:
        highlighted = self.query_one("#modes", OptionList).highlighted
        return None if highlighted is None else self._modes[highlighted]

    @on(OptionList.OptionHighlighted)
    def _show_arguments(self) -> None:
        """Show the prefilled or current arguments of the highlighted mode, or else its example."""
        mode = self._highlighted_mode
        name, _, arguments = (self._prefill or self._current).partition(" ")
        self._arguments_row.visible = isinstance(mode, Dictated)
        if isinstance(mode, Dictated):
            self._arguments_field.value = arguments if arguments and name == mode.name else mode.words

    @on(OptionList.OptionSelected)
    def action_submit(self) -> None:
        """Apply the highlighted mode. If it takes arguments, ask for them first."""
        mode = self._highlighted_mode
        if isinstance(self.focused, OptionList) and isinstance(mode, Dictated) and mode.name != self._prefilled_name:
            self._arguments_field.focus()
        else:
            super().action_submit()

    def commands(self) -> list[str]:
        mode = self._highlighted_mode
        if mode is None:
            raise CommandError("No behaviour is chosen. Choose one with the arrow keys.")
        text = f"{mode.name} {self._arguments_field.value.strip()}" if isinstance(mode, Dictated) else mode.name
        return [f"byzantine {read_agents(WHO.name, self._who_field.value.strip(), self._names)} {quote(text)}"]


def is_listed(mode: str, modes: Sequence[Misbehaviour]) -> bool:
    """Return whether a dialog that lists `modes` can give `mode`, a name with any arguments."""
    name, _, arguments = mode.partition(" ")
    return mode == HONEST or any(
        one.name == name and arguments if isinstance(one, Dictated) else one.name == mode for one in modes
    )


def _mode_row(mode: Misbehaviour, name_width: int) -> Table:
    table = Table.grid(padding=(0, 2), expand=True)
    table.add_column(width=name_width)
    table.add_column(ratio=1)
    table.add_row(Text(mode.name), Text(mode.help))
    return table
