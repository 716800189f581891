"""The base of the export dialogs: a format, and a file whose suffix agrees with it."""

from collections.abc import Callable, Sequence
from os.path import splitext

from textual import on
from textual.app import ComposeResult
from textual.widgets import Input, Select

from app.base.storage.files import check_new_file, expand_home, unused_file_name
from app.base.system.platforms import IS_BROWSER
from app.runs.export.background import ExportJob
from app.runs.export.request import ALL_PANES, FORMATS, PANE_NAMES, STILL_FORMATS
from app.ui.screens.dialog import Dialog
from app.ui.screens.form import Dropdown, Form, FormRow
from engine.base.errors import ParameterError, SwarmscopeError

FORMAT_LABELS = {
    "png": "PNG: picture",
    "svg": "SVG: scalable picture",
    "gif": "GIF: animation",
    "cast": "asciicast: terminal animation",
    "exercise": "Exercise: commands for a handout",
    "csv": "CSV: metrics over time",
    "shiviz": "ShiViz: log with vector clocks",
    "jsonl": "JSON Lines: every event",
    "mermaid": "Mermaid: sequence diagram",
    "plantuml": "PlantUML: sequence diagram",
    "perfetto": "Perfetto: trace",
}
_RASTER_FORMATS = ("png", "gif")  # They need Pillow, which the browser lacks.
AVAILABLE_FORMATS = tuple([name for name in FORMAT_LABELS if not (IS_BROWSER and name in _RASTER_FORMATS)])
PANE_CHOICES = [("the whole screen", ALL_PANES), *[(f"only {name}", pane) for pane, name in PANE_NAMES.items()]]
_IMAGE_FORMATS = (*STILL_FORMATS, "gif")  # Programs recognize these by their suffix.

StartExport = Callable[[ExportJob], None]
"""Starts an export. Raises SwarmscopeError."""


class ExportForm(Dialog):
    """Asks for one of `formats` and a file, and passes the job to `start`. It opens on `default`, or the first format.

    `stem` is the default file name without a suffix. A suffix that the user types selects its format.
    Subclasses override `rows` and `options`, and `apply_format` if their rows depend on the format.
    """

    DESCRIPTION = "The export runs in the background."
    ACCEPT = "Export"

    def __init__(self, stem: str, formats: Sequence[str], start: StartExport, default: str = "") -> None:
        super().__init__()
        self._stem = stem
        self._formats_by_suffix = {FORMATS[name]: name for name in formats}
        self._start_export = start
        self.format = default or formats[0]
        self._suggested_file = unused_file_name(stem, FORMATS[self.format])
        choices = [(FORMAT_LABELS[name], name) for name in formats]
        self._format_field = Dropdown(choices, self.format, id="export-format")
        self._file_field = Input(self._suggested_file, id="export-file", compact=True)

    def fields(self) -> ComposeResult:
        with Form():
            yield FormRow("format", self._format_field)
            yield from self.rows()
            yield FormRow("file", self._file_field)

    def rows(self) -> ComposeResult:
        """Yield the rows between the format and the file."""
        yield from ()

    def apply_format(self) -> None:
        """Adapt the rows to `format`."""

    def options(self) -> tuple[str, ...]:
        """Return the options of `swarmscope export` that the rows describe. Raises SwarmscopeError."""
        return ()

    def on_mount(self) -> None:
        self.apply_format()

    @on(Select.Changed, "#export-format")
    def _follow_format(self) -> None:
        """Give the file the suffix of the chosen format. A name that the user has typed stays."""
        chosen = str(self._format_field.value)
        if chosen == self.format:
            return
        self.format = chosen
        file = self._file_field.value.strip()
        if file in ("", self._suggested_file):
            self._file_field.value = self._suggested_file = unused_file_name(self._stem, FORMATS[chosen])
        else:
            stem, suffix = _split_suffix(file)
            self._file_field.value = (stem if suffix in self._formats_by_suffix else file) + FORMATS[chosen]
        self.apply_format()

    @on(Input.Changed, "#export-file")
    def _follow_suffix(self) -> None:
        named = self._formats_by_suffix.get(_split_suffix(self._file_field.value.strip())[1], self.format)
        if named != self.format:
            self._format_field.value = self.format = named
            self.apply_format()

    def action_accept(self) -> None:
        self._follow_format()  # The messages about the latest changes may not have arrived yet.
        self._follow_suffix()
        try:
            self._start_export(ExportJob(self.format, self._checked_file(), self.options()))
        except SwarmscopeError as error:
            self.show_error(str(error))
        else:
            self.dismiss()

    def _checked_file(self) -> str:
        """Return the name of the new file, with the format's suffix if it has none. Raises SwarmscopeError."""
        file = expand_home(self._file_field.value.strip())
        check_new_file(file, "an export")
        suffix = _split_suffix(file)[1]
        if not suffix:
            file += FORMATS[self.format]
            check_new_file(file, "an export")
        elif suffix != FORMATS[self.format] and self.format in _IMAGE_FORMATS:
            known = [suffix for suffix, name in self._formats_by_suffix.items() if name in _IMAGE_FORMATS]
            raise ParameterError(f"Cannot save a picture as {suffix}. End the file name with {' or '.join(known)}.")
        return file


def _split_suffix(file: str) -> tuple[str, str]:
    """Return `file` without its suffix, and the suffix in lower case."""
    stem, suffix = splitext(file)  # noqa: PTH122 - keeps the path as it was typed
    return stem, suffix.lower()
