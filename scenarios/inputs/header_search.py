"""Finds the header row of a table or an edge list, below any title rows."""

import csv
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import islice
from typing import NamedTuple

MAX_TITLE_ROWS = 50
BLANK = ' \t,;|"'
"""A line with only these characters is empty."""

_LINE = re.compile(r"^.*$", re.MULTILINE)
_WORD_BOUNDARY = re.compile(r"(?<=[a-z]{2})(?=[A-Z])|[\s_./()\[\]-]+")


class Line(NamedTuple):
    """A line of a file, and its number from 1."""

    number: int
    text: str


def iterate_lines(text: str) -> Iterator[str]:
    """Yield the lines of `text`, which has LF line ends, without holding all of them in memory."""
    return (match[0] for match in _LINE.finditer(text))


def find_headers[Header](
    lines: Iterable[Line],
    read_headers: Callable[[Line, Sequence[Line]], Iterable[Header]],
    is_data: Callable[[Line], bool] = lambda line: False,
) -> Iterator[Header]:
    """Yield the possible headers among the first `lines`, from the top.

    `read_headers` receives a line and the lines above it, and returns each way to read that line as a header. The
    search ends at the first line of data below a header.
    """
    above: list[Line] = []
    has_header = False
    for line in islice(lines, MAX_TITLE_ROWS + 1):
        if has_header and is_data(line):
            return
        for header in read_headers(line, above):
            has_header = True
            yield header
        above.append(line)


def split_line(line: str, separator: str) -> list[str]:
    """Return the stripped cells of one line, without empty ones at its end."""
    try:
        return strip_cells(next(csv.reader([line], delimiter=separator, skipinitialspace=True), []))
    except csv.Error:
        return []


def strip_cells(cells: Iterable[str]) -> list[str]:
    """Return `cells` without the white space around each, and without empty ones at the end."""
    stripped = [cell.strip() for cell in cells]
    while stripped and not stripped[-1]:
        stripped.pop()
    return stripped


def header_words(header: str) -> list[str]:
    """Return the words of a header such as `serviceTime_ms`, in lower case."""
    return [word.lower() for word in _WORD_BOUNDARY.split(header.rstrip(":*")) if word]
