"""The reader for tables in CSV and similar formats: separators, title rows, quotes, and units in headers."""

import csv
import re
from array import array
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from io import StringIO
from itertools import islice, pairwise, starmap, takewhile
from typing import NamedTuple

from engine.base.errors import FileError
from scenarios.inputs.cells import Cells
from scenarios.inputs.header_search import (
    BLANK,
    Line,
    find_headers,
    header_words,
    iterate_lines,
    split_line,
    strip_cells,
)
from scenarios.inputs.text import IgnoredData
from scenarios.inputs.totals import is_total, is_totals_label

SEPARATORS = (",", ";", "\t", "|", " ")
MAX_HEADER_CHARS = 200  # a longer cell names no known column
MAX_LISTED = 5  # line numbers or column names in one warning

_SEPARATOR_LINE = re.compile(r'"?sep=(.)"?$', re.IGNORECASE | re.MULTILINE)  # Excel's way to declare the separator
_BRACKETED = re.compile(r"(.+?)\s*[(\[](.*)[)\]]")
_ENDS_IN_DIGITS = re.compile(r"[\d\s:.T-]*\d")
_COMMENT = re.compile(r"#(?!N/A|[A-ZÄÖÜ/0]+[!?])")  # a spreadsheet's error value, such as #DIV/0!, is data
_NUMBER_WITH_COMMA = re.compile(r"[^,\s][^,]*(,\d[\d.]*)+")
_END_MARKER = "\0"


class TableSchema(NamedTuple):
    """The columns to look for.

    `columns` maps each column to its accepted headers, in lower case and in order of preference. The first column is
    required, and `is_value` recognizes its cells. A table without a header has the columns in `positional`.
    `is_unit` recognizes a unit at the end of a header, as in `time_ms`. If `has_totals`, the table may end
    in rows of totals, which leave the columns in `without_totals` empty.
    """

    columns: Mapping[str, Sequence[str]]
    positional: Sequence[str]
    is_value: Callable[[str], bool]
    is_unit: Callable[[str], bool]
    without_totals: Sequence[str] = ()
    has_totals: bool = True


class TableColumn(NamedTuple):
    """A column's header as written, the unit that the header names, and the stripped text of its cells."""

    header: str
    unit: str
    cells: Cells


class Table(NamedTuple):
    """The columns that a table has, the line number of each row, and a warning for everything that was skipped."""

    columns: dict[str, TableColumn]
    lines: Sequence[int]
    separator: str
    warnings: list[str]


class _Row(NamedTuple):
    line: int
    last_line: int
    text: str  # of its last line
    cells: list[str]

    def cell(self, index: int) -> str:
        return self.cells[index] if index < len(self.cells) else ""


class _Layout(NamedTuple):
    """Where a table starts, and the index and unit of each known column. `headers` is empty if it has no header row."""

    separator: str
    line: int
    headers: list[str]
    positions: dict[str, tuple[int, str]]


def read_table(text: str, schema: TableSchema, label: str) -> Table:
    """Split `text`, which has LF line ends, into the columns of `schema`. Messages call the file `label`.

    Blank lines and lines that start with `#` are skipped. Raises FileError if the required column is missing, or if
    the cells of a row cannot be assigned to columns.
    """
    separators: Sequence[str] = SEPARATORS
    if declared := _SEPARATOR_LINE.match(text):
        separators = declared[1]
        text = text[declared.end() :]
    if not any(_content_lines(text)):
        return Table({}, [], separators[0], [])
    layout = _find_layout(text, separators, schema, label)
    builder = _TableBuilder(layout, schema, label)
    if titles := [line.number for line in takewhile(lambda line: line.number < layout.line, _content_lines(text))]:
        builder.warnings.append(f"{label}: skipped {list_lines(titles)} above the header on line {layout.line}")
    return builder.build(_parse_rows(text, layout, label))


