"""The reader for edge lists: one link per line, as two node names and an optional latency."""

import re
from collections.abc import Collection, Iterator, Sequence
from itertools import islice, starmap
from typing import Any, NamedTuple

from engine.base.duration import is_duration
from engine.base.errors import FileError, abbreviate
from scenarios.inputs.edge_rows import (
    LINK_CELLS,
    Row,
    guess_separator,
    has_open_quote,
    is_content,
    parse_row,
    split_cells,
)
from scenarios.inputs.header_search import BLANK, MAX_TITLE_ROWS, Line, find_headers, header_words
from scenarios.inputs.table import list_lines

SOURCE_HEADERS = frozenset({"source", "src", "from", "node1", "fromnodeid"})
TARGET_HEADERS = frozenset({"target", "dst", "dest", "destination", "to", "node2", "tonodeid"})
SOURCE_WORDS = SOURCE_HEADERS | {"origin", "start", "sender", "parent", "caller"}
TARGET_WORDS = TARGET_HEADERS | {"end", "receiver", "child", "callee", "peer", "neighbor", "neighbour"}
"""Words that suggest a header, in a first line whose names occur nowhere else."""
HEADERLESS_COLUMNS = ("source", "target", "latency")
HEADER_ADVICE = "a header such as source,target,latency_ms"

_UNIT_IN_HEADER = re.compile(r"(?<! ) +(?=[(\[])")
_NUMBER_START = re.compile(r"[-+.]?\d")


class ListedLink(NamedTuple):
    """A line of an edge list: its number, the names of two nodes, and the link's other values by column name."""

    line: int
    source: str
    target: str
    attributes: dict[str, Any]


class _Header(NamedTuple):
    """The number and the cells of the header line, and the columns of the two names. `line` is 0 if there is none."""

    line: int = 0
    cells: Sequence[str] = HEADERLESS_COLUMNS
    source: int = 0
    target: int = 1

    @property
    def text_columns(self) -> frozenset[int]:
        """The columns whose cells are not expected to end in a comment."""
        return frozenset({self.source, self.target, *range(len(self.cells) - 1)})

    def names_in(self, cells: Sequence[str]) -> list[str]:
        """Return the names of the nodes in a row."""
        return [cells[index] for index in (self.source, self.target) if index < len(cells) and cells[index]]

    def other_columns(self) -> dict[int, str]:
        """Return a distinct name for each other column. Of columns with the same name, the last one keeps it."""
        last = {name: index for index, name in enumerate(self.cells)}
        return {
            index: name if name and last[name] == index else f"{name} (column {index + 1})".lstrip()
            for index, name in enumerate(self.cells)
            if index not in (self.source, self.target)
        }


def parse_edge_list(text: str, label: str, warnings: list[str], limit: int) -> list[ListedLink]:
    """Return the links in `text`, and add to `warnings`. Raises FileError for a line that is not a link.

    Reading stops soon after `limit` links.
    """
    lines = [line.strip(" ") for line in text.split("\n")]
    header = next(find_headers(starmap(Line, enumerate(lines, 1)), _read_header), _Header())
    rows = _read_rows(lines, header, label, limit)
    if header.line and _is_first_link(header, rows) and is_content(lines[header.line - 1]):
        header = _Header()
        rows = _read_rows(lines, header, label, limit)
    if any(map(is_content, lines[: max(0, header.line - 1)])):
        warnings.append(f"{label}: skipped the text above the header on line {header.line}")
    if not header.line and (header := _guess_header(rows, label, warnings)).line:
        rows = _read_rows(lines, header, label, limit)
    rows = _without_repeated_headers(rows, header, label, warnings)
    warnings += _doubtful_comments(lines, rows, header, label)
    other_columns = header.other_columns()
    return [_link(row, header, other_columns, label) for row in rows]


