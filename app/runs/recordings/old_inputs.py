"""Converts the input files of recordings from before 2.0.0, whose readers accepted files that today's refuse."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

from app.base.storage.old_encodings import convert_utf16_or_32, convert_windows_1252
from app.runs.recordings.inputs import cache_input
from app.runs.recordings.recording import Recording, is_older_release
from engine.base.errors import ParameterError
from engine.protocols.workload import LoadParams
from engine.runtime.topology.from_file import read_graph
from scenarios.common import tasks, traces
from scenarios.inputs.cells import Cells
from scenarios.inputs.edge_rows import guess_separator, has_open_quote, is_content, parse_row
from scenarios.inputs.header_search import BLANK, iterate_lines, split_line
from scenarios.inputs.table import SEPARATORS, Table, TableSchema, format_table, read_table
from scenarios.inputs.text import MEGABYTE, FileType, decode, read_bytes
from scenarios.inputs.time_columns import TimeColumns
from scenarios.inputs.timestamps import is_timestamp
from scenarios.inputs.totals import is_totals_label
from scenarios.registry import BUILT_IN

OLD_INPUT = FileType("input file", 100 * MEGABYTE)


class _OldTable(NamedTuple):
    """A type of table: today's reader, the columns that earlier releases knew, and the column of arrival times."""

    read: Callable[[str], object]
    schema: TableSchema
    arrival: str


_OLD_TRACE = _OldTable(
    traces.read_trace_file,
    traces.SCHEMA._replace(columns={**traces.SCHEMA.columns, "service": ("service", "service time")}),
    "time",
)
_OLD_TASKS = _OldTable(tasks.read_tasks, tasks.SCHEMA, "arrival")


def migrate_inputs(recording: Recording, file: str) -> Recording:
    """Return `recording`, whose inputs are restored, with a converted copy of each input that needs one.

    A file that a user's own code reads stays as it is. Raises SwarmscopeError.
    """
    if not is_older_release(recording.program, "2.0.0"):
        return recording
    params = dict(recording.params)
    tables = dict(_tables(recording))
    for name in recording.inputs:
        if name not in params or not (recording.scenario in BUILT_IN or name == "topology" or name in tables):
            continue
        path = params[name]
        stored = read_bytes(path, OLD_INPUT)
        data = convert_windows_1252(convert_utf16_or_32(stored))
        if data != stored:
            params[name] = str(cache_input(data, Path(path).name, file))
        if name in tables and not _is_readable(params[name], tables[name].read):
            text = _rewrite_table(decode(data, OLD_INPUT, path), tables[name], f"{name}={path}")
            params[name] = str(cache_input(text.encode(), Path(path).name, file))
        elif name == "topology" and b'"' in data and not _is_readable(params[name], read_graph):
            text = "\n".join(map(_close_quote, iterate_lines(decode(data, OLD_INPUT, path))))
            params[name] = str(cache_input(text.encode(), Path(path).name, file))
    return recording._replace(params=params)


def _tables(recording: Recording) -> Iterator[tuple[str, _OldTable]]:
    """Yield each parameter of the scenario that names a table, with the type of that table."""
    if issubclass(recording.kind.Params, LoadParams):
        yield "trace", _OLD_TRACE
    if issubclass(recording.kind.Params, tasks.TaskParams):
        yield "tasks", _OLD_TASKS


def _is_readable(path: str, read: Callable[[str], object]) -> bool:
    try:
        read(path)
    except ParameterError:
        return False
    return True


def _close_quote(line: str) -> str:
    """Close an open quote in a line of an edge list. Earlier releases closed it after the line's last cell."""
    if not is_content(line):
        return line
    cells = parse_row(0, line, guess_separator(line), frozenset({0, 1}), "the topology file").text
    return f'{cells}"{line[len(cells) :]}' if has_open_quote(cells) else line


def _rewrite_table(text: str, old: _OldTable, label: str) -> str:
    """Return a table with only what earlier releases read from `text`. Raises FileError.

    They ignored a trace's `duration` and any last row labelled as totals, and read serial dates as seconds.
    """
    table = read_table(_without_totals(text), old.schema._replace(has_totals=False), label)
    if _has_serial_dates(table, old.arrival, label):
        table.columns[old.arrival] = table.columns[old.arrival]._replace(unit="s")
    return format_table(table)


def _without_totals(text: str) -> str:
    """Return `text` without its last row, if only that one starts with a word such as `Total`."""
    last = ""
    labelled = 0
    for line in iterate_lines(text):
        is_repeated_header = labelled and not any(map(str.isdigit, line)) and not _starts_with_totals_label(line)
        if line.strip(BLANK) and not line.lstrip().startswith("#") and not is_repeated_header:
            last = line
            labelled += _starts_with_totals_label(line)
    return text[: text.rindex(last)] if labelled == 1 and _starts_with_totals_label(last) else text


def _starts_with_totals_label(line: str) -> bool:
    separators = [mark for mark in SEPARATORS if mark != " " and mark in line] or [" "]
    return any(is_totals_label(cell) for mark in separators for cell in split_line(line.strip(" "), mark)[:1])


def _has_serial_dates(table: Table, name: str, label: str) -> bool:
    if name not in table.columns:
        return False
    column = table.columns[name]._replace(cells=Cells(filter(None, table.columns[name].cells)))
    times = TimeColumns(table._replace(columns=table.columns | {name: column}), table.columns, label)
    return len(column.cells) > 0 and not is_timestamp(column.cells[0]) and times.may_be_serial_dates(name)
