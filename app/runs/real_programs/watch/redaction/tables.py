"""Finds the cells of secret columns: in CSV, in the tables of Markdown and SQL shells, and in arrays of rows."""

import re
from collections.abc import Iterator
from typing import Any

from app.runs.real_programs.watch.redaction.names import SecretNames, is_password_name
from app.runs.real_programs.watch.redaction.source_code import SourceCode
from app.runs.real_programs.watch.redaction.spans import Span
from app.runs.real_programs.watch.redaction.values import read_items

HEADER_MEMBERS = ("columns", "fields", "header", "headers")
ROW_MEMBERS = ("rows", "data", "values", "records", "results")

_DELIMITERS = ",\t;|│"
_DELIMITED_LINE = re.compile(rf"^(?! ++\"\w++\": .*,$)[^\n{_DELIMITERS}]*+[^\n]{{2,}}+\n", re.MULTILINE)
_BEFORE_HEADER = re.compile(r".*(?:: (?:[\"']|(?=[\w-]++[,;]\w))|[:=\[(][\"'])")  # as in {"text": "user,password
_TITLE = re.compile(
    r"\ufeff?[\"'*`]{0,2}((?:[\w#%$][\w .#%$/?-]{0,60}+(?<![a-z]{4}[.?])(?:\([\w %$*]{1,20}\))?)?)[\"'*`]{0,2}"
)
_MAX_TITLE_WORDS = 4
_RULE = re.compile(r"[-+=|: ─┼├┤]*+\r?\n")
_QUOTED = ' *+"' + '(?:[^"]++|"")*+' + '"?'
_CELL = {
    delimiter: re.compile(
        rf"(?:[^{delimiter}\n\\]++|\\.?)*+" if delimiter in "|│" else rf"(?:{_QUOTED})?[^{delimiter}\n]*+"
    )
    for delimiter in _DELIMITERS
}
_NAME = r"\s*+[\"'][\w .-]{1,60}+[\"']\s*+"
_HEADER_ARRAY = re.compile(
    rf"[\[(]((?:{_NAME},?)++)[\])],\s*+"
    rf"(?P<member>[\"'](?:{'|'.join(ROW_MEMBERS)})[\"']:\s*+\[\s*+)?(?=[\[(])"
)
_NEXT_ROW = re.compile(r"\s*+[\])],\s*+(?=[\[(])")


def secret_columns(header: Any, names: SecretNames) -> list[int]:
    """Return the indexes of the secret columns. `header` lists their names, or objects that have a `name`."""
    if not isinstance(header, list):
        return []
    titles = [one.get("name") if isinstance(one, dict) else one for one in header]
    if not all(isinstance(title, str) for title in titles):
        return []
    return [index for index, title in enumerate(map(str, titles)) if _is_secret_title(title, names)]


def columns_of_first_row(row: Any, names: SecretNames) -> list[int]:
    """Return the secret columns if `row` may be a header, and not a pair such as `["Cookie", …]`."""
    if not (isinstance(row, list) and all(isinstance(one, str) and _TITLE.fullmatch(one) for one in row)):
        return []
    columns = secret_columns(row, names)
    return [] if columns == [0] and len(row) == 2 else columns


def find_columns(text: str, names: SecretNames, code: SourceCode) -> Iterator[Span]:
    """Yield the cells below each secret title in `text`."""
    if "\n" in text:
        yield from _find_in_lines(text, names, code)
    if "]," in text or ")," in text:
        yield from _find_in_arrays(text, names, code)


def _find_in_lines(text: str, names: SecretNames, code: SourceCode) -> Iterator[Span]:
    position, previous_end, previous_shape = 0, 0, ("", 0)
    while line := _DELIMITED_LINE.search(text, position):
        position = line.end()
        if _RULE.fullmatch(line[0]):
            previous_end = position
            continue
        delimiter, titles = _read_header(line[0])
        columns = secret_columns(titles, names)
        shape = (", " if ", " in line[0] else delimiter, line[0].count(delimiter))
        is_row = line.start() == previous_end and shape == previous_shape  # such as `login,pass` below `test,result`
        previous_end, previous_shape = position, shape
        if is_row and not (delimiter == "," and any(column and is_password_name(titles[column]) for column in columns)):
            continue
        if columns and not _is_code(line[0], delimiter, code):
            for cells in _rows(text, position, delimiter, len(titles), names):
                position = cells[-1].end
                for cell in _secret_cells(text, cells, columns, len(titles)):
                    yield cell._replace(name_distance=cell.start - line.start())


