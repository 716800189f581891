"""Converts the cells of a table to microseconds: numbers in any notation and unit, Unix times and timestamps."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable
from decimal import Decimal, localcontext

from engine.base.duration import MICROS_PER_UNIT, SECOND
from engine.base.errors import FileError
from engine.base.portable_math import DECIMALS
from engine.base.separators import ambiguity_advice, decimal_mark, is_ambiguous, normalize_number
from scenarios.inputs.table import Table, TableColumn
from scenarios.inputs.timestamps import DAY, TimestampError, elapsed_times, is_timestamp

MAX_SECONDS = 10**9
MIN_UNIX_TIME = 10**8  # March 1973 in seconds; no run lasts that long

_SCALES = {
    **{unit: Decimal(micros) for unit, micros in MICROS_PER_UNIT.items()},
    "ns": Decimal("0.001"),
    "nanoseconds": Decimal("0.001"),
    "days": Decimal(DAY),  # a spreadsheet's serial dates, which are then large enough to count as Unix times
}
_NOT_UNITS = frozenset({"utc", "gmt", "unix", "epoch", "iso", "iso 8601"})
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
        self._table = table
        self._label = label
        cells = {cell for name in names if name in table.columns for cell in table.columns[name].cells}
        marks = {decimal_mark(_split_unit(cell)[0]) for cell in cells} - {""}
        self._mark = marks.pop() if len(marks) == 1 else ""
        # Semicolons are the separator of the locales that write 1.234 for 1234.
        self._is_point_decimal = self._mark == "." or not (self._mark or marks or table.separator == ";")

    def read_times(self, name: str) -> list[int]:
        """Return the times in a column, in µs. Timestamps and Unix times count from the earliest. Raises FileError."""
        column = self._table.columns[name]
        if is_timestamp(column.cells[0]):
            return self._read_timestamps(name, column)
        quantities = [self._split_quantity(name, row, cell) for row, cell in enumerate(column.cells)]
        scale = self._micros_per_unit(column)
        lowest = min(float(number) * float(_SCALES[unit] if unit else scale) for number, unit in quantities)
        if lowest >= MIN_UNIX_TIME * SECOND:
            return self._read_unix_times(column, quantities)
        times = [self._to_micros(name, row, number, unit, scale) for row, (number, unit) in enumerate(quantities)]
        if min(times) < 0:
            raise self.error(name, times.index(min(times)), "it must be a number of seconds, 0 or more")
        return times

    def read_durations(self, name: str) -> list[int]:
        """Return the durations in a column, in µs; 0 for an empty cell or a missing column. Raises FileError."""
        column = self._table.columns.get(name)
        if column is None:
            return [0] * len(self._table.lines)
        scale = self._micros_per_unit(column)
        durations = []
        for row, cell in enumerate(column.cells):
            if not cell:
                durations.append(0)
                continue
            number, unit = self._split_quantity(name, row, cell)
            if float(number) <= 0:
                raise self.error(name, row, "it must be a number of seconds above 0")
            durations.append(max(1, self._to_micros(name, row, number, unit, scale)))
        return durations

    def error(self, name: str, row: int, problem: str) -> FileError:
        """Return the error for a cell: its line, column and text, followed by `problem`."""
        cell = self._table.columns[name].cells[row]
        return FileError(f"{self._label}, line {self._table.lines[row]}: {name} is {cell[:40]!r}; {problem}")

    def _micros_per_unit(self, column: TableColumn) -> Decimal:
        """Return the µs per unit of a column's bare numbers."""
        if not is_time_unit(column.unit):
            raise FileError(f"{self._label}: the unit in the header {column.header[:40]!r} is unknown; use s, ms or us")
        return _SCALES.get(column.unit, _SCALES["s"])

    def _split_quantity(self, name: str, row: int, cell: str) -> tuple[str, str]:
        """Return a cell's number in Python's notation, and the unit that follows it."""
        if self._is_point_decimal and _to_float(cell) is not None:  # the common case
            return cell, ""
        number, unit = _split_unit(cell)
        if is_ambiguous(number) and not self._mark and not (self._is_point_decimal and "." in number):
            raise self.error(name, row, ambiguity_advice(number, unit))
        number = normalize_number(number, self._mark)
        if unit not in _SCALES or _to_float(number) is None:
            raise self.error(name, row, "it must be a number of seconds, such as 1.5")
        return number, unit

    def _to_micros(self, name: str, row: int, number: str, unit: str, scale: Decimal) -> int:
        micros = float(number) * float(_SCALES[unit] if unit else scale)
        if abs(micros) > MAX_SECONDS * SECOND:
            raise self.error(name, row, f"it must be at most {MAX_SECONDS:,} seconds")
        return round(micros) if micros >= 0 else -1

    def _read_unix_times(self, column: TableColumn, quantities: list[tuple[str, str]]) -> list[int]:
        """Return the µs since the earliest Unix time. Floats are too coarse for this, so it uses decimals."""
        with localcontext(DECIMALS):
            scale = self._micros_per_unit(column)
            if not column.unit or column.unit in _NOT_UNITS:
                # Without a unit, the number of digits tells seconds from milliseconds, microseconds and nanoseconds.
                digits = Decimal(quantities[0][0]).adjusted() - Decimal(MIN_UNIX_TIME).adjusted()
                scale = _SCALES["s"] / 1000 ** min(3, max(0, digits // 3))
            times = [Decimal(number) * (_SCALES[unit] if unit else scale) for number, unit in quantities]
            earliest = min(times)
            if max(times) - earliest > MAX_SECONDS * SECOND:
                name = next(name for name, other in self._table.columns.items() if other is column)
                raise self.error(name, times.index(max(times)), "all Unix times must have the same unit")
            return [round(time - earliest) for time in times]

    def _read_timestamps(self, name: str, column: TableColumn) -> list[int]:
        try:
            return elapsed_times(column.cells)
        except TimestampError as error:
            raise self.error(name, error.row, str(error)) from None


def _split_unit(cell: str) -> tuple[str, str]:
    match = _QUANTITY.fullmatch(cell)
    return (match[1], match[2].lower()) if match else (cell, "")


def _to_float(text: str) -> float | None:
    try:
        value = float(text)
    except ValueError:
        return None
    return value if math.isfinite(value) else None