def format_table(table: Table) -> str:
    """Return a text with only the columns and rows of `table`. Semicolons stay: they affect how `1.234` is read."""
    text = StringIO()
    separator = ";" if table.separator == ";" else "\t"
    text.write(f"sep={separator}\n")
    writer = csv.writer(text, delimiter=separator, lineterminator="\n")
    writer.writerow(f"{name} ({column.unit})" if column.unit else name for name, column in table.columns.items())
    writer.writerows(zip(*(column.cells for column in table.columns.values()), strict=True))
    return text.getvalue()


def _content_lines(text: str) -> Iterator[Line]:
    """Yield the lines that are neither blank nor comments."""
    lines = starmap(Line, enumerate(iterate_lines(text), 1))
    return (line for line in lines if line.text.strip(BLANK) and not _COMMENT.match(line.text.lstrip()))


# Headers


def _find_layout(text: str, separators: Sequence[str], schema: TableSchema, label: str) -> _Layout:
    """Find the header row, or the first row of a table without one."""

    def read_headers(marks: Sequence[str], line: Line, _above: Sequence[Line]) -> Iterable[_Layout]:
        return filter(None, (_header_layout(*line, mark, schema, label) for mark in marks))

    def is_data(line: Line) -> bool:
        return _headerless_layout(*line, separators, schema) is not None

    first = next(_content_lines(text))
    if layout := _headerless_layout(*first, separators, schema):
        return _commented_header(text, layout, schema, label) or layout
    # A title such as "Arrival time of requests" must not pass for a header with spaces as separators.
    for marks in ([mark for mark in separators if mark != " "], [mark for mark in separators if mark == " "]):
        if headers := list(find_headers(_content_lines(text), partial(read_headers, marks), is_data)):
            return max(headers, key=lambda layout: len(layout.positions))
    required = next(iter(schema.columns))
    raise FileError(
        f"{label}: no header row names the column {required}; line {first.number} is {first.text.strip()[:60]!r}. "
        f"Start the file with a header such as {','.join(schema.positional)}"
    )


def _commented_header(text: str, headerless: _Layout, schema: TableSchema, label: str) -> _Layout | None:
    """Return the layout that the last comment above the data defines. NumPy and others write the header as one."""
    above = enumerate(islice(iterate_lines(text), headerless.line - 1), 1)
    number, comment = max(((number, line) for number, line in above if line), default=(0, ""))
    layout = _header_layout(number, comment.lstrip("# "), headerless.separator, schema, label)
    return layout if layout and len(layout.positions) == len(layout.headers) else None


def _headerless_layout(number: int, line: str, separators: Sequence[str], schema: TableSchema) -> _Layout | None:
    """Return the layout of a table that starts with `line`, if that is a row of data."""
    # The comma comes late, because it may be a decimal comma in a row with another separator.
    for separator in sorted(separators, key=lambda mark: (mark == " ", mark == ",")):
        cells = split_line(line.strip(" "), separator)
        margin = next((index for index, cell in enumerate(cells) if cell), 0)
        is_plausible = len(cells) > margin + 1 or separator == "," or len(separators) == 1
        if cells and is_plausible and schema.is_value(cells[margin]):
            positions = {name: (index, "") for index, name in enumerate(schema.positional, margin)}
            return _Layout(separator, number, [], positions)
    return None


def _header_layout(number: int, line: str, separator: str, schema: TableSchema, label: str) -> _Layout | None:
    """Return the layout that `line` defines, if it is a header with the required column."""
    headers = split_line(line.strip(" "), separator)
    parsed = {header: _parse_header(header, schema) for header in set(headers) if len(header) <= MAX_HEADER_CHARS}
    indices: dict[str, list[int]] = {}
    for index, header in enumerate(headers):
        if header in parsed:
            indices.setdefault(parsed[header][0], []).append(index)
    positions = {}
    for column, aliases in schema.columns.items():
        matches = next((indices[alias] for alias in aliases if alias in indices), [])
        exact = [index for index in matches if headers[index].lower() == column]
        matches = exact or matches
        if len(matches) > 1:
            names = " and ".join(repr(headers[index]) for index in matches[:2])
            raise FileError(f"{label}, line {number}: both {names} name the column {column}; rename or remove one")
        if matches:
            positions[column] = (matches[0], parsed[headers[matches[0]]][1])
    return _Layout(separator, number, headers, positions) if next(iter(schema.columns)) in positions else None


