"""The layout of a dialog's fields: one row each, with the label on the left."""

from __future__ import annotations

from textual.containers import Horizontal, VerticalScroll
from textual.widget import Widget
from textual.widgets import Label

from widgets.kit.text import cells

LABEL_CELLS = 14


class FormRow(Horizontal):
    """A label, the input or selector `control`, and a `hint` to its right unless that is None."""

    def __init__(self, label: str, control: Widget, hint: str | None = None) -> None:
        name = Label(label, classes="form-label", markup=False)
        name.styles.width = max(LABEL_CELLS, cells(label) + 1)
        hints = [] if hint is None else [Label(hint, classes="form-hint", markup=False)]
        super().__init__(name, control, *hints, classes="-hinted" if hints else "")


class Form(VerticalScroll, can_focus=False, inherit_bindings=False):
    """Holds the `FormRow`s of a dialog. If they do not fit, it scrolls to the one with the focus."""
