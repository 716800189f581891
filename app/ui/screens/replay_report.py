"""The dialog that shows how a replay differs from the recorded run."""

from collections.abc import Sequence
from itertools import zip_longest
from typing import ClassVar

from rich.table import Column, Table
from rich.text import Text
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.widgets import Static

from app.runs.recordings.report import ChangedResults, ReplayReport
from app.ui.screens.dialog import Dialog
from engine.base.duration import brief_duration
from engine.base.printable import clean

MAX_BRANCHES = 20


class ReplayReportDialog(Dialog):
    """Shows the sentences of a report, then each branch's recorded results beside those of the replay."""

    HEADING = "The replay differs from the recording"
    ACCEPT = "Continue"
    CANCEL = ""
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "cancel", show=False, id="dialog.cancel"),
    ]

    def __init__(self, report: ReplayReport) -> None:
        super().__init__()
        self._report = report

    def fields(self) -> ComposeResult:
        with VerticalScroll(id="replay-report"):
            yield Static("\n".join(map(clean, self._report.describe())), markup=False)
            for changed in self._report.changed[:MAX_BRANCHES]:
                yield Static(results_table(changed, "Recorded", "This replay"))
                if changed.recorded.lines or changed.replayed.lines:
                    yield Static(_events_table(changed))


def results_table(changed: ChangedResults, before: str, after: str) -> Table:
    """Return the results side by side, under the headings `before` and `after`."""
    table = Table(Column(Text(changed.title)), before, after, "", box=None, pad_edge=False)
    for row in changed.rows():
        cells = (Text(clean(cell)) for cell in (row.name, row.recorded, row.replayed))
        table.add_row(*cells, "changed" if row.is_changed else "", style=None if row.is_changed else "dim")
    return table


def _events_table(changed: ChangedResults) -> Table:
    table = Table(box=None, pad_edge=False, expand=True)
    table.add_column("Recorded events", ratio=1)
    table.add_column("Events in this replay", ratio=1)
    for pair in zip_longest(
        _event_lines(changed.recorded.lines), _event_lines(changed.replayed.lines), fillvalue=Text()
    ):
        table.add_row(*pair)
    return table


def _event_lines(lines: Sequence[tuple[int, str]]) -> list[Text]:
    return [Text.assemble((f"{brief_duration(time)} ", "dim"), clean(text)) for time, text in lines]
