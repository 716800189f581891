"""The base of the dialogs whose fault can end by itself."""

from textual.widgets import Input

from app.runs.live.commands.field_values import read_duration
from app.ui.screens.dialog import CommandDialog
from app.ui.screens.form import FormRow

DURATION_LABEL = "for"
DURATION_HINT = "then the fault is repaired"


class FaultDialog(CommandDialog):
    """A dialog with the optional field `for`, which starts with the text `duration`."""

    def __init__(self, duration: str = "") -> None:
        super().__init__()
        self.duration_field = Input(duration, placeholder="optional, such as 5s", id="fault-duration", compact=True)

    def duration_row(self, hint: str = DURATION_HINT) -> FormRow:
        """Return the row of the field, for `fields` to yield."""
        return FormRow(DURATION_LABEL, self.duration_field, hint)

    def duration(self) -> int | None:
        """Return the time in µs after which the fault is repaired, or None if it lasts. Raises CommandError."""
        return read_duration(DURATION_LABEL, self.duration_field.value.strip())
