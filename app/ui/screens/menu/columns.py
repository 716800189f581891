"""Arranges the sections of a list in columns."""

from collections.abc import Sequence
from math import ceil

from app.ui.screens.menu.entries import MenuEntry, Section

Row = Section | MenuEntry | None
"""A section's title, an entry, or a blank line."""


def least_rows(sections: Sequence[Section]) -> int:
    """Return the rows that `sections` need in a single column, with their titles and without blank lines."""
    return sum(1 + len(section.entries) for section in sections)


def arrange(sections: Sequence[Section], count: int, max_height: int) -> list[list[Row]]:
    """Return at most `count` columns of rows, as short as possible.

    Sections stay whole if they then fit in `max_height` rows. A single column drops its blank lines if it then fits.
    Otherwise sections continue in the next column, and the columns may still be taller than `max_height`.
    """
    tallest = max((1 + len(section.entries) for section in sections), default=0)
    blank_lines = max(0, len(sections) - count)  # one before each section that does not start a column
    least_height = ceil((least_rows(sections) + blank_lines) / count)
    for height in range(max(tallest, least_height), max_height + 1):
        columns = _pack(sections, height)
        if len(columns) <= count:
            return columns
    if count == 1 and 0 < least_rows(sections) <= max_height:
        rows: list[Row] = []
        for section in sections:
            rows += [section, *section.entries]
        return [rows]
    height = max(2, least_height)
    while len(columns := _fill_columns(sections, height)) > count:
        height += 1
    return columns


def _pack(sections: Sequence[Section], height: int) -> list[list[Row]]:
    """Put each section into the first column that has room for all of it."""
    columns: list[list[Row]] = []
    for section in sections:
        rows: list[Row] = [section, *section.entries]
        column = next((column for column in columns if len(column) + 1 + len(rows) <= height), None)
        if column is None:
            columns.append(rows)
        else:
            column += [None, *rows]
    return columns


def _fill_columns(sections: Sequence[Section], height: int) -> list[list[Row]]:
    """Fill one column after the other. A title always stays with its first entry."""
    columns: list[list[Row]] = []
    for section in sections:
        first, *others = section.entries
        if columns and len(columns[-1]) + 3 <= height:
            columns[-1] += [None, section, first]
        else:
            columns.append([section, first])
        for entry in others:
            if len(columns[-1]) == height:
                columns.append([])
            columns[-1].append(entry)
    return columns
