"""The dialog that saves a picture of the current moment."""

from textual.app import ComposeResult

from app.runs.export.request import STILL_FORMATS
from app.ui.screens.form import Dropdown, FormRow
from app.ui.screens.live.dialogs.export_form import AVAILABLE_FORMATS, PANE_CHOICES, ExportForm, StartExport
from app.ui.screens.palette import sorted_themes, theme_label
from widgets.kit.text import format_seconds


class PictureDialog(ExportForm):
    """Asks for the pane, theme and file of a picture of the virtual time `now` (µs). It opens on `pane`."""

    HEADING = "Save a picture"
    ACCEPT = "Save"

    def __init__(self, stem: str, now: int, pane: str, start: StartExport, format: str = "") -> None:
        formats = [name for name in STILL_FORMATS if name in AVAILABLE_FORMATS]
        super().__init__(stem, formats, start, format)
        self.DESCRIPTION = f"The picture shows the run at {format_seconds(now, 2)}s."
        self._now = now
        self._pane_field = Dropdown(PANE_CHOICES, pane, id="export-pane")

    def rows(self) -> ComposeResult:
        yield FormRow("show", self._pane_field)
        themes = [(theme_label(theme), theme.name) for theme in sorted_themes(self.app)]
        yield FormRow("theme", Dropdown(themes, self.app.theme, id="export-theme"))

    def options(self) -> tuple[str, ...]:
        theme = self.query_one("#export-theme", Dropdown).value
        return "--at", f"{self._now}us", "--pane", str(self._pane_field.value), "--theme", str(theme)
