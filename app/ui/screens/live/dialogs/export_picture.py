"""The dialog that saves a picture of the current moment."""

from __future__ import annotations

from textual.app import ComposeResult

from app.base.system.platforms import IS_BROWSER
from app.runs.export.request import STILL_FORMATS
from app.ui.screens.form import Dropdown, FormRow
from app.ui.screens.live.dialogs.export_form import PANE_CHOICES, ExportForm, StartExport
from widgets.kit.text import format_seconds


class PictureDialog(ExportForm):
    """Asks for the pane and the file of a picture of the virtual time `now` (µs). It opens on `pane`."""

    HEADING = "Save a picture"
    ACCEPT = "Save"

    def __init__(self, stem: str, now: int, pane: str, start: StartExport) -> None:
        super().__init__(stem, ("svg",) if IS_BROWSER else STILL_FORMATS, start)
        self.DESCRIPTION = f"The picture shows the run at {format_seconds(now, 2)}s, in the current theme."
        self._now = now
        self._pane_field = Dropdown(PANE_CHOICES, pane, id="export-pane")

    def rows(self) -> ComposeResult:
        yield FormRow("show", self._pane_field)

    def options(self) -> tuple[str, ...]:
        return "--at", f"{self._now}us", "--pane", str(self._pane_field.value)
