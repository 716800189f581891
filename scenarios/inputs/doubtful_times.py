"""Finds times that can be read, but probably not as they were meant: rounded ones, and dates that look like numbers.

A new run refuses them. Earlier releases ran them, so a stored run reads them from a copy in a folder `STORED_TIMES`.
"""

import re
from collections.abc import Iterator
from decimal import Decimal
from pathlib import Path

from engine.base.duration import SECOND
from engine.base.errors import ParameterError
from scenarios.inputs.time_columns import MIN_UNIX_TIME, WRITE_AS_TIMESTAMP, TimeColumns, names_unit
from scenarios.inputs.timestamps import is_timestamp, lacks_seconds

STORED_TIMES = "stored-times"
SERIAL_DATES = range(36_526, 73_051)  # the years 2000 to 2099, in the days that spreadsheets count

_LOST_DIGITS = "a spreadsheet has lost the last digits; use the original file, or import the column as text"
_MONTH, _DAY, _HOUR, _SIXTIETH = "(?:0[1-9]|1[0-2])", "(?:0[1-9]|[12][0-9]|3[01])", "(?:[01][0-9]|2[0-3])", "[0-5][0-9]"
_DATE = rf"(?:(?:19|20)\d\d{_MONTH}{_DAY}|(?:{_DAY}|[1-9]){_DAY}20\d\d)"
_COMPACT_DATE = re.compile(
    rf"{_DATE}(?:{_HOUR}(?:{_SIXTIETH}(?:{_SIXTIETH}(?:\d{{3}}|\d{{6}}|\.\d+)?)?)?)?"
    rf"|\d\d{_MONTH}{_DAY}{_HOUR}{_SIXTIETH}{_SIXTIETH}"
)
_COMPACT_CLOCK = re.compile(rf"(?:0?[1-9]|1[0-9]|2[0-3]){_SIXTIETH}{_SIXTIETH}(?:\.\d+)?")
_COARSE_SERIAL_DATE = re.compile(r"\d{5}(?:[.,]\d{1,4})?")  # the fifth decimal of a day is 0.864 s
_PADDED_WITH_ZEROS = re.compile(r"\d{6}0{6,}(?:\.0*)?")  # a spreadsheet saves 6 digits of a number with 12 or more


def refuse_doubt(doubt: str, path: str) -> None:
    """Raise ParameterError with `doubt`, unless it is empty or the file at `path` is the copy for a stored run."""
    if doubt and Path(path).parent.name != STORED_TIMES:
        raise ParameterError(doubt)


def doubt_about_numbers(columns: TimeColumns, name: str) -> str:
    """Return the error message for a column of points in time whose numbers are doubtful, or an empty string."""
    column = columns.table.columns[name]
    if is_timestamp(column.cells[0]):
        return ""
    if (row := _rounded_row(columns, name)) is not None:
        return str(columns.error(name, row, _LOST_DIGITS))
    problem = "" if names_unit(column) else _problem_without_unit(columns, name)
    if not problem or any(unit for _, unit in columns.quantities(name)):  # the second test reads every row
        return ""
    return str(columns.error(name, 0, problem))


def doubt_about_seconds(columns: TimeColumns, name: str) -> str:
    """Return the error message for dates without seconds of which two are equal, or an empty string."""
    _, unit, cells = columns.table.columns[name]
    if not all(lacks_seconds(cell) or (unit == "days" and _COARSE_SERIAL_DATE.fullmatch(cell)) for cell in cells):
        return ""
    seen: set[str] = set()
    for row, cell in enumerate(cells):
        if cell in seen:
            problem = "an earlier row has the same time, so a spreadsheet may have lost the seconds"
            return str(columns.error(name, row, f"{problem}; {WRITE_AS_TIMESTAMP}"))
        seen.add(cell)
    return ""


def _rounded_row(columns: TimeColumns, name: str) -> int | None:
    """Return the first row with a large number whose digits end above the seconds, or None."""
    cells = columns.table.columns[name].cells

    def is_coarse(row: int) -> bool:
        number = Decimal(columns.split_quantity(name, row, cells[row])[0])
        last_digit = Decimal(1).scaleb(int(number.as_tuple().exponent))
        return number >= MIN_UNIX_TIME and last_digit > 1 and last_digit * columns.unix_scale(name) > SECOND

    # Spreadsheets write E+. Programs write e+, also for an exact number that ends in zeros, so that needs all rows.
    if (row := next((row for row, cell in enumerate(cells) if "E+" in cell and is_coarse(row)), None)) is not None:
        return row
    if all(map(is_coarse, range(len(cells)))):
        return 0
    return 0 if len(cells) > 1 and all(map(_PADDED_WITH_ZEROS.fullmatch, cells)) else None


def _problem_without_unit(columns: TimeColumns, name: str) -> str:
    """Return why the numbers of a column may not be seconds or Unix times, if they have no unit."""

    def numbers() -> Iterator[str]:
        return (number for number, _ in columns.quantities(name))

    in_header = f"name the unit in the header: {name} (s)"
    may_be_clock = "date" in columns.table.columns or next(numbers()).startswith("0")
    if all(map(_COMPACT_DATE.fullmatch, numbers())) or (may_be_clock and all(map(_COMPACT_CLOCK.fullmatch, numbers()))):
        advice = f"{WRITE_AS_TIMESTAMP}, or if it is a number, {in_header}"
        return f"it looks like a date or a time without separators; {advice}"
    if all(int(float(number)) in SERIAL_DATES for number in numbers()):
        return f"it could be seconds or a spreadsheet's date; {in_header} or {name} (days)"
    if Decimal(next(numbers())).adjusted() + 1 in (11, 14, 17):
        return f"as a Unix time, it would be after the year 2286; {in_header}, (ms), (us) or (ns)"
    return ""