def _parse_header(header: str, schema: TableSchema) -> tuple[str, str]:
    """Return the name and the unit in a header such as `Service time (ms)`, `time_ms` or `time in s`."""
    unit = ""
    if match := _BRACKETED.fullmatch(header):
        header = match[1]
        unit = match[2].strip().lower().removeprefix("in ")
    words = header_words(header)
    if not unit and len(words) > 1 and schema.is_unit(words[-1]):
        unit = words.pop()
        if words[-1] == "in":
            words.pop()
    return " ".join(words), unit


# Rows


def _parse_rows(text: str, layout: _Layout, label: str) -> Iterator[_Row]:
    """Yield the rows below the header. Raises FileError for a quote that is never closed."""
    skipped = layout.line if layout.headers else layout.line - 1
    line_count = text.count("\n") + 1
    latest = ""

    def body() -> Iterator[str]:
        nonlocal latest
        for latest in islice(iterate_lines(text), skipped, None):
            stripped = latest.strip(" ")
            yield "\n" if stripped.startswith("#") and stripped.count('"') % 2 else f"{stripped}\n"
        # Python's reader lets an open quote swallow the rest of the file. It then swallows the end marker too.
        yield _END_MARKER

    reader = csv.reader(body(), delimiter=layout.separator, skipinitialspace=True)
    line = skipped + 1
    try:
        for cells in reader:
            if line > line_count:
                return
            last_line = skipped + reader.line_num
            if last_line > line_count:
                break
            if last_line > line:  # A line break inside quotes separates words.
                cells = [cell.replace("\n", " ") for cell in cells]
            yield _Row(line, last_line, latest, strip_cells(cells))
            line = last_line + 1
    except csv.Error:  # the cell has exceeded the reader's size limit
        pass
    raise FileError(f'{label}, line {line}: a quote (") is not closed, or a cell is too long; close or remove it')


