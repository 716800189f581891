"""Splits the lines of an edge list into cells, comments and networkx attributes."""

import ast
import csv
import re
from typing import Any, NamedTuple

from engine.base.duration import is_duration_unit
from engine.base.errors import FileError
from scenarios.inputs.header_search import BLANK, split_line

LINK_CELLS = 3  # two names and a latency

_COMMENT_LINE = re.compile(r"\s*#|%|//|\"?sep=")
_QUOTED_OR_HASH = re.compile(r'(?<![^\s,;|])"[^"]*"|(?<=\s)#')
_COMMA_AFTER_FIRST_NAME = re.compile(r'(?:"[^"]*"|[^\s,]+) *,')
_LAST_NUMBER = re.compile(r"\d+(?: |[^\W\d]|$)\w*")


class Row(NamedTuple):
    """A line that is not a comment. `text` is the part that the `cells` come from."""

    line: int
    text: str
    cells: list[str]
    attributes: dict[str, Any]
    comment: str


def is_content(line: str) -> bool:
    """Return whether `line` is more than separators and a comment."""
    return bool(line.strip(BLANK)) and not _COMMENT_LINE.match(line) and not line.lstrip(" \t,;|").startswith("# ")


def guess_separator(line: str) -> str:
    """Return the tab, semicolon, bar, comma or space that separates the cells of `line`."""
    for text in (_split_comment(line, frozenset(), " ")[0], line):  # A name may hold a `#`.
        text = _split_attributes(text)[0]
        separator = next((mark for mark in "\t;|" if mark in text), "," if _has_commas(text) else " ")
        if len(split_cells(text, separator)) > 1:
            break
    return separator


def _has_commas(text: str) -> bool:
    """Return whether `text` has a comma that is not the decimal comma of its last number, as in `a b 0,5`."""
    start, comma, end = text.rpartition(",")
    return bool(comma and ("," in start or _COMMA_AFTER_FIRST_NAME.match(text) or not _LAST_NUMBER.fullmatch(end)))


def split_cells(line: str, separator: str) -> list[str]:
    """Split `line` at `separator`, and drop empty cells at its end. A space or a tab stands for either."""
    if separator.isspace():
        separator = "\t" if "\t" in line else " "
    cells = split_line(line.rstrip(f" {separator}"), separator)
    if separator == " " and len(cells) > LINK_CELLS and is_duration_unit(cells[-1]):
        return [*cells[:-2], " ".join(cells[-2:])]
    return cells


def has_open_quote(text: str) -> bool:
    """Return whether a cell of `text` starts with a quote that is not closed. The quote in `19" rack` is text."""
    if text.count('"') % 2 == 0:
        return False
    try:
        cells = next(csv.reader([f"{text}\n"], delimiter=guess_separator(text), skipinitialspace=True))
    except csv.Error:
        return False
    return cells[-1].endswith("\n")


def parse_row(number: int, line: str, separator: str, text_columns: frozenset[int], label: str) -> Row:
    """Split line `number`. In the `text_columns`, a `#` before a digit is text, as in `Rack #1`. Raises FileError."""
    text, comment = _split_comment(line, text_columns, separator)
    text, attributes = _split_attributes(text)
    try:
        values = {str(name): value for name, value in ast.literal_eval(attributes).items()} if attributes else {}
    except ValueError, SyntaxError, TypeError, AttributeError, RecursionError, MemoryError:
        raise FileError(
            f"{label}, line {number}: the attributes are invalid; write them as in {{'latency': '20ms'}}"
        ) from None
    return Row(number, text, split_cells(text, separator), values, comment)


def _split_comment(line: str, text_columns: frozenset[int], separator: str) -> tuple[str, str]:
    """Return the text before the comment, and the comment with its `#`."""
    if "#" not in line:
        return line.rstrip(), ""
    column = counted = 0
    for match in _QUOTED_OR_HASH.finditer(line):
        column += line.count(separator, counted, match.start())
        counted = match.end()
        is_text = separator != " " and column in text_columns and line[counted : counted + 1].isdigit()
        if match[0] == "#" and not is_text:
            return line[: match.start()].rstrip(), line[match.start() :]
    return line.rstrip(), ""


def _split_attributes(text: str) -> tuple[str, str]:
    """Split off the dict that networkx writes at the end of a line."""
    match = re.search(r"[\s,;]\{", text) if text.endswith("}") else None
    return (text, "") if match is None else (text[: match.start()].rstrip(" \t,;"), text[match.end() - 1 :])
