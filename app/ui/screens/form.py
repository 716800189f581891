"""The layout of a dialog's fields: one row each, with the label on the left and a mark before the focused one."""

from collections.abc import Sequence
from typing import ClassVar

from rich.segment import Segment
from rich.text import Text
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, VerticalScroll
from textual.strip import Strip
from textual.widget import Widget
from textual.widgets import Label, OptionList, Select, Static
from textual.widgets.select import NoSelection

from widgets.kit.glyphs import CURSOR
from widgets.kit.text import cells

LABEL_CELLS = 14


class FocusMark(Static):
    """Stands before a field, so that colour is not the only sign of the focus."""

    DEFAULT_CSS = "FocusMark { width: 2; height: 1; color: $accent; visibility: hidden; }"

    def __init__(self) -> None:
        super().__init__(CURSOR)


class Dropdown(Select[str]):
    """Selects the value of one of `choices`, each a label and a value. It starts on `value`, or else on the first.

    With a `blank` text, it can be left empty, and starts so unless `value` is a choice.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("left", "step(-1)", show=False),
        Binding("right", "step(1)", "Choose", key_display="←→"),
        Binding("space", "show_overlay", "Show choices"),
    ]

    def __init__(
        self, choices: Sequence[tuple[str, str]], value: str | None = None, *, id: str, blank: str = ""
    ) -> None:
        self._values: list[str | NoSelection] = [Select.NULL] if blank else []
        self._values += [choice for _, choice in choices]
        super().__init__(
            [(Text(label), choice) for label, choice in choices],
            value=value if value is not None and value in self._values else Select.NULL,
            prompt=blank,
            allow_blank=bool(blank),
            id=id,
            compact=True,
        )

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool:
        return not self.expanded

    def action_step(self, step: int) -> None:
        """Select the next or the previous choice, wrapping around."""
        self.value = self._values[(self._values.index(self.value) + step) % len(self._values)]


class MarkedOptionList(OptionList):
    """A list that has the mark before its highlighted option while it has the focus."""

    DEFAULT_CSS = "MarkedOptionList > .option-list--option { padding-left: 2; }"

    def render_line(self, y: int) -> Strip:
        line = super().render_line(y)
        if not self.has_focus or self.highlighted is None or _option_on(line) != self.highlighted:
            return line
        is_continued = y > 0 and _option_on(super().render_line(y - 1)) == self.highlighted
        return line if is_continued else Strip([Segment(CURSOR, next(iter(line)).style), *line.crop(1)])


def _option_on(line: Strip) -> int | None:
    """Return the index of the option that a line of a list shows."""
    return next((one.style.meta.get("option") for one in line if one.style is not None), None)


class FormRow(Horizontal):
    """A label, the input or selector `control`, and a `hint` to its right unless that is None."""

    def __init__(self, label: str, control: Widget, hint: str | None = None) -> None:
        name = Label(label, classes="form-label", markup=False)
        name.styles.width = max(LABEL_CELLS, cells(label) + 1)
        hints = [] if hint is None else [Label(hint, classes="form-hint", markup=False)]
        self._mark = FocusMark()
        super().__init__(self._mark, name, control, *hints, classes="-hinted" if hints else "")

    def on_descendant_focus(self) -> None:
        self._mark.visible = True

    def on_descendant_blur(self) -> None:
        self._mark.visible = self.has_focus_within


class Form(VerticalScroll, can_focus=False, inherit_bindings=False):
    """Holds the `FormRow`s of a dialog. If they do not fit, it scrolls to the one with the focus."""
