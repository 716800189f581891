"""Joins the lines that Rich's log handler has wrapped. MCP's Python SDK uses that handler if Rich is installed.

It wraps a message in a narrow column, even within a word. Redaction would not recognize the parts of a secret.
"""

import re
from collections.abc import Iterator
from itertools import pairwise

_FIRST_LINE = re.compile(r"(.{0,40}?(?:DEBUG   |INFO    |WARNING |ERROR   |CRITICAL) )(.{10,500}) \S+\.py:\d+")
_EXCEPTION = re.compile(r"(?:\w++\.)*[A-Z](?:\w*+:|\w*(?:Error|Exception|Interrupt|Exit)\n)")
_TRACEBACK = "Traceback (most recent"


def unwrap_records(text: str) -> str:
    """Return `text` with the original lines of each wrapped record. Other lines stay as they are."""
    return "\n".join(_unwrapped_lines(text.split("\n")))


def _unwrapped_lines(lines: list[str]) -> Iterator[str]:
    position = 0
    while position < len(lines):
        line, cells = lines[position], []
        position += 1
        if first := _FIRST_LINE.fullmatch(line):
            indent = " " * len(first[1])
            while position < len(lines) and lines[position].startswith(indent):
                cells.append(lines[position].removeprefix(indent).rstrip())
                position += 1
        if first and cells:
            yield first[1] + line[first.end(2) + 1 :]
            yield _join([first[2].rstrip(), *cells], len(first[2]))
        else:
            yield line


def _join(cells: list[str], width: int) -> str:
    """Join each line to the one before it, if its first word did not fit there."""
    parts = cells[:1]
    is_in_frames = False
    for index, (previous, cell) in enumerate(pairwise(cells), 1):
        word = cell.partition(" ")[0]
        ends_markers = not previous.strip(" ~^") and word.strip("~^")  # with which a traceback underlines code
        is_split = len(previous) >= width and " " not in previous.lstrip()  # within one word
        is_in_frames |= previous.startswith("  File")
        ends_frames = is_in_frames and not is_split and _starts_exception(cells[index : index + 4], width)
        is_in_frames &= not ends_frames
        starts_line = ends_markers or ends_frames or cell.startswith(_TRACEBACK)
        if not word or len(previous) + len(word) < width or starts_line or word[0] in "│╭╰":
            parts.append("\n")
        elif not is_split:
            parts.append(" ")
        parts.append(cell)
    return "".join(parts)


def _starts_exception(cells: list[str], width: int) -> bool:
    """Return whether `cells` begin with the name of an exception, which may be longer than one of them."""
    line = "".join(cell if len(cell) >= width else f"{cell}\n" for cell in cells)
    return _EXCEPTION.match(line) is not None
