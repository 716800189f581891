"""A progress bar on standard error for long headless runs."""

from __future__ import annotations

import shutil
import sys
import time
from types import TracebackType
from typing import Self

START_DELAY_S = 1.0  # Short runs show no bar.
REDRAW_INTERVAL_S = 0.1


class ProgressLine:
    """A progress bar that appears only on a terminal, and is erased on exit."""

    def __init__(self) -> None:
        self._due = time.monotonic() + START_DELAY_S if sys.stderr.isatty() else float("inf")
        self._drawn = False

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, at: TracebackType | None) -> None:
        self.clear()

    def update(self, share: float, text: str) -> None:
        """Show the finished `share` (0 to 1) and `text`, unless the last update was too recent."""
        if time.monotonic() < self._due:
            return
        self._due = time.monotonic() + REDRAW_INTERVAL_S
        width = shutil.get_terminal_size().columns - 1
        done = round(30 * min(max(share, 0.0), 1.0))
        line = f"[{'#' * done}{'-' * (30 - done)}] {share:4.0%}  {text}"[:width]
        sys.stderr.write(f"\r{line:<{width}}")
        sys.stderr.flush()
        self._drawn = True

    def clear(self) -> None:
        """Erase the bar."""
        if self._drawn:
            width = shutil.get_terminal_size().columns - 1
            sys.stderr.write(f"\r{'':<{width}}\r")
            sys.stderr.flush()
            self._drawn = False
