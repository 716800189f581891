"""Converts the cells of a table to microseconds: numbers in any notation and unit, Unix times and timestamps."""

import math
import re
from array import array
from collections.abc import Iterable, Iterator, Sequence
from decimal import Decimal, localcontext
from functools import lru_cache

from engine.base.duration import MICROS_PER_UNIT, SECOND
from engine.base.errors import FileError
from engine.base.portable_math import DECIMALS
from engine.base.separators import ambiguity_advice, decimal_mark, is_ambiguous, normalize_number
from scenarios.inputs.table import Table, TableColumn
from scenarios.inputs.timestamps import DAY, TimestampError, elapsed_times, is_timestamp

MAX_SECONDS = 10**9
MIN_UNIX_TIME = 10**8  # March 1973 in seconds; no run lasts that long
WRITE_AS_TIMESTAMP = "write it as 2026-03-02 09:00:01"

_SCALES = {
    **{unit: Decimal(micros) for unit, micros in MICROS_PER_UNIT.items()},
    "ns": Decimal("0.001"),
    "nanoseconds": Decimal("0.001"),
    "days": Decimal(DAY),  # a spreadsheet's serial dates, which are then large enough to count as Unix times
}
_NOT_UNITS = frozenset({"utc", "gmt", "unix", "epoch", "iso", "iso 8601"})
# A number's notation depends only on which of its digits are zero, so a column has few distinct forms.
_ZEROS_AND_ONES = str.maketrans("23456789", "11111111")
_QUANTITY = re.compile(r"'?(.*?[\d.])\s*([a-zµμ]*)", re.IGNORECASE)  # spreadsheets mark a number as text with '


def is_time_unit(word: str) -> bool:
    """Return whether `word`, in lower case, is a unit of time or a note on a time's format, such as `ms` or `utc`."""
    return word in _SCALES or word in _NOT_UNITS


def is_time_value(cell: str) -> bool:
    """Return whether `cell` is a number, a duration or a timestamp."""
    number, unit = _split_unit(cell)
    return (unit in _SCALES and _to_float(normalize_number(number, ".")) is not None) or is_timestamp(cell)


