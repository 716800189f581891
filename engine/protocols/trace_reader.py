"""Lets the engine, which reads no files, ask for the tasks of a trace file. It is small, so that it imports quickly."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from engine.protocols.workload import Task

_reader: Callable[[str], Sequence[Task]] | None = None


def set_trace_reader(reader: Callable[[str], Sequence[Task]]) -> None:
    """Make `reader` return the tasks of a trace file, sorted by time. It raises ParameterError for an invalid file."""
    global _reader
    _reader = reader


def tasks_in_file(path: str) -> Sequence[Task]:
    """Return the tasks of the trace file at `path`, or none without a reader. Raises ParameterError."""
    return () if _reader is None else _reader(path)
