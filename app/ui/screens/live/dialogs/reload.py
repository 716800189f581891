"""The dialogs that repeat a run with an edited scenario file, and report what has changed."""

from collections.abc import Callable
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import BindingType
from textual.containers import VerticalScroll
from textual.widgets import ProgressBar, Static

from app.runs.live.pacing.driver import Driver
from app.runs.live.reloading.edited_file import EditedFile
from app.runs.live.reloading.reload import Reload, Reloaded, ReloadReport
from app.runs.live.session import Session
from app.ui.screens.dialog import Dialog
from app.ui.screens.replay_check import run_between_frames
from app.ui.screens.replay_report import MAX_BRANCHES, ReplayReportDialog, results_table
from engine.base.errors import SwarmscopeError
from engine.base.printable import clean


class ReloadDialog(Dialog):
    """Repeats the run of `driver` between frames, and passes the result to `switch`. Closing the dialog cancels it."""

    HEADING = "Reloading the scenario"
    DESCRIPTION = "Swarmscope repeats the run's faults with the edited file. Until it is done, the run is unchanged."
    ACCEPT = ""

    def __init__(
        self, driver: Driver, session: Session, edited: EditedFile, switch: Callable[[EditedFile, Session], bool]
    ) -> None:
        super().__init__()
        self._driver, self._edited, self._switch = driver, edited, switch
        self._was_playing = not driver.paused
        if self._was_playing or driver.is_seeking:
            driver.paused = True
        self._reload = Reload(driver.runs, session, edited)

    def fields(self) -> ComposeResult:
        yield ProgressBar(total=self._reload.event_count, show_eta=False)

    def on_mount(self) -> None:
        self.run_worker(self._repeat_run())

    async def _repeat_run(self) -> None:
        bar = self.query_one(ProgressBar)
        try:
            reloaded = await run_between_frames(self._reload.steps(), bar)
        except SwarmscopeError as error:
            bar.display = False
            self.query_one("#dialog-description", Static).update(
                "The edited file was not loaded, and the run is unchanged."
            )
            self.show_error(clean(str(error)))
        else:
            if self.is_active:
                self.dismiss()
                self._open(reloaded)

    def _open(self, reloaded: Reloaded) -> None:
        app, report = self.app, reloaded.report
        if not self._switch(self._edited, reloaded.session):
            return
        if report.changed_verdicts or report.warnings:
            app.push_screen(ReloadReportDialog(report))
        else:
            text = "\n".join(map(clean, report.describe()))
            app.notify(text, title=f"Reloaded {self._edited.name}", timeout=10)

    def action_cancel(self) -> None:
        if self._was_playing:
            self._driver.paused = False
        self.dismiss()


class ReloadReportDialog(Dialog):
    """Shows the verdicts that have changed and the commands that were skipped, and then all results side by side."""

    HEADING = "Reloaded the scenario"
    ACCEPT = "Continue"
    CANCEL = ""
    BINDINGS: ClassVar[list[BindingType]] = ReplayReportDialog.BINDINGS

    def __init__(self, report: ReloadReport) -> None:
        super().__init__()
        self._report = report

    def fields(self) -> ComposeResult:
        with VerticalScroll(id="replay-report"):
            yield Static("\n".join(map(clean, self._report.describe())), markup=False)
            for results in (*self._report.at_moment, *self._report.at_ends[:MAX_BRANCHES]):
                yield Static(results_table(results, "Before", "Edited"))