def _read_rows(lines: list[str], header: _Header, label: str, limit: int) -> list[Row]:
    """Return the rows below the header. All have the separator of the header or, if that is a comment, of the first."""
    separator = guess_separator(next(filter(is_content, lines[max(0, header.line - 1) :]), ""))
    content = ((number, line) for number, line in enumerate(lines, 1) if number > header.line and is_content(line))
    text_columns = header.text_columns
    rows = (parse_row(number, line, separator, text_columns, label) for number, line in content)
    return list(islice((row for row in rows if row.attributes or row.text.strip(BLANK)), limit + MAX_TITLE_ROWS))


def _link(row: Row, header: _Header, other_columns: dict[int, str], label: str) -> ListedLink:
    if has_open_quote(row.text):
        raise FileError(
            f'{label}, line {row.line}: a quote (") is not closed; close it, and keep each name on one line'
        )
    names = header.names_in(row.cells)
    if len(names) < 2 or len(row.cells) > len(header.cells):
        hint = "; # starts a comment, unless the name is in double quotes" if row.comment else ""
        raise FileError(
            f"{label}, line {row.line}: {abbreviate(row.text)!r} is not a link; write two node names and an optional "
            f"latency, as in 'a b 20ms', or name the columns in {HEADER_ADVICE}{hint}"
        )
    values = {other_columns[index]: cell for index, cell in enumerate(row.cells) if index in other_columns}
    return ListedLink(row.line, names[0], names[1], row.attributes | values)


# Headers


def _read_header(line: Line, above: Sequence[Line]) -> Iterator[_Header]:
    """Yield the header on `line`, which may be a comment, unless a link above it has its names as nodes."""
    separator, cells = _split_header(line.text)
    header = _as_header(line.number, cells)
    if header is None or (separator == " " and _is_prose(header)):
        return
    rows = [_split_header(text)[1] for _, text in above if is_content(text)]
    nodes = {name for row in rows if len(row) <= LINK_CELLS for name in row[:2]}
    if nodes.isdisjoint(header.names_in(cells)):
        yield header


def _split_header(line: str) -> tuple[str, list[str]]:
    """Return the separator and the cells of a line that may be a header."""
    text = _UNIT_IN_HEADER.sub("", line.lstrip("#% \t"))
    separator = guess_separator(text)
    return separator, split_cells(text, separator)


def _is_prose(header: _Header) -> bool:
    """Return whether the words are a title such as "links from Paris to Rome"."""
    words = [word.casefold() for word in header.names_in(header.cells)]
    return words == ["from", "to"] and header.target > header.source + 1 and len(header.cells) > LINK_CELLS


def _as_header(number: int, cells: list[str]) -> _Header | None:
    """Return the header that `cells` form, if they name the source and the target."""
    names = ["".join(cell.replace("_", "").casefold().split()) for cell in cells]
    sources = [index for index, name in enumerate(names) if name in SOURCE_HEADERS]
    targets = [index for index, name in enumerate(names) if name in TARGET_HEADERS]
    return _Header(number, cells, sources[-1], targets[-1]) if sources and targets else None


def _is_first_link(header: _Header, rows: list[Row]) -> bool:
    """Return whether the supposed header is a link: `node1 node2` among other numbered nodes, or `src dst 4ms`."""
    if len(header.cells) > LINK_CELLS or (header.source, header.target) not in ((0, 1), (1, 0)):
        return False
    if any(map(is_duration, header.cells[2:])):
        return True
    numbered = {name for name in header.names_in(header.cells) if name[-1].isdigit()}
    return bool(numbered) and not numbered.isdisjoint(_node_names(rows, header))


def _node_names(rows: list[Row], header: _Header) -> set[str]:
    """Return the names in the rows that do not look like a header."""
    return {name for row in rows if not _looks_like_header(row, header) for name in header.names_in(row.cells)}


def _looks_like_header(row: Row, header: _Header) -> bool:
    names = header.names_in(row.cells)
    return names == header.names_in(header.cells) or _as_header(row.line, names) is not None


