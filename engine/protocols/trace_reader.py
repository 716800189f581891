"""Lets the engine, which reads no files, ask when a trace file ends. It is small, so that it imports quickly."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING

from engine.base.errors import ParameterError

if TYPE_CHECKING:
    from engine.protocols.workload import LoadParams, Task

_reader: Callable[[str], Sequence[Task]] | None = None


def set_trace_reader(reader: Callable[[str], Sequence[Task]]) -> None:
    """Make `reader` return the tasks of a trace file, sorted by time. It raises ParameterError for an invalid file."""
    global _reader
    _reader = reader


def last_arrival(params: LoadParams) -> int:
    """Return the time (µs) of the last task of the trace file that `params` play, or -1 without a valid one."""
    if _reader and params.trace and params.arrivals == "trace" and params.loop == "open":
        with suppress(ParameterError):  # The run reports it.
            return _reader(params.trace)[-1].time
    return -1
