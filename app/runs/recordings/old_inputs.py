"""Converts the input files of stored runs that an earlier release accepted, and that today's readers refuse."""

import os
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from app.base.storage.old_encodings import convert_utf16_or_32, convert_windows_1252
from app.runs.recordings.inputs import cache_input
from app.runs.recordings.recording import Recording, is_older_release
from engine.base.errors import FileError, ParameterError
from engine.declarations.scenario import Scenario
from engine.protocols.workload import LoadParams
from engine.runtime.topology.from_file import read_graph
from scenarios.common import tasks, traces
from scenarios.inputs.authors_code import is_read_by_author
from scenarios.inputs.doubtful_times import STORED_TIMES
from scenarios.inputs.edge_rows import guess_separator, has_open_quote, is_content, parse_row
from scenarios.inputs.header_search import BLANK, iterate_lines, split_line
from scenarios.inputs.table import SEPARATORS, TableSchema, format_table, read_table
from scenarios.inputs.text import MEGABYTE, FileType, decode, read_bytes, user_path
from scenarios.inputs.totals import is_totals_label
from scenarios.registry import BUILT_IN

OLD_INPUT = FileType("input file", 100 * MEGABYTE)


class _OldTable(NamedTuple):
    """A type of table: two functions of today's reader, which take a path, and the columns known before 2.0.0."""

    doubt: Callable[[str], str]
    excerpt: Callable[[str], str]
    schema: TableSchema


_OLD_TRACE = _OldTable(
    traces.trace_doubt,
    traces.trace_excerpt,
    traces.SCHEMA._replace(columns={**traces.SCHEMA.columns, "service": ("service", "service time")}),
)
_OLD_TASKS = _OldTable(tasks.tasks_doubt, tasks.tasks_excerpt, tasks.SCHEMA)


def migrate_inputs(recording: Recording, file: str) -> Recording:
    """Return `recording`, whose inputs are restored, with a copy of each input that today's readers refuse.

    Raises SwarmscopeError.
    """
    if is_older_release(recording.program, "2.0.0"):
        recording = _convert_inputs(recording, file)
    return recording._replace(params=with_stored_times(recording.kind, recording.params, file))


def refused_times(kind: type[Scenario], params: Mapping[str, object]) -> dict[str, str]:
    """Return why a new run of `kind` refuses the times in a table, by the parameter that names the table."""
    doubts = {}
    for name, table in _tables(kind):
        with suppress(FileError, ParameterError):  # The run reports an invalid file, if it reads it.
            if name in params and os.path.isfile(user_path(str(params[name]))):  # noqa: PTH113 - never raises
                doubts[name] = table.doubt(str(params[name]))
    return {name: doubt for name, doubt in doubts.items() if doubt}


def with_stored_times[T](kind: type[Scenario], params: Mapping[str, T], file: str) -> dict[str, T | str]:
    """Return the `params` of a run that `file` stores, with a copy of each table whose times a new run refuses.

    The readers take the times of such a copy as the release did that stored the run. Raises SwarmscopeError.
    """
    copies: dict[str, str] = {}
    for name in refused_times(kind, params):
        path = str(params[name])
        is_whole = is_read_by_author(kind, name)
        content = read_bytes(path, OLD_INPUT) if is_whole else dict(_tables(kind))[name].excerpt(path).encode()
        copies[name] = str(cache_input(content, Path(path).name, file, folder=STORED_TIMES))
    return {**params, **copies}


def _convert_inputs(recording: Recording, file: str) -> Recording:
    """Convert the inputs of a release before 2.0.0. A file that only a user's own code reads stays as it is."""
    params = dict(recording.params)
    tables = dict(_tables(recording.kind))
    for name in recording.inputs:
        if name not in params or not (recording.scenario in BUILT_IN or name == "topology" or name in tables):
            continue
        path = params[name]
        stored = read_bytes(path, OLD_INPUT)
        data = convert_windows_1252(convert_utf16_or_32(stored))
        if data != stored:
            params[name] = str(cache_input(data, Path(path).name, file))
        if name in tables and _needs_rewriting(recording.kind, name, params[name], tables[name]):
            text = _rewrite_table(decode(data, OLD_INPUT, path), tables[name], f"{name}={path}")
            params[name] = str(cache_input(text.encode(), Path(path).name, file))
        elif name == "topology" and b'"' in data and not _is_graph(params[name]):
            text = "\n".join(map(_close_quote, iterate_lines(decode(data, OLD_INPUT, path))))
            params[name] = str(cache_input(text.encode(), Path(path).name, file))
    return recording._replace(params=params)


def _tables(kind: type[Scenario]) -> Iterator[tuple[str, _OldTable]]:
    """Yield each parameter of the scenario that names a table, with the type of that table."""
    if issubclass(kind.Params, LoadParams):
        yield "trace", _OLD_TRACE
    if issubclass(kind.Params, tasks.TaskParams):
        yield "tasks", _OLD_TASKS


def _needs_rewriting(kind: type[Scenario], name: str, path: str, table: _OldTable) -> bool:
    try:
        return bool(table.doubt(path)) and not is_read_by_author(kind, name)
    except ParameterError:
        return True


def _is_graph(path: str) -> bool:
    try:
        read_graph(path)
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

    They ignored a trace's `duration` and any last row labelled as totals.
    """
    return format_table(read_table(_without_totals(text), old.schema._replace(has_totals=False), label))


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