def _guess_header(rows: list[Row], label: str, warnings: list[str]) -> _Header:
    """Return the first row as the header, if its names occur nowhere else and it looks like one. Warn in any case."""
    if len(rows) < 2 or len(rows[0].cells) < 2 or rows[0].attributes:
        return _Header()
    line, cells = rows[0].line, rows[0].cells
    names = {name for row in rows[1:] for name in row.cells[:2]}
    if not names.isdisjoint(cells[:2]) or any(map(_NUMBER_START.match, cells)):
        return _Header()
    source, target = _column_with(cells, SOURCE_WORDS), _column_with(cells, TARGET_WORDS)
    has_header_words = (source, target) != (None, None)
    if not (has_header_words or len(cells) > 2 or all(map(_NUMBER_START.match, names))):
        warnings.append(
            f"{label}, line {line}: {abbreviate(rows[0].text)!r} is read as a link, but its names occur nowhere else; "
            f"if it names the columns, replace it with {HEADER_ADVICE}"
        )
        return _Header()
    if source is None or target is None or source == target:
        source, target = 0, 1
    warnings.append(
        f"{label}: line {line} is read as the header, with the nodes in the columns {abbreviate(cells[source])!r} and "
        f"{abbreviate(cells[target])!r}; name them source and target to remove this warning"
    )
    return _Header(line, cells, source, target)


def _column_with(cells: list[str], words: Collection[str]) -> int | None:
    return next((index for index, cell in enumerate(cells) if any(word in words for word in header_words(cell))), None)


def _without_repeated_headers(rows: list[Row], header: _Header, label: str, warnings: list[str]) -> list[Row]:
    """Drop the headers of files that were joined. A row such as `src dst` stays if either is a node elsewhere."""
    suspects = [row for row in rows if _looks_like_header(row, header)]
    names = _node_names(rows, header) if suspects else set()
    repeated = {
        row.line
        for row in suspects
        if (header.line and row.cells == header.cells)
        or (names.isdisjoint(header.names_in(row.cells)) and not any(map(_NUMBER_START.match, row.cells)))
    }
    if repeated:
        warnings.append(f"{label}: skipped the repeated header on {list_lines(sorted(repeated))}")
    return [row for row in rows if row.line not in repeated]


# Comments


def _doubtful_comments(lines: list[str], rows: list[Row], header: _Header, label: str) -> Iterator[str]:
    """Warn if a `#` that starts a comment may be part of a name, or the other way round."""
    separator = guess_separator(rows[0].text) if rows else " "
    doubtful = [row.line for row in rows if row.comment and _may_continue_cell(row, header, separator)]
    names = {name for row in rows for name in header.names_in(row.cells)}
    for number, line in enumerate(lines, 1):
        if line.startswith("#") and line[1:2].isdigit():
            cells = split_cells(line, separator)
            # `#7 8` is a disabled link if node 7 exists.
            if 2 <= len(cells) <= len(header.cells) and cells[0][1:] not in names:
                doubtful.append(number)
        elif line.startswith("#") and line.partition(separator)[0].strip() in names:
            doubtful.append(number)
    if doubtful:
        yield (
            f"{label}: skipped the text after # on {list_lines(sorted(doubtful))} as a comment; if the # is part of a "
            "name, put the name in double quotes"
        )
    if numbered := sorted(name for name in names if " #" in name and name.partition(" #")[0] in names):
        yield f"{label}: {abbreviate(numbered[0])!r} is read as a name; to start a comment, put a space after the #"


def _may_continue_cell(row: Row, header: _Header, separator: str) -> bool:
    """Return whether the row's comment follows a name without a space after the `#`, or hides further cells."""
    follows_name = len(row.cells) - 1 in (header.source, header.target)
    after_hash = row.comment[1:2]
    if separator == " ":
        return follows_name and after_hash.isdigit()
    hides_cells = separator in row.comment and len(row.cells) < len(header.cells)
    return hides_cells or (follows_name and bool(after_hash.strip()))
