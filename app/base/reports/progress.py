"""A progress bar on standard error for long headless runs."""

from __future__ import annotations

import shutil
import sys
import time
from typing import TYPE_CHECKING, Self, TextIO, cast

from app.base.reports.glyphs import for_stream

if TYPE_CHECKING:
    from rich.progress import Progress

START_DELAY_S = 1.0  # Short runs show no bar.
REDRAW_INTERVAL_S = 0.1
BAR_WIDTH = 20  # leaves room for the text of a search in 80 columns
RIGHT_MARGIN = 3  # The terminal echoes Ctrl+C as ^C, and a line that wraps would not be erased.


class ProgressLine:
    """A progress bar with the time remaining. It appears only on a terminal, and is erased on exit."""

    def __init__(self) -> None:
        self._due = time.monotonic() + START_DELAY_S if sys.stderr.isatty() else float("inf")
        self._bar: Progress | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.clear()

    def update(self, share: float, text: str) -> None:
        """Show the finished `share` (0 to 1) and `text`, unless the last update was too recent.

        A smaller share than the last one starts a new phase, whose remaining time is estimated separately.
        """
        if time.monotonic() < self._due:
            return
        self._due = time.monotonic() + REDRAW_INTERVAL_S
        share = min(max(share, 0.0), 1.0)
        if self._bar is None:
            self._bar = _start_bar()
        self._bar.console.width = max(1, shutil.get_terminal_size().columns - RIGHT_MARGIN)
        if not self._bar.tasks:
            self._bar.add_task(text, total=1.0)
        [task] = self._bar.tasks
        if share < task.completed:
            self._bar.reset(task.id)
        self._bar.update(task.id, completed=share, description=text, refresh=True)

    def clear(self) -> None:
        """Erase the bar. The next update draws it again."""
        if self._bar is not None:
            self._bar.stop()
            self._bar = None


class _StandardError:
    """Standard error, with the glyphs that its terminal can display."""

    def write(self, text: str) -> int:
        return sys.stderr.write(for_stream(text, sys.stderr))

    def __getattr__(self, name: str) -> object:
        return getattr(sys.stderr, name)


def _start_bar() -> Progress:
    """Start an empty display on standard error. Rich is imported here, so that short runs do not wait for it."""
    from rich.console import Console
    from rich.progress import BarColumn, Progress, TaskProgressColumn, TextColumn, TimeRemainingColumn
    from rich.table import Column

    bar = Progress(
        BarColumn(BAR_WIDTH),
        TaskProgressColumn(),
        TimeRemainingColumn(),
        "left",
        TextColumn("· {task.description}", markup=False, table_column=Column(no_wrap=True, ratio=1)),
        console=Console(file=cast("TextIO", _StandardError())),
        auto_refresh=False,  # A thread must not hold a lock when the process forks.
        transient=True,
        redirect_stdout=False,  # Rich would send the command's output to standard error.
        redirect_stderr=False,
        expand=True,  # Only the text is shortened in a narrow terminal.
    )
    bar.start()
    bar.console.show_cursor()  # A process that is suspended or killed could not show it again.
    return bar