def _is_secret_title(title: str, names: SecretNames) -> bool:
    return title.count(" ") < _MAX_TITLE_WORDS and names.is_secret(title.partition("(")[0].strip())


def _read_header(line: str) -> tuple[str, list[str]]:
    """Return the delimiter of `line` and its titles. There are no titles if it is not a header."""
    if before := _BEFORE_HEADER.match(line):
        line = line[before.end() :]
    delimiter = max(_DELIMITERS, key=line.count)
    cells = [_TITLE.fullmatch(cell.strip()) for cell in line.split(delimiter)]
    titles = [cell[1] for cell in cells if cell]
    is_header = len(titles) == len(cells) and sum(any(map(str.isalpha, title)) for title in titles) > 1
    return delimiter, titles if is_header else []


def _is_code(line: str, delimiter: str, code: SourceCode) -> bool:
    """Return whether `line` lists arguments or declares a field, although it has the form of a header."""
    if delimiter in "|│":
        return line.count("|") == 1 and line.startswith(("    ", "\t")) and code.is_present
    is_spaced = f"{delimiter} " in line or line[0].isspace() or line.rstrip().endswith(delimiter)
    return (is_spaced or line.startswith(("#", "import "))) and code.is_present


def _rows(text: str, position: int, delimiter: str, width: int, names: SecretNames) -> Iterator[list[Span]]:
    """Yield the cells of each row from `position`, up to a gap that no further row of `width` cells follows."""
    is_after_gap = False
    while position < len(text):
        if rule := _RULE.match(text, position):
            position, is_after_gap = rule.end(), rule[0].isspace()
            continue
        cells = []
        while cell := _CELL[delimiter].match(text, position):
            cells.append(Span(*cell.span()))
            position = cell.end() + 1
            if not text.startswith(delimiter, cell.end()):
                break
        if is_after_gap and (len(cells) != width or delimiter in "|│"):
            return
        if is_after_gap and secret_columns(_read_header(text[cells[0].start : cells[-1].end])[1], names):
            return
        is_after_gap = len(cells) < 2
        if not is_after_gap:
            yield cells


def _secret_cells(text: str, cells: list[Span], columns: list[int], width: int) -> Iterator[Span]:
    """Yield the content of the `columns`. If the row has too many cells, a credential may contain the delimiter."""
    surplus = max(0, len(cells) - width)
    for column in columns:
        if column >= len(cells):
            return
        first, last = cells[column], cells[column + surplus]
        start = first.end - len(text[first.start : first.end].lstrip())
        yield Span(start, last.start + len(text[last.start : last.end].rstrip()))


def _find_in_arrays(text: str, names: SecretNames, code: SourceCode) -> Iterator[Span]:
    position = 0
    while header := _HEADER_ARRAY.search(text, position):
        position = header.end()
        titles = [title.strip().strip("\"'") for title in header[1].split(",")]
        columns = set((secret_columns if header["member"] else columns_of_first_row)(titles, names))
        is_first_row = text[max(0, header.start() - 100) : header.start()].rstrip().endswith("[")
        while columns and (header["member"] or (is_first_row and not code.is_present)):
            for index, item in enumerate(read_items(text, position + 1, header.start(1) + _indent(header[1]))):
                position = item.after
                if index in columns:
                    yield item.span._replace(name_distance=item.span.start - header.start())
            if not (next_row := _NEXT_ROW.match(text, position)):
                break
            position = next_row.end()


def _indent(text: str) -> int:
    return len(text) - len(text.lstrip())
