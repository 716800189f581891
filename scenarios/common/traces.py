"""Arrival traces: recorded tasks that `engine.protocols.workload.Load` replays.

docs/reference/input-files.md has the format.
"""

from array import array
from bisect import bisect_left
from collections.abc import Iterator, Sequence
from functools import lru_cache
from heapq import merge
from itertools import islice
from typing import NamedTuple

from engine.base.duration import SECOND, brief_duration
from engine.base.errors import FileError, ParameterError
from engine.declarations.params import NetworkParams
from engine.protocols.workload import LoadParams, Task, TaskTrace
from scenarios.inputs.cells import Cells
from scenarios.inputs.doubtful_times import doubt_about_numbers, doubt_about_seconds, refuse_doubt
from scenarios.inputs.table import Table, TableSchema, read_table
from scenarios.inputs.text import MEGABYTE, FileType, IgnoredData, check_line_count, decode, read_bytes
from scenarios.inputs.time_columns import TimeColumns, is_time_unit, is_time_value

PRIORITIES = ("low", "normal", "high")
NO_PRIORITY = -1
TRACE_FILE = FileType("trace", 100 * MEGABYTE, allows_pipes=True)
MAX_LINES = 2_000_000
LATE_START_US = 3600 * SECOND  # a later first arrival suggests a time of day, or a wrong unit
SORTED_AT_ONCE = 50_000  # tasks
DURATION_HEADERS = ("duration", "work", "run time", "runtime")

SCHEMA = TableSchema(
    columns={
        "time": ("time", "timestamp", "time stamp", "arrival time", "arrival", "arrived at", "datetime", "date time"),
        "service": ("service", "service time", *DURATION_HEADERS),
        "priority": ("priority",),
        "date": ("date",),
    },
    positional=("time", "service", "priority"),
    is_value=is_time_value,
    is_unit=is_time_unit,
    without_totals=("priority",),
)

# The number of tasks in each second of the built-in trace: a quiet start, two gradual peaks and a sudden one.
_MINUTE = (
    *(2, 1, 2, 2, 3, 2, 2, 3, 3, 4, 4, 5, 5, 6, 6, 7, 7, 6, 6, 5),
    *(4, 4, 3, 3, 2, 3, 2, 2, 2, 1, 2, 2, 3, 2, 14, 15, 13, 9, 5, 3),
    *(2, 2, 3, 3, 4, 4, 5, 6, 6, 7, 8, 7, 6, 5, 4, 3, 3, 2, 2, 1),
)

_TaskRows = Iterator[tuple[int, int, int]]  # the fields of each `Task`, which are faster to build and to sort
_paths_read: set[str] = set()


class _TraceFile(NamedTuple):
    tasks: TaskTrace
    warnings: tuple[str, ...]
    doubt: str  # why a new run refuses the times