class _TableBuilder:
    """Collects the cells of the known columns one row at a time, so that a large table needs little memory."""

    def __init__(self, layout: _Layout, schema: TableSchema, label: str) -> None:
        self.warnings: list[str] = []
        self._layout = layout
        self._schema = schema
        self._label = label
        self._cells = {index: Cells() for index, _ in layout.positions.values()}
        self._lines = array("I")
        self._width = 0  # the most cells in a row
        self._ignored_columns: set[int] = set()
        self._long_lines = array("I")  # of the rows with more cells than the header
        self._repeated_headers = array("I")
        self._merged: _Row | None = None  # the first row that spans several lines

    def build(self, rows: Iterable[_Row]) -> Table:
        """Return the table of `rows`. Raises FileError if a decimal comma has split a number."""
        labels: set[str] = set()
        labelled: list[_Row] = []  # the latest rows, while each starts with a new word such as `Total`
        for row in self._data_rows(rows):
            first = row.cells[0].lower()
            if self._schema.has_totals and is_totals_label(first) and first not in labels:
                labels.add(first)
                labelled.append(row)
                continue
            while labelled:
                self._add(labelled.pop(0))
            self._add(row)
        for row in labelled:
            self._add_unless_totals(row)
        headers = self._layout.headers
        columns = {
            name: TableColumn(headers[index] if headers else name, unit, self._cells[index])
            for name, (index, unit) in self._layout.positions.items()
            if headers or index < self._width
        }
        warnings = [*self.warnings, *self._skipped_parts()]
        return Table(columns, self._lines, self._layout.separator, warnings)

    def _data_rows(self, rows: Iterable[_Row]) -> Iterator[_Row]:
        layout = self._layout
        is_single_column = len(layout.headers) == 1 and layout.separator == ","
        for row in rows:
            if not row.cells or _is_comment(row, layout):
                continue
            if row.cells == layout.headers:
                self._repeated_headers.append(row.line)
            elif is_single_column and row.last_line == row.line and _NUMBER_WITH_COMMA.fullmatch(row.text):
                yield row._replace(cells=[row.text.strip()]) if len(row.cells) > 1 else row
            else:
                yield row

    def _add_unless_totals(self, row: _Row) -> None:
        """Add a row at the end that starts with a word such as `Total`, unless it holds the totals of the others."""
        positions = self._layout.positions
        required, (index, _) = next(iter(positions.items()))
        total = row.cell(index)
        has_number = any(map(str.isdigit, total))
        has_details = any(row.cell(positions[name][0]) for name in self._schema.without_totals if name in positions)
        if not self._lines or (has_number and has_details):
            self._add(row)
        elif has_number and not is_total(row.cells[0], total, self._cells[index]):
            self._add(row)
            self.warnings.append(
                f"{self._label}: line {row.line} is read as a task, because its {required} is not the "
                f"{row.cells[0].lower().rstrip(':')} of the other rows; if it holds totals, remove it"
            )
        else:
            self.warnings.append(f"{self._label}: skipped the totals on line {row.line}")

    def _add(self, row: _Row) -> None:
        self._lines.append(row.line)
        for index, cells in self._cells.items():
            cells.append(row.cell(index))
        self._width = max(self._width, len(row.cells))
        for index, cell in enumerate(row.cells):
            if cell and index not in self._cells:
                self._ignored_columns.add(index)
        if self._merged is None and row.last_line > row.line:
            self._merged = row
        if 0 < len(self._layout.headers) < len(row.cells):
            self._check_no_split_number(row)
            self._long_lines.append(row.line)

    def _check_no_split_number(self, row: _Row) -> None:
        if self._layout.separator == "," and any(
            _ENDS_IN_DIGITS.fullmatch(left) and right.isdecimal() for left, right in pairwise(row.cells)
        ):
            raise FileError(
                f"{self._label}, line {row.line} has {len(row.cells)} cells, but the header has "
                f"{len(self._layout.headers)}; if a number has a decimal comma, write a point instead or separate the "
                "columns with semicolons"
            )

    def _skipped_parts(self) -> Iterator[str]:
        """Describe the rows and the cells that belong to no known column."""
        if self._repeated_headers:
            yield f"{self._label}: skipped the repeated header on {list_lines(self._repeated_headers)}"
        if self._merged is not None:
            lines = f"lines {self._merged.line} to {self._merged.last_line}"
            yield f"{self._label}: {lines} are one row, because a quote spans them"
        headers = self._layout.headers
        names = [
            repr(headers[index][:40]) if headers and headers[index] else str(index + 1)
            for index in sorted(self._ignored_columns)
            if not headers or index < len(headers)
        ]
        if names:
            known = ", ".join(self._schema.positional)
            ignored = format_numbered_list("column", names)
            yield IgnoredData(f"{self._label}: ignored {ignored}; only the columns {known} are used")
        if self._long_lines:
            yield IgnoredData(f"{self._label}: ignored the cells without a header on {list_lines(self._long_lines)}")


def _is_comment(row: _Row, layout: _Layout) -> bool:
    """Return whether a row is a comment. A first cell such as `#17` is data if the row has all of its cells."""
    if not _COMMENT.match(row.cells[0]):
        return False
    first_position = next(iter(layout.positions.values()))[0]
    return first_position == 0 or len(row.cells) <= first_position


def list_lines(numbers: Sequence[int]) -> str:
    """Return a phrase such as `lines 3, 7`."""
    return format_numbered_list("line", numbers)


def format_numbered_list(noun: str, items: Sequence[object]) -> str:
    """Return a phrase such as `line 3` or `lines 1, 2, 4, 5, 6 and 12 more`."""
    text = f"{noun}{'s' if len(items) > 1 else ''} {', '.join(map(str, items[:MAX_LISTED]))}"
    return f"{text} and {len(items) - MAX_LISTED:,} more" if len(items) > MAX_LISTED else text