class TimeColumns:
    """Reads the columns `names` of a table as times. The columns must agree on the decimal mark to settle `1,234`."""

    def __init__(self, table: Table, names: Iterable[str], label: str) -> None:
        self.table = table
        self._label = label
        cells = (cell for name in names if name in table.columns for cell in table.columns[name].cells)
        marks = {_decimal_mark_of(cell.translate(_ZEROS_AND_ONES)) for cell in cells} - {""}
        self._mark = marks.pop() if len(marks) == 1 else ""
        # Semicolons are the separator of the locales that write 1.234 for 1234.
        self._is_point_decimal = self._mark == "." or not (self._mark or marks or table.separator == ";")

    def read_times(self, name: str) -> Sequence[int]:
        """Return the times in a column, in µs. Timestamps and Unix times count from the earliest. Raises FileError."""
        column = self.table.columns[name]
        if is_timestamp(column.cells[0]):
            return self._read_timestamps(name, column)
        scale = float(self._micros_per_unit(column))
        if all(
            float(number) * (float(_SCALES[unit]) if unit else scale) >= MIN_UNIX_TIME * SECOND
            for number, unit in self.quantities(name)
        ):
            return self._read_unix_times(name)
        quantities = enumerate(self.quantities(name))
        times = array("q", (self._to_micros(name, row, number, unit, scale) for row, (number, unit) in quantities))
        if min(times) < 0:
            raise self.error(name, times.index(min(times)), "it must be a number of seconds, 0 or more")
        return times

    def read_durations(self, name: str) -> Sequence[int]:
        """Return the durations in a column, in µs; 0 for an empty cell or a missing column. Raises FileError."""
        column = self.table.columns.get(name)
        if column is None:
            return array("q", [0]) * len(self.table.lines)
        scale = float(self._micros_per_unit(column))
        durations = array("q")
        for row, cell in enumerate(column.cells):
            if not cell:
                durations.append(0)
                continue
            number, unit = self.split_quantity(name, row, cell)
            if float(number) <= 0:
                raise self.error(name, row, "it must be a number of seconds above 0")
            durations.append(max(1, self._to_micros(name, row, number, unit, scale)))
        return durations

    def error(self, name: str, row: int, problem: str) -> FileError:
        """Return the error for a cell: its line, column and text, followed by `problem`."""
        cell = self.table.columns[name].cells[row]
        return FileError(f"{self._label}, line {self.table.lines[row]}: {name} is {cell[:40]!r}; {problem}")

    def _micros_per_unit(self, column: TableColumn) -> Decimal:
        """Return the µs per unit of a column's bare numbers."""
        if not is_time_unit(column.unit):
            raise FileError(f"{self._label}: the unit in the header {column.header[:40]!r} is unknown; use s, ms or us")
        return _SCALES.get(column.unit, _SCALES["s"])

    def quantities(self, name: str) -> Iterator[tuple[str, str]]:
        """Yield the number and the unit of each cell in a column."""
        return (self.split_quantity(name, row, cell) for row, cell in enumerate(self.table.columns[name].cells))

    def split_quantity(self, name: str, row: int, cell: str) -> tuple[str, str]:
        """Return a cell's number in Python's notation, and the unit that follows it."""
        if self._is_point_decimal and _to_float(cell) is not None:  # the common case
            return cell, ""
        number, unit = _split_unit(cell)
        if is_ambiguous(number) and not self._mark and not (self._is_point_decimal and "." in number):
            raise self.error(name, row, ambiguity_advice(number, unit))
        number = normalize_number(number, self._mark)
        if unit not in _SCALES or _to_float(number) is None:
            raise self.error(name, row, _why_not_a_number(cell))
        return number, unit

    def _to_micros(self, name: str, row: int, number: str, unit: str, scale: float) -> int:
        micros = float(number) * (float(_SCALES[unit]) if unit else scale)
        if abs(micros) > MAX_SECONDS * SECOND:
            raise self.error(name, row, f"it must be at most {MAX_SECONDS:,} seconds")
        return round(micros) if micros >= 0 else -1

    def unix_scale(self, name: str) -> Decimal:
        """Return the µs per unit of a column of Unix times. Without a unit, the number of digits tells which it is."""
        column = self.table.columns[name]
        if names_unit(column):
            return self._micros_per_unit(column)
        digits = Decimal(next(self.quantities(name))[0]).adjusted() - Decimal(MIN_UNIX_TIME).adjusted()
        return _SCALES[("s", "ms", "us", "ns")[min(3, max(0, digits // 3))]]

    def _read_unix_times(self, name: str) -> Sequence[int]:
        """Return the µs since the earliest Unix time. Floats are too coarse for this, so it uses decimals."""
        with localcontext(DECIMALS):
            scale = self.unix_scale(name)

            def times() -> Iterator[Decimal]:
                return (Decimal(number) * (_SCALES[unit] if unit else scale) for number, unit in self.quantities(name))

            earliest = min(times())
            elapsed = array("q")
            for row, time in enumerate(times()):
                if time - earliest > MAX_SECONDS * SECOND:
                    raise self.error(name, row, "all Unix times must have the same unit")
                elapsed.append(round(time - earliest))
            return elapsed

    def _read_timestamps(self, name: str, column: TableColumn) -> Sequence[int]:
        try:
            return elapsed_times(column.cells)
        except TimestampError as error:
            raise self.error(name, error.row, str(error)) from None


def names_unit(column: TableColumn) -> bool:
    """Return whether the header of `column` names a unit of time."""
    return bool(column.unit) and column.unit not in _NOT_UNITS


def _why_not_a_number(cell: str) -> str:
    if re.fullmatch(r"\d\d:\d\d[.,]\d", cell):
        return f"a spreadsheet has lost the date and the hour; use the original file, or {WRITE_AS_TIMESTAMP}"
    if re.match(r"\d{8}[T_ -]\d\d", cell):
        return f"it looks like a date without separators; {WRITE_AS_TIMESTAMP}"
    return "it must be a number of seconds, such as 1.5"


@lru_cache(maxsize=4096)
def _decimal_mark_of(cell: str) -> str:
    return decimal_mark(_split_unit(cell)[0])


def _split_unit(cell: str) -> tuple[str, str]:
    match = _QUANTITY.fullmatch(cell)
    return (match[1], match[2].lower()) if match else (cell, "")


def _to_float(text: str) -> float | None:
    try:
        value = float(text)
    except ValueError:
        return None
    return value if math.isfinite(value) else None
