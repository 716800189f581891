"""Collects the unexpected exceptions of a running application, to print their tracebacks when it exits."""

import traceback
from pathlib import Path
from types import TracebackType
from typing import NamedTuple

from engine.base.errors import ScenarioError, abbreviate
from engine.base.module_names import PACKAGES, ROOT

OWN_FOLDERS = tuple([str(ROOT / package) for package in PACKAGES])
FRAMEWORK_FOLDERS = tuple([str(ROOT / folder) for folder in ("app", "engine", "widgets")])
MAX_MESSAGE_CHARACTERS = 160
MAX_ERRORS = 50


class ErrorReport(NamedTuple):
    """An unexpected exception: its type and message, where it was raised, and its full traceback."""

    message: str
    location: str
    traceback: str

    def __str__(self) -> str:
        return f"{self.message} ({self.location})"


def describe_error(error: BaseException) -> ErrorReport:
    """Return the report for `error`. For a ScenarioError, report the exception that the scenario raised."""
    if isinstance(error, ScenarioError) and error.__cause__ is not None:
        error = error.__cause__
    text = abbreviate(" ".join(str(error).split()), MAX_MESSAGE_CHARACTERS)
    message = f"{type(error).__name__}: {text}" if text else type(error).__name__
    return ErrorReport(message, _describe_location(error.__traceback__), "".join(traceback.format_exception(error)))


def _describe_location(trace: TracebackType | None) -> str:
    """Describe the innermost frame in a scenario, or else in Swarmscope, or else anywhere."""
    frames = traceback.extract_tb(trace)
    if not frames:
        return "location unknown"
    in_swarmscope = [frame for frame in frames if frame.filename.startswith(OWN_FOLDERS)]
    outside_libraries = [frame for frame in frames if frame in in_swarmscope or "site-packages" not in frame.filename]
    in_scenario = [
        frame
        for frame in outside_libraries
        if not frame.filename.startswith(FRAMEWORK_FOLDERS) and "<" not in frame.filename
    ]
    frame = (in_scenario or in_swarmscope or frames)[-1]
    return f"{Path(frame.filename).name}, line {frame.lineno}, in {frame.name}"


class ErrorLog:
    """The first `MAX_ERRORS` distinct errors. The log is false while it is empty."""

    def __init__(self) -> None:
        self._reports: dict[tuple[str, str], ErrorReport] = {}
        self.saved_runs: list[str] = []
        """The recordings that were written because of an error."""

    @property
    def reports(self) -> list[ErrorReport]:
        return list(self._reports.values())

    def add(self, error: BaseException) -> ErrorReport:
        """Log `error` and return its report."""
        report = describe_error(error)
        if len(self._reports) < MAX_ERRORS:
            self._reports.setdefault((report.message, report.location), report)
        return report

    def add_if_new(self, error: BaseException) -> ErrorReport | None:
        """Log `error` and return its report. Return None if it is in the log already, or if the log is full."""
        count_before = len(self._reports)
        report = self.add(error)
        return report if len(self._reports) > count_before else None

    def __bool__(self) -> bool:
        return bool(self._reports)

    def format(self) -> str:
        """Return all tracebacks, followed by the files in which runs were saved."""
        tracebacks = [report.traceback for report in self._reports.values()]
        return "\n".join([*tracebacks, *(f"the run is saved as {file}" for file in self.saved_runs)])
