"""The dialog that compares two saved runs: where they diverge, and how their metrics differ."""

import asyncio
import time
from collections.abc import Sequence
from pathlib import Path

from textual import on
from textual.app import ComposeResult
from textual.containers import VerticalScroll
from textual.widgets import OptionList, Static
from textual.widgets.option_list import Option

from app.base.config.settings_file import trusted_folders
from app.base.system.platforms import program_command
from app.runs.live.saving.recent import RecentRun, format_age
from app.runs.recordings.check import prepare
from app.runs.recordings.diff import compare
from app.runs.recordings.loader import open_recording
from app.runs.recordings.recording import Recording
from app.runs.recordings.trust import Trust
from app.ui.screens.dialog import Dialog
from app.ui.screens.form import MarkedOptionList
from engine.base.errors import SwarmscopeError
from widgets.kit.text import clean

MAX_EVENTS = 400_000
"""The limit for both runs together. `swarmscope diff` compares longer runs."""


class DiffDialog(Dialog):
    """Compares `run` with the one of `others` that the user selects."""

    HEADING = "Compare with another run"
    ACCEPT = "Compare"

    def __init__(self, run: RecentRun, others: Sequence[RecentRun]) -> None:
        super().__init__()
        self._run = run
        self._others = others

    def fields(self) -> ComposeResult:
        yield Static(_describe(self._run), markup=False)
        yield MarkedOptionList(*[Option(_describe(one)) for one in self._others], id="diff-runs", markup=False)
        with VerticalScroll(id="diff-result", can_focus=False):
            yield Static(markup=False)

    @on(OptionList.OptionSelected, "#diff-runs")
    def action_accept(self) -> None:
        """Replay both runs in a worker thread, and show their differences."""
        at = self.query_one("#diff-runs", OptionList).highlighted or 0
        self.show_error()
        try:
            both = [_read(one) for one in (self._run, self._others[at])]
        except SwarmscopeError as error:
            self.show_error(str(error))
            return
        if sum(recording.last_digest(branch).events for recording, branch in both) > MAX_EVENTS:
            files = " ".join([Path(one.file_with_branch).name for one in (self._run, self._others[at])])
            self.show_error(f"These runs are too long to compare here. Use {program_command()} diff {files}")
            return
        self._show_result("Comparing…")
        self.run_worker(self._show_differences(*both), exclusive=True, exit_on_error=False)

    async def _show_differences(self, one: tuple[Recording, int], other: tuple[Recording, int]) -> None:
        await self.wait_for_refresh()  # A browser has no threads, so it draws nothing until the comparison ends.
        self._show_result(await asyncio.to_thread(_compare, *one, *other))

    def _show_result(self, words: str) -> None:
        if self.is_attached:
            self.query_one("#diff-result Static", Static).update("\n".join(map(clean, words.splitlines())))


def _compare(one: Recording, first: int, other: Recording, second: int) -> str:
    """Replay the branches `first` and `second` of two recordings, and describe their differences."""
    try:
        left, right = prepare(one), prepare(other)
        lines = [f"First run: {sentence}" for sentence in left.report.describe()]
        lines += [f"Second run: {sentence}" for sentence in right.report.describe()]
        lines += compare(left.recording, right.recording, (first, second)) or ["The runs are identical."]
    except SwarmscopeError as error:
        return f"✗ {error}"
    return "\n".join(lines)


def _describe(run: RecentRun) -> str:
    """Describe a run in one line."""
    words = [f"{run.title}, seed {run.seed}", run.file_name, run.about, run.figure, format_age(run.at, time.time())]
    return clean(" · ".join(filter(None, words)))


def _read(run: RecentRun) -> tuple[Recording, int]:
    """Return the run's recording and the user's branch, even if its scenario has changed. Raises SwarmscopeError."""
    trust = Trust(run.scenario, trusted_folders(), allow_changed=True, command=f"{program_command()} diff")
    return open_recording(run.file_with_branch, trust)