def read_trace(params: LoadParams) -> Sequence[Task]:
    """Return the tasks of the trace that `params` names, sorted by time.

    The result is empty unless `arrivals` is `trace`. Without a file, it is a built-in trace of one minute. Raises
    ParameterError, with the line, if the file is invalid.
    """
    if params.arrivals != "trace":
        return ()
    if params.trace:
        return read_trace_file(params.trace)
    return tuple(
        Task(second * SECOND + index * SECOND // count)
        for second, count in enumerate(_MINUTE)
        for index in range(count)
    )


def trace_warnings(params: NetworkParams) -> list[str]:
    """Return a warning for each part of the trace file that a run with `params` skips. Raises ParameterError."""
    if not isinstance(params, LoadParams):
        return []
    trace = _load(params.trace)
    warnings = list(trace.warnings)
    first, last = trace.tasks[0].time, trace.tasks[-1].time
    if last >= params.arrivals_end:
        skipped = len(trace.tasks) - bisect_left(trace.tasks.times, params.arrivals_end)
        warnings.append(
            f"trace={params.trace}: skipped {skipped:,} of {len(trace.tasks):,} tasks, which arrive after "
            f"horizon={params.horizon:g}; the whole trace needs horizon={last // SECOND + 1}"
        )
    if first >= max(LATE_START_US, last - first):
        warnings.append(
            f"trace={params.trace}: the first task arrives after {brief_duration(first)}; times count in seconds from "
            "the start of the run, unless the header names a unit, as in time (ms)"
        )
    return warnings


def read_trace_file(path: str) -> Sequence[Task]:
    """Return the tasks in the trace file at `path`, sorted by time. Raises ParameterError."""
    trace = _load(path)
    refuse_doubt(trace.doubt, path)
    return trace.tasks


def is_trace(path: str) -> bool:
    """Return whether this process has read the file at `path` as a trace. Any parameter of a user's may name one."""
    return path in _paths_read


def trace_doubt(path: str) -> str:
    """Return why a new run refuses the times in the trace file at `path`, if it does. Raises ParameterError."""
    return _load(path).doubt


def trace_excerpt(path: str) -> str:
    """Return a trace that has only the tasks of the file at `path`. Raises ParameterError."""
    lines = ["time (s),service (s),priority"]
    for task in _load(path).tasks:
        priority = "" if task.priority == NO_PRIORITY else PRIORITIES[task.priority]
        service = _format_seconds(task.service) if task.service else ""
        lines.append(f"{_format_seconds(task.time)},{service},{priority}".rstrip(","))
    return "\n".join(lines) + "\n"


def _format_seconds(micros: int) -> str:
    return f"{micros // SECOND}.{micros % SECOND:06}".rstrip("0").rstrip(".")


def _load(path: str) -> _TraceFile:
    label = f"trace={path}"
    try:
        trace = _parse(read_bytes(path, TRACE_FILE, label), label)
    except FileError as error:
        raise ParameterError(str(error)) from None
    _paths_read.add(path)
    return trace


@lru_cache(maxsize=2)  # by contents: every rewind and every run of a sweep sets up the scenario again
def _parse(data: bytes, label: str) -> _TraceFile:
    tasks, warnings, doubt = _read_tasks(_read_table(data, label), label)
    return _TraceFile(_sort(tasks), tuple(warnings), doubt)


def _read_tasks(table: Table, label: str) -> tuple[_TaskRows, list[str], str]:
    """Return the tasks in file order, the warnings, and the doubt about the times. None keeps the table in memory."""
    if not table.lines:
        raise FileError(f"{label} has no tasks; write one time in seconds per line, such as 1.5")
    warnings = table.warnings
    if "date" in table.columns and not _prepend_dates(table):
        header = table.columns["date"].header
        warnings.append(IgnoredData(f"{label}: ignored column {header!r}, because time is not a time of day"))
    columns = TimeColumns(table, ("time", "service"), label)
    tasks = zip(columns.read_times("time"), columns.read_durations("service"), _priorities(table, columns), strict=True)
    return tasks, warnings, doubt_about_numbers(columns, "time") or doubt_about_seconds(columns, "time")


def _read_table(data: bytes, label: str) -> Table:
    text = decode(data, TRACE_FILE, label)
    check_line_count(text, MAX_LINES, TRACE_FILE, label)
    return read_table(text, SCHEMA, label)


def _sort(tasks: _TaskRows) -> TaskTrace:
    """Sort `tasks` in batches, because a list of all would take five times the memory of the result."""
    batches = []
    while batch := sorted(islice(tasks, SORTED_AT_ONCE)):
        batches.append(zip(*[array("q", column) for column in zip(*batch, strict=True)], strict=True))
    return TaskTrace(merge(*batches))


def _prepend_dates(table: Table) -> bool:
    """Merge the date column into the time column, if that holds times of day. Return whether it does."""
    times = table.columns["time"]
    if ":" not in times.cells[0][:3]:
        return False
    pairs = zip(table.columns["date"].cells, times.cells, strict=True)
    table.columns["time"] = times._replace(cells=Cells(f"{date} {time}".strip() for date, time in pairs))
    return True


def _priorities(table: Table, columns: TimeColumns) -> Sequence[int]:
    if "priority" not in table.columns:
        return array("b", [NO_PRIORITY]) * len(table.lines)
    levels = {"": NO_PRIORITY} | {name: level for level, name in enumerate(PRIORITIES)}
    priorities = array("b")
    for row, cell in enumerate(table.columns["priority"].cells):
        if cell.lower() not in levels:
            raise columns.error("priority", row, "it must be low, normal or high")
        priorities.append(levels[cell.lower()])
    return priorities
