"""Exports in progress: their progress bar, and the dialog that asks before quitting."""

from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, ClassVar

import anyio
from textual import on
from textual.app import App, ComposeResult
from textual.binding import Binding, BindingType
from textual.widgets import Button, Static

from app.base.storage.files import FileError
from app.runs.export.background import ExportJob, StartProcess, run_export, start_process
from app.runs.export.request import ExportError
from app.ui.screens.dialog import Dialog
from app.ui.screens.downloads import send_download
from scenarios.inputs.access import is_visitor
from widgets.kit.text import clean, clip

BAR_CELLS = 10
MAX_NAME_CELLS = 24
REFRESH_INTERVAL_S = 0.2


class ExportBar(Static):
    """An overlay with a line per export, over the top right corner of the panes. It takes no room from them."""


class Exports:
    """The exports of an application. They continue when the user leaves the run."""

    def __init__(self, app: App[Any], start: StartProcess = start_process) -> None:
        self._app = app
        self._start_process = start
        self.progress: dict[str, float] = {}
        """The finished share of each running export, by output file."""
        self.failures = 0
        self._bar: ExportBar | None = None

    def start(self, job: ExportJob, recording: str, folder: TemporaryDirectory[str]) -> None:
        """Start to export a recording. `folder` holds the recording, and is removed at the end.

        Raises ExportError if a visitor in a browser has an export running already.
        """
        if is_visitor() and self.progress:
            folder.cleanup()
            raise ExportError("Another export is running. Wait until it has finished.")
        self.progress[job.out] = 0.0
        self._app.run_worker(self._run(job, recording, folder), group="export", exit_on_error=False)

    def describe(self) -> str:
        """Return a line with a progress bar for each export."""
        lines = []
        for file, share in self.progress.items():
            done = round(BAR_CELLS * share)
            name = clip(clean(Path(file).name), MAX_NAME_CELLS)
            lines.append(f"Exporting {name} {'█' * done}{'░' * (BAR_CELLS - done)} {share:4.0%}")
        return "\n".join(lines)

    async def _run(self, job: ExportJob, recording: str, folder: TemporaryDirectory[str]) -> None:
        try:
            async with anyio.create_task_group() as group:
                group.start_soon(self._redraw_periodically)
                await self._export(job, recording)
                group.cancel_scope.cancel()
        finally:
            del self.progress[job.out]
            folder.cleanup()
        self._draw()

    async def _export(self, job: ExportJob, recording: str) -> None:
        """Run the export, and show its summary or its error."""

        def record_progress(share: float) -> None:
            self.progress[job.out] = share

        try:
            summary = await run_export(job, recording, record_progress, self._start_process)
            if is_visitor():
                send_download(self._app, job.out)
        except (ExportError, FileError) as error:
            self.failures += 1
            self._app.notify(str(error), title="Export failed", severity="error", timeout=10)
        else:
            self._app.notify(summary, title="Exported", timeout=10)

    async def _redraw_periodically(self) -> None:
        while True:
            self._draw()
            await anyio.sleep(REFRESH_INTERVAL_S)

    def _draw(self) -> None:
        """Show the bar on the screen that is in front, not counting dialogs."""
        screen = next((screen for screen in reversed(self._app.screen_stack) if not screen.is_modal), None)
        if self._bar is not None and (not self.progress or self._bar.parent is not screen):
            self._bar.remove()
            self._bar = None
        if self._bar is not None:
            self._bar.update(self.describe())
        elif self.progress and screen is not None and screen.is_running:
            self._bar = ExportBar(self.describe(), markup=False)
            screen.mount(self._bar)


class QuitDialog(Dialog):
    """Asks whether to wait for the running exports before quitting."""

    DEFAULT_CLASSES = "-quitting"
    HEADING = "An export is still running"
    ACCEPT = "Wait, then quit"
    DESCRIPTION = "Quitting now cancels the export and deletes its unfinished file."
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("x", "discard", "Quit now", id="quit.discard"),
    ]

    def __init__(self, exports: Exports) -> None:
        super().__init__()
        self._exports = exports
        self._failures = exports.failures
        self._is_waiting = False
        self.is_confirmed = False
        """Whether the user chose to quit without the export."""

    def fields(self) -> ComposeResult:
        """Yield the progress of the exports."""
        yield Static(self._exports.describe(), id="quit-progress", markup=False)

    def buttons(self) -> ComposeResult:
        """Yield the buttons to wait, to quit and to cancel."""
        wait, cancel = super().buttons()
        yield wait
        yield Button("Quit now", variant="error", id="discard", compact=True)
        yield cancel

    def on_mount(self) -> None:
        self.set_interval(REFRESH_INTERVAL_S, self._update_progress)

    def _update_progress(self) -> None:
        if self._exports.progress:
            self.query_one("#quit-progress", Static).update(self._exports.describe())
        elif self._exports.failures > self._failures:  # the user has to see the error
            self.dismiss()
        elif self._is_waiting:
            self.app.exit()
        else:
            self.query_one("#dialog-title", Static).update("The export has finished")
            self.query_one("#dialog-description", Static).update("It is safe to quit.")
            self.query_one("#quit-progress", Static).update("")
            self.query_one("#accept", Button).label = "Quit"

    def action_accept(self) -> None:
        """Quit as soon as the exports have finished."""
        self._is_waiting = True
        self.query_one("#dialog-title", Static).update("Quitting when the export has finished")
        self._update_progress()

    @on(Button.Pressed, "#discard")
    def action_discard(self) -> None:
        """Cancel the exports and quit."""
        self.is_confirmed = True
        self.app.exit()
