"""Measure, clip, wrap and format text for a terminal, where widths are counted in cells."""

import re
from collections.abc import Iterable, Sequence
from functools import lru_cache

from rich.cells import cell_len, chop_cells, set_cell_size

from engine.base.printable import clean as clean
from widgets.kit.glyphs import ELLIPSIS

Line = list[tuple[str, str]]
"""A line as (text, ink) pieces from left to right. `widgets.kit.drawing` describes ink names."""

# Box drawing, blocks, shapes and braille are one cell wide. Matching them is faster than Rich's lookup per character.
_NARROW = re.compile(r"[ -~·\u2500-\u25ef\u2800-\u28ff]*")
_MORE_DIGITS = re.compile(r"[,.]?\d")
_WORD = re.compile(r"\S*\d m?s\b\S*|\S+")


def cells(text: str) -> int:
    """Return the width of `text` in terminal cells."""
    return len(text) if text.isascii() or _NARROW.fullmatch(text) else cell_len(text)


def clip(text: str, width: int) -> str:
    """Clip `text` to `width` cells with an ellipsis. A number is dropped whole, because a part of it would mislead."""
    if len(text) <= width and text.isascii():
        return text
    if cell_len(text) <= width:
        return text
    if width <= 0:
        return ""
    prefix = set_cell_size(text, width - 1)
    if _MORE_DIGITS.match(text, len(prefix)):
        prefix = prefix.rstrip("0123456789,.")
    return prefix.rstrip() + ELLIPSIS


def clip_words(text: str, width: int) -> str:
    """Clip `text` to `width` cells at a word boundary, with an ellipsis."""
    if cells(text) <= width:
        return text
    prefix = set_cell_size(text, max(0, width - 1)).rpartition(" ")[0].rstrip(",;:.· ")
    return clip(f"{prefix} {ELLIPSIS}".lstrip(), width)


def first_fitting[Text: (str, Line)](texts: Iterable[Text], width: int, default: Text) -> Text:
    """Return the first of `texts`, which are strings or lines, that fits into `width` cells, or else `default`."""
    for text in texts:
        if (cells(text) if isinstance(text, str) else line_cells(text)) <= width:
            return text
    return default


def fitting_fields(fields: Sequence[str], width: int) -> str:
    """Return as many whole `fields` of a message as fit into `width` cells, each after a space."""
    text = ""
    for field in map(clean, fields):
        if cells(text) + 1 + cells(field) > width:
            break
        text = f"{text} {field}"
    return text


def clip_clauses(text: str, width: int) -> str:
    """Drop trailing clauses until `text` fits into `width` cells. Clip the first clause if it is still too wide."""
    while cells(text) > width:
        cut = max(text.rfind(", "), text.rfind("; "))
        if cut <= 0:
            break
        text = text[:cut]
    return clip(text, width)


def shorten(name: str, room: int) -> str:
    """Clip a name to `room` cells, but keep its trailing number, which distinguishes agents of one role."""
    if cells(name) <= room:
        return name
    end = name[len(name.rstrip("0123456789")) :]
    if not end or room < len(end) + 2:
        return clip(name, room)
    return clip(name, room - len(end)) + end


def fit(text: str, width: int, align: str = "left") -> str:
    """Clip or pad `text` to exactly `width` cells. `align` is "left", "right" or "center"."""
    text = clip(text, width)
    room = width - cells(text)
    if room <= 0:
        return text
    if align == "right":
        return " " * room + text
    if align == "center":
        return " " * (room // 2) + text + " " * (room - room // 2)
    return text + " " * room


def fit_line(line: Line, width: int, ink: str = "plain") -> Line:
    """Clip `line` with an ellipsis, or pad it in `ink`, to exactly `width` cells."""
    spare = width - line_cells(line)
    if spare >= 0:
        return [*line, (" " * spare, ink)] if spare else [*line]
    fitted: Line = []
    room = width
    for index, (text, name) in enumerate(line):
        size = cells(text)
        if size > room or (size == room and any(rest for rest, _ in line[index + 1 :])):
            has_more = any(rest.strip() for rest, _ in line[index + 1 :])
            prefix = text if has_more else text.rstrip()  # trailing spaces need no ellipsis
            text = clip(text + " ", room) if has_more and size <= room else clip(prefix, room)
            fitted.append((fit(text, room), name))
            return fitted
        fitted.append((text, name))
        room -= size
    return fitted


def clip_line(line: Line, width: int) -> Line:
    """Clip `line` with an ellipsis if it is wider than `width` cells."""
    return line if line_cells(line) <= width else fit_line(line, width)


def append_fitting(start: Line, parts: Sequence[Line], width: int) -> Line:
    """Return `start` followed by as many leading `parts` as fit into `width` cells."""
    line = list(start)
    for part in parts:
        if line_cells(line) + line_cells(part) > width:
            break
        line += part
    return line


def line_cells(line: Line) -> int:
    """Return the width of `line` in terminal cells."""
    return cells("".join([text for text, _ in line]))


@lru_cache(maxsize=1024)
def wrap(text: str, width: int) -> tuple[str, ...]:
    """Wrap `text` into lines of at most `width` cells. Only a word that is wider than that is split.

    A duration such as `2.3 s` stays on one line.
    """
    width = max(1, width)
    lines: list[str] = []
    current = ""
    for word in _WORD.findall(text):
        if cells(word) > width:
            if current:
                lines.append(current)
                current = ""
            *heads, word = filter(None, chop_cells(word, width))
            lines += heads
        if current and cells(current) + 1 + cells(word) > width:
            lines.append(current)
            current = word
        else:
            current = f"{current} {word}" if current else word
    if current or not lines:
        lines.append(current)
    return tuple(lines)


def clip_lines(lines: tuple[str, ...], max_lines: int, width: int) -> tuple[str, ...]:
    """Keep the first `max_lines` of wrapped `lines`. If any are dropped, end with an ellipsis after a whole word."""
    if len(lines) <= max_lines:
        return lines
    last = wrap(lines[max_lines - 1], width - 2)[0].rstrip(",;:.")
    gap = " " if last[-1:].isdigit() else ""  # or the number would look truncated
    return (*lines[: max_lines - 1], last + gap + ELLIPSIS)


def format_seconds(micros: int, places: int = 2) -> str:
    """Format microseconds as seconds, with thousands separators and `places` decimals.

    Halves round down. With plain float rounding, 0.05 and 0.15 would both give 0.1.
    """
    return f"{(micros - 0.25 * (micros > 0)) / 1_000_000:,.{places}f}"


def format_count(number: int) -> str:
    """Format an integer with thousands separators."""
    return f"{number:,}"


def format_percent(value: float) -> str:
    """Format a fraction from 0 to 1 as a whole percentage."""
    return f"{100 * value:.0f}%"
